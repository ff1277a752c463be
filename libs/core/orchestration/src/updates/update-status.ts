import { mustExist } from '@skep/base';
import type { Service, UpdateState, UpdateStatus } from '@skep/contracts';
import { hasHostPorts, resolveUpdateConfig } from '@skep/objects';
import { ChangeDraft } from '../plan.ts';
import type { ServiceContext } from '../task-condition.ts';
import { type UpdateReasons, withReasons } from './update-reasons.ts';

/** The status message of an update that is in progress and not blocked. */
export function inProgressMessage(service: Service): string {
  const isForced = resolveUpdateConfig(service.spec.update).order === 'start-first' && hasHostPorts(service.spec);
  return isForced
    ? 'update in progress, stop-first: its tasks bind host ports, so two cannot run on the same node'
    : 'update in progress';
}

/** The draft that starts an update. After a completed update of the same spec, it needs no second promotion. */
export function startUpdate(context: ServiceContext, isPrepulling: boolean): ChangeDraft {
  const { service, now, dependencyHold: holdReason } = context;
  const promoted = service.updateStatus === undefined ? {} : { promoted: true };
  const status = { state: 'updating', startedAtMs: now, ...promoted } as const;
  if (isPrepulling) {
    return withStatus(service, { ...status, prepulling: true, message: 'update in progress, pulling the new image' });
  }
  const message = holdReason ?? inProgressMessage(service);
  return withStatus(service, withReasons({ ...status, message }, { holdReason }));
}

/** The draft that makes a rollback wait for nodes to pull its image. Its message still says what started it. */
export function startPrepull(service: Service): ChangeDraft {
  return withStatus(service, { ...mustExist(service.updateStatus, 'the status of a rollback'), prepulling: true });
}

/** The draft that lets an update replace tasks, after it has waited for nodes to pull its image. */
export function endPrepull(service: Service, now: number): ChangeDraft {
  const { prepulling: _, ...status } = mustExist(service.updateStatus, 'the status of an update that pulls');
  const message = status.state === 'updating' ? inProgressMessage(service) : status.message;
  return withStatus(service, { ...status, prepulledAtMs: now, message });
}

/** The draft that sets an update's state, message and reasons. */
export function moveUpdate(
  context: ServiceContext,
  state: UpdateState,
  message: string,
  reasons: UpdateReasons = {},
): ChangeDraft {
  const { service, now } = context;
  const ended = state === 'completed' || state === 'rollback-completed';
  const before = service.updateStatus ?? { state, startedAtMs: now, message };
  const status = { ...before, state, message, ...(ended ? { completedAtMs: now } : {}) };
  return withStatus(service, withReasons(status, reasons));
}

/** A rollback's last status keeps the failure that started it. */
export function completeRollback(context: ServiceContext, failureReason: string | undefined): ChangeDraft {
  const message = `rollback completed${failureReason === undefined ? '' : `; the update failed ${failureReason}`}`;
  return moveUpdate(context, 'rollback-completed', message, {
    failureReason,
    failedPaths: context.service.updateStatus?.failedPaths,
  });
}

function withStatus(service: Service, updateStatus: UpdateStatus): ChangeDraft {
  return new ChangeDraft().updateService(service, { ...service, updateStatus }, updateStatus.message);
}
