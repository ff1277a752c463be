import { assert, assertNever } from '@skep/base';
import type { ContainerStatus, ImageTransfer, PortConfig, TaskState, TaskStatus } from '@skep/contracts';
import {
  canAdvance,
  compareTaskStates,
  describeTransfer,
  FINISHED_AFTER_STOP,
  isTerminal,
  isTransferred,
} from '@skep/objects';
import { type ContainerFacts, phaseOf } from './container-facts.ts';
import { hasBegunToStart, mustStop, type TaskStep } from './task-step.ts';

interface Sighting {
  readonly kind: 'observed' | 'stopped';
  readonly container: ContainerFacts | undefined;
  /** What its health check last printed, if it was unhealthy. */
  readonly probeOutput?: string;
}

/** What came of a step. `container` is what was seen after it; undefined when there is none. */
export type StepOutcome =
  /** `warning`: what of the spec does not apply on the node. */
  | { readonly kind: 'prepared'; readonly container: ContainerFacts | undefined; readonly warning?: string }
  | Sighting
  | { readonly kind: 'removed' }
  | {
      readonly kind: 'failed';
      readonly step: TaskStep;
      readonly error: string;
      /** `elsewhere`: this node gives up, and another may succeed. */
      readonly retry: 'temporary' | 'terminal' | 'elsewhere';
    };

/** A task as it is moved along. */
export interface TaskInProgress {
  readonly desired: TaskState;
  readonly status: TaskStatus;
  /** Why it is stopped, when that is not an order of the managers. */
  readonly stopReason?: string | undefined;
}

/** The worker has taken the task on. */
export function acceptTask(status: TaskStatus, nowMs: number): TaskStatus {
  if (compareTaskStates(status.state, 'accepted') >= 0) return status;
  return moveTo(status, { state: 'accepted', message: 'accepted', error: '', nowMs });
}

/** The status to report before a step is taken, so that what takes long can be seen while it lasts. */
export function beginStep(status: TaskStatus, step: TaskStep, nowMs: number): TaskStatus {
  if (step === 'prepare' && compareTaskStates(status.state, 'preparing') < 0) {
    return moveTo(status, { state: 'preparing', message: 'preparing', error: '', nowMs });
  }
  if (step === 'start' && compareTaskStates(status.state, 'starting') < 0) {
    return moveTo(status, { state: 'starting', message: 'starting', error: '', nowMs });
  }
  return status;
}

/** Tells people what goes on within a step. The state stays, and so does the time it was reached. */
export function noteProgress(status: TaskStatus, message: string): TaskStatus {
  return moveTo(status, { state: status.state, message, error: status.error, nowMs: status.timestampMs });
}

const MEBIBYTE = 2 ** 20;

/** Like `noteProgress`, with the bytes that a pull has fetched. The next change of the status drops that number. */
export function notePull(status: TaskStatus, image: string, pulledBytes: number): TaskStatus {
  if (pulledBytes <= (status.pulledBytes ?? 0)) return status;
  const message = `pulling image ${image}: ${Math.ceil(pulledBytes / MEBIBYTE)} MiB so far`;
  return { ...noteProgress(status, message), pulledBytes };
}

/** Like `notePull`, for a copy from another node. Later statuses keep the transfer only if it has finished. */
export function noteTransfer(status: TaskStatus, image: string, transfer: ImageTransfer): TaskStatus {
  return { ...noteProgress(status, describeTransfer(image, transfer)), pulledBytes: transfer.doneBytes, transfer };
}

/**
 * The task's status after a step. Returns the same object when nothing is new.
 *
 * Invariant: the state only rises, and an ended attempt stays as it ended (SWARM task model). An error before
 * `starting` rejects the task, from `starting` on it fails it; a temporary one leaves the state and is told in `error`.
 */
export function advance(task: TaskInProgress, outcome: StepOutcome, nowMs: number): TaskStatus {
  const { status } = task;
  if (isTerminal(status.state)) return status;
  switch (outcome.kind) {
    case 'prepared':
      if (outcome.container === undefined) return status;
      return withWarning(becomeReady(status, outcome.container, nowMs), outcome.warning);
    case 'observed':
      return observe(task, outcome, nowMs);
    case 'stopped':
      return afterStop(task, outcome, nowMs);
    case 'removed':
      return status;
    case 'failed':
      return afterFailure(task, outcome, nowMs);
    default:
      return assertNever(outcome, 'step outcome');
  }
}

function withWarning(status: TaskStatus, warning = ''): TaskStatus {
  return warning === '' || warning === status.warning ? status : { ...status, warning };
}

function becomeReady(status: TaskStatus, container: ContainerFacts, nowMs: number): TaskStatus {
  if (compareTaskStates(status.state, 'ready') > 0) return status;
  const seen = containerStatus(container);
  return moveTo(status, { state: 'ready', message: 'prepared', error: '', nowMs, container: seen });
}

function observe(task: TaskInProgress, { container, probeOutput = '' }: Sighting, nowMs: number): TaskStatus {
  const { status } = task;
  const phase = phaseOf(container);
  if (container === undefined || phase === 'created') return lostOrNotYet(task, container, nowMs);
  if (phase === 'ended') return withFirstStart(ended(status, container, nowMs), status, container);
  const seen = containerStatus(container);
  if (!container.attached) return status;
  const starting = (message: string, error: string): TaskStatus =>
    withFirstStart(moveTo(status, { state: 'starting', message, error, nowMs, container: seen }), status, container);
  if (container.health === 'starting' && compareTaskStates(status.state, 'running') < 0) {
    return starting('started, waiting for the health check', '');
  }
  if (container.health === 'unhealthy') {
    if (container.newVolume === undefined || status.state === 'running') return status;
    const message = `started, and not stopped for its health check while it may be initialising ${container.newVolume}`;
    // A new error would count as progress.
    return starting(message, (status.message === message && status.error) || unhealthyError(probeOutput));
  }
  const message = container.health === 'healthy' ? 'healthy' : 'started';
  const { hostPorts } = container;
  const ports = hostPorts === undefined ? {} : { hostPorts };
  return moveTo(status, { state: 'running', message, error: '', nowMs, container: seen, ...ports });
}

function withFirstStart(next: TaskStatus, before: TaskStatus, { newVolume, health }: ContainerFacts): TaskStatus {
  const hasHealthCheck = health !== 'none';
  const isOver = next.state === 'complete' || (hasHealthCheck && before.state === 'running');
  return newVolume === undefined || next === before || isOver
    ? next
    : { ...next, firstStart: { volume: newVolume, hasHealthCheck } };
}

/** The status without a container that runs or ran: failed if the task has had one, and otherwise unchanged. */
function lostOrNotYet(task: TaskInProgress, container: ContainerFacts | undefined, nowMs: number): TaskStatus {
  const { status } = task;
  const position = { desired: task.desired, observed: status.state };
  const lost = container === undefined ? hasBegunToStart(position) : status.state === 'running';
  if (!lost) return status;
  const error = 'task: its container was removed outside Skep';
  return moveTo(status, { state: 'failed', message: 'container lost', error, nowMs });
}

/** Fails a task whose exit code is unknown. It reports none, so that managers know that it may have finished. */
export function endedWithoutEngine(status: TaskStatus, nowMs: number): TaskStatus {
  const error = 'task: its process exited while the container engine was unavailable';
  return moveTo(status, { state: 'failed', message: 'ended', error, nowMs, causedByNode: true });
}

function ended(status: TaskStatus, container: ContainerFacts, nowMs: number): TaskStatus {
  if (container.isExitCodeLost === true) return endedWithoutEngine(status, nowMs);
  const seen = containerStatus(container);
  // `oomKilled` is also set when only a child process was killed.
  const endedWell = container.exitCode === 0 && container.error === '';
  const causedByNode = container.wasInterrupted === true;
  if (endedWell && container.wasStopped && container.trustsExitCode === true) {
    const warning = 'it exited with 0, but a reboot, a restart of its engine or "docker stop" may have cut it off';
    const move = { state: 'complete', message: FINISHED_AFTER_STOP, error: '', nowMs, container: seen } as const;
    return moveTo({ ...status, warning }, move);
  }
  if (endedWell && container.wasStopped) {
    const error = 'task: it exited with 0, but may have been stopped outside Skep';
    return moveTo(status, { state: 'failed', message: 'ended', error, nowMs, container: seen, causedByNode });
  }
  if (endedWell) {
    return moveTo(status, { state: 'complete', message: 'finished', error: '', nowMs, container: seen });
  }
  const reasons = [container.oomKilled ? 'out of memory' : '', container.error].filter((reason) => reason !== '');
  const error = [`task: non-zero exit (${container.exitCode})`, ...reasons].join(': ');
  return moveTo(status, { state: 'failed', message: 'ended', error, nowMs, container: seen, causedByNode });
}

function afterStop(task: TaskInProgress, stop: Sighting, nowMs: number): TaskStatus {
  const { container, probeOutput = '' } = stop;
  const { status } = task;
  // It was running again by the time we looked: the next step is to stop it once more.
  if (phaseOf(container) === 'live') return status;
  const seen = container === undefined ? {} : { container: containerStatus(container) };
  if (mustStop(task.desired)) {
    const message = task.stopReason ?? 'shut down';
    return moveTo(status, { state: 'shutdown', message, error: '', nowMs, ...seen });
  }
  // A task that should run is only ever stopped for being unhealthy.
  return moveTo(status, { state: 'failed', message: 'stopped', error: unhealthyError(probeOutput), nowMs, ...seen });
}

/** How much of the end of a probe's output is kept, where the reason usually is. The engine cuts it at 4 KiB. */
const PROBE_OUTPUT_LENGTH_MAX = 500;

function unhealthyError(probeOutput: string): string {
  const characters = [...probeOutput.replace(/\s+/g, ' ').trim()];
  if (characters.length === 0) return 'task: unhealthy container';
  // Viewers do not get the word after this mark, because it may be the rest of a hidden value.
  const cut = characters.length > PROBE_OUTPUT_LENGTH_MAX ? '…' : '';
  return `task: unhealthy container: ${cut}${characters.slice(-PROBE_OUTPUT_LENGTH_MAX).join('')}`;
}

function afterFailure(
  task: TaskInProgress,
  failure: Extract<StepOutcome, { kind: 'failed' }>,
  nowMs: number,
): TaskStatus {
  const { status } = task;
  const { error, step } = failure;
  // What must stop is stopped in the end, whatever the engine says now; there is no state for "would not stop".
  if (failure.retry === 'temporary' || step === 'stop' || step === 'remove') {
    return moveTo(status, { state: status.state, message: status.message, error, nowMs });
  }
  const begun = hasBegunToStart({ desired: task.desired, observed: status.state });
  const message = step === 'prepare' ? 'could not be prepared' : 'could not be started';
  const causedByNode = failure.retry === 'elsewhere';
  return moveTo(status, { state: begun ? 'failed' : 'rejected', message, error, nowMs, causedByNode });
}

/** What changes about a status. */
export interface Move {
  readonly state: TaskState;
  readonly message: string;
  readonly error: string;
  readonly nowMs: number;
  readonly container?: ContainerStatus;
  readonly hostPorts?: readonly PortConfig[];
  readonly causedByNode?: boolean;
}

/** The status after a change; the same object when nothing is new. */
export function moveTo(status: TaskStatus, move: Move): TaskStatus {
  const { state, message, error, nowMs } = move;
  const same = state === status.state;
  assert(same || canAdvance(status.state, state), `a task cannot go from ${status.state} to ${state}`);
  const container = move.container ?? status.container;
  if (same && message === status.message && error === status.error && isSameContainer(container, status.container)) {
    return status;
  }
  // Since when it has been in this state; a new message does not make it newer.
  const timestampMs = same ? status.timestampMs : nowMs;
  const hostPorts = move.hostPorts === undefined ? status.hostPorts : { ports: move.hostPorts };
  return {
    state,
    timestampMs,
    message,
    error,
    ...(container === undefined ? {} : { container }),
    ...(hostPorts === undefined ? {} : { hostPorts }),
    ...(status.warning === undefined ? {} : { warning: status.warning }),
    ...(status.prepull === undefined ? {} : { prepull: status.prepull }),
    ...(status.transfer !== undefined && isTransferred(status.transfer) ? { transfer: status.transfer } : {}),
    ...(status.routePorts === undefined ? {} : { routePorts: status.routePorts }),
    ...(status.observations === undefined ? {} : { observations: status.observations }),
    ...(status.memoryKills === undefined ? {} : { memoryKills: status.memoryKills }),
    ...(move.causedByNode === true ? { causedByNode: true } : {}),
  };
}

function containerStatus(container: ContainerFacts): ContainerStatus {
  const { id: containerId, pid } = container;
  const status = { containerId, pid, ...(container.anonymousVolumes && { hasAnonymousVolumes: true }) };
  return phaseOf(container) === 'ended' ? { ...status, pid: 0, exitCode: container.exitCode } : status;
}

function isSameContainer(a: ContainerStatus | undefined, b: ContainerStatus | undefined): boolean {
  return a?.containerId === b?.containerId && a?.pid === b?.pid && a?.exitCode === b?.exitCode;
}
