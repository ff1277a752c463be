import type { ConfigSpec, Mount, NetworkSpec, ServiceSpec } from '@skep/contracts';
import { DockerError, parseFileSpec } from '@skep/docker-api';
import { hasHostPorts, hostnameOf, isJob, pinningOf, resolveRestartPolicy, volumeScopeOf } from '@skep/objects';
import { convertNetwork, convertService, footprintOf } from './convert.ts';
import {
  type Footprint,
  type ImportRecord,
  isLive,
  recordOf,
  SERVICE_ID_LABEL,
  type SwarmService,
  type SwarmState,
} from './swarm-state.ts';

/** The names that Skep already has. */
export type Existing = Readonly<Record<'services' | 'networks' | 'secrets' | 'configs', ReadonlySet<string>>>;

export interface PlannedService {
  readonly name: string;
  readonly source: SwarmService;
  readonly spec: ServiceSpec;
  readonly footprint: Footprint;
  readonly record: ImportRecord | undefined;
  /** A job or a one-shot service that has ended. Any update could run it again, so Swarm's is never touched. */
  readonly hasEnded: boolean;
  readonly isMoved: boolean;
  /** It writes to a volume or to a path of its node. */
  readonly hasData: boolean;
  readonly pins: readonly { readonly name: string; readonly nodeId: string }[];
}

/** Services that move together, because the two clusters share no network and a volume must have one writer. */
export interface Group {
  readonly services: readonly PlannedService[];
  /** Skep starts them before Swarm stops them. */
  readonly overlaps: boolean;
}

export interface ImportPlan {
  readonly groups: readonly Group[];
  /** The objects that Skep does not have yet. Secrets have no data. */
  readonly networks: readonly NetworkSpec[];
  readonly secrets: readonly ConfigSpec[];
  readonly configs: readonly ConfigSpec[];
  readonly warnings: readonly string[];
  /** Nothing moves while there is an obstacle. */
  readonly obstacles: readonly string[];
}

export function planImport(swarm: SwarmState, existing: Existing, withSecrets: boolean): ImportPlan {
  const warnings: string[] = [];
  const obstacles = nodeObstacles(swarm);
  /** An object that cannot move is an obstacle only through a service that needs it. */
  const attempt = <T>(what: string, to: string[], convert: () => { value: T; warnings: readonly string[] }): T[] => {
    try {
      const converted = convert();
      warnings.push(...converted.warnings.map((warning) => `${what}: ${warning}`));
      return [converted.value];
    } catch (error) {
      if (!(error instanceof DockerError)) throw error;
      to.push(`${what} cannot move: ${error.message}`);
      return [];
    }
  };
  const isNew = (kind: keyof Existing, name: string): boolean => {
    if (existing[kind].has(name)) warnings.push(`Skep already has the ${kind.slice(0, -1)} ${name}, and keeps it.`);
    return !existing[kind].has(name);
  };
  const networks = swarm.networks
    .filter(({ Scope, Ingress, Name }) => Scope === 'swarm' && Ingress !== true && isNew('networks', Name))
    .flatMap((network) => attempt(`Network ${network.Name}`, warnings, () => convertNetwork(network)));
  const [secrets = [], configs = []] = (['secrets', 'configs'] as const).map((kind) =>
    swarm[kind]
      .filter(({ Spec }) => isNew(kind, Spec.Name))
      .flatMap(({ Spec }) => attempt(`The ${kind.slice(0, -1)} ${Spec.Name}`, warnings, () => parseFileSpec(Spec))),
  );
  // A secret is read through a Swarm task, which would see a template already expanded.
  const readable = withSecrets ? secrets.filter(({ templateDriver }) => templateDriver === undefined) : [];
  const services = swarm.services.flatMap((source) => {
    const record = recordOf(source);
    const footprint = record === undefined || record.phase === 'begun' ? footprintOf(source, swarm) : record;
    const specs = attempt(`Service ${source.Spec.Name}`, obstacles, () => convertService(source, footprint, swarm));
    return specs.map((spec) => planService({ source, spec, footprint, record }, swarm, existing));
  });
  const waiting = services.filter(({ isMoved }) => !isMoved);
  const needed = new Set(
    waiting.flatMap(({ spec }) => spec.task.container.files?.secrets.map(({ name }) => name) ?? []),
  );
  for (const { annotations, templateDriver } of secrets.filter((secret) => !readable.includes(secret))) {
    const create = `create it with "swarmctl secret create ${annotations.name} FILE"`;
    const remedy = templateDriver === undefined ? `Use --with-secrets, or ${create}` : `It is a template, so ${create}`;
    (needed.has(annotations.name) ? obstacles : warnings).push(`Secret ${annotations.name} has no value. ${remedy}.`);
  }
  for (const service of waiting) {
    const about = (text: string): string => `Service ${service.name} ${text}`;
    obstacles.push(...serviceObstacles(service, services, swarm, existing).map(about));
    warnings.push(...serviceWarnings(service, swarm).map(about));
  }
  warnings.push(...machineWarnings(swarm));
  return { groups: groupsOf(services), networks, secrets: readable, configs, warnings, obstacles };
}

function planService(
  given: Pick<PlannedService, 'source' | 'spec' | 'footprint' | 'record'>,
  swarm: SwarmState,
  existing: Existing,
): PlannedService {
  const { source, spec, footprint, record } = given;
  const { name } = spec.annotations;
  const tasks = swarm.tasks.filter(({ ServiceID }) => ServiceID === source.ID);
  const isOneShot = isJob(spec.mode) || (tasks.length > 0 && resolveRestartPolicy(spec.task).condition !== 'any');
  const hasEnded = record === undefined && isOneShot && !tasks.some(isLive);
  const pins = [...footprint.volumes, ...footprint.saved].flatMap(({ name: volume, target, nodeId }) => {
    const mount = spec.task.container.mounts.find((one) => one.target === target);
    return mount && pinningOf(spec, mount) === 'claims' ? [{ name: volume, nodeId }] : [];
  });
  const hasData = footprint.saved.length > 0 || spec.task.container.mounts.some(isWritten);
  const isMoved = hasEnded ? existing.services.has(name) : record?.phase === 'moved';
  return { ...given, name, hasEnded, isMoved, hasData, pins };
}

function isWritten({ type, readOnly }: Mount): boolean {
  return type !== 'tmpfs' && !readOnly;
}

function nodeObstacles({ nodes, machines }: SwarmState): string[] {
  return nodes.flatMap(({ ID, Description: { Hostname }, Status }) => {
    if (Status.State !== 'ready') {
      return `Node ${Hostname} is ${Status.State} in Swarm. Bring it back, or run "docker node rm ${ID}".`;
    }
    if (machines.some(({ swarmNodeId }) => swarmNodeId === ID)) return [];
    return `Node ${Hostname} is not a ready node of Skep. Run "swarmctl join" on it.`;
  });
}

function serviceObstacles(
  { name, source, spec, footprint, record, hasEnded, pins }: PlannedService,
  all: readonly PlannedService[],
  swarm: SwarmState,
  existing: Existing,
): readonly string[] {
  const { mounts } = spec.task.container;
  const update = source.UpdateStatus?.State ?? 'completed';
  const slots = swarm.tasks.flatMap((task) => (task.ServiceID === source.ID && isLive(task) ? (task.Slot ?? 0) : []));
  const isUsedElsewhere = (pin: PlannedService['pins'][number], other: PlannedService): boolean =>
    other.spec.mode.kind !== 'global' &&
    other.footprint.volumes.some((volume) => volume.name === pin.name && volume.nodeId !== pin.nodeId);
  const shared = pins.find((pin) => all.some((other) => isUsedElsewhere(pin, other)));
  return [
    record?.phase === 'returning' && 'is on its way back to Swarm. Run the command with --undo first.',
    record === undefined && existing.services.has(name) && 'already exists in Skep. Remove one of the two.',
    isJob(spec.mode) && !hasEnded && 'is a job that is still running. Wait until it has ended.',
    record === undefined &&
      !hasEnded &&
      !update.endsWith('completed') &&
      `has an unfinished update (${update}). Let it finish, or roll it back.`,
    mounts.some(({ type }) => type === 'cluster') && "mounts a CSI volume of Swarm's. Move it by hand, and remove it.",
    mounts.some((mount) => /\.(Node|Service)\.ID/.test(mount.source)) &&
      "names a mount by one of Swarm's IDs, which changes. Give the mount a fixed name.",
    mounts.some((mount) => volumeScopeOf(mount) === 'slot') &&
      slots.some((slot) => slot > (footprint.replicas ?? 0)) &&
      `has a volume for each slot, and a gap in its slots. Scale it to ${Math.max(...slots)}.`,
    shared !== undefined &&
      `would pin the volume ${shared.name}, but another service uses a volume of that name on another node. ` +
        'Give its mounts the volume label com.skep.pin=false.',
  ].filter((text) => text !== false);
}

function serviceWarnings({ spec, footprint, pins, hasEnded }: PlannedService, swarm: SwarmState): readonly string[] {
  const binds = spec.task.container.mounts.filter((mount) => mount.type === 'bind' && isWritten(mount));
  const [sockets, paths] = [true, false].map((is) =>
    binds.filter(({ source }) => source.endsWith('/docker.sock') === is),
  );
  const stale = pins.flatMap(({ name, nodeId }) =>
    swarm.machines
      .filter(({ node, volumes }) => node.id !== nodeId && volumes.includes(name))
      .map(({ node }) => `leaves a stale copy of ${name} on ${hostnameOf(node)}, which is kept and not used.`),
  );
  return [
    ...stale,
    spec.task.networks.length === 0 && 'has no network, so it joins the network "default".',
    !hasEnded && !footprint.isServing && footprint.replicas !== 0 && 'is not fully running, and is not waited for.',
    Boolean(sockets?.length) && 'mounts the Docker socket. If it deploys services, turn that off first.',
    Boolean(paths?.length) &&
      spec.mode.kind !== 'global' &&
      !spec.task.placement?.constraints.length &&
      'writes to a path of its node. It starts on the same node, but needs a constraint to stay there.',
    footprint.saved.length > 0 &&
      footprint.replicas !== 1 &&
      'has anonymous volumes in several tasks. They are saved, but the new tasks start with empty ones.',
  ].filter((text) => text !== false);
}

function machineWarnings({ machines, nodes, networks }: SwarmState): readonly string[] {
  const overlays = networks.filter(({ Scope }) => Scope === 'swarm').map(({ Name }) => Name);
  return machines.flatMap(({ node, swarmNodeId, containers }) => {
    const role = nodes.find(({ ID }) => ID === swarmNodeId)?.Spec.Role;
    const attached = containers
      .filter(({ Labels }) => Labels?.[SERVICE_ID_LABEL] === undefined)
      .filter(({ NetworkSettings }) => overlays.some((name) => NetworkSettings?.Networks?.[name] !== undefined));
    return [
      ...(role === node.spec.role ? [] : [`Node ${hostnameOf(node)} is a ${role} in Swarm, but not in Skep.`]),
      ...attached.map(
        ({ Names }) =>
          `Container ${Names[0]?.slice(1)} on ${hostnameOf(node)} stays on Swarm's network. ` +
          "Create it again through Skep's Docker API.",
      ),
    ];
  });
}

function groupsOf(services: readonly PlannedService[]): readonly Group[] {
  const linksOf = ({ spec, footprint }: PlannedService): readonly string[] => [
    ...spec.task.networks.flatMap(({ target }) => (target === 'host' ? [] : `network ${target}`)),
    ...spec.task.container.mounts.flatMap(({ source }) => (source === '' ? [] : `mount ${source}`)),
    ...footprint.volumes.map(({ name }) => `mount ${name}`),
  ];
  let groups: { readonly links: ReadonlySet<string>; readonly members: readonly PlannedService[] }[] = [];
  for (const service of services.toSorted((a, b) => a.name.localeCompare(b.name))) {
    const own = linksOf(service);
    const joined = groups.filter(({ links }) => own.some((link) => links.has(link)));
    const links = new Set([...own, ...joined.flatMap((group) => [...group.links])]);
    const members = [...joined.flatMap((group) => group.members), service];
    groups = [...groups.filter((group) => !joined.includes(group)), { links, members }];
  }
  return groups
    .map(({ members }) => ({ services: members, overlaps: canOverlap(members.filter(({ hasEnded }) => !hasEnded)) }))
    .toSorted((a, b) => Number(b.overlaps) - Number(a.overlaps));
}

/** Whether both clusters may run the group at once. Without a published port, its work may be unsafe to repeat. */
function canOverlap(services: readonly PlannedService[]): boolean {
  const isExclusive = ({ spec, hasData }: PlannedService): boolean =>
    hasData || hasHostPorts(spec) || spec.task.networks.some(({ target }) => target === 'host');
  return !services.some(isExclusive) && services.some(({ spec }) => Boolean(spec.endpoint?.ports.length));
}
