import type { DockerCall } from './docker-call.ts';

/** What the cluster answers on a Swarm manager's socket. Its engine answers the rest. */
const CLUSTER_PATHS = /^\/(_ping|version|info|events|swarm|nodes|services|tasks|secrets|configs|networks)(\/|$)/;

/** Whether a call from a task that mounts the Docker socket goes straight to the engine of the manager's node. */
export function isForOwnEngine({ scope, path }: Pick<DockerCall, 'scope' | 'path'>): boolean {
  return scope === 'node' && !CLUSTER_PATHS.test(path);
}
