import type { Mount, NodeRequirement, Platform, Task } from '@skep/contracts';
import { EMPTY_META, emptyContainerSpec, emptyPlacement } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { parseContainerConstraint } from './container-constraint.ts';
import { explainRefusal } from './explanation.ts';
import { type Filter, filterContextOf, filtersFor, passesAll } from './filters.ts';
import type { Candidate } from './node-usage.ts';
import type { PlacementIndex } from './placement-index.ts';
import { preferencesOf } from './preferences.ts';
import { compareRanks, type Rank } from './ranking.ts';

/** What a standalone container needs from its node. */
export interface ContainerDemands {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly constraints: readonly string[];
  readonly requirements: readonly NodeRequirement[];
  readonly networkIds: readonly string[];
  readonly platforms: readonly Platform[];
  readonly logDriver: string;
  readonly volumeDrivers: readonly string[];
  /** The first of these that is suitable wins over the placement strategy. */
  readonly preferredNodeIds: readonly string[];
  /** What a container that this one replaces has reserved. The two never run together. */
  readonly replaced?: Pick<ContainerDemands, 'nanoCpus' | 'memoryBytes'> & { readonly nodeId: string };
}

export type ContainerPlacement =
  | { readonly kind: 'placed'; readonly nodeId: string }
  | { readonly kind: 'invalid' | 'refused'; readonly problem: string };

/** Picks a node with the filters and strategy that tasks get. It preempts nothing. */
export function placeContainer(view: StoreView, demands: ContainerDemands, index: PlacementIndex): ContainerPlacement {
  const own = demands.requirements.map(({ nodeIds, reason }) => {
    const allowed = new Set(nodeIds);
    return filterOf(`must ${reason}`, ({ node }) => allowed.has(node.id));
  });
  const soft: Filter[] = [];
  for (const constraint of demands.constraints.map(parseContainerConstraint)) {
    if (constraint.kind === 'problem') return { kind: 'invalid', problem: constraint.problem };
    const filter = filterOf(`must satisfy ${constraint.text}`, ({ node }) => constraint.holds(node));
    (constraint.isSoft ? soft : own).push(filter);
  }
  const task = asTask(demands);
  const { ofNode, ofRoom } = filtersFor(task, filterContextOf(index, task, view));
  const filters = [...ofNode, ...own, ...withReplaced(ofRoom, view, demands, index)];
  const fitting = index.candidates().filter((candidate) => passesAll(filters, candidate));
  const preferred = demands.preferredNodeIds.map((id) => ({ accepts: ({ node }: Candidate) => node.id === id }));
  const best = [...soft, ...preferred].reduce(
    (left, preference) =>
      left.some((one) => preference.accepts(one)) ? left.filter((one) => preference.accepts(one)) : left,
    fitting,
  );
  const { strategy } = preferencesOf(task, view);
  const ranks = best.map((candidate): Rank => ({ candidate, failures: 0, affinity: 0, copies: 0 }));
  const [first] = ranks.sort((a, b) => compareRanks(strategy, a, b));
  if (first !== undefined) return { kind: 'placed', nodeId: first.candidate.node.id };
  const { summary } = explainRefusal(filters, index.candidates());
  const refusers = new Set(index.candidates().map((one) => filters.find((filter) => !filter.accepts(one))));
  const remedy = demands.requirements.find((one, at) => one.remedy !== undefined && refusers.has(own[at]))?.remedy;
  return { kind: 'refused', problem: remedy === undefined ? summary : `${summary}. ${remedy}` };
}

/** On the node of the container that is replaced, only the difference must fit. */
function withReplaced(
  ofRoom: readonly Filter[],
  view: StoreView,
  demands: ContainerDemands,
  index: PlacementIndex,
): readonly Filter[] {
  const { replaced } = demands;
  if (replaced === undefined) return ofRoom;
  const task = asTask({
    ...demands,
    nanoCpus: Math.max(demands.nanoCpus - replaced.nanoCpus, 0),
    memoryBytes: Math.max(demands.memoryBytes - replaced.memoryBytes, 0),
  });
  const ofDifference = filtersFor(task, filterContextOf(index, task, view)).ofRoom;
  const fitsInstead = (one: Candidate): boolean => one.node.id === replaced.nodeId && passesAll(ofDifference, one);
  return ofRoom.map((filter) => ({ ...filter, accepts: (one) => filter.accepts(one) || fitsInstead(one) }));
}

function filterOf(demand: string, accepts: Filter['accepts']): Filter {
  return {
    code: 'constraint',
    accepts,
    explain: (count) => `${count} excluded because the node ${demand}`,
    detail: () => `the node ${demand}`,
  };
}

/** A task with the same demands, for the filters to read. */
function asTask(demands: ContainerDemands): Task {
  const { nanoCpus, memoryBytes, platforms } = demands;
  const mounts = demands.volumeDrivers.map((driver): Mount => {
    const volume = { noCopy: false, labels: {}, driver, driverOptions: {}, subpath: '' };
    return { type: 'volume', source: '', target: '', readOnly: false, tmpfsSizeBytes: 0, volume };
  });
  return {
    id: '',
    meta: EMPTY_META,
    serviceId: '',
    serviceName: '',
    slot: 0,
    nodeId: '',
    spec: {
      container: { ...emptyContainerSpec(''), mounts },
      resources: { reservations: { nanoCpus, memoryBytes, pids: 0 } },
      placement: { ...emptyPlacement(), platforms },
      logDriver: { name: demands.logDriver, options: {} },
      networks: [],
      forceUpdate: 0,
    },
    specVersion: 0,
    desiredState: 'running',
    status: { state: 'pending', timestampMs: 0, message: '', error: '' },
    networks: demands.networkIds.map((networkId) => ({ networkId, address: '', aliases: [] })),
    ports: [],
    replacesTaskId: '',
  };
}
