import type { Node, PlacementExplanation, Task, TaskVolume, Volume } from '@skep/contracts';
import { isLocalVolume, volumeScopeOf } from '@skep/objects';
import type { Change, Precondition, StoreView } from '@skep/store';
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
import { VolumeNeeds } from './local-volumes/volume-needs.ts';
import { volumesBoundTogether } from './local-volumes/volume-users.ts';
import { describeVolumeWait } from './local-volumes/volume-wait.ts';
import { type Candidate, chooseGeneric } from './node-usage.ts';
import { PlacementGroup } from './placement-group.ts';
import { PlacementIndex } from './placement-index.ts';
import { type PreemptionChoice, Preemption } from './preemption.ts';
import { VolumeChooser } from './volume-choice.ts';
import { priorityOf } from './waiting-tasks.ts';
import { preferencesOf } from './preferences.ts';
import { notedFailures } from './ranking.ts';

export interface PlacementOptions {
  /**
   * At most this many changes in one plan. What is left waits for the next run, which the plan's own changes bring
   * about. Changes are bounded rather than tasks looked at: those without a node must not crowd out the others.
   */
  readonly changesMax: number;
}

/** Some fifty milliseconds of work, in which no node's heartbeat is answered. */
export const DEFAULT_PLACEMENT_OPTIONS: PlacementOptions = { changesMax: 4_000 };

export interface Placements {
  /** One for each task that got a node, has to make room, or got a new explanation. */
  readonly changes: readonly Change[];
  /** Why a task has no node, by its id; also when that is not new. */
  readonly explanations: ReadonlyMap<string, PlacementExplanation>;
}

/**
 * Gives a node to each task that waits for one, and an explanation to each for which there is none. A task that fits
 * nowhere may tell tasks of a lower priority to stop; it gets its node in a later run, when they have.
 *
 * Contract: reservations on a node can't be said in version preconditions, so there is one scheduler (on the leader),
 * and it computes again only once the outcome of every change of its last plan is known. To be asked when a task
 * becomes pending, when one ends or is removed, and when a node changes. `index` is kept up by its caller; without one
 * it is made from the view, at the cost of a scan of all tasks.
 *
 * It never creates tasks, and leaves what runs where it is (see computeRebalance).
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
    run.placeGroup(group);
    if (run.isFull) break;
  }
  run.finish();
  return { changes: run.changes, explanations: run.explanations };
}

class SchedulingRun {
  readonly changes: Change[] = [];
  readonly explanations = new Map<string, PlacementExplanation>();
  private readonly view: StoreView;
  private readonly index: PlacementIndex;
  private readonly now: number;
  private readonly changesMax: number;
  private readonly preemption: Preemption;
  /** What was entered into the index and is to be taken back at the end. */
  private readonly entered: { readonly candidate: Candidate; readonly task: Task }[] = [];
  /** Explanations of tasks that ask for no more than room: many services wait for the same reason. */
  private readonly refusals = new Map<string, PlacementExplanation>();
  /** Volumes whose node this run has chosen. Their other tasks wait for the next run, which sees the outcome. */
  private readonly pinned = new Set<string>();

  constructor(given: { view: StoreView; now: number; options: PlacementOptions; index: PlacementIndex }) {
    this.view = given.view;
    this.index = given.index;
    this.now = given.now;
    this.changesMax = given.options.changesMax;
    this.preemption = new Preemption(given.view, given.index);
  }

  /** Takes back what the store's events will tell of. */
  finish(): void {
    for (const { candidate, task } of this.entered) this.index.place(candidate, task, -1);
  }

  get isFull(): boolean {
    return this.changes.length >= this.changesMax;
  }

  /** Tasks of a group differ in nothing that matters here. */
  placeGroup(tasks: readonly Task[]): void {
    const [first] = tasks;
    if (first === undefined || this.isFull) return;
    const context = filterContextOf(this.index, first, this.view);
    const filters = filtersFor(first, context);
    const needs = context.localVolumes?.needs;
    if (needs !== undefined && (!needs.isFree || hasVolumePerSlot(first))) {
      for (const task of tasks) this.placeWithData(task);
    } else if (first.nodeId !== '') for (const task of tasks) this.placePreassigned(task, filters);
    else if (needs === undefined) this.placeAnywhere(tasks, first, filters);
    else this.placeAnywhere(this.returnToCopies(tasks, first, filters), first, filters);
  }

  /** For a task whose volumes may limit it to some nodes. */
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
    if (prefers !== undefined && this.placePreferred(task, filters, prefers)) return;
    this.placeAnywhere(needs.isFree ? this.returnToCopies([task], task, filters) : [task], task, filters);
  }

  /** False if none of the preferred nodes takes the task. */
  private placePreferred(task: Task, { ofNode, ofRoom }: Filters, prefers: (node: Node) => boolean): boolean {
    const preferred: Filter = {
      code: 'local-volume',
      accepts: ({ node }) => prefers(node),
      explain: () => '',
      detail: () => '',
    };
    const filters = { ofNode, ofRoom: [preferred, ...ofRoom] };
    const wishes = preferencesOf(task, this.view);
    const group = new PlacementGroup(this.index, task, { wishes, filters, now: this.now });
    return group.take((candidate) => this.place(task, candidate)) !== undefined;
  }

  /**
   * Replicas that have a copy of a volume on each node go back to their previous node, unless it refuses them or they
   * keep failing there. Returns the others.
   */
  private returnToCopies(tasks: readonly Task[], first: Task, filters: Filters): readonly Task[] {
    const failures = this.index.failuresOf(first, this.now);
    return tasks.filter((task) => {
      const previous = this.index.candidate(this.view.get('task', task.replacesTaskId)?.nodeId ?? '');
      if (previous === undefined || this.isFull || notedFailures(failures.get(previous.node.id) ?? 0) > 0) return true;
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
      if (mayDisplace(task)) this.makeRoom(task, filters, [candidate], refusal);
      else this.explain(task, refusal);
    }
  }

  private placeAnywhere(tasks: readonly Task[], first: Task, filters: Filters): void {
    const wishes = preferencesOf(first, this.view);
    const group = new PlacementGroup(this.index, first, { wishes, filters, now: this.now });
    let refusal: PlacementExplanation | undefined;
    let canMakeRoom = true;
    for (const task of tasks) {
      if (this.isFull) return;
      const place = (candidate: Candidate): void => this.place(task, candidate);
      // What refuses one refuses all that follow, so the nodes are asked once.
      const taken = refusal === undefined ? group.take(place, this.nodeWithImage(task)) : undefined;
      if (taken !== undefined) continue;
      refusal ??= this.refusal(first, filters);
      // Nor does one that follows find anybody to displace where one did not.
      if (canMakeRoom && mayDisplace(task)) {
        canMakeRoom = this.makeRoom(task, filters, this.index.candidates(), refusal);
      } else this.explain(task, refusal);
    }
  }

  /** The node of the task that an update replaces with this one, if the update had it pull the new image. */
  private nodeWithImage({ serviceId, specVersion, replacesTaskId }: Task): Candidate | undefined {
    if (replacesTaskId === '') return undefined;
    const replaced = this.view.get('task', replacesTaskId);
    if (replaced === undefined || replaced.specVersion === specVersion) return undefined;
    const isPrepulled = this.view.get('service', serviceId)?.updateStatus?.prepulledAtMs !== undefined;
    return isPrepulled ? this.index.candidate(replaced.nodeId) : undefined;
  }

  private refusal(task: Task, filters: Filters): PlacementExplanation {
    const ownRoom = filters.ofRoom.some(({ code }) => OWN_MATTERS.has(code));
    const key = ownRoom ? undefined : demandsKey(task);
    const known = key === undefined ? undefined : this.refusals.get(key);
    const explanation = known ?? this.refusalOn(task, filters, this.index.candidates());
    if (key !== undefined) this.refusals.set(key, explanation);
    return explanation;
  }

  /** A task that waits for a volume says so, instead of counting the nodes that lack it. */
  private refusalOn(task: Task, filters: Filters, candidates: readonly Candidate[]): PlacementExplanation {
    const needs = VolumeNeeds.for(task, this.view);
    const others = allOf(filters).filter(({ code }) => code !== 'local-volume');
    const text =
      needs &&
      describeVolumeWait(this.view, needs, ({ id }) => {
        const candidate = this.index.candidate(id);
        return candidate && others.find((filter) => !filter.accepts(candidate))?.detail([candidate]);
      });
    if (text === undefined) return explainRefusal(allOf(filters), candidates);
    const nodeCount = this.index.candidates().length;
    const nodeIds = needs?.nodeIds?.slice(0, NODES_NAMED_MAX) ?? [];
    return { summary: text, nodeCount, reasons: [{ code: 'local-volume', nodeCount, text, nodeIds }] };
  }

  /** False when there is none to make. */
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
    // Held for the task for the rest of the run, lest one of lower priority takes it.
    this.enter(found.candidate, task);
    const summary = describeDisplacement(found);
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
    const assigned: Task = {
      ...task,
      nodeId: node.id,
      status,
      ...(items === undefined ? {} : { assignedResources: { items } }),
      ...(volumes.length === 0 ? {} : { volumes: { items: volumes } }),
    };
    this.enter(candidate, assigned);
    const pins = this.pinVolumes(task, node);
    this.changes.push({
      preconditions: [
        precondition('task', task),
        precondition('node', node),
        // Whoever drains or removes a volume is sure to see who has it.
        ...volumes
          .flatMap(({ volumeId }) => this.view.get('volume', volumeId) ?? [])
          .map((one) => precondition('volume', one)),
        ...(pins?.preconditions ?? []),
      ],
      actions: [{ action: 'update', kind: 'task', object: assigned }, ...(pins?.actions ?? [])],
    });
  }

  private pinVolumes(task: Task, node: Node): Change | undefined {
    const change = VolumeNeeds.for(task, this.view)?.changeFor(node.id);
    for (const action of change?.actions ?? []) {
      if (action.action === 'remove') continue;
      for (const name of volumesBoundTogether(this.view, action.object.id)) this.pinned.add(name);
    }
    return change;
  }

  /** The filters have made sure that there are some for each mount. */
  private chooseVolumes(task: Task, node: Node): readonly TaskVolume[] {
    const choice = VolumeChooser.for(task, this.view, this.index.volumeUses)?.on(node);
    return choice?.kind === 'chosen' ? choice.volumes : [];
  }

  /** Also tells the victims to stop, in the same change: it stands or falls with the task they are to make room for. */
  private explain(task: Task, explanation: PlacementExplanation, displacement?: PreemptionChoice): void {
    this.explanations.set(task.id, explanation);
    const victims = displacement?.victims ?? [];
    if (victims.length === 0 && task.status.error === explanation.summary) return;
    const status = { ...task.status, error: explanation.summary, explanation };
    const stopReason = `preempted by a task of service "${task.serviceName}", which has priority ${priorityOf(task)}`;
    this.changes.push({
      preconditions: [task, ...victims].map((one) => precondition('task', one)),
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
 * Not for one that only seeks a better place, nor for one that is not to start yet: what runs would make room for what
 * waits for another service, or for its next try after a row of crashes.
 */
function mayDisplace({ relocation, holdReason }: Task): boolean {
  return relocation === undefined && holdReason === undefined;
}

function describeDisplacement({ candidate, victims, stoppingCount }: PreemptionChoice): string {
  const name = candidate.node.description?.hostname ?? candidate.node.id;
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

/** Filters of these are made from more than `demandsKey` says. */
const OWN_MATTERS: ReadonlySet<RefusalCode> = new Set([
  'host-port',
  'max-replicas',
  'network',
  'cluster-volume',
  'local-volume',
]);

/** All that the other filters look at. */
function demandsKey(task: Task): string {
  return `${nodeDemandsKey(task)} ${JSON.stringify(task.spec.resources?.reservations)}`;
}

function precondition(kind: 'task' | 'node' | 'volume', object: Task | Node | Volume): Precondition {
  return { kind, id: object.id, versionIndex: object.meta.versionIndex };
}
