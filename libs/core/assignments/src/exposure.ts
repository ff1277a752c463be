import type { Service, Task } from '@skep/contracts';
import { compareTaskStates } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { drainLimitOf } from './drain-limit.ts';
import { hasSuccessor } from './route-claims.ts';

/** How long the others wait to be told of a new replica for its own node to let them through to it. */
export const ENTER_BOUND_MS = 2_000;
/** How long after the order to stop the other nodes may take to acknowledge that they send a replica nothing more. */
export const PEERS_BOUND_MS = 3_000;
/** How long after the order to stop its own node may take to acknowledge the same. */
export const CLOSE_BOUND_MS = 4_000;
/** How long after the order to stop a replica without routes gets its stop signal at the latest. */
export const DRAIN_BOUND_MS = 5_000;
/**
 * What a replica is given after the last acknowledgement to take up connections that were on their way to it: one that
 * waits in the queue of a socket that closes is reset. It is as much as the acknowledgements took, since where these
 * are slow everything is, within these limits: the longest of those ways is one through the mesh, some milliseconds;
 * and an attempt that was lost is repeated after a second (RFC 6298).
 */
export const SETTLE_MIN_MS = 150;
export const SETTLE_MAX_MS = 1_200;
/** Nodes named in a report of missing acknowledgements: when thousands lag, thousands of replicas wait for them. */
export const OVERDUE_NODES_MAX = 10;

/**
 * How far a replica is open to new connections. One that has run for a while and is to run on is open everywhere, and
 * has no entry.
 *
 * ```
 *   runs ──► entering ──own node has it──► (open) ──told to stop──► held ──nobody enters──► leaving
 *               └──────────────told to stop───────────────────────────────────────────────────▲ │
 *             closed ◄──time── settling ◄──proxies── (draining) ◄──own node── closing ◄──others
 * ```
 * - entering: in virtual addresses, but in published ports of its own node alone. Another node would send connections
 *   there that the node does not forward yet.
 * - held: told to stop, yet still open: a replica of its service is entering, which should be there first.
 * - leaving: in no virtual address, and in published ports of its own node alone, which still forwards what others
 *   send there.
 * - closing: nowhere; its own node has yet to acknowledge it.
 * - draining: only with routes. It left the proxies with the virtual addresses, and finishes their requests.
 * - settling: acknowledged; takes up what was on its way.
 * - closed: it may be told to stop.
 */
export type ExposureStage = 'entering' | 'held' | 'leaving' | 'closing' | 'draining' | 'settling' | 'closed';

export interface Exposure {
  readonly taskId: string;
  readonly nodeId: string;
  readonly serviceId: string;
  readonly stage: ExposureStage;
  /** Network states made in this generation or a later one are as the stage has it. */
  readonly since: number;
  /** When the replica was seen to run, or once it is to stop, was told to; any clock that does not go back. */
  readonly orderedAtMs: number;
  /** When the stage was reached. */
  readonly reachedAtMs: number;
  /** How long after the order to stop it may finish the proxies' requests. Absent without routes. */
  readonly drainMs?: number;
}

/** The replicas that are on their way in or out. */
export interface Exposures {
  /** Rises with every change, and is the `since` of the entries it changed. */
  readonly generation: number;
  readonly byTask: ReadonlyMap<string, Exposure>;
}

export const NO_EXPOSURES: Exposures = { generation: 0, byTask: new Map() };

/** A replica has gone on; undefined stands for no entry. */
export interface ExposureStep {
  readonly taskId: string;
  readonly before: Exposure | undefined;
  readonly after: Exposure | undefined;
}

/**
 * For each node that may pass connections on: the newest generation its kernel carries; -1 when that is not known. All
 * of them are gone through only while a replica leaves, which is what every node has to know.
 */
export type Carriers = Pick<ReadonlyMap<string, number>, 'get' | typeof Symbol.iterator>;

/** What a proxy node has acknowledged. */
export interface ProxyProgress {
  readonly nodeId: string;
  /** The newest generation that its proxy follows; -1 when that is not known. */
  readonly generation: number;
  /** Tasks that it sends no new requests, but that have some in flight. */
  readonly drainingTaskIds: ReadonlySet<string>;
}

/** A step that was taken because time ran out, and nodes that had not acknowledged: OVERDUE_NODES_MAX at most. */
export interface OverdueAcknowledgement {
  readonly taskId: string;
  readonly nodeIds: readonly string[];
  readonly stage: ExposureStage;
}

/**
 * Adds replicas to load balancing and removes them. The cost of a commit is proportional to what it changes, not to the
 * replicas in transition, which number tens of thousands when a large service starts or nodes are lost.
 */
export class ExposureController implements Exposures {
  private newest = 0;
  private readonly onTheWay = new Map<string, Exposure>();
  private readonly withheld = new Set<string>();
  /** Removed services with a route that lives on in another service. */
  private readonly handedOver = new Set<string>();

  get generation(): number {
    return this.newest;
  }

  /** Goes on with every step. */
  get byTask(): ReadonlyMap<string, Exposure> {
    return this.onTheWay;
  }

  /** Tasks whose worker must not hear of the order to stop yet. */
  get withheldStops(): ReadonlySet<string> {
    return this.withheld;
  }

  /**
   * What a new leader starts from. Who runs is taken to be open: its predecessor has let them in, and to take them out
   * again would cost requests. Who was told to stop within the bound may still be reached by somebody; who was told
   * before has had its stop signal.
   */
  begin(view: StoreView, wallTimeMs: number, nowMs: number): readonly ExposureStep[] {
    const since = this.newest + 1;
    const steps: ExposureStep[] = [];
    for (const task of view.stoppingTasks()) {
      // Its status may have been written since; then it is given a little more time than it needs.
      const ageMs = Math.max(0, wallTimeMs - task.meta.updatedAtMs);
      const after = withDrain(stageOf(task, 'leaving', { since, orderedAtMs: nowMs - ageMs, nowMs }), view, task);
      if (ageMs >= Math.max(DRAIN_BOUND_MS, after.drainMs ?? 0)) continue;
      steps.push({ taskId: task.id, before: undefined, after });
    }
    this.newest = since;
    return this.take(steps);
  }

  /** Takes note of a removed service. If its site stays up, its tasks may finish their requests. */
  followRemoval(view: StoreView, service: Service): void {
    for (const id of this.handedOver) if (view.tasksOfService(id).length === 0) this.handedOver.delete(id);
    if (hasSuccessor(view, service)) this.handedOver.add(service.id);
  }

  /** Takes note of changes of tasks, which are applied already. */
  follow(view: StoreView, changes: readonly TaskChange[], nowMs: number): readonly ExposureStep[] {
    const since = this.newest + 1;
    const steps: ExposureStep[] = [];
    for (const change of changes) {
      const taskId = change.after?.id ?? change.before?.id ?? '';
      const before = this.onTheWay.get(taskId);
      const isHandedOver = this.handedOver.has(change.after?.serviceId ?? '');
      const after = followOne(before, view, change, { since, nowMs, isHandedOver });
      // At once: the same task may change twice in a commit.
      if (after !== before) steps.push(...this.take([{ taskId, before, after }]));
    }
    if (steps.length > 0) this.newest = since;
    return steps;
  }

  /** Takes every step that is due, by what nodes have acknowledged or because its time is up. */
  advance(
    carriers: Carriers,
    nowMs: number,
    proxies: () => readonly ProxyProgress[] = () => [],
  ): { readonly steps: readonly ExposureStep[]; readonly overdue: readonly OverdueAcknowledgement[] } {
    const steps: ExposureStep[] = [];
    const overdue: OverdueAcknowledgement[] = [];
    if (this.onTheWay.size === 0) return { steps, overdue };
    const since = this.newest + 1;
    const isDraining = [...this.withheld].some((taskId) => this.onTheWay.get(taskId)?.stage === 'draining');
    const behind = nodesBehind(this.onTheWay, carriers);
    const acknowledgements = { carriers, behind, proxies: isDraining ? proxies() : [] };
    const entering = new Set<string>();
    // Only replicas that are to stop wait for those that enter.
    for (const one of this.withheld.size === 0 ? [] : this.onTheWay.values()) {
      if (one.stage === 'entering' && !hasEntered(one, acknowledgements, nowMs)) entering.add(one.serviceId);
    }
    for (const [taskId, before] of this.onTheWay) {
      const stage = nextStage(before, acknowledgements, nowMs, entering.has(before.serviceId));
      if (stage === before.stage) continue;
      const nodeIds = stage === 'open' ? [] : missing(before, acknowledgements);
      if (nodeIds.length > 0) overdue.push({ taskId, nodeIds, stage: before.stage });
      const after = stage === 'open' ? undefined : { ...before, stage, since, reachedAtMs: nowMs };
      steps.push({ taskId, before, after });
    }
    if (steps.length > 0) this.newest = since;
    return { steps: this.take(steps), overdue };
  }

  /** When the next step is due even if nobody acknowledges anything; undefined when none is. */
  get nextStepMs(): number | undefined {
    let earliestMs: number | undefined;
    for (const one of this.onTheWay.values()) {
      const dueMs = latestEndMs(one);
      if (dueMs !== undefined && (earliestMs === undefined || dueMs < earliestMs)) earliestMs = dueMs;
    }
    return earliestMs;
  }

  private take(steps: readonly ExposureStep[]): readonly ExposureStep[] {
    for (const { taskId, after } of steps) {
      if (after === undefined) this.onTheWay.delete(taskId);
      else this.onTheWay.set(taskId, after);
      if (isWithheld(after)) this.withheld.add(taskId);
      else this.withheld.delete(taskId);
    }
    return steps;
  }
}

/** Whether the worker must not hear of the order to stop yet. */
export function isWithheld(exposure: Exposure | undefined): boolean {
  return exposure !== undefined && exposure.stage !== 'entering' && exposure.stage !== 'closed';
}

/** A task before and after a change; undefined where there is none. */
export interface TaskChange {
  readonly before: Task | undefined;
  readonly after: Task | undefined;
}

function followOne(
  present: Exposure | undefined,
  view: StoreView,
  { before, after }: TaskChange,
  { since, nowMs, isHandedOver }: { readonly since: number; readonly nowMs: number; readonly isHandedOver: boolean },
): Exposure | undefined {
  const from = { since, orderedAtMs: nowMs, nowMs };
  if (after?.status.state !== 'running') return undefined;
  if (after.desiredState === 'running') {
    return before?.status.state === 'running' ? present : stageOf(after, 'entering', from);
  }
  const wasOpen = before?.status.state === 'running' && before.desiredState === 'running';
  if (!wasOpen || !isOrderedToStop(after)) return present;
  // Its addresses and ports have gone with the service.
  if (view.get('service', after.serviceId) === undefined && !isHandedOver) return undefined;
  // They went when its node was lost, and nobody is there to keep the order from.
  if (view.get('node', after.nodeId)?.status.state === 'down') return undefined;
  return withDrain(stageOf(after, present?.stage === 'entering' ? 'leaving' : 'held', from), view, after, isHandedOver);
}

function withDrain(exposure: Exposure, view: StoreView, task: Task, isHandedOver = false): Exposure {
  const drainMs = drainLimitOf(view, task, isHandedOver);
  return drainMs === undefined ? exposure : { ...exposure, drainMs };
}

export function isOrderedToStop(task: Task): boolean {
  // A job's task is told to run to its end, which is no order to stop.
  return compareTaskStates(task.desiredState, 'shutdown') >= 0;
}

interface Acknowledgements {
  readonly carriers: Carriers;
  readonly behind: NodesBehind;
  readonly proxies: readonly ProxyProgress[];
}

/** Carriers that somebody may have to wait for: nearly none of thousands. */
interface NodesBehind {
  readonly carried: ReadonlyMap<string, number>;
  /** The two that are furthest behind: who waits for all but one node need not look at the others. */
  readonly furthest: readonly (readonly [nodeId: string, carried: number])[];
}

function nextStage(
  one: Exposure,
  acknowledgements: Acknowledgements,
  nowMs: number,
  isHeld: boolean,
): ExposureStage | 'open' {
  const isOverdue = nowMs >= (latestEndMs(one) ?? Number.POSITIVE_INFINITY);
  const isDone = isOverdue || !waitsForAnybody(one, acknowledgements);
  switch (one.stage) {
    case 'entering':
      return isDone ? 'open' : 'entering';
    case 'held':
      return isHeld && !isOverdue ? 'held' : 'leaving';
    case 'leaving':
      return isDone ? 'closing' : 'leaving';
    case 'closing':
      if (!isDone) return 'closing';
      return one.drainMs === undefined ? 'settling' : 'draining';
    case 'draining':
      return isDone ? 'settling' : 'draining';
    case 'settling':
      return isOverdue ? 'closed' : 'settling';
    case 'closed':
      return 'closed';
  }
}

function hasEntered(one: Exposure, acknowledgements: Acknowledgements, nowMs: number): boolean {
  return nextStage(one, acknowledgements, nowMs, false) === 'open';
}

/** Carriers that lack the newest of what is waited for. */
function nodesBehind(byTask: ReadonlyMap<string, Exposure>, carriers: Carriers): NodesBehind {
  let newest = -1;
  for (const { stage, since } of byTask.values()) if (stage === 'leaving') newest = Math.max(newest, since);
  const behind = new Map<string, number>();
  const furthest: [string, number][] = [];
  if (newest === -1) return { carried: behind, furthest };
  for (const [nodeId, carried] of carriers) {
    if (carried >= newest) continue;
    behind.set(nodeId, carried);
    if (furthest.length === 2 && carried >= (furthest[1]?.[1] ?? 0)) continue;
    furthest.push([nodeId, carried]);
    furthest.sort(([, a], [, b]) => a - b).splice(2);
  }
  return { carried: behind, furthest };
}

function waitsForAnybody(one: Exposure, { carriers, behind, proxies }: Acknowledgements): boolean {
  if (one.stage === 'draining') return proxies.some((proxy) => mayHaveRequests(proxy, one));
  if (one.stage !== 'leaving') return waitsForOwn(one, carriers);
  return behind.furthest.some(([nodeId, carried]) => nodeId !== one.nodeId && carried < one.since);
}

function mayHaveRequests({ generation, drainingTaskIds }: ProxyProgress, { since, taskId }: Exposure): boolean {
  return generation < since || drainingTaskIds.has(taskId);
}

function waitsForOwn({ stage, nodeId, since }: Exposure, carriers: Carriers): boolean {
  return (stage === 'entering' || stage === 'closing') && (carriers.get(nodeId) ?? since) < since;
}

/** Nodes whose acknowledgement the stage waits for, for people to read. */
function missing(one: Exposure, { carriers, behind, proxies }: Acknowledgements): readonly string[] {
  if (one.stage === 'draining') {
    const busy = proxies.filter((proxy) => mayHaveRequests(proxy, one));
    return busy.slice(0, OVERDUE_NODES_MAX).map(({ nodeId }) => nodeId);
  }
  if (one.stage !== 'leaving') return waitsForOwn(one, carriers) ? [one.nodeId] : [];
  const nodeIds: string[] = [];
  for (const [nodeId, carried] of behind.carried) {
    if (nodeIds.length === OVERDUE_NODES_MAX) break;
    if (nodeId !== one.nodeId && carried < one.since) nodeIds.push(nodeId);
  }
  return nodeIds;
}

/** When the stage ends whatever happens. */
function latestEndMs({ stage, orderedAtMs, reachedAtMs, drainMs = 0 }: Exposure): number | undefined {
  switch (stage) {
    case 'entering':
      return orderedAtMs + ENTER_BOUND_MS;
    case 'held':
    case 'leaving':
      return orderedAtMs + PEERS_BOUND_MS;
    case 'closing':
      return orderedAtMs + CLOSE_BOUND_MS;
    case 'draining':
      return orderedAtMs + drainMs;
    case 'settling': {
      const settleMs = Math.max(SETTLE_MIN_MS, Math.min(reachedAtMs - orderedAtMs, SETTLE_MAX_MS));
      return Math.min(reachedAtMs + settleMs, orderedAtMs + DRAIN_BOUND_MS);
    }
    case 'closed':
      return undefined;
  }
}

function stageOf(
  { id: taskId, nodeId, serviceId }: Task,
  stage: ExposureStage,
  { since, orderedAtMs, nowMs }: { readonly since: number; readonly orderedAtMs: number; readonly nowMs: number },
): Exposure {
  return { taskId, nodeId, serviceId, stage, since, orderedAtMs, reachedAtMs: nowMs };
}
