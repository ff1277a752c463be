import type { IprouteHost, SocketOwner } from '@skep/adapter-iproute';
import type { Task } from '@skep/contracts';
import { IPV4, IPV6 } from '../model/address-family.ts';
import { findHolder, type HostPortPlan, hostPortsOf, planHostPorts } from '../model/host-ports.ts';

/** Where a task's host-mode ports are bound on this node. */
export async function bindHostPorts(host: IprouteHost, task: Task, signal: AbortSignal): Promise<HostPortPlan> {
  if (hostPortsOf(task).length === 0) return { kind: 'bound', ports: [] };
  const ipv6Addresses = [...(await host.addressesOfDevices(signal, 6)).values()].flat();
  return planHostPorts(task, await host.addressesOfDevices(signal), ipv6Addresses);
}

/** A sentence that names what already uses one of the ports; undefined when all are free. */
export async function describeHostPortConflict(
  host: IprouteHost,
  task: Task,
  signal: AbortSignal,
): Promise<string | undefined> {
  const plan = await bindHostPorts(host, task, signal);
  if (plan.kind === 'refused') return plan.reason;
  if (plan.ports.length === 0) return undefined;
  const isOnIpv6 = plan.ports.some(({ hostAddress = '' }) => hostAddress.includes(':'));
  const holder = findHolder(plan.ports, await host.listeners(isOnIpv6 ? ['ipv4', 'ipv6'] : ['ipv4']));
  if (holder === undefined) return undefined;
  const who = describeOwner(await host.ownerOf(holder));
  const isEverywhere = [IPV4, IPV6].some(({ anyAddress }) => holder.address === anyAddress);
  const where = isEverywhere ? 'this node' : `${holder.address} of this node`;
  return `Port ${holder.port}/${holder.protocol} on ${where} is in use by ${who}.`;
}

export function describeOwner(owner: SocketOwner | undefined): string {
  return owner === undefined ? 'another process' : `${owner.name} (process ${owner.pid})`;
}
