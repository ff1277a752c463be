import type { VolumePin } from '@skep/contracts';
import {
  type BodyFields,
  DockerError,
  type Filters,
  isPlainVolume,
  type VolumeJson,
  volumePruneFilter,
} from '@skep/docker-api';
import { definitionOf, hasDriverSettings, mountsVolume, volumeRemedy, volumeRemedyWhenVanished } from '@skep/objects';
import { volumePath, volumeUsage } from '../../../engines/pool/engine-volumes.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { asManager } from '../as-manager.ts';
import { askEngines } from '../ask-engines.ts';
import { listRecords } from '../containers/standalone-records.ts';
import { listServices } from '../lists.ts';
import type { OperationCall } from '../operation-call.ts';
import { removeIfUnused } from '../remove-if-unused.ts';
import { currentCopy, noSuchVolume, type VolumeList, type VolumeScan, withNode } from './volume-scan.ts';

/** Pins a new volume to a node and creates it there. For a volume that exists, its engine answers. */
export async function createVolume(call: OperationCall, scan: VolumeScan, body: BodyFields): Promise<VolumeJson> {
  const { name, copies, answering, pin } = scan;
  const { cluster, apiMinor, signal } = call;
  const json = { ...body.json, Name: name, ClusterVolumeSpec: undefined };
  const createOn = async (engine: NodeEngine): Promise<VolumeJson> =>
    withNode(await engine.json({ method: 'POST', path: '/volumes/create', json, apiMinor, signal }), engine);
  const current = currentCopy(scan);
  if (current !== undefined) return createOn(current.engine);
  if (pin !== undefined) await refuseEmptyReplacement(call, pin, answering);
  const definition = definitionOf({
    Driver: body.text('Driver') || 'local',
    Options: body.textMap('DriverOpts'),
    Labels: body.textMap('Labels'),
  });
  const nodeIds = answering.filter((id) => !copies.some(({ engine }) => engine.nodeId === id));
  const { volume } = await cluster.api.Containers.pinVolume({ name, nodeIds, definition }, asManager(call));
  try {
    return await createOn(cluster.pool.engine(volume.nodeId));
  } catch (error) {
    // A node that did not answer may have the volume.
    if (error instanceof DockerError && error.status !== 503 && pin === undefined) await unpin(call, [name]);
    throw error;
  }
}

/** Removes every copy, and then the pin. */
export async function removeVolume(
  call: OperationCall,
  { name, copies, pin }: VolumeScan,
  force: boolean,
): Promise<void> {
  const { signal, apiMinor } = call;
  if (copies.length === 0 && pin === undefined && !force) throw noSuchVolume(name);
  if (pin?.operation !== undefined) {
    throw new DockerError(409, `remove ${name}: volume is in use by a ${pin.operation.kind}`);
  }
  // Either every copy is removed or none is.
  const query = { all: '1', filters: JSON.stringify({ volume: [name] }) };
  for (const { engine } of copies.length > 1 ? copies : []) {
    const users = await engine.json<{ Id: string }[]>({ path: '/containers/json', query, signal });
    if (users.length === 0) continue;
    throw new DockerError(409, `remove ${name}: volume is in use - [${users.map(({ Id }) => Id).join(', ')}]`);
  }
  const holders = copies.filter(({ value }) => isPlainVolume(value)).map(({ engine }) => engine.name);
  if (holders.length > 1) {
    const places = `${holders.length} separate copies, on ${holders.sort().join(', ')}`;
    const remedy = `Add --force to delete them all, or delete one with "swarmctl volume rm --node NODE ${name}".`;
    // The docker CLI prints no warning of a removal that succeeds.
    if (!force) throw new DockerError(409, `remove ${name}: the volume has ${places}. ${remedy}`);
    call.warn([`removed ${places}`]);
  }
  const request = { method: 'DELETE', path: volumePath(name), query: { force: String(force) }, apiMinor, signal };
  for (const { engine } of copies) await engine.json(request);
  await unpin(call, [name]);
}

export async function pruneVolumes(call: OperationCall, filters: Filters): Promise<object> {
  const { signal } = call;
  const { volumes: pins } = await listRecords(call, { fresh: true });
  const isSelected = volumePruneFilter(filters, call.apiMinor, await keptVolumes(call, pins));
  const pinnedIds = new Map(pins.map(({ id, nodeId }) => [id, nodeId]));
  const request = { path: '/volumes', query: { filters: '{"dangling":["true"]}' } };
  const { answers } = await askEngines(call, (engine, within) =>
    engine.json<VolumeList>({ ...request, signal: within }),
  );
  const removed = new Set<string>();
  const unpinned: string[] = [];
  let reclaimedBytes = 0;
  await Promise.all(
    answers.map(async ({ engine, value }) => {
      const selected = value.Volumes?.filter(isSelected) ?? [];
      if (selected.length === 0) return;
      const usage = await volumeUsage(engine, signal);
      for (const { Name } of selected) {
        if (!(await removeIfUnused(engine, volumePath(Name), signal))) continue;
        removed.add(Name);
        if (pinnedIds.get(Name) === engine.nodeId) unpinned.push(Name);
        reclaimedBytes += Math.max(usage.get(Name)?.Size ?? 0, 0);
      }
    }),
  );
  await unpin(call, unpinned);
  return { VolumesDeleted: [...removed], SpaceReclaimed: reclaimedBytes };
}

/** Tools create a volume that they cannot find. That must not replace one whose data is lost or out of reach. */
async function refuseEmptyReplacement(
  call: OperationCall,
  pin: VolumePin,
  answering: readonly string[],
): Promise<void> {
  const { id: name, nodeId, hostname } = pin;
  if (nodeId === '' || pin.unused || hasDriverSettings(pin.definition)) return;
  if (!answering.includes(nodeId)) {
    const problem = `Volume "${name}" is on node ${hostname ?? nodeId}, which has left the cluster.`;
    throw new DockerError(409, `${problem} ${volumeRemedy(name, 'removed')}`);
  }
  if (pin.missing === true || (pin.created === true && (await keptVolumes(call, [pin]))(name))) {
    const problem = `Volume "${name}" has vanished from node ${hostname ?? nodeId}.`;
    throw new DockerError(409, `${problem} ${volumeRemedyWhenVanished(name)}`);
  }
}

/** A volume has no container while its service is scaled to zero or runs on other nodes, or while it is moved. */
async function keptVolumes(call: OperationCall, pins: readonly VolumePin[]): Promise<(name: string) => boolean> {
  const { services } = await listServices(call);
  const mounts = services.flatMap((service) => service.spec.task.container.mounts.map((mount) => ({ service, mount })));
  const busy = new Set(pins.flatMap(({ id, operation }) => (operation === undefined ? [] : [id])));
  return (name) => busy.has(name) || mounts.some(({ service, mount }) => mountsVolume(service, mount, name));
}

async function unpin(call: OperationCall, names: readonly string[]): Promise<void> {
  if (names.length > 0) await call.cluster.api.Containers.unpinVolumes({ names }, asManager(call));
}
