// Which states of a service are problems, and after how long.
import type { Problem, Service, ServiceState, ServiceWait, Task, WaitCause } from '@skep/contracts';
import {
  describeMemoryKills,
  endsByItself,
  hostnameIn,
  isJob,
  isOneOff,
  isTerminal,
  MEMORY_KILLS_REPEATED,
  sameTaskSpec,
  STACK_LABEL,
  stackOfSpec,
} from '@skep/objects';
import { hasCompletedLate, isOneShot, lacksReplicas, stackRestoreOf } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { unknownTasksOf } from '../../state/service-status.ts';
import { nodeDownId, toProblem } from './problem.ts';

/** How long a service or a route may serve nobody, whatever the reason. */
export const OUTAGE_MS = 60_000;
/** How long a task may pull, wait for others or start, while another one serves. */
const START_MS = 5 * 60_000;
/** How long an automatic rollback is reported after it has ended. */
export const ROLLBACK_SHOWN_MS = 60 * 60_000;
/** How long a kill for lack of memory counts towards a problem. */
const MEMORY_KILL_COUNTS_MS = 60 * 60_000;

const EXCUSED_FOR_MS: Readonly<Record<WaitCause, number>> = {
  ...{ volume: 0, placement: 0, ended: 0, restarting: 0, 'node-down': 0, 'closed-port': OUTAGE_MS },
  ...{ 'volume-operation': START_MS, dependency: START_MS, starting: START_MS, updating: START_MS },
  ...{ working: Infinity, monitoring: Infinity },
};

type Finding = Pick<Problem, 'kind' | 'severity' | 'title' | 'reason'> & { readonly key?: string };

export function serviceProblems(
  view: StoreView,
  service: Service,
  state: ServiceState,
  nowMs: number,
): readonly Problem[] {
  // A one-off run has no problems: its user sees how it ends, and a command that exits with 1 must alert nobody.
  if (isOneOff(service)) return [];
  const { wait: _, ...unwaiting } = state;
  const progress = progressProblems(view, service, isStoppedWithStack(view, service) ? unwaiting : state, nowMs);
  return [...progress, ...unknownProblems(view, service), ...memoryProblems(view, service, nowMs)];
}

/** Whether its stack's restore keeps it stopped. That is reported once, for the stack. */
export function isStoppedWithStack(view: StoreView, { spec }: Service): boolean {
  return stackRestoreOf(view, stackOfSpec(spec))?.stopsUsers === true;
}

function unknownProblems(view: StoreView, service: Service): readonly Problem[] {
  const tasks = unknownTasksOf(view, service);
  const nodeId = tasks[0]?.nodeId;
  if (nodeId === undefined) return [];
  const { name, labels } = service.spec.annotations;
  return [
    toProblem({
      ...{ kind: 'replicas', key: 'unknown', severity: 'warning', subject: 'service', subjectId: service.id },
      stack: labels[STACK_LABEL] ?? '',
      title: `The state of ${tasks.length === 1 ? 'a task' : `${tasks.length} tasks`} of ${name} is unknown`,
      reason: `The worker of node ${hostnameIn(view, nodeId)} is stopped, so nobody reports whether its tasks run.`,
      command: `swarmctl why ${name}`,
      causeId: nodeDownId(nodeId),
    }),
  ];
}

/** Tasks that an update has replaced do not count, so a higher limit ends the problem at once. */
function memoryProblems(view: StoreView, { id, spec }: Service, nowMs: number): readonly Problem[] {
  const recentKillsOf = ({ status }: Task): readonly number[] =>
    status.memoryKills?.timesMs.filter((atMs) => nowMs - atMs < MEMORY_KILL_COUNTS_MS) ?? [];
  const tasks = view
    .tasksOfService(id)
    .filter((task) => recentKillsOf(task).length > 0)
    .filter((task) => !isTerminal(task.status.state) || sameTaskSpec(task.spec, spec.task));
  if (tasks.flatMap(recentKillsOf).length < MEMORY_KILLS_REPEATED) return [];
  const { name, labels } = spec.annotations;
  return [
    toProblem({
      ...{ kind: 'replicas', key: 'memory', severity: 'warning', subject: 'service', subjectId: id },
      stack: labels[STACK_LABEL] ?? '',
      title: `${name} keeps running out of memory`,
      reason: describeMemoryKills(tasks),
      command: `swarmctl why ${name}`,
    }),
  ];
}

function progressProblems(view: StoreView, service: Service, state: ServiceState, nowMs: number): readonly Problem[] {
  const { name, labels } = service.spec.annotations;
  const update = findUpdateProblem(service, state, nowMs);
  const own = isJob(service.spec.mode)
    ? findJobProblem(service, state, nowMs)
    : findShortfall(view, service, state, nowMs);
  const findings = [update, own].filter((finding) => finding !== undefined);
  if (findings.length === 0) return [];
  const remedy = STACK_LABEL in labels ? 'Deploy again: that does not repeat it.' : 'It need not be repeated.';
  const late = isOneShot(service) &&
    hasCompletedLate(view, service) && {
      reason: `It has completed, but its node reported that after the deadline. ${remedy}`,
    };
  const nodeId = findDownNode(view, state);
  const about = { subject: 'service', subjectId: service.id, stack: labels[STACK_LABEL] ?? '' } as const;
  // A failed update explains the tasks that it left missing, and is as severe as that.
  const isUpdateCause = update && service.updateStatus?.state !== 'rollback-completed';
  const otherId = isUpdateCause ? `service/${service.id}/update` : '';
  return findings.map((finding) => {
    const causeId = finding === update ? '' : nodeId === undefined ? otherId : nodeDownId(nodeId);
    const { severity } = isUpdateCause ? (own ?? finding) : finding;
    return toProblem({ ...about, ...finding, severity, command: `swarmctl why ${name}`, causeId, ...late });
  });
}

function findUpdateProblem(
  { spec, updateStatus: status }: Service,
  { wait, servingCount, desiredCount }: ServiceState,
  nowMs: number,
): Finding | undefined {
  if (status === undefined) return undefined;
  const { name } = spec.annotations;
  const { state, message, completedAtMs = nowMs } = status;
  const finding = { kind: 'update', severity: 'warning', key: 'update' } as const;
  if (wait?.cause === 'volume' && servingCount >= desiredCount) {
    return { ...finding, kind: 'volume-wait', title: `The update of ${name} waits for a volume`, reason: wait.text };
  }
  if (status.failureReason === undefined || nowMs - completedAtMs > ROLLBACK_SHOWN_MS) return undefined;
  const title = {
    paused: `The update of ${name} failed, and is paused`,
    'rollback-paused': `The rollback of ${name} failed, and is paused`,
    'rollback-started': `The update of ${name} failed, and is being rolled back`,
  }[state as string];
  return { ...finding, title: title ?? `The update of ${name} failed, and was rolled back`, reason: message };
}

function findJobProblem(
  { spec, jobStatus }: Service,
  { wait, lastError }: ServiceState,
  nowMs: number,
): Finding | undefined {
  const { name } = spec.annotations;
  const finding = { kind: 'job', severity: 'error', key: 'tasks' } as const;
  // A run that retries a task has not failed yet.
  if (wait !== undefined && wait.cause !== 'restarting' && isOverdue(wait, nowMs)) {
    return { ...finding, ...explain(wait), title: `${name} is waiting` };
  }
  // A failure stands until a run succeeds, so that a schedule does not end and begin it with every run.
  const ended = (jobStatus?.runs ?? []).filter(({ state }) => state === 'succeeded' || state === 'failed');
  const [last] = ended.toSorted((a, b) => b.iteration - a.iteration);
  if (last?.state !== 'failed') return undefined;
  const addsError = lastError && !last.message.includes(lastError);
  const reason = [last.message, addsError && `Last failure: ${lastError}`].filter(Boolean).join('. ');
  return { ...finding, title: `The last run of ${name} failed`, reason };
}

function findShortfall(view: StoreView, service: Service, state: ServiceState, nowMs: number): Finding | undefined {
  const { name } = service.spec.annotations;
  const { wait, servingCount, unstable, lastError, outageSinceAtMs = nowMs } = state;
  const wantedCount = state.desiredCount - state.completedCount;
  const finding = { kind: 'replicas', key: 'tasks', severity: servingCount === 0 ? 'error' : 'warning' } as const;
  // A migration waits for a restore by design.
  const isUnexcused =
    wait?.cause === 'volume-operation' && !hasStoppedUsers(view, wait) && !endsByItself(service, view.list('service'));
  if (wait !== undefined && (isUnexcused || isOverdue(wait, nowMs) || nowMs - outageSinceAtMs >= OUTAGE_MS)) {
    const explained = { ...finding, ...explain(wait) };
    if (wait.cause === 'closed-port')
      return { ...explained, kind: 'route', title: `${name} has not opened the port of its route` };
    if (wait.cause === 'ended' && servingCount === 0 && isOneShot(service))
      return { ...explained, kind: 'job', title: `${name} failed` };
    if (lacksReplicas(state)) return { ...explained, title: `${name} runs ${servingCount} of ${wantedCount} tasks` };
  }
  return unstable ? { ...finding, title: `${name} keeps restarting`, reason: `Last failure: ${lastError}` } : undefined;
}

/** Until an operation has stopped the volume's users, they are missing for another reason, which it must not hide. */
function hasStoppedUsers(view: StoreView, { nodeId, sinceAtMs }: ServiceWait): boolean {
  return view.list('pin').some(({ nodeId: own, operation }) => {
    const isAwaited = own === nodeId && operation?.startedAtMs === sinceAtMs;
    return isAwaited && (operation.stopsUsers || operation.stoppedAtMs !== undefined);
  });
}

function isOverdue({ cause, sinceAtMs }: ServiceWait, nowMs: number): boolean {
  return Math.max(0, nowMs - sinceAtMs) >= EXCUSED_FOR_MS[cause];
}

function explain({ cause, text }: ServiceWait): Pick<Finding, 'reason'> & Partial<Finding> {
  if (cause === 'volume' || cause === 'volume-operation') return { kind: 'volume-wait', reason: text };
  return { reason: cause === 'ended' || cause === 'restarting' ? `Last failure: ${text}` : text };
}

/** The node whose loss explains the service's problem: it has one of its tasks, or the volume that one waits for. */
function findDownNode(view: StoreView, { serviceId, wait, unstable }: ServiceState): string | undefined {
  // A lost node keeps its old task, but does not explain why the replacement fails on another node.
  const failsItself = unstable || ['restarting', 'ended', 'closed-port'].includes(wait?.cause ?? '');
  const unended = failsItself ? [] : view.tasksOfService(serviceId).filter(({ status }) => !isTerminal(status.state));
  const nodeIds = new Set([wait?.nodeId ?? '', ...unended.map(({ nodeId }) => nodeId)]);
  return [...nodeIds].find((nodeId) => view.get('node', nodeId)?.status.state === 'down');
}
