import type {
  ExplainTaskResponse,
  FailedPaths,
  FailingRoutes,
  Node,
  NodeFault,
  Service,
  ServiceStatus,
  Task,
} from '@skep/contracts';
import { describeFailingRoutes, describeMemoryKills, hostnameOf, isTerminal, sameTaskSpec } from '@skep/objects';
import { hasHoldCode, hasUnknownOutcome } from '@skep/orchestration';
import { describeLogLines } from '../../client/last-log-lines.ts';
import { describeAge, describeSpan } from '../formatting/age.ts';
import { asSentence } from '../formatting/format.ts';
import { faultsOf } from '../cluster/node-faults.ts';
import { failedPathLines } from './failed-paths.ts';
import { taskName } from './task-rows.ts';

/** Further nodes are only counted. */
const NODES_NAMED_MAX = 5;

/** A fault of a node, with the node. */
export interface FaultOnNode extends NodeFault {
  readonly nodeId: string;
  readonly hostname: string;
}

/** The answer of `why SERVICE`, also as JSON. */
export interface ServiceExplanation extends ServiceStatus {
  readonly name: string;
  /** State and message of an update that is under way, has stopped or was rolled back; else empty. */
  readonly update: string;
  /** If that update failed because its tasks answered with 5xx. */
  readonly failedPaths?: FailedPaths | undefined;
  readonly failingRoutes?: FailingRoutes | undefined;
  /** Tasks that should run and do not; `waiting` explains the first few. */
  readonly waitingCount: number;
  readonly waiting: readonly ExplainTaskResponse[];
  /** The last task of each slot that has used up its restart attempts. */
  readonly exhausted: readonly Task[];
  /** See `lastFailureOf`. */
  readonly lastFailure?: Task | undefined;
  /** Such as "revision 4", if that task had another spec than the service has now. */
  readonly lastFailureVersion?: string | undefined;
  /** The end of that task's log, if it could be read. */
  readonly lastLogLines: readonly string[];
  /** The tasks in which a process was killed for lack of memory. */
  readonly outOfMemory?: readonly Task[];
  readonly warnings: readonly string[];
  readonly faults: readonly FaultOnNode[];
}

/** Faults of the nodes that the tasks are on, and of those that refuse a waiting task for not being ready. */
export function faultsAffecting(
  { tasks, answers }: { readonly tasks: readonly Task[]; readonly answers: readonly ExplainTaskResponse[] },
  nodes: readonly Node[],
  nowMs: number,
): readonly FaultOnNode[] {
  const unplaced = answers.filter(({ task }) => task.nodeId === '');
  const refusers = unplaced.flatMap((answer) => answer.nodes.filter(({ code }) => code === 'not-ready'));
  const ids = new Set([...tasks, ...refusers].map(({ nodeId }) => nodeId));
  return nodes
    .filter(({ id }) => ids.has(id))
    .flatMap((node) =>
      faultsOf(node, nowMs).map((fault) => ({ ...fault, nodeId: node.id, hostname: hostnameOf(node) })),
    );
}

/** Tasks that have no successor because their restart policy allows no further attempt. */
export function exhaustedSlots(tasks: readonly Task[]): readonly Task[] {
  const replaced = new Set(tasks.map(({ replacesTaskId }) => replacesTaskId));
  return tasks.filter(
    ({ id, desiredState, holdReason }) =>
      hasHoldCode('max-attempts', holdReason) && desiredState !== 'remove' && !replaced.has(id),
  );
}

/**
 * The newest task that failed or was rejected. While tasks wait, a failure that is over would pass for the cause, so
 * these are left out: one of a version that has been replaced, and one whose slot has run a task since.
 */
export function lastFailureOf(
  { spec, updateStatus }: Service,
  tasks: readonly Task[],
  isWaiting: boolean,
): Task | undefined {
  const isSettled = updateStatus === undefined || updateStatus.completedAtMs !== undefined;
  const ranSince = (failed: Task, { slot, nodeId, status }: Task): boolean =>
    slot === failed.slot &&
    (slot !== 0 || nodeId === failed.nodeId) &&
    (status.runningSinceMs ?? 0) > failed.status.timestampMs;
  const isOver = (failed: Task): boolean =>
    (isSettled && !sameTaskSpec(failed.spec, spec.task)) || tasks.some((task) => ranSince(failed, task));
  return tasks
    .filter(({ status: { state } }) => state === 'failed' || state === 'rejected')
    .sort((a, b) => b.status.timestampMs - a.status.timestampMs)
    .find((failed) => !isWaiting || !isOver(failed));
}

/** Warns of tasks that may still run on a down node, also after a rollback has made the service count as completed. */
export function silentRuns(tasks: readonly Task[], nodes: readonly Node[], isCompleted = false): readonly string[] {
  const mayRun = (task: Task): boolean =>
    hasUnknownOutcome(task) ? !task.completedLate : isCompleted && !isTerminal(task.status.state);
  const nodeIds = new Set(tasks.filter(mayRun).map(({ nodeId }) => nodeId));
  return nodes
    .filter(({ id, status }) => nodeIds.has(id) && status.state === 'down')
    .map((node) => `A task may still be running on node ${hostnameOf(node)}, which is down.`);
}

export function faultLines(faults: readonly FaultOnNode[]): readonly string[] {
  return faults.map(({ hostname, message }) => `Node ${hostname}: ${message}`);
}

/** A task's error, hold reason and warning. The error of a task without a node is in the scheduler's summary. */
export function taskLines({ nodeId, status, holdReason }: Task): readonly string[] {
  return [
    ...(nodeId === '' || status.state === 'pending' || status.error === '' ? [] : [`Error: ${status.error}`]),
    ...(holdReason === undefined ? [] : [`Blocked: ${holdReason}`]),
    ...(status.warning === undefined ? [] : [`Warning: ${status.warning}`]),
  ];
}

export function memoryKillLines(tasks: readonly Task[], nowMs: number): readonly string[] {
  const timesMs = tasks.flatMap(({ status }) => status.memoryKills?.timesMs ?? []);
  if (timesMs.length === 0) return [];
  return [`Out of memory, last ${describeAge(Math.max(...timesMs), nowMs)}: ${describeMemoryKills(tasks)}`];
}

type NodeNamer = (nodeId: string) => string;

/** Names the nodes that a summary only counts: those that fit, or those that refuse the task. */
function countedNodeLines(
  { task, reasons, nodes, nodeCount }: ExplainTaskResponse,
  nameOf: NodeNamer,
): readonly string[] {
  const named = (ids: readonly string[], count: number): string => {
    const names = ids.slice(0, NODES_NAMED_MAX).map(nameOf);
    return `${names.join(', ')}${count > names.length ? ` and ${count - names.length} more` : ''}`;
  };
  const fitting = nodes.filter(({ fits }) => fits).map(({ nodeId }) => nodeId);
  const waitsForVolume = task.status.explanation?.reasons[0]?.code === 'local-volume';
  if (task.status.state === 'pending' && fitting.length === 0 && !waitsForVolume) {
    return reasons.map((reason) => `${named(reason.nodeIds, reason.nodeCount)}: ${reason.text}`);
  }
  if (task.slot === 0 || !fitting.includes(task.nodeId)) return [];
  const refusedCount = reasons.reduce((sum, reason) => sum + reason.nodeCount, 0);
  return [`Nodes that fit: ${named(fitting, nodeCount - refusedCount)}`];
}

function stateLines({ state }: ServiceStatus, nowMs: number): readonly string[] {
  if (state === undefined || state.verdict === 'succeeded') return [];
  const { verdict, message, outageSinceAtMs } = state;
  return [
    `${verdict === 'progressing' ? 'Not converged' : 'Failed'}: ${message.replace(/\.$/, '')}.`,
    ...(outageSinceAtMs === undefined
      ? []
      : [`It has served nobody for ${describeSpan(nowMs - outageSinceAtMs).toLowerCase()}.`]),
  ];
}

/** The lines below the one that counts a service's tasks; none when all is well. */
export function serviceLines(answer: ServiceExplanation, nodeNameOf: NodeNamer, nowMs: number): readonly string[] {
  const { update, waiting, waitingCount, exhausted, lastFailure: failed, warnings, faults } = answer;
  const nameOf = (task: Task): string => taskName(task, { noResolve: false });
  const more = waitingCount - waiting.length;
  const errors = answer.failingRoutes && describeFailingRoutes(answer.name, answer.failingRoutes);
  const version = answer.lastFailureVersion && ` (${answer.lastFailureVersion}, not the current one)`;
  return [
    ...stateLines(answer, nowMs),
    ...(errors === undefined ? [] : [`${errors.title}. ${errors.reason} See "swarmctl route errors".`]),
    ...(update === '' ? [] : [`Update: ${update}`]),
    ...failedPathLines(answer.failedPaths),
    ...waiting.flatMap(({ task, ...placement }) => [
      `${nameOf(task)} (${task.status.state}): ${asSentence(placement.summary)}`,
      ...countedNodeLines({ task, ...placement }, nodeNameOf).map((line) => `  ${line}`),
      ...(task.status.state === 'pending' || task.status.message === '' ? [] : [`  Status: ${task.status.message}`]),
      ...taskLines(task).map((line) => `  ${line}`),
    ]),
    ...(more > 0 ? [`${more} more tasks are not running yet.`] : []),
    ...exhausted.map((task) => `${nameOf(task)} (${task.status.state}): ${task.holdReason}.`),
    ...(failed === undefined
      ? []
      : [
          `Last failure: ${nameOf(failed)}${version ?? ''}, ` +
            `${describeAge(failed.status.timestampMs, nowMs)}: ${failed.status.error}`,
        ]),
    ...describeLogLines(failed, answer.lastLogLines),
    ...memoryKillLines(answer.outOfMemory ?? [], nowMs),
    ...warnings.map((warning) => `Warning: ${warning}`),
    ...faultLines(faults),
  ];
}
