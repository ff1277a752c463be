import { mustExist } from '@skep/base';
import type { Service, UpdateState, UpdateStatus } from '@skep/contracts';
import { hasHostPorts, resolveUpdateConfig } from '@skep/objects';
import { ChangeDraft } from './plan.ts';
import { rollbackTarget, withRollback } from './service-versions.ts';

const FAILED = /^(?:\w+ paused|update rolled back to version \d+|rollback completed; the update failed) (.+)/s;

/** The status message of an update that is in progress and not blocked. */
export function inProgressMessage(service: Service): string {
  const isForced = resolveUpdateConfig(service.spec.update).order === 'start-first' && hasHostPorts(service.spec);
  return isForced
    ? 'update in progress, stop-first: its tasks bind host ports, so two cannot run on the same node'
    : 'update in progress';
}

/** The draft that starts an update. After a completed update of the same spec, it needs no second promotion. */
export function startUpdate(service: Service, now: number, message: string, isPrepulling: boolean): ChangeDraft {
  const promoted = service.updateStatus === undefined ? {} : { promoted: true };
  const stage = isPrepulling ? { prepulling: true, message: 'update in progress, pulling the new image' } : { message };
  return withStatus(service, { state: 'updating', startedAtMs: now, ...stage, ...promoted });
}

/** The draft that lets an update replace tasks, after it has waited for nodes to pull its image. */
export function endPrepull(service: Service, now: number): ChangeDraft {
  const { prepulling: _, ...status } = mustExist(service.updateStatus, 'the status of an update that pulls');
  return withStatus(service, { ...status, prepulledAtMs: now, message: inProgressMessage(service) });
}

/** The draft that sets an update's state and message. */
export function moveUpdate(service: Service, now: number, state: UpdateState, message: string): ChangeDraft {
  const ended = state === 'completed' || state === 'rollback-completed';
  const before = service.updateStatus ?? { state, startedAtMs: now, message };
  return withStatus(service, { ...before, state, message, ...(ended ? { completedAtMs: now } : {}) });
}

/** The draft that pauses or rolls back a failed update. `cause` continues a sentence, as in "due to …". */
export function failUpdate(service: Service, now: number, rollsBack: boolean, cause: string): ChangeDraft {
  if (service.updateStatus?.state === 'rollback-started') {
    return moveUpdate(service, now, 'rollback-paused', `rollback paused ${cause}`);
  }
  const target = rollsBack ? rollbackTarget(service, { replacesTasks: true }) : undefined;
  if (target === undefined) return moveUpdate(service, now, 'paused', `update paused ${cause}`);
  const message = `update rolled back to version ${target.version} ${cause}`;
  return new ChangeDraft().updateService(service, withRollback(service, target, { now, message }), message);
}

function withStatus(service: Service, updateStatus: UpdateStatus): ChangeDraft {
  return new ChangeDraft().updateService(service, { ...service, updateStatus }, updateStatus.message);
}

/** The cause of the failure that paused or rolled back the update, as in "due to …". Undefined if it did not fail. */
export function updateFailureOf({ message }: UpdateStatus): string | undefined {
  const cause = FAILED.exec(message)?.[1];
  return cause?.startsWith('by an operator') === true ? undefined : cause;
}

/** A rollback's last message keeps the failure that started it. */
export function rollbackCompletedMessage(status: UpdateStatus | undefined): string {
  const failure = status && updateFailureOf(status);
  return failure === undefined ? 'rollback completed' : `rollback completed; the update failed ${failure}`;
}
