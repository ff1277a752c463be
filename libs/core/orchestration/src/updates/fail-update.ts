// Takes the failure action of one update, or of several that have failed together.
import { mustExist } from '@skep/base';
import type { Service, ServiceSpec, UpdateStatus } from '@skep/contracts';
import { resolveUpdateConfig, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { ChangeDraft } from '../plan.ts';
import { latestUpgradeOf } from '../stack-operations.ts';
import type { ServiceContext } from '../task-condition.ts';
import { keepsData } from '../verdicts/backends.ts';
import type { FailedAnswers } from '../verdicts/judge-answers.ts';
import { computePolicyHandover } from './policy-handover.ts';
import { rollbackTarget, withRollback } from './service-versions.ts';
import type { UpdateReasons } from './update-reasons.ts';
import { withReasons } from './update-reasons.ts';
import { withImageRecord } from './rolled-back-images.ts';

const NO_ROLLBACK = 'there is no automatic rollback, because the new version may have upgraded its data';

interface UpdateFailure extends UpdateReasons {
  readonly service: Service;
  readonly rollsBack: boolean;
  readonly failureReason: string;
}

/** The draft that pauses or rolls back a failed update. `failureReason` continues a sentence, as in "due to …". */
export function failUpdate(
  context: ServiceContext,
  rollsBack: boolean,
  failureReason: string,
  reasons: Pick<UpdateReasons, 'holdReason'> = {},
): ChangeDraft {
  return failAll(context, [{ service: context.service, rollsBack, failureReason, ...reasons }]);
}

/**
 * Fails the culprits' updates, or else this one. With culprits, this one is rolled back too if it asks for that, but
 * never paused: the pause would outlast their fix, and fail that deploy. Nothing is rolled back for the failure of a
 * service that keeps data.
 */
export function failByAnswers(context: ServiceContext, rollsBack: boolean, verdict: FailedAnswers): ChangeDraft {
  const { culprits, reason, paths } = verdict;
  const failedPaths = { items: paths };
  const isStore = (service: Service): boolean => keepsData(context.view, service);
  const failureOf = (service: Service, isUndone: boolean): UpdateFailure =>
    isStore(service)
      ? { service, failedPaths, rollsBack: false, failureReason: `${reason}; ${NO_ROLLBACK}` }
      : { service, failedPaths, rollsBack: isUndone, failureReason: reason };
  const failures = culprits.map((one) =>
    failureOf(one, resolveUpdateConfig(one.spec.update).failureAction === 'rollback'),
  );
  const followsCulprits = rollsBack && ![context.service, ...culprits].some(isStore);
  if (followsCulprits || culprits.length === 0) failures.push(failureOf(context.service, rollsBack));
  return failAll(context, failures);
}

/** Whether this rollback is for the stack's upgrade to decide. Only it knows if the old images may run on the data. */
function isLeftToUpgrade(view: StoreView, from: ServiceSpec, to: ServiceSpec): boolean {
  const upgrade = latestUpgradeOf(view, stackOfSpec(from) ?? '');
  if (upgrade === undefined || upgrade.outcome === 'succeeded') return false;
  return upgrade.changes.some(
    ({ before, after }) => after === from.task.container.image && before === to.task.container.image,
  );
}

/**
 * Fails several updates in one draft. Writes are merged, because a rollback can hand a backup policy to another failed
 * service, and a change may write each service only once.
 */
function failAll(context: ServiceContext, failures: readonly UpdateFailure[]): ChangeDraft {
  const { view, now } = context;
  const written = new Map<string, { readonly after: Service; readonly reason: string }>();
  const latestOf = (service: Service): Service => written.get(service.id)?.after ?? service;
  const write = (service: Service, status: UpdateStatus, reasons: UpdateReasons): void => {
    const updateStatus = withReasons(status, reasons);
    written.set(service.id, { after: { ...service, updateStatus }, reason: status.message });
  };
  for (const failure of failures) {
    const { failureReason, failedPaths } = failure;
    const service = latestOf(failure.service);
    const { completedAtMs: _, ...status } = mustExist(service.updateStatus, 'the status of a failed update');
    const target = failure.rollsBack ? rollbackTarget(service, { replacesTasks: true }) : undefined;
    if (status.state === 'rollback-started') {
      write(service, { ...status, state: 'rollback-paused', message: `rollback paused ${failureReason}` }, failure);
    } else if (target === undefined || isLeftToUpgrade(view, service.spec, target.spec)) {
      write(service, { ...status, state: 'paused', message: `update paused ${failureReason}` }, failure);
    } else {
      // A version whose update has completed would remain a target for rollbacks.
      const state = status.state === 'completed' ? 'updating' : status.state;
      const message = `update rolled back to version ${target.version} ${failureReason}`;
      const undone = withRollback({ ...service, updateStatus: { ...status, state } }, target, { now, message });
      const recorded = withImageRecord(view, service, undone);
      const { rolledBack, heirs } = computePolicyHandover(view.list('service').map(latestOf), service, recorded);
      write(rolledBack, mustExist(rolledBack.updateStatus, 'the status of a rollback'), { failureReason, failedPaths });
      for (const { after } of heirs) written.set(after.id, { after, reason: 'it takes over a backup policy' });
    }
  }
  const draft = new ChangeDraft();
  // A changed service still has the stored one's version, which is all that the precondition needs.
  for (const { after, reason } of written.values()) draft.updateService(after, after, reason);
  return draft;
}
