import type { NodeVerdict, PlacementReason, PlacementStrategy, Task } from '@skep/contracts';
import { asPlacedNow, hostnameOf, isTerminal, TASK_STATE_RANK } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { countReasons, explainGoneNode, explainRefusal } from './explanation.ts';
import { type Filter, filterContextOf, filtersFor, passesAll } from './filters.ts';
import { type Candidate, reservedPermille } from './node-usage.ts';
import { PlacementGroup } from './placement-group.ts';
import { isDesired, PlacementIndex } from './placement-index.ts';
import { compareRanks, type Rank } from './ranking.ts';
import { domainOf, nodeAffinity, type PlacementPreferences, preferencesOf } from './preferences.ts';

/** The maximum number of nodes listed in one explanation. */
const VERDICTS_MAX = 100;

export interface TaskExplanation {
  readonly summary: string;
  readonly nodeCount: number;
  readonly reasons: readonly PlacementReason[];
  /** The nodes that fit, best first, followed by those that do not. */
  readonly nodes: readonly NodeVerdict[];
  readonly strategy: PlacementStrategy;
}

/**
 * Explains why a task is pending, or why it is on its node, based on the cluster's current state. `index` must contain
 * the given version of the task. This function modifies it, so it cannot be reused.
 */
export function explainTask(
  view: StoreView,
  given: Task,
  now: number,
  index: PlacementIndex = PlacementIndex.fromView(view),
): TaskExplanation {
  const isPlaced = TASK_STATE_RANK[given.status.state] >= TASK_STATE_RANK.assigned;
  const task = isPlaced ? asPlacedNow(given, view.get('service', given.serviceId)) : given;
  const own = task.nodeId === '' ? undefined : index.candidate(task.nodeId);
  // Remove the task from the index, so that its own reservations do not count against its node.
  index.follow({ action: 'removed', kind: 'task', object: given });
  const preferences = preferencesOf(task, view);
  const filters = filtersFor(task, filterContextOf(index, task, view));
  const all = [...filters.ofNode, ...filters.ofRoom];
  const candidates = index.candidates();
  const rank = rankerFor(index, task, { preferences, now });
  const fitting = candidates.filter((candidate) => passesAll(all, candidate)).map(rank);
  fitting.sort((a, b) => compareRanks(preferences.strategy, a, b));
  const refused = candidates.filter((candidate) => !passesAll(all, candidate)).map(rank);
  const group = new PlacementGroup(index, task, { preferences, filters, now });
  const chosen = group.take(() => undefined);
  const verdicts = [
    ...fitting.map((one) => verdictOf(one, undefined)),
    ...refused.map((one) =>
      verdictOf(
        one,
        all.find((filter) => !filter.accepts(one.candidate)),
      ),
    ),
  ];
  return {
    summary: summarise({ view, task, own, chosen, all, candidates, fittingCount: fitting.length }),
    nodeCount: candidates.length,
    reasons: countReasons(all, candidates).reasons,
    nodes: cutVerdicts(verdicts, task.nodeId),
    strategy: preferences.strategy,
  };
}

/** Returns a function that ranks a node for the task, from the current state of the index. */
export function rankerFor(
  index: PlacementIndex,
  task: Task,
  { preferences, now }: { readonly preferences: PlacementPreferences; readonly now: number },
): (candidate: Candidate) => Rank {
  const failures = index.failuresOf(task, now);
  const near = preferences.toServices.map((preference) => {
    // Read from the index on every call, like `copies` below, because the caller may change the index.
    if (preference.domain === undefined) {
      return { preference, isNear: ({ node }: Candidate) => index.copiesOf(preference.serviceId).has(node.id) };
    }
    const nodeIds = [...index.copiesOf(preference.serviceId).keys()];
    const neighbours = nodeIds.flatMap((nodeId) => index.candidate(nodeId) ?? []);
    const values = new Set(neighbours.map((candidate) => domainOf(preference, candidate)));
    return { preference, isNear: (candidate: Candidate) => values.has(domainOf(preference, candidate)) };
  });
  return (candidate) => ({
    candidate,
    failures: failures.get(candidate.node.id) ?? 0,
    affinity: near.reduce(
      (sum, { preference, isNear }) => sum + (isNear(candidate) ? preference.weight : 0),
      nodeAffinity(preferences, candidate),
    ),
    copies: index.copiesOf(task.serviceId).get(candidate.node.id) ?? 0,
  });
}

function verdictOf({ candidate, failures, affinity, copies }: Rank, refuser: Filter | undefined): NodeVerdict {
  const { node, usage } = candidate;
  return {
    nodeId: node.id,
    fits: refuser === undefined,
    code: refuser?.code ?? '',
    reason: refuser?.detail([candidate]) ?? '',
    failures,
    affinity,
    copies,
    tasks: usage.taskCount,
    reservedPermille: reservedPermille(node, usage),
  };
}

function cutVerdicts(verdicts: readonly NodeVerdict[], ownNodeId: string): readonly NodeVerdict[] {
  if (verdicts.length <= VERDICTS_MAX) return verdicts;
  const cut = verdicts.slice(0, VERDICTS_MAX);
  const own = verdicts.find(({ nodeId }) => nodeId === ownNodeId);
  return own === undefined || cut.includes(own) ? cut : [...cut.slice(0, -1), own];
}

function summarise(facts: {
  readonly view: StoreView;
  readonly task: Task;
  readonly own: Candidate | undefined;
  readonly chosen: Candidate | undefined;
  readonly all: readonly Filter[];
  readonly candidates: readonly Candidate[];
  readonly fittingCount: number;
}): string {
  const { view, task, own, chosen, all, candidates } = facts;
  const { state } = task.status;
  if (isTerminal(state)) return `the task is ${state} and no longer needs a node`;
  if (!isDesired(task))
    return `the task is being stopped${task.stopReason === undefined ? '' : `: ${task.stopReason}`}`;
  if (state === 'new') {
    return task.status.error === ''
      ? 'the task is waiting for address allocation'
      : `the task is blocked: ${task.status.error}`;
  }
  const of = `${facts.fittingCount} of ${candidates.length} ${candidates.length === 1 ? 'node' : 'nodes'}`;
  if (state === 'pending') return summarisePending(task, own, { all, candidates, chosen });
  if (own === undefined) return explainGoneNode(task.nodeId).summary;
  const isGlobal = view.get('service', task.serviceId)?.spec.mode.kind.startsWith('global') === true;
  if (isGlobal) return `it is on ${nameOf(own)} because its service runs a task on every eligible node`;
  const refuser = all.find((filter) => !filter.accepts(own));
  if (refuser !== undefined) {
    return `it remains on ${nameOf(own)}, although it would not be scheduled there now: ${refuser.detail([own])}`;
  }
  if (chosen === undefined || chosen.node.id === own.node.id) {
    return `it is on ${nameOf(own)}, the best of the nodes that fit (${of})`;
  }
  return (
    `it is on ${nameOf(own)}, one of the nodes that fit (${of}); ${nameOf(chosen)} would be chosen now, but ` +
    'running tasks stay where they are'
  );
}

function summarisePending(
  task: Task,
  own: Candidate | undefined,
  facts: {
    readonly all: readonly Filter[];
    readonly candidates: readonly Candidate[];
    readonly chosen: Candidate | undefined;
  },
): string {
  if (task.nodeId !== '') {
    if (own === undefined) return explainGoneNode(task.nodeId).summary;
    return passesAll(facts.all, own) ? 'it is about to be scheduled' : explainRefusal(facts.all, [own]).summary;
  }
  if (facts.chosen !== undefined) return `it is about to be scheduled on ${nameOf(facts.chosen)}`;
  // Prefer the scheduler's own message, which may add that the task is preempting others.
  return task.status.error === '' ? explainRefusal(facts.all, facts.candidates).summary : task.status.error;
}

function nameOf({ node }: Candidate): string {
  return hostnameOf(node);
}
