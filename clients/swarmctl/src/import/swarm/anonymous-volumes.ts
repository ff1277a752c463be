import type { RemoteEngine } from '../../client/node-engine.ts';
import type { SwarmClient } from './swarm-client.ts';
import type { SavedVolume } from './swarm-state.ts';

const COPY_DEADLINE_MS = 6 * 3_600_000;
const MOUNT_POINT = '/skep-import';

/** Mounts the volume in a holder container. Otherwise Swarm would delete it with its task's container. */
export async function holdVolume(client: SwarmClient, saved: SavedVolume): Promise<void> {
  await createHolder(client.engine(saved.nodeId), saved.source, saved.imageId, {});
}

/** Copies the held volume, with owners and modes. It can be repeated until a task has written to the copy. */
export async function copyVolume(
  client: SwarmClient,
  { source, name, nodeId, imageId }: SavedVolume,
  labels: Readonly<Record<string, string>>,
): Promise<void> {
  const engine = client.engine(nodeId, COPY_DEADLINE_MS);
  await createHolder(engine, name, imageId, labels);
  const archive = await engine.open({ method: 'GET', path: `${holderPath(source)}/archive?path=${MOUNT_POINT}` });
  await engine.json({ method: 'PUT', path: `${holderPath(name)}/archive?path=/`, archive });
  await removeHolder(engine, name);
}

/** Removes the holder. The original volume is then unused, and "docker volume prune" deletes it. */
export async function releaseVolume(client: SwarmClient, { source, nodeId }: SavedVolume): Promise<void> {
  if (client.members.some(({ node }) => node.id === nodeId)) await removeHolder(client.engine(nodeId), source);
}

/** Creates a container that only mounts the volume, and is never started. */
async function createHolder(engine: RemoteEngine, volume: string, image: string, labels: object): Promise<void> {
  if (await hasHolder(engine, volume)) return;
  const mount = {
    Type: 'volume',
    Source: volume,
    Target: MOUNT_POINT,
    VolumeOptions: { NoCopy: true, Labels: labels },
  };
  const json = { Image: image, Entrypoint: ['/never-started'], HostConfig: { NetworkMode: 'none', Mounts: [mount] } };
  await engine.json({ method: 'POST', path: `/containers/create?name=skep-import-${volume}`, json });
}

/** `v=1` removes only the volumes that the image declared for the holder, not one that is mounted by name. */
async function removeHolder(engine: RemoteEngine, volume: string): Promise<void> {
  if (await hasHolder(engine, volume)) await engine.json({ method: 'DELETE', path: `${holderPath(volume)}?v=1` });
}

async function hasHolder(engine: RemoteEngine, volume: string): Promise<boolean> {
  return (await engine.probe({ method: 'GET', path: `${holderPath(volume)}/json` })).statusCode !== 404;
}

function holderPath(volume: string): string {
  return `/containers/skep-import-${volume}`;
}
