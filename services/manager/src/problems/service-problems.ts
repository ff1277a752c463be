import type { Problem, Service, Task } from '@skep/contracts';
import { isJob, isTerminal, resolveReplicas, STACK_LABEL } from '@skep/objects';
import { completedReplicas, hasCompleted, hasFailed, updateFailureOf } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { nodeDownId, toProblem } from './problem.ts';

/** How long a task may pull, wait for others or start before its absence is a problem. */
const START_MS = 5 * 60_000;
/** A slot keeps failing if it has failed this often within START_MS, until a task has run for STABLE_MS. */
const FAILURES_IN_A_LOOP = 3;
const STABLE_MS = 60_000;
/** How long an automatic rollback is reported after it has ended. */
export const ROLLBACK_SHOWN_MS = 60 * 60_000;

/** How the scheduler's reason begins if a task waits for a volume, and an update's message if its new task would. */
const VOLUME_WAIT = /^volume "([^"]+)"/;
const VOLUME_HOLD = 'volume: ';

type Finding = Pick<Problem, 'kind' | 'severity' | 'title' | 'reason'> & { readonly key?: string };

/** `downNodeIds` are the nodes whose tasks do not count, whatever they last reported. */
export function serviceProblems(
  view: StoreView,
  service: Service,
  downNodeIds: ReadonlySet<string>,
  nowMs: number,
): readonly Problem[] {
  const { name, labels } = service.spec.annotations;
  const tasks = view.tasksOfService(service.id);
  const update = findUpdateProblem(service, nowMs);
  const own = isJob(service.spec.mode)
    ? findJobProblem(service, tasks)
    : findShortfall(view, service, tasks, downNodeIds, nowMs);
  const findings = [update, own].filter((finding) => finding !== undefined);
  if (findings.length === 0) return [];
  const nodeId = downNodeIds.size === 0 ? undefined : findDownNode(view, tasks, downNodeIds);
  const about = { subject: 'service', subjectId: service.id, stack: labels[STACK_LABEL] ?? '' } as const;
  // A failed update explains the tasks that it left missing.
  const updateId = update && service.updateStatus?.state !== 'rollback-completed' ? `service/${service.id}/update` : '';
  return findings.map((finding) => {
    const causeId = finding === update ? '' : nodeId === undefined ? updateId : nodeDownId(nodeId);
    return toProblem({ ...about, ...finding, command: `swarmctl why ${name}`, causeId });
  });
}

function findUpdateProblem({ spec, updateStatus: status }: Service, nowMs: number): Finding | undefined {
  if (status === undefined) return undefined;
  const { name } = spec.annotations;
  const { state, message, completedAtMs = nowMs } = status;
  const finding = { kind: 'update', severity: 'warning', key: 'update' } as const;
  if (message.startsWith(VOLUME_HOLD)) {
    const title = `The update of ${name} waits for a volume`;
    return { ...finding, kind: 'volume-wait', title, reason: message.slice(VOLUME_HOLD.length) };
  }
  if (updateFailureOf(status) === undefined || nowMs - completedAtMs > ROLLBACK_SHOWN_MS) return undefined;
  const title = {
    paused: `The update of ${name} failed, and is paused`,
    'rollback-paused': `The rollback of ${name} failed, and is paused`,
    'rollback-started': `The update of ${name} failed, and is being rolled back`,
  }[state as string];
  return { ...finding, title: title ?? `The update of ${name} failed, and was rolled back`, reason: message };
}

function findJobProblem({ spec, jobStatus }: Service, tasks: readonly Task[]): Finding | undefined {
  const { name } = spec.annotations;
  const finding = { kind: 'job', severity: 'error', key: 'tasks' } as const;
  const stuck = tasks.find(isStuck);
  if (stuck !== undefined) return { ...finding, ...waitOf(stuck), title: `${name} is waiting` };
  // A failure stands until a run succeeds, so that a schedule does not end and begin it with every run.
  const ended = (jobStatus?.runs ?? []).filter(({ state }) => state === 'succeeded' || state === 'failed');
  const [last] = ended.toSorted((a, b) => b.iteration - a.iteration);
  if (last?.state !== 'failed') return undefined;
  const reason = [last.message, lastFailureOf(tasks)].filter(Boolean).join('. ');
  return { ...finding, title: `The last run of ${name} failed`, reason };
}

function findShortfall(
  view: StoreView,
  service: Service,
  tasks: readonly Task[],
  downNodeIds: ReadonlySet<string>,
  nowMs: number,
): Finding | undefined {
  const { name } = service.spec.annotations;
  const { wanted, running, failed } = sortOut(tasks);
  const serving = downNodeIds.size === 0 ? running : running.filter(({ nodeId }) => !downNodeIds.has(nodeId));
  const replicas = resolveReplicas(service.spec.mode);
  if (failed.length === 0 && serving.length >= (replicas ?? wanted.length)) return undefined;
  if (replicas === 0 || hasCompleted(view, service)) return undefined;
  const finding = { kind: 'replicas', key: 'tasks' } as const;
  if (hasFailed(view, service)) {
    return { ...finding, kind: 'job', severity: 'error', title: `${name} failed`, reason: lastFailureOf(tasks) };
  }
  const desired = replicas === undefined ? wanted.length : replicas - completedReplicas(view, service);
  if (serving.length >= desired) {
    const reason = lastFailureOf(tasks);
    const isLooping = keepsFailing(failed, running, nowMs);
    return isLooping ? { ...finding, severity: 'warning', title: `${name} keeps restarting`, reason } : undefined;
  }
  const cause = explainShortfall(service, tasks, serving, nowMs);
  const severity = serving.length === 0 ? 'error' : 'warning';
  return cause && { ...finding, severity, title: `${name} runs ${serving.length} of ${desired} tasks`, ...cause };
}

/** Why tasks are missing. Undefined while they are only on their way, as after a deploy or in an update. */
function explainShortfall(
  service: Service,
  tasks: readonly Task[],
  serving: readonly Task[],
  nowMs: number,
): (Pick<Finding, 'reason'> & Partial<Finding>) | undefined {
  const { wanted, running, failed } = sortOut(tasks);
  const waiting = wanted.filter(({ status }) => status.state !== 'running' && !isTerminal(status.state));
  const stuck = waiting.find(isStuck);
  if (stuck !== undefined) return waitOf(stuck);
  const served = new Set(serving.map(slotOf));
  const current = failed.filter((task) => !served.has(slotOf(task)) && task.specVersion === service.specVersion);
  const isRecent = ({ status }: Task): boolean => nowMs - status.timestampMs < START_MS;
  if (current.some(isRecent) || (current.length > 0 && waiting.length === 0)) return { reason: lastFailureOf(current) };
  if (serving.length < running.length) return { reason: 'Its tasks are on a node that is down.' };
  const late = waiting.find(({ meta }) => nowMs - meta.createdAtMs > START_MS);
  if (late !== undefined)
    return { reason: late.holdReason || late.status.warning || `A task is ${late.status.state}.` };
  const isChanging = waiting.length > 0 || nowMs - service.meta.updatedAtMs < START_MS;
  return isChanging ? undefined : { reason: lastFailureOf(tasks) || 'Its tasks have ended, and are not restarted.' };
}

function keepsFailing(failed: readonly Task[], running: readonly Task[], nowMs: number): boolean {
  const recent = Map.groupBy(
    failed.filter(({ status }) => nowMs - status.timestampMs < START_MS),
    slotOf,
  );
  const young = running.filter(({ status }) => nowMs - (status.runningSinceMs ?? status.timestampMs) < STABLE_MS);
  return young.some((task) => {
    const own = recent.get(slotOf(task))?.filter(({ specVersion }) => specVersion === task.specVersion);
    return (own?.length ?? 0) >= FAILURES_IN_A_LOOP;
  });
}

/** The node whose loss explains the service's problem: it has one of its tasks, or the volume that one waits for. */
function findDownNode(view: StoreView, tasks: readonly Task[], downNodeIds: ReadonlySet<string>): string | undefined {
  return tasks
    .filter(({ status }) => !isTerminal(status.state))
    .map(({ nodeId, status }) => view.get('pin', VOLUME_WAIT.exec(status.error)?.[1] ?? '')?.nodeId ?? nodeId)
    .find((nodeId) => downNodeIds.has(nodeId));
}

type Sorted = Readonly<Record<'wanted' | 'running' | 'failed', readonly Task[]>>;

/** The store gives the same list of a service's tasks until one of them changes. */
const SORTED = new WeakMap<readonly Task[], Sorted>();

function sortOut(tasks: readonly Task[]): Sorted {
  const known = SORTED.get(tasks);
  if (known !== undefined) return known;
  // A task that waits out its restart delay is only to be ready, and shares its slot with the one that it replaces.
  const live = tasks.filter(({ desiredState }) => desiredState === 'running' || desiredState === 'ready');
  const running = live.filter(({ status }) => status.state === 'running');
  const wanted = [...new Map([...live, ...running].map((task) => [slotOf(task), task])).values()];
  const sorted = {
    wanted,
    running: wanted.filter(({ status }) => status.state === 'running'),
    failed: tasks.filter(({ status }) => status.state === 'failed' || status.state === 'rejected'),
  };
  SORTED.set(tasks, sorted);
  return sorted;
}

function slotOf({ slot, nodeId }: Task): number | string {
  return slot || nodeId;
}

/** The scheduler has found no node for it. A move, a backup or a restore that holds a volume is not a problem. */
function isStuck({ status, desiredState }: Task): boolean {
  const isWanted = desiredState !== 'shutdown' && desiredState !== 'remove';
  const isHeld = VOLUME_WAIT.test(status.error) && / is being (moved|backed up|restored)/.test(status.error);
  return isWanted && status.state === 'pending' && status.error !== '' && !isHeld;
}

function waitOf({ status }: Task): Pick<Finding, 'reason'> & Partial<Finding> {
  return { reason: status.error, ...(VOLUME_WAIT.test(status.error) && { kind: 'volume-wait' }) };
}

function lastFailureOf(tasks: readonly Task[]): string {
  const [last] = sortOut(tasks).failed.toSorted((a, b) => b.status.timestampMs - a.status.timestampMs);
  return last === undefined ? '' : `Last failure: ${last.status.error || last.status.state}`;
}
