import type { ServiceWait, Task, UpdateStatus, VolumeOperation, VolumePin, WaitCause } from '@skep/contracts';
import { attemptStartedAtMs, hostnameIn, isLocalVolume } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { findUnmetDependency } from '../dependencies/dependency.ts';
import { findAwaitedRestore } from '../dependencies/restore-hold.ts';
import { hasHoldCode } from '../hold.ts';
import { awaitsProxies, describeAwaitedProxies, servingSinceMs } from '../serving.ts';
import { isOnDownNode, isRunning } from '../task-condition.ts';
import { describeSilence, silentTasks } from '../node-loss/unknown-outcome.ts';
import { awaitsRestoredStack, pinsOf, restoresRestarting } from '../volumes/pinned-volumes.ts';
import { type Census, createdAtMs, lastOf, latest } from './census.ts';
import { errorOf, isWanted, type SlotStanding } from './slot-standing.ts';

export function isUpdating(status: UpdateStatus | undefined): boolean {
  return status?.state === 'updating' || status?.state === 'rollback-started';
}

export function describeExit({ status }: Task): string {
  return status.error || (status.state === 'complete' ? 'the task exited with 0' : status.state);
}

/** The most telling reason why the service's tasks are not as desired. Undefined if they are. */
export function findWait(census: Census): ServiceWait | undefined {
  const { desiredCount, settledCount, surplusCount } = census.counts;
  if (settledCount >= desiredCount && surplusCount === 0) return undefined;
  return (
    findOutcomeWait(census) ??
    findVolumeWait(census) ??
    findPlacementWait(census) ??
    findDependencyWait(census) ??
    findTaskWait(census)
  );
}

/** The pins of the volumes that unsettled slots need. */
export function neededPins({ unsettled, rules: { context } }: Census): readonly VolumePin[] {
  if (context.view.count('pin') === 0) return [];
  return unsettled.flatMap(({ tasks: [newest] }) => (newest === undefined ? [] : pinsOf(context.view, newest)));
}

/** Until when a move, backup or restore last kept one of the service's tasks from starting. */
export function stoppedUntilMs(view: StoreView, serviceId: string, nowMs: number): number {
  if (!view.get('service', serviceId)?.spec.task.container.mounts.some(isLocalVolume)) return 0;
  return latest(view.tasksOfService(serviceId).filter(isWanted), (task) =>
    latest(pinsOf(view, task), ({ operation, history }) => {
      const { startedAtMs = 0, endedAtMs = 0 } = history?.items[0] ?? {};
      const wasHeld = startedAtMs <= task.meta.createdAtMs && task.meta.createdAtMs <= endedAtMs;
      return operation?.stopsUsers === true ? nowMs : Math.max(operation?.resumedAtMs ?? 0, wasHeld ? endedAtMs : 0);
    }),
  );
}

function findOutcomeWait(census: Census): ServiceWait | undefined {
  const { context } = census.rules;
  const [task] = silentTasks(context);
  return task && { ...waitOf(census, 'node-down', describeSilence(context, task), task), nodeId: task.nodeId };
}

function findVolumeWait(census: Census): ServiceWait | undefined {
  const { view, service } = census.rules.context;
  const restore = restoresRestarting(view, service).find(({ stopsUsers }) => stopsUsers);
  if (restore !== undefined)
    return operationWait({ id: restore.volumes[0] ?? '', nodeId: restore.targetNodeId }, restore);
  const update = service.updateStatus;
  const stuck = stuckTasks(census).find(({ status }) => status.explanation?.reasons[0]?.code === 'local-volume');
  const hold = update && isUpdating(update) ? update.holdReason : undefined;
  const isHeld = hasHoldCode('volume', hold);
  const pins = neededPins(census);
  for (const { id, nodeId, operation } of pins) {
    if (operation === undefined || view.get('node', nodeId)?.status.state === 'down') continue;
    if (awaitsRestoredStack(operation)) continue;
    if (!operation.stopsUsers && stuck === undefined && !isHeld) continue;
    return operationWait({ id, nodeId }, operation);
  }
  if (stuck === undefined && !isHeld) return undefined;
  const [pin] = stuck === undefined ? pins : pinsOf(view, stuck);
  const text = stuck?.status.error ?? hold ?? '';
  const nodeId = (stuck?.hostData ?? pin)?.nodeId;
  return { ...waitOf(census, 'volume', text, stuck), ...(nodeId !== undefined && { nodeId }) };
}

function findPlacementWait(census: Census): ServiceWait | undefined {
  const [stuck] = stuckTasks(census);
  return stuck && waitOf(census, 'placement', stuck.status.error, stuck);
}

function operationWait({ id, nodeId }: Pick<VolumePin, 'id' | 'nodeId'>, operation: VolumeOperation): ServiceWait {
  const subject = operation.stack ? `stack "${operation.stack.name}"` : `volume "${id}"`;
  const text = `waiting for the ${operation.kind} of ${subject}`;
  return { cause: 'volume-operation', text, sinceAtMs: operation.startedAtMs, nodeId };
}

/** Only a first start and the next step of an update wait for other services. */
function findDependencyWait(census: Census): ServiceWait | undefined {
  const { view, service } = census.rules.context;
  const held = census.unsettled.find(({ current }) => hasHoldCode('dependency', current?.holdReason))?.current;
  const isUnderWay = census.unsettled.some(({ current, isGivenUp }) => current !== undefined || isGivenUp);
  if (held === undefined && (isUnderWay || service.updateStatus?.state === 'rollback-started')) return undefined;
  if (census.counts.settledCount >= census.counts.desiredCount) return undefined;
  const pin = findAwaitedRestore(view, service);
  if (pin?.operation !== undefined) return operationWait(pin, pin.operation);
  const unmet = findUnmetDependency(view, service);
  return unmet && { ...waitOf(census, 'dependency', unmet.text, held), service: unmet.service };
}

function findTaskWait(census: Census): ServiceWait {
  const { unsettled, rules, counts } = census;
  const { context } = rules;
  const givenUp = unsettled.find(({ isGivenUp }) => isGivenUp)?.ended;
  if (givenUp !== undefined) return waitOf(census, 'ended', describeExit(givenUp), givenUp);
  const closed = unsettled.find(({ closedPorts }) => closedPorts.length > 0);
  if (closed?.current !== undefined) {
    const sinceAtMs = Math.max(servingSinceMs(closed.current), context.service.history?.sinceAtMs ?? 0);
    return { cause: 'closed-port', text: errorOf(closed), sinceAtMs };
  }
  const exit = lastOf(unsettled.filter(isRestarting).flatMap(({ ended }) => ended ?? []));
  if (exit !== undefined) return waitOf(census, 'restarting', describeExit(exit), exit);
  const tasks = unsettled.map(({ current }) => current).filter((task) => task !== undefined);
  const lost = tasks.find((task) => isOnDownNode(context.view, task));
  if (lost !== undefined) {
    const text = `a task is on node ${hostnameIn(context.view, lost.nodeId)}, which is down`;
    return { ...waitOf(census, 'node-down', text, lost), nodeId: lost.nodeId };
  }
  const unknown = tasks.find((task) => isRunning(task) && awaitsProxies(context.view, context.service, task));
  if (unknown !== undefined) {
    return waitOf(census, 'starting', `a task is running, but ${describeAwaitedProxies(context.view)}`, unknown);
  }
  const working = tasks.find(isRunning);
  if (working !== undefined) return waitOf(census, 'working', 'a task is running to completion', working);
  const oldest = tasks.reduce((a, b) => (a && a.meta.createdAtMs <= b.meta.createdAtMs ? a : b), tasks[0]);
  if (oldest !== undefined) {
    const { error, warning, state } = oldest.status;
    return waitOf(census, 'starting', error || oldest.holdReason || warning || `a task is ${state}`, oldest);
  }
  if (counts.surplusCount === 0) return waitOf(census, 'starting', 'its tasks are being created');
  const isPulling = context.service.updateStatus?.prepulling === true;
  return waitOf(census, 'updating', isPulling ? describePull(census) : 'old tasks are still to be stopped');
}

function describePull({ unsettled, rules }: Census): string {
  const orderedAtMs = attemptStartedAtMs(rules.context.service.updateStatus);
  const failed = unsettled
    .map(({ previous }) => previous?.status.prepull)
    .find((pull) => pull?.orderedAtMs === orderedAtMs && pull.error !== '');
  return `pulling the new image${failed === undefined ? '' : `, which has failed so far: ${failed.error}`}`;
}

function isRestarting({ current, previous, ended, exits }: SlotStanding): boolean {
  const next = current ?? (previous?.specVersion === ended?.specVersion ? previous : undefined);
  const hasFailed = ended !== undefined && (ended === exits[0] || ended.status.state === 'rejected');
  return hasFailed && (next === undefined || !isRunning(next));
}

/** The tasks for which the scheduler has found no node. */
function stuckTasks({ unsettled }: Census): readonly Task[] {
  return unsettled
    .map(({ current, previous }) => current ?? previous)
    .filter((task): task is Task => task?.status.state === 'pending' && task.status.error !== '');
}

function waitOf({ rules }: Census, cause: WaitCause, text: string, task?: Task): ServiceWait {
  return { cause, text, sinceAtMs: task === undefined ? rules.context.service.meta.updatedAtMs : createdAtMs(task) };
}
