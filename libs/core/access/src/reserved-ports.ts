import { reservedPorts } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { type Principal, roleDenial } from './principal.ts';

/** A port of the nodes that a service or a container asks for. */
export interface WantedPort {
  readonly protocol?: string;
  readonly publishedPort: number;
}

/** Why the caller may not publish one of these ports; undefined when it may. See `reservedPorts` for `ownPorts`. */
export function reservedPortDenial(
  view: StoreView,
  principal: Principal,
  ports: readonly WantedPort[],
  ownPorts: readonly number[],
): string | undefined {
  if (ports.length === 0) return undefined;
  const reserved = reservedPorts(view.cluster(), view.list('node'), ownPorts);
  const port = ports.find(({ protocol = 'tcp', publishedPort }) => reserved[protocol]?.includes(publishedPort));
  if (port === undefined) return undefined;
  const action = `Port ${port.publishedPort}/${port.protocol ?? 'tcp'} is used by Skep itself. Publishing it`;
  return roleDenial(principal, 'admin', action, 'Choose another port.');
}
