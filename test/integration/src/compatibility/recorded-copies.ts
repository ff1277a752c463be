import { writeFileSync } from 'node:fs';
import { RpcChannel } from '@skep/adapter-grpc';
import type { Cluster, ContainersMethods, Service, VolumeCopyRecord, VolumePin } from '@skep/contracts';
import { eventually, mustRunCommand } from '@skep/testing';
import type { RecordedCluster } from './recorded-cluster.ts';
import { IMPORTED } from './recorded-import.ts';
import { PROJECT } from './recorded-project.ts';
import { ROW } from './recorded-stack.ts';
import { json, TIMEOUT_MS } from './workload.ts';

/** Releases from this feature level on are recorded with the stack `notes` and the copies of its volume. */
export const COPIES_LEVEL = 10;
export const VOLUME = 'notes_rows';
export const REPLACED_ROW = 'replaced by a restore';

const COMPOSE = `
services:
  db:
    image: skep/web:1
    stop_grace_period: 0s
    deploy: { update_config: { monitor: 500ms } }
    volumes: ["rows:/data"]
    x-reach-starting: true
    x-routes: ["notes.test/health:80,tls=internal,exact,hsts"]
volumes: { rows: { x-backup: { method: live } } }
`;

/** What an engine needs to create a volume again. */
export interface EngineVolume {
  readonly Name: string;
  readonly Labels: Readonly<Record<string, string>> | null;
}

/** Encrypts the traffic, and creates a volume with a verified backup, a restored copy and the copy that it replaced. */
export async function createCopies(cluster: RecordedCluster): Promise<void> {
  const swarmctl = cluster.swarmctlOn(cluster.manager);
  const write = (row: string): Promise<string> =>
    swarmctl('exec', 'notes_db.1', 'sh', '-c', `printf '${row}' > /data/row`);
  const file = `${cluster.manager.host.directory}/notes.yml`;
  writeFileSync(file, COMPOSE);
  await swarmctl('cluster', 'update', '--encrypt');
  await swarmctl('stack', 'deploy', '--no-resolve-image', '-c', file, 'notes');
  await write(ROW);
  await swarmctl('volume', 'backup', VOLUME);
  await swarmctl('volume', 'verify', VOLUME);
  await write(REPLACED_ROW);
  await swarmctl('volume', 'restore', VOLUME);
  const areStamped = async (): Promise<boolean> =>
    (await copiesOf(cluster, VOLUME)).filter(({ stamped }) => stamped).length === 2;
  await eventually(areStamped, { timeoutMs: TIMEOUT_MS, what: 'the stamps of both copies' });
}

async function listPins({ manager }: RecordedCluster): Promise<readonly VolumePin[]> {
  const channel = new RpcChannel({ address: `unix://${manager.socketPath}` });
  const listing = channel.client<ContainersMethods>('Containers').listContainers({}, { deadlineMs: 10_000 });
  return (await listing.finally(() => channel.close())).volumes;
}

/** The records in a volume's pin. The current copy's is the first. */
async function copiesOf(cluster: RecordedCluster, volume: string): Promise<readonly VolumeCopyRecord[]> {
  return (await listPins(cluster)).find(({ id }) => id === volume)?.copies?.items ?? [];
}

/** What `createCopies` has stored, and the identity of the other stack's volume. */
export async function describeCopies(cluster: RecordedCluster): Promise<Record<string, unknown>> {
  const swarmctl = cluster.swarmctlOn(cluster.manager);
  const pin = (await listPins(cluster)).find(({ id }) => id === VOLUME);
  return {
    isEncrypted: (await json<Cluster[]>(swarmctl, 'cluster inspect'))[0]?.encryption?.enabled,
    spec: (await json<Service[]>(swarmctl, 'service inspect notes_db'))[0]?.spec,
    records: pin?.copies?.items,
    backupPolicy: pin?.backupPolicy,
    lastRestore: pin?.lastRestore,
    backups: await json(swarmctl, `volume backups ${VOLUME}`),
    shopIdentity: (await copiesOf(cluster, 'shop_rows'))[0]?.identity,
  };
}

export async function volumesDirectory({ worker }: RecordedCluster): Promise<string> {
  return `${(await worker.host.engine.json<{ DockerRootDir: string }>('GET', '/info')).DockerRootDir}/volumes`;
}

/** Writes the copies to `archive`, with their stamps, and the pinned volumes of the stacks PROJECT and IMPORTED. */
export async function saveCopies(cluster: RecordedCluster, archive: string): Promise<readonly EngineVolume[]> {
  const names = [
    ...(await copiesOf(cluster, VOLUME)).map(({ name }) => name),
    ...(await listPins(cluster)).filter(({ stack }) => stack === PROJECT || stack === IMPORTED).map(({ id }) => id),
  ];
  await mustRunCommand(['tar', '-czf', archive, '-C', await volumesDirectory(cluster), ...names]);
  const { Volumes } = await cluster.worker.host.engine.json<{ Volumes: EngineVolume[] }>('GET', '/volumes');
  return Volumes.filter(({ Name }) => names.includes(Name)).map(({ Name, Labels }) => ({ Name, Labels }));
}

/** Gives a new engine what `saveCopies` has written and returned. */
export async function loadCopies(
  cluster: RecordedCluster,
  archive: string,
  volumes: readonly EngineVolume[],
): Promise<void> {
  for (const volume of volumes) await cluster.worker.host.engine.json('POST', '/volumes/create', volume);
  await mustRunCommand(['tar', '-xzf', archive, '-C', await volumesDirectory(cluster)]);
}
