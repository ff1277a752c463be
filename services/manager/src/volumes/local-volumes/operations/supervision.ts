import { backOffMs, messageOf } from '@skep/base';
import { hostnameIn } from '@skep/objects';
import { OperationFailure } from '../operation-errors.ts';
import { nodesOf, removeHelpers } from './leftovers.ts';
import type { OperationGroup, OperationRunner } from './operation-group.ts';
import { Cancellation, type OperationRun } from './operation-run.ts';
import { isInPhase, mustFinish, NODE_AWAY_MS_MAX, rulesOf } from './phases.ts';
import { resumeUsers } from './volume-users.ts';

/** Users that have been stopped for this long do not wait for another node. They are stopped again when it is back. */
const STOP_FOR_ABSENT_NODE_MS_MAX = 20_000;
/** How long the users may be stopped or paused while data is copied. They then run again, and the operation fails. */
const STOP_MS_MAX = 30 * 60_000;
/** Interruptions of one operation under one leader. */
export const INTERRUPTIONS_MAX = 5;
/** Doubles each time. Together the pauses outlast the time in which a lost node is noticed. */
const FIRST_PAUSE_MS = 1_000;
const PAUSE_MS_MAX = 32_000;
const WATCH_PERIOD_MS = 250;

/** Runs an operation until it has succeeded, and repeats it after interruptions. */
export async function attemptOperation(group: OperationGroup, runner: OperationRunner): Promise<void> {
  const { context, signal } = group.lead;
  for (let interruptions = 0; ; interruptions += 1) {
    try {
      await awaitNodes(group, runner);
      await group.each((run) => {
        run.beginAttempt();
        const reachable = nodesOf(run).filter((id) => run.isReachable(id));
        return Promise.all(reachable.map((id) => removeHelpers(run, id)));
      });
      return await runner.run(group);
    } catch (error) {
      signal.throwIfAborted();
      if (!group.isPassing(error)) throw error;
      if (interruptions >= INTERRUPTIONS_MAX && !group.parts.some(({ operation }) => mustFinish(operation))) {
        const problem = `The ${runner.kind} was interrupted ${interruptions + 1} times, last because`;
        throw new OperationFailure(`${problem} ${messageOf(error)}. Check the nodes, and try again.`);
      }
      context.logger.warn('volume-operation-interrupted', { volumes: group.volumes, error });
      await context.clock.sleep(backOffMs(interruptions + 1, FIRST_PAUSE_MS, PAUSE_MS_MAX), signal);
    }
  }
}

/** Waits until every part has the nodes that it needs. `watchOperation` limits this wait. */
async function awaitNodes(group: OperationGroup, runner: OperationRunner): Promise<void> {
  const hasNodes = (run: OperationRun): boolean => run.findAbsentNode() === undefined;
  // What the last leader has paused on one node must not wait for another.
  const present = group.parts.filter(hasNodes);
  if (present.length < group.parts.length) await Promise.allSettled(present.map(async (run) => runner.cleanUp?.(run)));
  const isOverdue = (run: OperationRun): boolean => {
    const { operation, heldMs = Number.POSITIVE_INFINITY } = run;
    const canServe = operation.stack !== undefined || run.isReachable(operation.sourceNodeId);
    const canResume = operation.stopsUsers && rulesOf(operation).stage === 'open' && canServe;
    return canResume && heldMs >= STOP_FOR_ABSENT_NODE_MS_MAX;
  };
  const poll = async (): Promise<boolean> => {
    if (group.parts.every(hasNodes)) return true;
    if (group.parts.some(isOverdue)) await resumeUsers(group);
    return false;
  };
  await group.lead.waitUntil(poll, Number.POSITIVE_INFINITY, WATCH_PERIOD_MS);
}

/** Resolves with a part's reason to end an operation early, or with undefined when the run's signal aborts. */
export async function watchOperation(group: OperationGroup, run: OperationRun): Promise<Error | undefined> {
  const { clock, progress } = run.context;
  let completeAtMs = clock.monotonicMs();
  let awayAtMs = Number.NEGATIVE_INFINITY;
  while (!run.signal.aborted) {
    const { operation } = run;
    if (operation.cancelRequested) return new Cancellation();
    const awayId = run.findAbsentNode();
    progress.report(operation.id, { awaitedNode: awayId === undefined ? '' : hostnameIn(run.view, awayId) });
    const nowMs = clock.monotonicMs();
    if (awayId === undefined) completeAtMs = nowMs;
    else awayAtMs = nowMs;
    const isWaiting = group.parts.some((part) => progress.of(part.operation.id).awaited !== '');
    const idleMs = isWaiting ? 0 : Math.min(group.idleMs, nowMs - awayAtMs);
    const problem = awayId === undefined ? findStall(run, idleMs) : findAbsence(run, awayId, nowMs - completeAtMs);
    if (problem !== undefined) return new OperationFailure(problem);
    await clock.sleep(WATCH_PERIOD_MS, run.signal);
  }
  return undefined;
}

function findAbsence({ view, operation }: OperationRun, nodeId: string, awayMs: number): string | undefined {
  const name = hostnameIn(view, nodeId);
  if (view.get('node', nodeId) === undefined) {
    const place = `node ${hostnameIn(view, operation.targetNodeId)}`;
    const staysThere = isInPhase(operation, 'reverting') && nodeId !== operation.targetNodeId;
    const outcome = `The former data cannot be put back, and the volume stays on ${place}. Check its service.`;
    return `Node ${name} has left the cluster. ${staysThere ? outcome : 'Choose another node.'}`;
  }
  if (awayMs < NODE_AWAY_MS_MAX || mustFinish(operation)) return undefined;
  const problem = `Node ${name} was unreachable for ${NODE_AWAY_MS_MAX / 1000} s`;
  return `${problem}. Try again when "swarmctl node ls" shows it as ready.`;
}

function findStall(run: OperationRun, idleMs: number): string | undefined {
  const { operation } = run;
  const { stage, silenceMsMax = Number.POSITIVE_INFINITY } = rulesOf(operation);
  const heldMs = stage === 'open' ? run.heldMs : undefined;
  const outcome = heldMs === undefined ? '' : ', so its services were let run again';
  const suspects =
    operation.kind === 'backup' ? "the backup storage, the node's disk and any dump command" : 'the nodes';
  if (idleMs >= silenceMsMax) {
    const problem = `It made no progress for ${silenceMsMax / 60_000} minutes in the phase ${operation.phase}`;
    return `${problem}${outcome}. Check ${suspects}.`;
  }
  if (heldMs === undefined || heldMs < STOP_MS_MAX) return undefined;
  const problem = `Copying the changed files took more than ${STOP_MS_MAX / 60_000} minutes${outcome}`;
  return `${problem}. Check ${suspects}, and try again when less is being written.`;
}
