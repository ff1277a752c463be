import { present } from '@skep/compose/values';
import type { ServiceSpec } from '@skep/contracts';
import { PLAN_DEADLINE_MS, withFreshRead } from '@skep/deploy/control';
import { deployedWithOf, TAKE_PORTS_LABEL } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { READ } from '../../client/listing.ts';
import { readImageCredentials } from '../../registry/image-flags.ts';
import { waitForAll } from '../../wait/wait.ts';
import { createNetwork, withNodes } from '../steps.ts';
import { holdVolume } from './anonymous-volumes.ts';
import type { Group, PlannedService } from './plan.ts';
import { awaitHandover, clientsFirst, setPhase, stopInSwarm } from './stop-in-swarm.ts';
import { type ImportContext, type Survey, survey } from './survey.ts';

/** Longer than a manager waits for Swarm's task that has the secret. */
const SECRET_DEADLINE_MS = 120_000;

/** Every step can be repeated, so that running this again continues an interrupted import. */
export async function moveToSkep(context: ImportContext, first: Survey): Promise<void> {
  await copyNodes(context, first);
  await createObjects(context, first);
  // Services that shared a volume in Swarm go on sharing it, as those of one file do.
  const specs = first.plan.groups.flatMap(({ services }) => services.map(({ spec }) => spec));
  for (const { services } of first.plan.groups) {
    if (services.every(({ isMoved }) => isMoved)) continue;
    // Swarm may have moved a task since the plan was made.
    const { plan, existing } = await survey(context);
    if (plan.obstacles.length > 0) throw new CliError('failed', plan.obstacles.join('\n'));
    const group = plan.groups.find((one) => one.services.some(({ name }) => name === services[0]?.name));
    if (group !== undefined) await moveGroup(context, group, existing.services, specs);
  }
}

async function copyNodes({ connection: { control } }: ImportContext, { swarm, plan }: Survey): Promise<void> {
  // What the user has changed in Skep since an earlier run stays.
  if (plan.groups.some(({ services }) => services.some(({ record }) => record !== undefined))) return;
  for (const { node, swarmNodeId } of swarm.machines) {
    const { Labels, Availability = 'active' } = swarm.nodes.find(({ ID }) => ID === swarmNodeId)?.Spec ?? {};
    await withFreshRead(async () => {
      const { spec, meta } = (await control.getNode({ reference: node.id }, READ)).node;
      const availability = Availability === 'active' ? spec.availability : Availability;
      const wanted = { ...spec, availability, labels: { ...Labels, ...spec.labels } };
      await control.updateNode({ nodeId: node.id, versionIndex: meta.versionIndex, spec: wanted }, READ);
    });
  }
}

async function createObjects({ connection, client, report }: ImportContext, { swarm, plan }: Survey): Promise<void> {
  for (const spec of plan.networks) {
    report(`Creating network ${spec.annotations.name}`);
    await createNetwork(connection, spec);
  }
  for (const spec of plan.configs) {
    report(`Creating config ${spec.annotations.name}`);
    await connection.control.createConfig({ spec }, READ);
  }
  const active = swarm.nodes.filter(({ Spec }) => Spec.Availability === 'active').map(({ ID }) => ID);
  const readers = swarm.machines.filter(({ swarmNodeId }) => active.includes(swarmNodeId)).map(({ node }) => node.id);
  const readerNodeId = readers.includes(client.managerId) ? client.managerId : (readers[0] ?? client.managerId);
  for (const spec of plan.secrets) {
    report(`Copying secret ${spec.annotations.name}`);
    const request = { spec, managerNodeId: client.managerId, readerNodeId };
    await connection.engines.importSwarmSecret(request, { deadlineMs: SECRET_DEADLINE_MS });
  }
}

async function moveGroup(
  context: ImportContext,
  group: Group,
  existing: ReadonlySet<string>,
  specs: readonly ServiceSpec[],
): Promise<void> {
  const waiting = group.services.filter(({ isMoved }) => !isMoved);
  const live = waiting.filter(({ hasEnded }) => !hasEnded);
  const missing = waiting.filter(({ name }) => !existing.has(name));
  const running = live.filter(({ record }) => (record?.phase ?? 'begun') === 'begun');
  await pinVolumes(context, missing, false);
  await refuseUnplaceable(
    context,
    missing.filter((service) => running.includes(service)),
  );
  for (const service of running) {
    await setPhase(context, service, 'begun');
    for (const saved of service.footprint.saved) await holdVolume(context.client, saved);
  }
  if (!group.overlaps) await clientsFirst(live, (service) => stopInSwarm(context, service));
  await pinVolumes(context, missing, true);
  for (const service of missing.toSorted((a, b) => Number(b.hasData) - Number(a.hasData))) {
    await create(context, service, !group.overlaps, specs);
  }
  await waitForServices(context, live);
  if (group.overlaps) {
    for (const { name } of live) await change(context, name, (spec) => withTakenPorts(spec, true));
    await awaitHandover(context);
    await clientsFirst(live, (service) => stopInSwarm(context, service));
  }
  for (const service of live) {
    await change(context, service.name, (spec) => withTakenPorts(withSameNodes(spec, service, false), false));
    await setPhase(context, service, 'moved');
  }
}

/** Pins either the copies of anonymous volumes, which exist only once Swarm's tasks have stopped, or the others. */
async function pinVolumes(context: ImportContext, services: readonly PlannedService[], copies: boolean): Promise<void> {
  for (const { pins, footprint } of services) {
    for (const { name, nodeId } of pins) {
      if (footprint.saved.some((saved) => saved.name === name) !== copies) continue;
      await context.connection.volumePins.adoptVolume({ name, node: nodeId }, READ);
    }
  }
}

/** Throws CliError if Skep could not place the services' tasks, so that nothing that serves is stopped in vain. */
async function refuseUnplaceable({ connection }: ImportContext, services: readonly PlannedService[]): Promise<void> {
  const serving = services.filter(({ footprint }) => footprint.isServing);
  if (serving.length === 0) return;
  const changes = serving.map((one) => ({ kind: 'service', spec: withSameNodes(one.spec, one, true) }) as const);
  const { waitingTasks } = await connection.control.planChanges({ changes }, { deadlineMs: PLAN_DEADLINE_MS });
  if (waitingTasks === 0) return;
  throw new CliError(
    'failed',
    `Skep has no node for ${waitingTasks} of the tasks of ${serving.map(({ name }) => name).join(', ')}, ` +
      'so they stay in Swarm. Compare the roles, labels and availability of the nodes in the two clusters.',
  );
}

async function create(
  context: ImportContext,
  service: PlannedService,
  takesPorts: boolean,
  specs: readonly ServiceSpec[],
): Promise<void> {
  const { connection, terminal, report } = context;
  const { name, spec, hasEnded } = service;
  report(hasEnded ? `Creating ${name} without running it` : `Starting ${name} in Skep`);
  const credentials = await readImageCredentials(spec.task.container.image, context, terminal);
  const request = hasEnded
    ? { spec, restore: { skipRun: true } }
    : { spec: withTakenPorts(withSameNodes(spec, service, true), takesPorts) };
  await connection.control.createService(
    { ...request, ...deployedWithOf(spec, specs), ...present('registryCredentials', credentials) },
    READ,
  );
}

async function waitForServices(context: ImportContext, services: readonly PlannedService[]): Promise<void> {
  const { connection, terminal, stallMs } = context;
  const serving = services.filter(({ footprint }) => footprint.isServing);
  const awaited = await Promise.all(
    serving.map(({ name }) => connection.control.getService({ reference: name }, READ)),
  );
  await waitForAll(connection, awaited, { detach: false, quiet: false, stallMs, summarises: true }, terminal);
}

function change({ connection }: ImportContext, name: string, edit: (spec: ServiceSpec) => ServiceSpec): Promise<void> {
  return withFreshRead(async () => {
    const { id, meta, spec } = (await connection.control.getService({ reference: name }, READ)).service;
    await connection.control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec: edit(spec) }, READ);
  });
}

function withTakenPorts(spec: ServiceSpec, takes: boolean): ServiceSpec {
  const { [TAKE_PORTS_LABEL]: _, ...others } = spec.annotations.labels;
  const labels = takes && spec.endpoint?.ports.length ? { ...others, [TAKE_PORTS_LABEL]: 'true' } : others;
  return { ...spec, annotations: { ...spec.annotations, labels } };
}

/** Adds or removes a constraint that starts tasks where the data is, also data that no pin covers. */
function withSameNodes(spec: ServiceSpec, { hasData, footprint }: PlannedService, adds: boolean): ServiceSpec {
  if (!hasData || footprint.replicas === undefined || footprint.nodeIds.length === 0) return spec;
  return withNodes(spec, footprint.nodeIds, adds);
}
