import type { Service, StandaloneContainer, StandalonePort } from '@skep/contracts';
import { resolvePort } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** Above the services' dynamic ports and the kernel's ephemeral ones, which outgoing connections and engines take. */
const DYNAMIC_RANGE = { first: 61_000, last: 65_535 };

export type ResolvedContainerPorts =
  | { readonly kind: 'ports'; readonly ports: readonly StandalonePort[] }
  | { readonly kind: 'invalid' | 'exhausted'; readonly problem: string };

/** Who has a port that a container needs. */
export type PortConflict = { readonly port: StandalonePort } & (
  | { readonly kind: 'service'; readonly holder: Service }
  | { readonly kind: 'container'; readonly holder: StandaloneContainer }
);

/**
 * Gives each port its published number. A fixed number is taken as it is, because it is checked at start. A dynamic one
 * differs from every port that a service or container names, since the engine keeps it for the container's life. The
 * search starts at `offset` into the dynamic range, so that a freed port is not reused at once.
 */
export function resolveContainerPorts(
  view: StoreView,
  requested: readonly StandalonePort[],
  offset: number,
): ResolvedContainerPorts {
  if (requested.length === 0) return { kind: 'ports', ports: [] };
  const taken = new Set([
    ...servicePorts(view).keys(),
    ...view.list('container').flatMap(({ state, spec }) => (state === 'abandoned' ? [] : spec.ports.map(keyOf))),
    ...requested.map(({ protocol, hostPort }) => `${protocol}/${Number(hostPort)}`),
  ]);
  const ports: StandalonePort[] = [];
  // Where the last search of each range ended. Without this, many ports would take quadratic time.
  const searched = new Map<string, number>();
  for (const port of requested) {
    const range = rangeOf(port.hostPort ?? '');
    if (range === undefined) return { kind: 'invalid', problem: `invalid port specification: "${port.hostPort}"` };
    const { first, last } = range;
    const count = last - first + 1;
    const key = `${port.protocol}/${port.hostPort}`;
    const start = Math.max(range === DYNAMIC_RANGE ? offset + ports.length : 0, searched.get(key) ?? 0);
    const numberAt = (step: number): number => first + ((start + step) % count);
    let step = 0;
    while (count > 1 && step < count && taken.has(`${port.protocol}/${numberAt(step)}`)) step += 1;
    if (step === count) {
      return { kind: 'exhausted', problem: `no free ${port.protocol} port from ${first} to ${last}` };
    }
    searched.set(key, start + step);
    const resolved = { ...port, publishedPort: numberAt(step) };
    taken.add(keyOf(resolved));
    ports.push(resolved);
  }
  return { kind: 'ports', ports };
}

/** The first of the container's ports that a service or another running container has. */
export function containerPortConflict(view: StoreView, container: StandaloneContainer): PortConflict | undefined {
  const { ports } = container.spec;
  if (ports.length === 0) return undefined;
  const services = servicePorts(view);
  for (const port of ports) {
    const holder = services.get(keyOf(port));
    if (holder !== undefined) return { kind: 'service', port, holder };
  }
  const wanted = Map.groupBy(ports, keyOf);
  for (const holder of view.list('container')) {
    if (holder.id === container.id || holder.state !== 'running') continue;
    const isSameNode = holder.nodeId === container.nodeId;
    for (const held of holder.spec.ports) {
      const port = wanted.get(keyOf(held))?.find((own) => overlap(own.hostAddress, held.hostAddress, isSameNode));
      if (port !== undefined) return { kind: 'container', port, holder };
    }
  }
  return undefined;
}

function overlap(a: string, b: string, isSameNode: boolean): boolean {
  return a === '' || b === '' || (isSameNode && a === b);
}

/** Host-mode ports too: a container's port answers on every node. */
function servicePorts(view: StoreView): ReadonlyMap<string, Service> {
  const holders = new Map<string, Service>();
  for (const service of view.list('service')) {
    for (const port of [...(service.spec.endpoint?.ports ?? []), ...service.endpoint.ports]) {
      holders.set(keyOf(resolvePort(port)), service);
    }
  }
  return holders;
}

function rangeOf(text: string): { readonly first: number; readonly last: number } | undefined {
  if (text === '' || text === '0') return DYNAMIC_RANGE;
  const match = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text);
  const [first, last] = [Number(match?.[1]), Number(match?.[2] ?? match?.[1])];
  return first >= 1 && first <= last && last <= 65_535 ? { first, last } : undefined;
}

function keyOf({ protocol, publishedPort }: Pick<StandalonePort, 'protocol' | 'publishedPort'>): string {
  return `${protocol}/${publishedPort}`;
}
