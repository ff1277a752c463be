import type { PublishedPort, StandaloneContainer } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** The ports that other nodes forward to a standalone container's node. */
export function forwardedPorts({ id, nodeId, state, spec }: StandaloneContainer): PublishedPort[] {
  if (state !== 'running') return [];
  return spec.ports
    .filter(({ hostAddress }) => hostAddress === '')
    .map(({ protocol, publishedPort, targetPort }) => {
      return {
        protocol,
        publishedPort,
        targetPort,
        serviceId: id,
        backends: [{ taskId: id, nodeId }],
        standalone: true,
      };
    });
}

/**
 * The services' ports followed by those of standalone containers. A container that was started directly on its engine
 * may have a port that is taken. That port is left out, because a node cannot load a table with a duplicate.
 */
export function withContainerPorts(view: StoreView, ofServices: readonly PublishedPort[]): PublishedPort[] {
  const keyOf = ({ protocol, publishedPort }: PublishedPort): string => `${protocol}/${publishedPort}`;
  const taken = new Set(ofServices.map(keyOf));
  const ports = [...ofServices];
  for (const port of view.list('container').flatMap(forwardedPorts)) {
    if (taken.has(keyOf(port))) continue;
    taken.add(keyOf(port));
    ports.push(port);
  }
  return ports;
}
