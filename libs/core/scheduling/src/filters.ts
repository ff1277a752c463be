import { compareText } from '@skep/base';
import type { HostData, Node, Platform, Task } from '@skep/contracts';
import {
  blockingFaultOf,
  canonicalArchitecture,
  describeHostPaths,
  formatBytes,
  hostnameIn,
  meetsConstraint,
  offersRuntime,
  parseConstraint,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { VolumeNeeds } from './local-volumes/volume-needs.ts';
import { describeNeed } from './local-volumes/volume-wait.ts';
import { type Candidate, freeGeneric, hostPortKeys } from './node-usage.ts';
import { VolumeChooser } from './volume-choice.ts';
import type { VolumeUses } from './volume-uses.ts';
import { findFormerRun } from './former-run.ts';
import { bindingHostDataOf } from './local-volumes/host-data.ts';

/** The machine-readable reason why a filter rejects a node. It becomes the `code` of a PlacementReason. */
export type RefusalCode =
  | 'not-ready'
  | 'constraint'
  | 'platform'
  | 'plugin'
  | 'runtime'
  | 'volume'
  | 'cpu'
  | 'memory'
  | 'pids'
  | 'generic'
  | 'host-port'
  | 'max-replicas'
  | 'network'
  | 'cluster-volume'
  | 'local-volume'
  | 'evacuation'
  | 'former-run';

/** A check that can exclude a node for a task. It is stateless, and is created once for a group of identical tasks. */
export interface Filter {
  readonly code: RefusalCode;
  accepts(candidate: Candidate): boolean;
  /** A clause for the one-line summary, such as "insufficient CPU on 2 nodes". `refused` is never empty. */
  explain(count: number, refused: readonly Candidate[]): string;
  /** What the task requires, and how close the rejected nodes come to it. */
  detail(refused: readonly Candidate[]): string;
}

/** A task's filters, split by what their result depends on. */
export interface Filters {
  /** Filters that depend only on the node, not on its tasks. Their results are shared between services. */
  readonly ofNode: readonly Filter[];
  /**
   * Filters that depend on what runs on the node. Once one rejects a node, placing more identical tasks cannot make it
   * accept that node.
   */
  readonly ofRoom: readonly Filter[];
}

/** What filters need to know besides the node. */
export interface FilterContext {
  /** The number of the service's tasks that should run on a node. */
  readonly copiesOn: (nodeId: string) => number;
  /** Ids of the nodes whose own address lies in the subnet of a network. */
  readonly nodesInside: (networkId: string) => ReadonlySet<string>;
  /** Undefined for a task without cluster volumes. */
  readonly volumes: VolumeChooser | undefined;
  /** Undefined for a task without local volumes. */
  readonly localVolumes?: { readonly view: StoreView; readonly needs: VolumeNeeds } | undefined;
  /** Undefined unless a bind mount without a pin binds the task to a node. */
  readonly hostData?: HostData | undefined;
  /** A removed service that may still be doing this task's work, and where. */
  readonly formerRun?: { readonly serviceName: string; readonly hostname: string } | undefined;
}

/** The lookups that filters need from the placement index. */
export interface FilterIndex {
  readonly volumeUses: VolumeUses;
  readonly servicesOnNodes: Iterable<string>;
  copiesOf(serviceId: string): ReadonlyMap<string, number>;
  nodesInside(subnet: string): ReadonlySet<string>;
}

/** The filter context of a task. It is the same for all tasks of its service, unless their local volumes differ. */
export function filterContextOf(index: FilterIndex, task: Task, view: StoreView): FilterContext {
  const needs = VolumeNeeds.for(task, view);
  const former = findFormerRun(view, task, index.servicesOnNodes);
  return {
    // Look the map up on every call, because it does not exist until the service's first task is placed.
    copiesOn: (nodeId) => index.copiesOf(task.serviceId).get(nodeId) ?? 0,
    nodesInside: (networkId) => index.nodesInside(view.get('network', networkId)?.subnet ?? ''),
    volumes: VolumeChooser.for(task, view, index.volumeUses),
    localVolumes: needs && { view, needs },
    hostData: bindingHostDataOf(view, task),
    formerRun: former && { serviceName: former.serviceName, hostname: hostnameIn(view, former.nodeId) },
  };
}

/** Creates a filter, or returns undefined if the task has no such requirement. */
type FilterMaker = (task: Task, context: FilterContext) => Filter | undefined;
type NodeFilterMaker = (task: Task) => Filter | undefined;

const isReady: NodeFilterMaker = () => ({
  code: 'not-ready',
  accepts: ({ node }) => obstacleOf(node) === undefined,
  explain: (count, refused) => {
    const kinds = refused.flatMap(({ node }) => blockingFaultOf(node) ?? []).sort(compareText);
    const faults = [...new Set(kinds)].map((kind) => `, ${kind} on ${kinds.filter((one) => one === kind).length}`);
    return `${nodes(count)} not available for new tasks${faults.join('')}`;
  },
  detail: (refused) => `not ready and active: ${tally(refused.map(({ node }) => obstacleOf(node) ?? 'active'))}`,
});

/** Why a node takes no new tasks; undefined when it does. */
function obstacleOf(node: Node): string | undefined {
  if (node.status.state !== 'ready') return node.status.state;
  if (node.spec.availability !== 'active') return node.spec.availability;
  return blockingFaultOf(node);
}

const meetsConstraints: NodeFilterMaker = (task) => {
  const texts = task.spec.placement?.constraints ?? [];
  if (texts.length === 0) return undefined;
  const parsed = texts.map(parseConstraint);
  // No node meets a constraint that cannot be parsed. The API rejects such specs.
  const holds = (index: number, node: Node): boolean => {
    const result = parsed[index];
    return result?.kind === 'constraint' && meetsConstraint(node, result.constraint);
  };
  return {
    code: 'constraint',
    accepts: ({ node }) => texts.every((_, index) => holds(index, node)),
    explain: (count) => `constraints not met on ${nodes(count)}`,
    detail: (refused) => {
      const unmet = refused.flatMap(({ node }) => texts.filter((_, index) => !holds(index, node)).slice(0, 1));
      return `constraint not met: ${tally(unmet)}`;
    },
  };
};

/** Whether the node has one of an image's platforms. An image without any fits every node. */
export function hasAnyPlatform(node: Node, platforms: readonly Platform[]): boolean {
  return platforms.length === 0 || hasCanonicalPlatform(node, platforms.map(canonicalPlatform));
}

/** An empty OS or architecture, on either side, matches any value. */
function hasCanonicalPlatform(node: Node, platforms: readonly Platform[]): boolean {
  const own = canonicalPlatform(node.description?.platform ?? { os: '', architecture: '' });
  return platforms.some(
    ({ os, architecture }) =>
      (os === '' || own.os === '' || os === own.os) &&
      (architecture === '' || own.architecture === '' || architecture === own.architecture),
  );
}

function canonicalPlatform({ os, architecture }: Platform): Platform {
  return { os: os.toLowerCase(), architecture: canonicalArchitecture(architecture) };
}

const hasPlatform: NodeFilterMaker = (task) => {
  const wanted = (task.spec.placement?.platforms ?? []).map(canonicalPlatform);
  if (wanted.length === 0) return undefined;
  return {
    code: 'platform',
    accepts: ({ node }) => hasCanonicalPlatform(node, wanted),
    explain: (count) => `unsupported platform on ${nodes(count)}`,
    detail: () => `unsupported platform: ${wanted.map((one) => `${one.os}/${one.architecture}`).join(' or ')} required`,
  };
};

const hasPlugins: NodeFilterMaker = (task) => {
  const volumeDrivers = task.spec.container.mounts.flatMap(({ volume }) => {
    return volume === undefined || volume.driver === '' || volume.driver === 'local' ? [] : [volume.driver];
  });
  const logDriver = task.spec.logDriver?.name ?? '';
  // Every engine supports the log driver "none", even if it does not list it.
  const logDrivers = logDriver === '' || logDriver === 'none' ? [] : [logDriver];
  if (volumeDrivers.length + logDrivers.length === 0) return undefined;
  const missing = (node: Node): readonly string[] => {
    const plugins = node.description?.engine.plugins;
    if (plugins === undefined) return [];
    return [
      ...volumeDrivers.filter((name) => !has(plugins.volume, name)).map((name) => `volume driver ${name}`),
      // An empty list means that the engine does not report its log drivers, so any driver is accepted.
      ...logDrivers
        .filter((name) => plugins.log.length > 0 && !has(plugins.log, name))
        .map((name) => `log driver ${name}`),
    ];
  };
  return {
    code: 'plugin',
    accepts: ({ node }) => missing(node).length === 0,
    explain: (count) => `missing plugin on ${nodes(count)}`,
    detail: (refused) => `missing plugin: ${tally(refused.flatMap(({ node }) => missing(node).slice(0, 1)))}`,
  };
};

function has(names: readonly string[], wanted: string): boolean {
  // Engines report plugin names with a tag, which users usually omit.
  return names.some((name) => name === wanted || name === `${wanted}:latest`);
}

const hasRuntime: NodeFilterMaker = ({ spec }) => {
  const runtime = spec.container.isolation?.runtime;
  if (!runtime) return undefined;
  const problem = `missing runtime ${runtime}`;
  return {
    code: 'runtime',
    accepts: ({ node }) => offersRuntime(node, runtime),
    explain: (count) => `${problem} on ${nodes(count)}`,
    detail: () => problem,
  };
};

const hasVolumes: NodeFilterMaker = (task) => {
  const wanted = task.spec.container.mounts.flatMap(({ source, existingVolume }) => {
    return existingVolume === true ? [source] : [];
  });
  if (wanted.length === 0) return undefined;
  return {
    code: 'volume',
    accepts: ({ node }) => wanted.every((name) => node.description?.volumes?.names.includes(name) === true),
    explain: (count) => `volume not present on ${nodes(count)}`,
    detail: () => `volume not present: ${wanted.join(', ')} required`,
  };
};

const hasCpu: FilterMaker = (task) => {
  const wanted = task.spec.resources?.reservations?.nanoCpus ?? 0;
  if (wanted <= 0) return undefined;
  const free = ({ node, usage }: Candidate): number => (node.description?.resources.nanoCpus ?? 0) - usage.nanoCpus;
  return {
    code: 'cpu',
    accepts: (candidate) => free(candidate) >= wanted,
    explain: (count) => `insufficient CPU on ${nodes(count)}`,
    detail: (refused) =>
      `insufficient CPU: ${formatCores(wanted)} requested, at most ${formatCores(most(refused, free))} unreserved`,
  };
};

const hasMemory: FilterMaker = (task) => {
  const wanted = task.spec.resources?.reservations?.memoryBytes ?? 0;
  if (wanted <= 0) return undefined;
  const free = ({ node, usage }: Candidate): number =>
    (node.description?.resources.memoryBytes ?? 0) - usage.memoryBytes;
  return {
    code: 'memory',
    accepts: (candidate) => free(candidate) >= wanted,
    explain: (count) => `insufficient memory on ${nodes(count)}`,
    detail: (refused) =>
      `insufficient memory: ${formatMemory(wanted)} requested, at most ${formatMemory(most(refused, free))} unreserved`,
  };
};

const hasPids: FilterMaker = (task) => {
  const wanted = task.spec.resources?.reservations?.pids ?? 0;
  if (wanted <= 0) return undefined;
  const free = ({ node, usage }: Candidate): number => {
    const limit = node.description?.resources.pids ?? 0;
    return limit === 0 ? Number.POSITIVE_INFINITY : limit - usage.pids;
  };
  return {
    code: 'pids',
    accepts: (candidate) => free(candidate) >= wanted,
    explain: (count) => `insufficient pids on ${nodes(count)}`,
    detail: (refused) => `insufficient pids: ${wanted} requested, at most ${most(refused, free)} unreserved`,
  };
};

const hasGeneric: FilterMaker = (task) => {
  const wanted = task.spec.resources?.reservations?.generic?.items ?? [];
  if (wanted.length === 0) return undefined;
  const lacking = ({ node, usage }: Candidate) =>
    wanted.find(({ kind, count }) => freeGeneric(node, usage, kind) < count);
  return {
    code: 'generic',
    accepts: (candidate) => lacking(candidate) === undefined,
    explain: (count) => `insufficient generic resources on ${nodes(count)}`,
    detail: (refused) => {
      const [first] = refused.flatMap((candidate) => lacking(candidate) ?? []);
      if (first === undefined) return 'insufficient generic resources';
      const free = most(refused, ({ node, usage }) => freeGeneric(node, usage, first.kind));
      return `insufficient ${first.kind}: ${first.count} requested, at most ${free} free`;
    },
  };
};

const hasFreePorts: FilterMaker = (task) => {
  const wanted = hostPortKeys(task);
  if (wanted.length === 0) return undefined;
  return {
    code: 'host-port',
    accepts: ({ usage }) => usage.hostPorts === undefined || wanted.every((key) => !usage.hostPorts?.has(key)),
    explain: (count) => `host-mode port already in use on ${nodes(count)}`,
    detail: () => `host-mode port already in use: ${wanted.join(', ')} requested`,
  };
};

const isBelowMaxReplicas: FilterMaker = (task, { copiesOn }) => {
  const limit = task.spec.placement?.maxReplicasPerNode ?? 0;
  if (limit === 0) return undefined;
  return {
    code: 'max-replicas',
    accepts: ({ node }) => copiesOn(node.id) < limit,
    explain: (count) => `max replicas per node limit exceeded on ${nodes(count)}`,
    detail: () => `max replicas per node reached: ${limit} on each`,
  };
};

const hasNoRivalServer: FilterMaker = (_task, { localVolumes }) => {
  if (localVolumes === undefined) return undefined;
  const rivalOn = ({ node }: Candidate): string | undefined => localVolumes.needs.describeFirstServer(node);
  const detail = (refused: readonly Candidate[]): string => refused.map(rivalOn).find(Boolean) ?? '';
  return {
    code: 'local-volume',
    accepts: (candidate) => rivalOn(candidate) === undefined,
    explain: (count, refused) => `on ${nodes(count)}, ${detail(refused)}`,
    detail,
  };
};

/**
 * Excludes nodes whose own address lies in the subnet of one of the task's networks. The overlay's route would cut such
 * a node off from its neighbours, including the managers. Other overlapping routes are only reported, because a node
 * with a broad route may never need the addresses that the network uses.
 */
const isOutsideNetworks: FilterMaker = (task, { nodesInside }) => {
  const networks = task.networks.filter(({ networkId }) => nodesInside(networkId).size > 0);
  if (networks.length === 0) return undefined;
  const isInside = ({ node }: Candidate): boolean =>
    networks.some(({ networkId }) => nodesInside(networkId).has(node.id));
  return {
    code: 'network',
    accepts: (candidate) => !isInside(candidate),
    explain: (count) => `node address inside one of the task's subnets on ${nodes(count)}`,
    detail: (refused) => {
      const addresses = refused.map(({ node }) => node.status.address);
      return `node address inside one of the task's subnets: ${tally(addresses)}`;
    },
  };
};

/** Depends on both the node and the volumes' current users, and each placed task uses up more volumes. */
const canHaveClusterVolumes: FilterMaker = (_task, { volumes }) => {
  if (volumes === undefined) return undefined;
  return {
    code: 'cluster-volume',
    accepts: ({ node }) => volumes.on(node).kind === 'chosen',
    explain: (count) => `cluster volume unavailable on ${nodes(count)}`,
    detail: (refused) => {
      const choices = refused.map(({ node }) => volumes.on(node));
      return tally(choices.map((choice) => (choice.kind === 'refused' ? choice.reason : 'available again')));
    },
  };
};

const hasLocalData: FilterMaker = (_task, { localVolumes }) => {
  if (localVolumes === undefined) return undefined;
  const { view, needs } = localVolumes;
  const reasonOf = ({ node }: Candidate): string => {
    const need = needs.refusing(node.id);
    return need ? describeNeed(view, need) : 'the previous task may still write to its volume';
  };
  return {
    code: 'local-volume',
    accepts: ({ node }) => (needs.refusing(node.id) ?? needs.stillWrittenOn(node.id)) === undefined,
    explain: (count) => `local volume unavailable on ${nodes(count)}`,
    detail: (refused) => [...new Set(refused.map(reasonOf))].slice(0, KINDS_NAMED_MAX).join('; '),
  };
};

const hasHostData: FilterMaker = (_task, { hostData }) =>
  hostData && {
    code: 'local-volume',
    accepts: ({ node }) => node.id === hostData.nodeId,
    explain: (count) => `host path unavailable on ${nodes(count)}`,
    detail: () => describeHostPaths(hostData),
  };

/** Global tasks and those whose data is on the node have nowhere else to go, so they may still start there. */
const avoidsEvacuation: FilterMaker = ({ slot }, { localVolumes, hostData }) => {
  if (slot === 0 || hostData || localVolumes?.needs.nodeIds?.length === 1) return undefined;
  return {
    code: 'evacuation',
    accepts: ({ node }) => node.evacuation === undefined,
    explain: (count) => `${nodes(count)} about to reboot`,
    detail: () => 'about to reboot',
  };
};

const followsFormerRun: FilterMaker = (_task, { formerRun }) => {
  if (formerRun === undefined) return undefined;
  const { serviceName, hostname } = formerRun;
  const text = `waiting for the removed service ${serviceName}, which may still be running on node ${hostname}`;
  return { code: 'former-run', accepts: () => false, explain: () => text, detail: () => text };
};

/** The order matters: a rejected node is reported under the first filter that rejects it. */
const OF_NODE: readonly NodeFilterMaker[] = [
  isReady,
  meetsConstraints,
  hasPlatform,
  hasPlugins,
  hasRuntime,
  hasVolumes,
];
const OF_ROOM: readonly FilterMaker[] = [
  hasLocalData,
  hasNoRivalServer,
  hasHostData,
  followsFormerRun,
  avoidsEvacuation,
  hasCpu,
  hasMemory,
  hasPids,
  hasGeneric,
  hasFreePorts,
  isBelowMaxReplicas,
  isOutsideNetworks,
  canHaveClusterVolumes,
];

/** The filters that apply to a task, and to any task with identical requirements. */
export function filtersFor(task: Task, context: FilterContext): Filters {
  return { ofNode: nodeFiltersFor(task), ofRoom: OF_ROOM.flatMap((maker) => maker(task, context) ?? []) };
}

/** The filters that depend only on the node, not on its tasks. */
export function nodeFiltersFor(task: Task): readonly Filter[] {
  return OF_NODE.flatMap((maker) => maker(task) ?? []);
}

/** Whether every filter accepts the node. */
export function passesAll(filters: readonly Filter[], candidate: Candidate): boolean {
  for (const filter of filters) if (!filter.accepts(candidate)) return false;
  return true;
}

/** A cache key that covers all inputs of `nodeFiltersFor`. Tasks with equal keys are eligible for the same nodes. */
export function nodeDemandsKey({ spec }: Task): string {
  const { constraints = [], platforms = [] } = spec.placement ?? {};
  const mounts = spec.container.mounts.flatMap(({ source, volume, existingVolume }) => {
    const driver = volume?.driver ?? '';
    return existingVolume === true || driver !== '' ? [[existingVolume === true ? source : '', driver]] : [];
  });
  const log = spec.logDriver?.name ?? '';
  const runtime = spec.container.isolation?.runtime ?? '';
  return log === '' && runtime === '' && constraints.length + platforms.length + mounts.length === 0
    ? ''
    : JSON.stringify([constraints, platforms, mounts, log, runtime]);
}

function nodes(count: number): string {
  return count === 1 ? '1 node' : `${count} nodes`;
}

function most(candidates: readonly Candidate[], amount: (candidate: Candidate) => number): number {
  return candidates.reduce((best, candidate) => Math.max(best, amount(candidate)), 0);
}

/** The maximum number of distinct reasons in one detail text. More would obscure the most common. */
const KINDS_NAMED_MAX = 3;

/** Counts equal words and lists the most common first, as in "down (2), drain (1)". */
function tally(words: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1);
  const sorted = [...counts].sort(([, a], [, b]) => b - a);
  const named = sorted.slice(0, KINDS_NAMED_MAX).map(([word, count]) => `${word} (${count})`);
  return sorted.length > KINDS_NAMED_MAX ? `${named.join(', ')}, …` : named.join(', ');
}

/** Rounded down, so that what is reported as free is free. */
function formatMemory(bytes: number): string {
  return formatBytes(bytes, Math.floor);
}

function formatCores(nanoCpus: number): string {
  return `${Math.floor(nanoCpus / 1e6) / 1e3} cores`;
}
