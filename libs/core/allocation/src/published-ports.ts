import { compareText } from '@skep/base';
import type { PortConfig, PortProtocol, Service, StandaloneContainer } from '@skep/contracts';
import { resolvePort } from '@skep/objects';

/** Where ports are taken from that users leave to us; the same span as Swarm's. */
const DYNAMIC_PORT_MIN = 30_000;
const DYNAMIC_PORT_MAX = 32_767;

/** A published port that could not be given. */
export interface PortProblem {
  readonly reason: string;
}

/**
 * The ingress ports of the whole cluster by protocol and number, as one run sees them. Host-mode ports are not in it:
 * they bind on one node only, and the scheduler keeps them apart.
 *
 * A port stays with its service while its endpoint has it, also when the spec no longer asks for it; it is free for
 * others once that endpoint has been rewritten.
 */
export class PublishedPorts {
  private readonly holders = new Map<string, Service>();
  private readonly containers = new Map<string, StandaloneContainer>();
  private readonly nextDynamic = new Map<PortProtocol, number>();

  /** `services` are all of the cluster. Explicit ports that they wait for are reserved before dynamic ones go. */
  constructor(services: readonly Service[], containers: readonly StandaloneContainer[] = []) {
    for (const container of containers) {
      if (container.state !== 'running') continue;
      for (const port of container.spec.ports) this.containers.set(`${port.protocol}/${port.publishedPort}`, container);
    }
    for (const service of services) {
      for (const port of service.endpoint.ports) this.reserve(service, port);
    }
    const byAge = [...services].sort((a, b) => a.meta.createdAtMs - b.meta.createdAtMs || compareText(a.id, b.id));
    for (const service of byAge) {
      for (const port of service.spec.endpoint?.ports ?? []) this.reserve(service, port);
    }
  }

  /** The service's ports with every published port filled in; those that can't be given are left out. */
  resolve(service: Service): { readonly ports: readonly PortConfig[]; readonly problems: readonly PortProblem[] } {
    const ports: PortConfig[] = [];
    const problems: PortProblem[] = [];
    const asked = service.spec.endpoint?.ports ?? [];
    const reusable = service.endpoint.ports.filter(
      (port) => isIngress(port) && !asked.some((other) => isIngress(other) && portKey(other) === portKey(port)),
    );
    for (const port of asked) {
      if (!isIngress(port)) {
        ports.push(port);
        continue;
      }
      const publishedPort = port.publishedPort === 0 ? this.dynamicPort(service, port, reusable) : port.publishedPort;
      if (publishedPort === undefined) {
        const span = `${DYNAMIC_PORT_MIN} to ${DYNAMIC_PORT_MAX}`;
        problems.push({ reason: `no free ${protocolOf(port)} port from ${span} for port ${port.targetPort}` });
        continue;
      }
      const holder = this.holders.get(`${protocolOf(port)}/${publishedPort}`);
      if (holder !== undefined && holder.id !== service.id) {
        const name = holder.spec.annotations.name;
        problems.push({
          reason: `port ${publishedPort}/${protocolOf(port)} is already published by service "${name}"`,
        });
        continue;
      }
      const key = `${protocolOf(port)}/${publishedPort}`;
      const container = this.containers.get(key);
      if (container !== undefined && !service.endpoint.ports.some((held) => portKey(held) === key)) {
        const taken = `port ${publishedPort}/${protocolOf(port)}`;
        problems.push({ reason: `${taken} is already published by container "${container.name}"` });
        continue;
      }
      ports.push({ ...port, publishedPort });
    }
    return { ports, problems };
  }

  private reserve(service: Service, port: PortConfig): void {
    if (!isIngress(port) || port.publishedPort === 0) return;
    const key = portKey(port);
    if (!this.holders.has(key)) this.holders.set(key, service);
  }

  /** The port the service already has for this target, which is then used up, or the lowest free one. */
  private dynamicPort(service: Service, port: PortConfig, reusable: PortConfig[]): number | undefined {
    const index = reusable.findIndex(
      (old) => old.targetPort === port.targetPort && protocolOf(old) === protocolOf(port) && old.name === port.name,
    );
    if (index >= 0) return reusable.splice(index, 1)[0]?.publishedPort;
    const protocol = protocolOf(port);
    let candidate = this.nextDynamic.get(protocol) ?? DYNAMIC_PORT_MIN;
    const isTaken = (key: string): boolean => this.holders.has(key) || this.containers.has(key);
    while (isTaken(`${protocol}/${candidate}`)) candidate += 1;
    if (candidate > DYNAMIC_PORT_MAX) return undefined;
    this.nextDynamic.set(protocol, candidate + 1);
    this.holders.set(`${protocol}/${candidate}`, service);
    return candidate;
  }
}

/** Whether the port is published on every node. */
function isIngress(port: PortConfig): boolean {
  return resolvePort(port).publishMode === 'ingress';
}

function protocolOf(port: PortConfig): PortProtocol {
  return resolvePort(port).protocol;
}

function portKey(port: PortConfig): string {
  return `${protocolOf(port)}/${port.publishedPort}`;
}
