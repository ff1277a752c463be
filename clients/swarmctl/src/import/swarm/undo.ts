import type { LocalVolume, Service } from '@skep/contracts';
import { SERVICE_NAME_LABEL, volumeScopeOf } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { listServices, listTasks, READ } from '../../client/listing.ts';
import { findReturnObstacle } from '../steps.ts';
import { releaseVolume } from './anonymous-volumes.ts';
import { savedMountsOf } from './convert.ts';
import type { PlannedService } from './plan.ts';
import { awaitHandover, clientsFirst, setPhase, stopInSwarm } from './stop-in-swarm.ts';
import type { ImportContext, Survey } from './survey.ts';
import { get, waitUntil } from '../engines.ts';
import {
  isRunning,
  type Machine,
  SERVICE_ID_LABEL,
  type SwarmServiceSpec,
  type SwarmTask,
  withoutRecord,
  withRecord,
  withUndoConstraints,
} from './swarm-state.ts';

/** Skep's containers have Swarm's labels too, and this one besides. */
const SKEP_NODE_LABEL = 'com.skep.node.id';

/** Gives the imported services back to Swarm, on the nodes that have their data now. It can be repeated. */
export async function undoImport(context: ImportContext, { swarm, plan }: Survey): Promise<void> {
  const { connection, client, report } = context;
  const inSkep = new Map((await listServices(connection.control)).map(({ service: one }) => [nameOf(one), one]));
  const { volumes } = await connection.volumePins.listLocalVolumes({ names: [], withSizes: false }, READ);
  const imported = plan.groups.flatMap(({ services }) => services).filter(({ record }) => record !== undefined);
  const located = await Promise.all(
    imported.map((one) => withPresentNodes(context, one, inSkep.get(one.name), volumes)),
  );
  const obstacles = located.flatMap((service) => undoObstacles(service, located, volumes, swarm.machines));
  if (obstacles.length > 0) throw new CliError('failed', `${obstacles.join('\n')}\nNothing was changed.`);

  for (const group of plan.groups) {
    const members = located.filter(({ name }) => group.services.some((member) => member.name === name));
    const services = group.overlaps ? await startBesideSkep(context, members) : members;
    await clientsFirst(services, async (service) => {
      const { name, source, footprint, record } = service;
      if (record?.phase === 'stopped') await stopInSwarm(context, service);
      if (record?.phase !== 'begun') {
        await client.update(source.ID, (spec) => withRecord(spec, { ...footprint, phase: 'returning' }));
      }
      report(`Removing ${name} from Skep`);
      if (inSkep.has(name)) await connection.control.removeService({ reference: name }, READ);
      // After an interruption, only its containers still tell the ID of a removed service.
      const ids = new Set([inSkep.get(name)?.id ?? [], skepServiceIdsOf(name, swarm.machines)].flat());
      const graceMs = (inSkep.get(name) ?? service).spec.task.container.stopGracePeriodMs ?? 0;
      for (const id of ids) await client.waitForExit(id, name, graceMs);
    });
    for (const service of services.toSorted((a, b) => Number(b.hasData) - Number(a.hasData))) {
      if (!group.overlaps) report(`Starting ${service.name} in Swarm`);
      for (const saved of service.footprint.saved) await releaseVolume(client, saved);
      await client.update(service.source.ID, (spec) => toRestoredSpec(spec, service, swarm.machines));
    }
    for (const { name, hasEnded } of group.services) {
      if (hasEnded && inSkep.has(name)) await connection.control.removeService({ reference: name }, READ);
    }
  }
  for (const service of located) if (service.footprint.isServing) await waitForSwarm(context, service);
}

/** Goes back to the phase in which both clusters run the services, so that Swarm answers as soon as Skep stops. */
async function startBesideSkep(
  context: ImportContext,
  services: readonly PlannedService[],
): Promise<readonly PlannedService[]> {
  for (const service of services) {
    context.report(`Starting ${service.name} in Swarm`);
    await setPhase(context, service, 'begun');
  }
  for (const service of services) if (service.footprint.isServing) await waitForSwarm(context, service);
  if (services.length > 0) await awaitHandover(context);
  return services.map((service) => ({ ...service, record: { ...service.footprint, phase: 'begun' } }));
}

function nameOf({ spec }: Service): string {
  return spec.annotations.name;
}

function skepServiceIdsOf(name: string, machines: readonly Machine[]): readonly string[] {
  return machines
    .flatMap(({ containers }) => containers.filter(isRunning).map(({ Labels }) => Labels ?? {}))
    .filter((labels) => labels[SERVICE_NAME_LABEL] === name && SKEP_NODE_LABEL in labels)
    .flatMap((labels) => labels[SERVICE_ID_LABEL] ?? []);
}

/** Updates the service's nodes: since the import, a volume may have moved, and so may a task without a pin. */
async function withPresentNodes(
  { connection }: ImportContext,
  service: PlannedService,
  current: Service | undefined,
  volumes: readonly LocalVolume[],
): Promise<PlannedService> {
  const pinned = volumes.filter(({ name, nodeId }) => nodeId !== '' && volumesOf(service).includes(name));
  const tasks = current
    ? await listTasks(connection.control, { services: [current.id], desiredStates: ['running'] })
    : [];
  const known = (pinned.length > 0 ? pinned : tasks).flatMap(({ nodeId }) => nodeId || []);
  const nodeIds = known.length > 0 ? [...new Set(known)] : service.footprint.nodeIds;
  return { ...service, footprint: { ...service.footprint, nodeIds } };
}

function volumesOf({ spec, footprint }: PlannedService): readonly string[] {
  const named = spec.task.container.mounts.flatMap(({ type, source }) => (type === 'volume' ? source : []));
  return [...named, ...footprint.volumes.map(({ name }) => name)];
}

function undoObstacles(
  service: PlannedService,
  all: readonly PlannedService[],
  volumes: readonly LocalVolume[],
  machines: readonly Machine[],
): readonly string[] {
  const { name, spec, footprint, hasData, record } = service;
  if (!hasData || record?.phase === 'begun') return [];
  const names = all.map((own) => own.name);
  const obstacles = volumes
    .filter((volume) => volumesOf(service).includes(volume.name))
    .flatMap((volume) => findReturnObstacle(volume, names) ?? []);
  if (footprint.nodeIds.some((id) => !machines.some(({ node }) => node.id === id))) {
    obstacles.push(
      `The data of ${name} is on a node that is down or not in the Swarm. Bring it back, or move the data.`,
    );
  }
  if (footprint.nodeIds.length > 1 && spec.task.container.mounts.some((mount) => volumeScopeOf(mount) === 'slot')) {
    obstacles.push(
      `Swarm cannot start each slot of ${name} on its node. Use "swarmctl volume move" to put them on one.`,
    );
  }
  return obstacles;
}

/** Swarm knows no pins, so constraints keep the tasks with their data. */
function toRestoredSpec(
  given: SwarmServiceSpec,
  service: PlannedService,
  machines: readonly Machine[],
): SwarmServiceSpec {
  const { source, footprint, hasData, record } = service;
  const original = withoutRecord(given, footprint);
  if (record?.phase === 'begun' || !hasData || footprint.replicas === undefined) return original;
  const isHome = ({ node }: Machine): boolean => footprint.nodeIds.includes(node.id);
  const added =
    footprint.nodeIds.length > 1
      ? machines.filter((machine) => !isHome(machine)).map(({ swarmNodeId }) => `node.id!=${swarmNodeId}`)
      : machines.filter(isHome).map(({ swarmNodeId }) => `node.id==${swarmNodeId}`);
  const spec = withUndoConstraints(original, added);
  const saved = savedMountsOf(source, footprint).map(({ source: Source, target: Target, volume }) => ({
    Type: 'volume',
    Source,
    Target,
    VolumeOptions: { Labels: volume?.labels },
  }));
  const { ContainerSpec: container } = spec.TaskTemplate;
  const kept = (container?.Mounts ?? []).filter(({ Target }) => !saved.some((mount) => mount.Target === Target));
  return {
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Mounts: [...kept, ...saved] } },
  };
}

function waitForSwarm({ client, stallMs }: ImportContext, { name, source, footprint }: PlannedService): Promise<void> {
  const filters = encodeURIComponent(JSON.stringify({ service: [source.ID], 'desired-state': ['running'] }));
  const runs = async (): Promise<boolean> => {
    const tasks = await get<SwarmTask[]>(client.manager, `/tasks?filters=${filters}`);
    return tasks.filter(({ Status }) => Status.State === 'running').length >= (footprint.replicas ?? 1);
  };
  return waitUntil(`${name} to run in Swarm; see "docker service ps ${name}"`, runs, stallMs);
}
