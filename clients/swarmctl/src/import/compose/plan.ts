// What an import does with each container, volume, folder and port, and what stands in its way.
import type { LocalVolume, Mount, ServiceSpec } from '@skep/contracts';
import {
  COMPOSE_LABELS,
  deepEqual,
  formatBytes,
  isJob,
  isOnNodeDisk,
  isSystemPath,
  ONE_OFF_LABEL,
  OPERATION_LABEL,
  pathWithin,
  pinningOf,
  resolvePort,
  resolveReplicas,
  resolveRestartPolicy,
  runsOnce,
} from '@skep/objects';
import { section } from '../plan-text.ts';
import { portText } from './differences.ts';
import type { Measurement } from './folder-copy.ts';
import { type MountPair, pairMounts, toCopies } from './mounts.ts';
import { type ComposeProject, type Container, type EngineMount, type ListedContainer, networksOf } from './project.ts';
import type { FolderCopy } from './record.ts';

export type ProjectFacts = Omit<ComposeProject, 'engine'> & {
  readonly engine: { readonly name: string; readonly nodeId: string };
};

export interface ImportPlan {
  readonly pairs: readonly MountPair[];
  readonly copies: readonly FolderCopy[];
  /** The volumes that get a pin. */
  readonly pinned: readonly string[];
  /** These stop the import unless they are accepted. */
  readonly differences: readonly string[];
  readonly obstacles: readonly string[];
}

export function planImport(project: ProjectFacts, specs: readonly ServiceSpec[]): ImportPlan {
  const pairs = specs.flatMap((spec) => containersOf(project, spec).flatMap((one) => pairMounts(spec, one)));
  const copies = toCopies(pairs.flatMap((pair) => (pair.kind === 'copied' ? pair : [])));
  const pinned = pairs.flatMap(({ kind, spec, mount }) => {
    if (kind !== 'named' && kind !== 'copied') return [];
    const isFree = pinningOf(spec, mount) === 'ignores' || mount.project?.pinsOnWrite || !isOnNodeDisk(mount.volume);
    return isFree ? [] : mount.source;
  });
  const mismatches = pairs.filter(({ kind }) => kind === 'other');
  const dropped = project.containers.filter(({ runs, service }) => runs && !specOf(specs, service));
  const doubled = copies.filter((one, at) =>
    copies.slice(0, at).some(({ volume, subpath }) => volume === one.volume && isNested(subpath, one.subpath)),
  );
  return {
    pairs,
    copies,
    pinned: [...new Set(pinned)],
    differences: [
      ...specs.flatMap((spec) => serviceDifferences(project, spec).map((text) => `${spec.annotations.name}: ${text}`)),
      ...dropped.map(({ name }) => `${name}: it stops for good, because this file and its profiles lack its service`),
      ...mismatches.filter(({ old }) => !isData(old)).map(describeMismatch),
      ...project.others.flatMap((other) => effectsOn(other, project, copies)),
    ],
    obstacles: [
      ...mismatches
        .filter(({ old }) => isData(old))
        .map((pair) => `${describeMismatch(pair)}. Make this file mount the same.`),
      ...doubled.map(({ path }) => `${path} stands for several paths of the server. Give each its own in this file.`),
      ...project.containers.flatMap((one) => containerObstacle(one, specs) ?? []),
      ...project.others.flatMap((other) => otherObstacle(other, project) ?? []),
    ],
  };
}

export function containersOf({ containers }: ProjectFacts, { annotations }: ServiceSpec): readonly Container[] {
  return containers.filter(({ service }) => service === annotations.name);
}

function specOf(specs: readonly ServiceSpec[], name: string): ServiceSpec | undefined {
  return specs.find(({ annotations }) => annotations.name === name);
}

function isData({ RW, Type, Source }: EngineMount): boolean {
  return RW && (Type === 'volume' || (Type === 'bind' && !isSystemPath(Source)));
}

function isNested(one: string, other: string): boolean {
  return (pathWithin(`/${one}`, `/${other}`) ?? pathWithin(`/${other}`, `/${one}`)) !== undefined;
}

function serviceDifferences(project: ProjectFacts, spec: ServiceSpec): readonly string[] {
  const containers = containersOf(project, spec);
  const replicas = resolveReplicas(spec.mode);
  const [first] = containers;
  if (first === undefined) return replicas === 0 ? [] : ['the server does not have it, and it starts'];
  const isServer = !isJob(spec.mode) && resolveRestartPolicy(spec.task).condition === 'any';
  const stopped = containers.find(({ runs, State }) => !runs && (isServer || State.ExitCode !== 0));
  const isFenced = networksOf(first).some((name) => project.networks.some(({ Name }) => Name === name));
  const hasData = first.Mounts.some(isData);
  return [
    replicas !== undefined &&
      replicas !== containers.length &&
      `the number of replicas is ${replicas} here, and ${containers.length} on the server`,
    stopped !== undefined &&
      `${stopped.name} has exited with ${stopped.State.ExitCode}, and the stack starts it` +
        (isServer ? '. If it is meant to end, give it restart: "no"' : ''),
    first.Mounts.some(({ Source }) => Source.endsWith('/docker.sock')) &&
      'it mounts the Docker socket, where tasks have other names and networks. A proxy that reads labels needs changes',
    !isFenced &&
      hasData &&
      'it has no network of the project, so nothing keeps "docker compose up" from starting it a second time',
  ].filter((text) => text !== false);
}

function describeMismatch({ spec, old, mount }: MountPair): string {
  const here = mount === undefined ? 'not mounted' : (mount.project?.path ?? (mount.source || `a new ${mount.type}`));
  return `${spec.annotations.name}: ${old.Destination} is ${here} here, and ${old.Name ?? old.Source} on the server`;
}

function containerObstacle(
  { name, service, State, Config, image }: Container,
  specs: readonly ServiceSpec[],
): string | undefined {
  const spec = specOf(specs, service);
  if (spec === undefined) return undefined;
  if (image === undefined) return `The server no longer has the image of ${name}. Run "docker compose up -d" there.`;
  if (State.Restarting) return `${name} keeps restarting, so the stack would not come up. Repair it first.`;
  const services = specs.map((one) => ({ spec: one }));
  // The import would cut it off, start it again, and then wait for an end that may never come.
  if (State.Running && spec.schedule === undefined && runsOnce({ spec }, services)) {
    return `${name} runs once, and is at work. Wait for it. If it is not meant to end, give it "x-run-once: false".`;
  }
  const test = spec.task.container.health?.test ?? [];
  const hasSameCheck = test.length === 0 || deepEqual(test, Config.Healthcheck?.Test);
  if (!State.Running || State.Health?.Status !== 'unhealthy' || !hasSameCheck) return undefined;
  return `${name} is unhealthy, and only healthy tasks serve. Correct or disable its health check in this file.`;
}

function otherObstacle(other: ListedContainer, project: ProjectFacts): string | undefined {
  if (other.Labels[ONE_OFF_LABEL] === 'True' && other.Labels[COMPOSE_LABELS.project] === project.name) {
    return other.State === 'running' ? `${nameOf(other)} of "docker compose run" is at work. Wait for it.` : undefined;
  }
  const network = project.networks.find(({ Name }) => networksOf(other).includes(Name))?.Name;
  return (
    network &&
    `The container ${nameOf(other)} is on the project's network ${network}, and would lose it. Add it to this file, ` +
      `or run "docker network disconnect ${network} ${nameOf(other)}" on ${project.engine.name}.`
  );
}

/** What a container that is not imported will notice. An interrupted import's helper does not count. */
function effectsOn(other: ListedContainer, project: ProjectFacts, copies: readonly FolderCopy[]): readonly string[] {
  if (other.State !== 'running' || OPERATION_LABEL in other.Labels) return [];
  const isShared = (name: string): boolean =>
    !['bridge', 'host', 'none', ...project.networks.map(({ Name }) => Name)].includes(name) &&
    project.containers.some((one) => networksOf(one).includes(name));
  const binds = other.Mounts.filter(({ Type, Source }) => Type === 'bind' && !isSystemPath(Source));
  return [
    ...networksOf(other)
      .filter(isShared)
      .map((name) => `${nameOf(other)}: it cannot reach the stack's tasks on the server's network ${name}`),
    ...copies
      .filter(({ source }) => binds.some(({ Source }) => isNested(Source, source)))
      .map(({ source }) => `${nameOf(other)}: it mounts ${source}, which the stack no longer uses`),
  ];
}

function nameOf({ Names }: ListedContainer): string {
  return Names[0]?.slice(1) ?? '';
}

/** Obstacles in the node's files and free space, and in `volumes`, which omits those of an interrupted import. */
export function dataObstacles(
  { engine, folder }: ProjectFacts,
  measured: ReadonlyMap<FolderCopy, Measurement>,
  volumes: readonly LocalVolume[],
  pinned: readonly string[],
): readonly string[] {
  const needed = [...measured.values()].reduce((sum, { neededBytes }) => sum + neededBytes, 0);
  const room = Math.max(0, Math.min(...[...measured.values()].map(({ roomBytes }) => roomBytes)));
  const copies = [...measured.keys()];
  return [
    ...[...measured]
      .filter(([copy, { isFile }]) => copy.isFile !== isFile)
      .map(([{ path }, { isFile }]) =>
        isFile
          ? `${path} is a file in ${folder}, but not here. Create it here; an empty one will do.`
          : `${path} is a folder in ${folder}, and a file here. Make them the same.`,
      ),
    ...(needed > room
      ? [
          `The folders need ${formatBytes(needed)}, and ${engine.name} has ${formatBytes(room)} to spare. ` +
            'Free some space there.',
        ]
      : []),
    ...volumes.flatMap(({ name, nodeId, hostname }) => {
      const path = copies.find(({ volume }) => volume === name)?.path;
      const remedy = `It may have writes that ${path} lacks. Save those, and run "swarmctl volume rm ${name}".`;
      if (path !== undefined)
        return `The volume ${name} for ${path} exists, and the import would overwrite it. ${remedy}`;
      if (!pinned.includes(name) || nodeId === '' || nodeId === engine.nodeId) return [];
      const adopt = `swarmctl volume adopt ${name} ${engine.name}`;
      return `The volume ${name} is pinned to ${hostname}. If the project has the current data, run "${adopt}".`;
    }),
  ];
}

export function describePlan(
  project: ProjectFacts,
  specs: readonly ServiceSpec[],
  { pairs, pinned }: ImportPlan,
  measured: ReadonlyMap<FolderCopy, Measurement>,
): readonly string[] {
  const containers = project.containers.map(({ name, service, runs }) => {
    const spec = specOf(specs, service);
    if (spec === undefined) return `${name} is not replaced`;
    const image = spec.task.container.image.replace(/(@sha256:.{12}).*/, '$1');
    return `${name} becomes ${service}, with its image ${image}${runs ? '' : ', and runs again'}`;
  });
  const pin = ({ source }: Mount): string => (pinned.includes(source) ? ', pinned' : '');
  const volumes = pairs.flatMap(({ kind, spec, old, mount }) => {
    if (kind === 'named') return `${mount.source} stays in place${pin(mount)}`;
    return kind === 'anonymous' ? `${old.Destination} of ${spec.annotations.name} (anonymous) stays in place` : [];
  });
  const paths = pairs.flatMap(({ kind, old, mount }) => {
    if (kind === 'host') return `${old.Source} stays in place`;
    return kind === 'sent' ? `${mount.project?.path} is read-only, and is sent from this machine` : [];
  });
  const copied = [...measured].map(
    ([{ source, volume }, { sizeBytes }]) => `${source} (${formatBytes(sizeBytes)}) is copied to the volume ${volume}`,
  );
  const ports = specs.flatMap((spec) =>
    (spec.endpoint?.ports ?? []).map(resolvePort).map((port) => {
      const place = port.publishMode === 'host' ? "on its tasks' nodes" : 'on every node';
      const change = port.publishedPort === 0 ? ', with another number' : '';
      return `${portText(port)} goes to ${spec.annotations.name}, ${place}${change}`;
    }),
  );
  return [
    `Project ${project.name} in ${project.folder} on ${project.engine.name}`,
    ...section('Containers', containers),
    ...section('Volumes', volumes),
    ...section('Files and folders', [...paths, ...copied]),
    ...section('Ports', ports),
  ];
}
