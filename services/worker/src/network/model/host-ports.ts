import type { Listener } from '@skep/adapter-iproute';
import type { PortConfig, Task } from '@skep/contracts';
import type { ContainerCreation } from '@skep/ports';
import { canonicalAddress, IPV4, IPV6 } from './address-family.ts';

/** A host-mode port binding of a task's container. */
export type HostPortBinding = ContainerCreation['hostPorts'][number];

/** Where a task's host-mode ports are bound on this node; or why one of them can't be, in one sentence. */
export type HostPortPlan =
  | { readonly kind: 'bound'; readonly ports: readonly HostPortBinding[] }
  | { readonly kind: 'refused'; readonly reason: string };

/**
 * Computes the bindings of a task's host-mode ports. A port is refused if the node lacks its address or interface.
 * Ports bound to an interface use only IPv4. `ipv6Addresses` are the node's IPv6 addresses.
 */
export function planHostPorts(
  task: Task,
  addressesOfDevice: ReadonlyMap<string, readonly string[]>,
  ipv6Addresses: readonly string[] = [],
): HostPortPlan {
  const present = [...[...addressesOfDevice.values()].flat(), ...ipv6Addresses];
  const ports: HostPortBinding[] = [];
  for (const port of hostPortsOf(task)) {
    const { hostInterface, protocol = 'tcp', targetPort: containerPort, publishedPort: hostPort } = port;
    const hostAddress = port.hostAddress === undefined ? undefined : canonicalAddress(port.hostAddress);
    const binding = { protocol, containerPort, hostPort };
    const name = `${hostPort === 0 ? 'any' : hostPort}/${protocol}`;
    if (hostInterface !== undefined) {
      const addresses = addressesOfDevice.get(hostInterface) ?? [];
      if (addresses.length === 0) {
        const reason = `Cannot bind port ${name}: this node has no interface ${hostInterface} with an IPv4 address.`;
        return { kind: 'refused', reason };
      }
      ports.push(...addresses.map((hostAddress) => ({ ...binding, hostAddress })));
    } else if (hostAddress === undefined) {
      ports.push(binding);
    } else if (hostAddress.startsWith('127.') || present.includes(hostAddress)) {
      ports.push({ ...binding, hostAddress });
    } else {
      return {
        kind: 'refused',
        reason: `Cannot bind port ${name}: no interface of this node has the address ${hostAddress}.`,
      };
    }
  }
  return { kind: 'bound', ports };
}

/** A socket of the node that already has one of the ports; undefined when all are free. */
export function findHolder(
  ports: readonly Omit<HostPortBinding, 'containerPort'>[],
  listeners: readonly Listener[],
): Listener | undefined {
  return listeners.find((listener) =>
    ports.some(({ protocol, hostPort, hostAddress }) => {
      if (listener.protocol !== protocol || listener.port !== hostPort) return false;
      if (hostAddress === undefined || listener.address === hostAddress) return true;
      return listener.address === (hostAddress.includes(':') ? IPV6 : IPV4).anyAddress;
    }),
  );
}

export function hostPortsOf(task: Task): readonly PortConfig[] {
  return task.ports.filter((port) => port.publishMode === 'host');
}
