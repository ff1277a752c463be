import type { Node, PlacementExplanation, Task, TaskVolume } from '@skep/contracts';
import { attemptStartedAtMs, hostnameOf, isLocalVolume, isPrefetching, volumeScopeOf } from '@skep/objects';
import { type Change, type StoreView, versionOf } from '@skep/store';
import { explainGoneNode, explainRefusal, NODES_NAMED_MAX } from './explanation.ts';
import {
  type Filter,
  type Filters,
  filterContextOf,
  filtersFor,
  nodeDemandsKey,
  passesAll,
  type RefusalCode,
} from './filters.ts';
import { keptHostnameOf } from './local-volumes/kept-hostnames.ts';
import { VolumeNeeds } from './local-volumes/volume-needs.ts';
import { volumesBoundTogether } from './local-volumes/volume-users.ts';
import { describeVolumeWait } from './local-volumes/volume-wait.ts';
import { type Candidate, chooseGeneric } from './node-usage.ts';
import { PlacementGroup } from './placement-group.ts';
import { PlacementIndex } from './placement-index.ts';
import { type PreemptionChoice, Preemption } from './preemption.ts';
import { hasReturned } from './returned-task.ts';
import { VolumeChooser } from './volume-choice.ts';
import { priorityOf } from './waiting-tasks.ts';
import { preferencesOf } from './preferences.ts';
import { notedFailures } from './ranking.ts';
import { bindingHostDataOf, currentHostDataOf, describeHostDataWait } from './local-volumes/host-data.ts';

export interface PlacementOptions {
  /**
   * The maximum number of changes in one run. The remaining tasks wait for the next run, which these changes trigger.
   * The limit counts changes rather than examined tasks, so that unschedulable tasks cannot starve the others.
   */
  readonly changesMax: number;
}

/** A full run takes about 50 ms, during which the leader answers no heartbeats. */
export const DEFAULT_PLACEMENT_OPTIONS: PlacementOptions = { changesMax: 4_000 };

/** Finding the node of one volume takes about as long as this many plain placements. */
const VOLUME_COST = 10;

export interface Placements {
  /** One change for each task that is assigned, preempts other tasks, or has a new explanation. */
  readonly changes: readonly Change[];
  /** Why each unscheduled task has no node, by task ID. Includes explanations that have not changed. */
  readonly explanations: ReadonlyMap<string, PlacementExplanation>;
}

/**
 * Assigns each pending task to a node, or explains why no node fits. A task that fits nowhere may preempt tasks of
 * lower priority. It is assigned in a later run, after they have stopped.
 *
 * Contract: version preconditions cannot protect a node's reservations, so there is only one scheduler (on the leader),
 * and it must know the outcome of every change before it runs again. Call this when a task becomes pending, ends or is
 * removed, and when a node changes. The caller keeps `index` up to date. Without one, an index is built from the view,
 * which scans all tasks.
 *
 * It never creates tasks or moves running ones (see computeRebalance).
 */
export function computePlacements(
  view: StoreView,
  now: number,
  options: PlacementOptions = DEFAULT_PLACEMENT_OPTIONS,
  index: PlacementIndex = PlacementIndex.fromView(view),
): Placements {
  if (index.waiting.isEmpty) return { changes: [], explanations: new Map() };
  const run = new SchedulingRun({ view, now, options, index });
  for (const group of index.waiting.inOrder()) {
    run.placeGroup(group.filter((task) => !awaitsReturnedTask(view, task) && !isOrphanWithVolume(view, task)));
    if (run.isFull) break;
  }
  run.finish();
  return { changes: run.changes, explanations: run.explanations };
}

/** A stand-in gets no node while the orchestrator decides whether the task that it replaces goes on after all. */
function awaitsReturnedTask(view: StoreView, { standsInFor }: Task): boolean {
  const original = standsInFor === undefined ? undefined : view.get('task', standsInFor);
  return original !== undefined && hasReturned(view, original);
}

/**
 * Whether a task with a local volume has lost its service. Only the service says where the volume binds the task, so it
 * would create an empty copy on any node.
 */
function isOrphanWithVolume(view: StoreView, { serviceId, spec }: Task): boolean {
  return spec.container.mounts.some(isLocalVolume) && view.get('service', serviceId) === undefined;
}

class SchedulingRun {
  readonly changes: Change[] = [];
  readonly explanations = new Map<string, PlacementExplanation>();
  private readonly view: StoreView;
  private readonly index: PlacementIndex;
  private readonly now: number;
  private readonly changesMax: number;
  private readonly preemption: Preemption;
  /** The tentative placements that this run added to the index. `finish` removes them. */
  private readonly entered: { readonly candidate: Candidate; readonly task: Task }[] = [];
  /** Cached explanations by `demandsKey`, because many services are often pending for the same reason. */
  private readonly refusals = new Map<string, PlacementExplanation>();
  /** Volumes whose node this run has chosen. Their other tasks wait for the next run, which sees the outcome. */
  private readonly pinned = new Set<string>();
  /** The extra work for tasks that were placed by their volumes, counted as changes. */
  private volumeCost = 0;

  constructor(given: { view: StoreView; now: number; options: PlacementOptions; index: PlacementIndex }) {
    this.view = given.view;
    this.index = given.index;
    this.now = given.now;
    this.changesMax = given.options.changesMax;
    this.preemption = new Preemption(given.view, given.index);
  }

  /** Removes the tentative placements from the index. Store events add them again once they are committed. */
  finish(): void {
    for (const { candidate, task } of this.entered) this.index.place(candidate, task, -1);
  }

  get isFull(): boolean {
    return this.changes.length + this.volumeCost >= this.changesMax;
  }

  /** Places tasks that have identical scheduling requirements. */
  placeGroup(tasks: readonly Task[]): void {
    const [first] = tasks;
    if (first === undefined || this.isFull) return;
    const context = filterContextOf(this.index, first, this.view);
    const filters = filtersFor(first, context);
    const needs = context.localVolumes?.needs;
    const differsBySlot = needs !== undefined && (hasVolumePerSlot(first) || needs.excludesReplicas);
    if (needs !== undefined && (!needs.isFree || needs.sharedFiles.length > 0 || differsBySlot)) {
      for (const task of tasks) {
        const { length } = this.changes;
        this.placeWithData(task);
        // Only progress counts, or tasks that fit nowhere would keep the later ones from ever being considered.
        if (this.changes.length > length) this.volumeCost += VOLUME_COST * needs.needs.length;
      }
    } else if (first.nodeId !== '') for (const task of tasks) this.placePreassigned(task, filters);
    else this.placeAnywhere(this.placeAtPaths(this.returnToCopies(tasks, first, filters), filters), first, filters);
  }

  /** Places a task whose local volumes may restrict it to certain nodes. */
  private placeWithData(task: Task): void {
    if (this.isFull) return;
    const context = filterContextOf(this.index, task, this.view);
    const needs = context.localVolumes?.needs;
    if (needs === undefined || needs.needs.some(({ name }) => this.pinned.has(name))) return;
    const filters = filtersFor(task, context);
    const [onlyId, ...otherIds] = task.nodeId === '' ? (needs.nodeIds ?? ['', '']) : [task.nodeId];
    if (otherIds.length === 0) {
      const candidate = this.index.candidate(onlyId ?? '');
      if (candidate === undefined) this.explain(task, this.refusalOn(task, filters, []));
      else this.placeOn(task, filters, candidate);
      return;
    }
    const prefers = needs.preference();
    if (prefers !== undefined && this.placePreferred(task, filters, (node) => prefers(node) && hasPaths(task, node)))
      return;
    const homeless = needs.isFree ? this.returnToCopies([task], task, filters) : [task];
    this.placeAnywhere(this.placeAtPaths(homeless, filters), task, filters);
  }

  /** Places tasks on the nodes that are known to have their bind sources. Returns the others. */
  private placeAtPaths(tasks: readonly Task[], filters: Filters): readonly Task[] {
    const [first] = tasks;
    if (!first?.hostData && !first?.spec.container.mounts.some(({ project }) => project?.foundOn.length)) return tasks;
    return tasks.filter((task) => this.isFull || !this.placePreferred(task, filters, (node) => hasPaths(task, node)));
  }

  /** Returns false if the task fits on none of the preferred nodes. */
  private placePreferred(task: Task, { ofNode, ofRoom }: Filters, prefers: (node: Node) => boolean): boolean {
    const preferred: Filter = {
      code: 'local-volume',
      accepts: ({ node }) => prefers(node),
      explain: () => '',
      detail: () => '',
    };
    const filters = { ofNode, ofRoom: [preferred, ...ofRoom] };
    const preferences = preferencesOf(task, this.view);
    const group = new PlacementGroup(this.index, task, { preferences, filters, now: this.now });
    return group.take((candidate) => this.place(task, candidate)) !== undefined;
  }

  /**
   * Replicas that have a copy of a volume on each node, or keep anonymous volumes, go back to their previous node,
   * unless it refuses them. The former also leave a node where they keep failing. Returns the others.
   */
  private returnToCopies(tasks: readonly Task[], first: Task, filters: Filters): readonly Task[] {
    const hasCopies = VolumeNeeds.for(first, this.view) !== undefined;
    if (!hasCopies && !tasks.some((task) => task.keepsAnonymousVolumes)) return tasks;
    const failures = this.index.failuresOf(first, this.now);
    return tasks.filter((task) => {
      const holder = anonymousHolderOf(this.view, task);
      const former = holder ?? (hasCopies ? this.view.get('task', task.replacesTaskId) : undefined);
      const previous = this.index.candidate(former?.nodeId ?? '');
      if (previous === undefined || task.hostData !== undefined || this.isFull) return true;
      if (holder === undefined && notedFailures(failures.get(previous.node.id) ?? 0) > 0) return true;
      if (!passesAll(allOf(filters), previous)) return true;
      this.place(task, previous);
      return false;
    });
  }

  private placePreassigned(task: Task, filters: Filters): void {
    if (this.isFull) return;
    const candidate = this.index.candidate(task.nodeId);
    if (candidate === undefined) this.explain(task, explainGoneNode(task.nodeId));
    else this.placeOn(task, filters, candidate);
  }

  private placeOn(task: Task, filters: Filters, candidate: Candidate): void {
    if (passesAll(filters.ofNode, candidate) && passesAll(filters.ofRoom, candidate)) this.place(task, candidate);
    else {
      const refusal = this.refusalOn(task, filters, [candidate]);
      if (mayPreempt(task)) this.makeRoom(task, filters, [candidate], refusal);
      else this.explain(task, refusal);
    }
  }

  private placeAnywhere(tasks: readonly Task[], first: Task, filters: Filters): void {
    const preferences = preferencesOf(first, this.view);
    const group = new PlacementGroup(this.index, first, { preferences, filters, now: this.now });
    let refusal: PlacementExplanation | undefined;
    let canMakeRoom = true;
    for (const task of tasks) {
      if (this.isFull) return;
      const place = (candidate: Candidate): void => this.place(task, candidate);
      // The tasks are identical, so once one fits nowhere, the search is skipped for the rest.
      const taken = refusal === undefined ? group.take(place, this.nodeWithImage(task)) : undefined;
      if (taken !== undefined) continue;
      refusal ??= this.refusal(first, filters);
      // Likewise, once preemption fails for one task, it is not tried for the rest.
      if (canMakeRoom && mayPreempt(task)) {
        canMakeRoom = this.makeRoom(task, filters, this.index.candidates(), refusal);
      } else this.explain(task, refusal);
    }
  }

  /** The node of the task that this one replaces in an update, if the update pre-pulled the new image there. */
  private nodeWithImage({ serviceId, specVersion, replacesTaskId }: Task): Candidate | undefined {
    if (replacesTaskId === '') return undefined;
    const replaced = this.view.get('task', replacesTaskId);
    if (replaced === undefined || replaced.specVersion === specVersion) return undefined;
    const update = this.view.get('service', serviceId)?.updateStatus;
    // A prefetch counts only once it has succeeded, so that a slow or failing node attracts no task.
    const hasFetched = ({ serviceId: own, status: { prepull } }: Task): boolean =>
      own === serviceId && prepull?.orderedAtMs === attemptStartedAtMs(update) && prepull.done && prepull.error === '';
    const isPrepulled = isPrefetching(update)
      ? this.view.tasksOnNode(replaced.nodeId).some(hasFetched)
      : update?.prepulledAtMs !== undefined;
    return isPrepulled ? this.index.candidate(replaced.nodeId) : undefined;
  }

  private refusal(task: Task, filters: Filters): PlacementExplanation {
    const isUncacheable = filters.ofRoom.some(({ code }) => UNCACHEABLE_CODES.has(code));
    const key = isUncacheable ? undefined : demandsKey(task);
    const known = key === undefined ? undefined : this.refusals.get(key);
    const explanation = known ?? this.refusalOn(task, filters, this.index.candidates());
    if (key !== undefined) this.refusals.set(key, explanation);
    return explanation;
  }

  /**
   * Explains why the task fits on none of the candidates. If it waits for a volume, the explanation names the volume
   * instead of counting the nodes that lack it.
   */
  private refusalOn(task: Task, filters: Filters, candidates: readonly Candidate[]): PlacementExplanation {
    const hostData = bindingHostDataOf(this.view, task);
    const needs = VolumeNeeds.for(task, this.view);
    const others = allOf(filters).filter(({ code }) => code !== 'local-volume');
    const text = needs && describeVolumeWait(this.view, needs, ({ id }) => this.detailOn(id, others));
    // A volume's remedies do not help while a host path keeps the task on a node that refuses it.
    if (hostData && (text === undefined || this.detailOn(hostData.nodeId, others) !== undefined)) {
      const refusal = this.detailOn(hostData.nodeId, allOf(filters));
      return this.dataWait(describeHostDataWait(this.view, hostData, refusal), [hostData.nodeId]);
    }
    if (text === undefined) return explainRefusal(allOf(filters), candidates);
    return this.dataWait(text, needs?.nodeIds?.slice(0, NODES_NAMED_MAX) ?? []);
  }

  /** Why the first of the filters that refuses the node does so. */
  private detailOn(nodeId: string, filters: readonly Filter[]): string | undefined {
    const candidate = this.index.candidate(nodeId);
    return candidate && filters.find((filter) => !filter.accepts(candidate))?.detail([candidate]);
  }

  private dataWait(text: string, nodeIds: readonly string[]): PlacementExplanation {
    const nodeCount = this.index.candidates().length;
    return { summary: text, nodeCount, reasons: [{ code: 'local-volume', nodeCount, text, nodeIds }] };
  }

  /** Tries to make room for the task by preemption. Returns false if that is not possible. */
  private makeRoom(
    task: Task,
    filters: Filters,
    candidates: readonly Candidate[],
    refusal: PlacementExplanation,
  ): boolean {
    const found = this.preemption.find(task, { candidates, filters });
    if (found === undefined) {
      this.explain(task, refusal);
      return false;
    }
    // Reserve the resources for the rest of the run, so that a task of lower priority cannot take them.
    this.enter(found.candidate, task);
    const summary = describePreemption(found);
    this.explain(task, { ...refusal, summary }, found);
    return true;
  }

  private enter(candidate: Candidate, task: Task): void {
    this.index.place(candidate, task, 1);
    this.entered.push({ candidate, task });
  }

  private place(task: Task, candidate: Candidate): void {
    const { node } = candidate;
    const items = chooseGeneric(task, node, candidate.usage);
    const volumes = this.chooseVolumes(task, node);
    const status: Task['status'] = {
      state: 'assigned',
      timestampMs: this.now,
      appliedAtMs: this.now,
      message: 'assigned to a node',
      error: '',
    };
    const { hostData: created, ...rest } = task;
    const hostData = created && currentHostDataOf(this.view, task);
    const assigned: Task = {
      ...rest,
      ...(hostData && { hostData }),
      ...keptHostnameOf(this.view, task),
      nodeId: node.id,
      status,
      ...(items === undefined ? {} : { assignedResources: { items } }),
      ...(volumes.length === 0 ? {} : { volumes: { items: volumes } }),
    };
    this.enter(candidate, assigned);
    const pins = this.pinVolumes(task, node);
    this.changes.push({
      preconditions: [
        versionOf('task', task),
        versionOf('node', node),
        // These preconditions ensure that a concurrent drain or removal of a volume cannot miss this task.
        ...volumes
          .flatMap(({ volumeId }) => this.view.get('volume', volumeId) ?? [])
          .map((one) => versionOf('volume', one)),
        ...(pins?.preconditions ?? []),
      ],
      actions: [{ action: 'update', kind: 'task', object: assigned }, ...(pins?.actions ?? [])],
    });
  }

  private pinVolumes(task: Task, node: Node): Change | undefined {
    const needs = VolumeNeeds.for(task, this.view);
    if (needs === undefined) return undefined;
    const change = needs.changeFor(node.id);
    const written = change.actions.flatMap((action) => (action.action === 'remove' ? [] : [action.object.id]));
    for (const name of volumesBoundTogether(this.view, ...written, ...needs.sharedFiles)) this.pinned.add(name);
    return change;
  }

  /** The filters have already checked that every mount can get a volume on this node. */
  private chooseVolumes(task: Task, node: Node): readonly TaskVolume[] {
    const choice = VolumeChooser.for(task, this.view, this.index.volumeUses)?.on(node);
    return choice?.kind === 'chosen' ? choice.volumes : [];
  }

  /**
   * Records why a task is pending. Any preemption victims are stopped in the same change, so they are not stopped if
   * the pending task has changed in the meantime.
   */
  private explain(task: Task, explanation: PlacementExplanation, preemption?: PreemptionChoice): void {
    this.explanations.set(task.id, explanation);
    const victims = preemption?.victims ?? [];
    if (victims.length === 0 && task.status.error === explanation.summary) return;
    const status = { ...task.status, error: explanation.summary, explanation };
    const stopReason = `preempted by a task of service "${task.serviceName}", which has priority ${priorityOf(task)}`;
    this.changes.push({
      preconditions: [task, ...victims].map((one) => versionOf('task', one)),
      actions: [
        { action: 'update', kind: 'task', object: { ...task, status } },
        ...victims.map((victim) => {
          return {
            action: 'update',
            kind: 'task',
            object: { ...victim, desiredState: 'shutdown', stopReason },
          } as const;
        }),
      ],
    });
  }
}

/**
 * Whether a task may preempt others. A task that is only being rebalanced may not. Nor may one that is blocked by a
 * dependency or by restart backoff, because running tasks would stop for a task that cannot start yet.
 */
function mayPreempt({ relocation, holdReason }: Task): boolean {
  return relocation === undefined && holdReason === undefined;
}

function describePreemption({ candidate, victims, stoppingCount }: PreemptionChoice): string {
  const name = hostnameOf(candidate.node);
  const count = victims.length + stoppingCount;
  return (
    `waiting for resources on node ${name}, where ` +
    `${count === 1 ? '1 task has' : `${count} tasks have`} to stop first`
  );
}

function hasVolumePerSlot({ spec }: Task): boolean {
  return spec.container.mounts.some((mount) => isLocalVolume(mount) && volumeScopeOf(mount) === 'slot');
}

function allOf({ ofNode, ofRoom }: Filters) {
  return [...ofNode, ...ofRoom];
}

/** Filters whose result depends on more than `demandsKey`, so their explanations cannot be cached. */
const UNCACHEABLE_CODES: ReadonlySet<RefusalCode> = new Set([
  'host-port',
  'max-replicas',
  'network',
  'cluster-volume',
  'local-volume',
  'former-run',
]);

/** A cache key that covers the inputs of every filter not in `UNCACHEABLE_CODES`. */
function demandsKey(task: Task): string {
  return `${task.slot === 0} ${nodeDemandsKey(task)} ${JSON.stringify(task.spec.resources?.reservations)}`;
}

/** The last of the task's predecessors that had a container, if the task can take over its anonymous volumes. */
function anonymousHolderOf(view: StoreView, task: Task): Task | undefined {
  let former = task.keepsAnonymousVolumes === true ? view.get('task', task.replacesTaskId) : undefined;
  while (former && !former.status.container && !former.status.causedByNode)
    former = view.get('task', former.replacesTaskId);
  return former?.status.container?.hasAnonymousVolumes === true && !former.relocation ? former : undefined;
}

function hasPaths({ spec, hostData }: Task, { id }: Node): boolean {
  if (hostData !== undefined) return hostData.nodeId === id;
  return spec.container.mounts.every(({ project }) => !project?.foundOn.length || project.foundOn.includes(id));
}
