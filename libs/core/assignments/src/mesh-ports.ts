import type { RoutedPort } from '@skep/contracts';

const MESH_PORT_MIN = 1_024;
const MESH_PORT_COUNT = 65_536 - MESH_PORT_MIN;
/** A node has a few hundred tasks. Beyond this many ports, further ones get no mesh port and so no requests. */
const MESH_PORTS_MAX = 30_000;

export type WantedPort = Omit<RoutedPort, 'meshPort'>;

export function routedPortKey({ taskId, port }: Pick<RoutedPort, 'taskId' | 'port'>): string {
  return `${taskId}:${port}`;
}

/**
 * Gives each of a node's wanted ports a mesh port that is not in use there.
 *
 * Mesh ports are not stored. They are hashes of the task and its port, so a new leader arrives at the same ones. If two
 * wanted ports have the same hash, neither gets it: a former leader gave it to one of them, and a proxy that has not
 * heard from the new leader must not reach the other.
 */
export function allocateMeshPorts(wanted: readonly WantedPort[], inUse: Iterable<RoutedPort>): RoutedPort[] {
  const taken = new Set([...inUse].map(({ meshPort }) => meshPort));
  const room = Math.max(0, MESH_PORTS_MAX - taken.size);
  const admitted = wanted.slice(0, room);
  for (const [meshPort, rivals] of Map.groupBy(admitted, (one) => candidate(one, 0))) {
    if (rivals.length > 1) taken.add(meshPort);
  }
  return admitted.map((one) => {
    let attempt = 0;
    while (taken.has(candidate(one, attempt))) attempt += 1;
    const meshPort = candidate(one, attempt);
    taken.add(meshPort);
    return { ...one, meshPort };
  });
}

/** FNV-1a. Changing it moves every mesh port when the leader is upgraded. */
function candidate(port: WantedPort, attempt: number): number {
  let hash = 0x811c9dc5;
  for (const character of `${attempt}:${routedPortKey(port)}`) {
    hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
  }
  return MESH_PORT_MIN + ((hash >>> 0) % MESH_PORT_COUNT);
}
