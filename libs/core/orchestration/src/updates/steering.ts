import type { Service, UpdateState, UpdateSteering } from '@skep/contracts';
import { rollbackTarget, withRollback } from './service-versions.ts';
import { withReasons } from './update-reasons.ts';
import { inProgressMessage } from './update-status.ts';

/**
 * The result of pausing, resuming, aborting or promoting an update.
 * - steered: the service to store.
 * - refused: a sentence that says why the action is not possible.
 */
export type SteeringVerdict =
  | { readonly kind: 'steered'; readonly service: Service }
  | { readonly kind: 'refused'; readonly reason: string };

/** The update states in which each action is allowed. */
const ALLOWED_STATES: Readonly<Record<UpdateSteering, readonly UpdateState[]>> = {
  pause: ['updating', 'canary', 'rollback-started'],
  resume: ['paused', 'rollback-paused'],
  abort: ['updating', 'paused', 'canary'],
  promote: ['canary'],
};

const PAST_PARTICIPLES: Readonly<Record<UpdateSteering, string>> = {
  pause: 'paused',
  resume: 'resumed',
  abort: 'aborted',
  promote: 'promoted',
};

/** Pauses, resumes, aborts or promotes a service's update. See UpdateSteering in the contracts. */
export function steerUpdate(service: Service, steering: UpdateSteering, now: number): SteeringVerdict {
  const status = service.updateStatus;
  if (status === undefined || !ALLOWED_STATES[steering].includes(status.state)) {
    return { kind: 'refused', reason: describeWrongState(service, steering) };
  }
  const steered = (state: UpdateState, message: string, more: Partial<typeof status> = {}): SteeringVerdict => {
    const updateStatus = withReasons({ ...status, ...more, state, message }, {});
    return { kind: 'steered', service: { ...service, updateStatus } };
  };
  const isRollback = status.state === 'rollback-started' || status.state === 'rollback-paused';
  switch (steering) {
    case 'pause':
      return steered(
        isRollback ? 'rollback-paused' : 'paused',
        isRollback ? 'rollback paused by an operator' : 'update paused by an operator',
      );
    case 'resume':
      return isRollback
        ? steered('rollback-started', 'rollback resumed by an operator', { resumedAtMs: now })
        : steered('updating', inProgressMessage(service), { resumedAtMs: now });
    case 'promote':
      return steered('updating', inProgressMessage(service), { resumedAtMs: now, promoted: true });
    case 'abort':
      return abort(service, now);
  }
}

function abort(service: Service, now: number): SteeringVerdict {
  const target = rollbackTarget(service, { replacesTasks: true });
  if (target === undefined) {
    const reason = `Service ${nameOf(service)} has no earlier version to roll back to. Pause the update instead.`;
    return { kind: 'refused', reason };
  }
  const message = `update aborted by an operator; rolled back to version ${target.version}`;
  return { kind: 'steered', service: withRollback(service, target, { now, message }) };
}

function describeWrongState(service: Service, steering: UpdateSteering): string {
  const state = service.updateStatus?.state;
  const found = state === undefined ? 'no update is in progress' : `its state is ${state}`;
  const wanted = ALLOWED_STATES[steering].join(' or ');
  return (
    `The update of service ${nameOf(service)} cannot be ${PAST_PARTICIPLES[steering]}: ${found}. ` +
    `The state must be ${wanted}.`
  );
}

function nameOf(service: Service): string {
  return service.spec.annotations.name;
}
