import type { ControlMethods, Service } from '@skep/contracts';
import { formerVersions } from '@skep/objects';
import {
  computePolicyHandover,
  downtimeWarning,
  historyOf,
  rollbackTarget,
  steerUpdate,
  withImageRecord,
  withRollback,
} from '@skep/orchestration';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf } from '@skep/store';
import { redactService } from '../../../state/presentation.ts';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { filesPresent } from '../files/container-files.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { resolveService } from '../../../state/references.ts';
import { checkFormerSpec } from './service-draft.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';
import { withSharingDecisions } from './sharing-decisions.ts';
import { refuseRerun } from './unknown-outcomes.ts';

/** What operators do about updates: go back to former versions, pause, resume, abort and promote. */
export function serviceUpdateHandlers(
  access: StoreAccess,
  { clock }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'rollBackService' | 'steerUpdate'>> {
  return {
    rollBackService: ({ reference, toVersion }, context) =>
      access.write(context, (view) => planRollback(view, reference, toVersion, clock.wallTimeMs())),

    steerUpdate: ({ reference, steering }, context) =>
      access.write(context, (view) => {
        const before = resolveService(view, reference);
        const now = clock.wallTimeMs();
        const verdict = steerUpdate(before, steering, now);
        if (verdict.kind === 'refused') throw new RpcError('failed-precondition', verdict.reason);
        return planWrite(view, before, verdict.service, now);
      }),
  };
}

function planRollback(
  view: StoreView,
  reference: string,
  toVersion: number | undefined,
  now: number,
): WritePlan<{ service: Service }> {
  const before = resolveService(view, reference);
  const { version } = historyOf(before);
  const former = formerVersions(before);
  const name = before.spec.annotations.name;
  const target = toVersion === undefined ? rollbackTarget(before) : former.find((known) => known.version === toVersion);
  if (target === undefined) {
    const numbers = former.map((known) => known.version).join(', ');
    const choice = numbers === '' ? 'It has no previous versions' : `Choose one of its previous versions: ${numbers}`;
    const found =
      toVersion === undefined
        ? `Service ${name} has no previous version that was fully rolled out`
        : `Service ${name} cannot be rolled back to version ${toVersion}` +
          (toVersion === version ? ', which is the current version' : ', which is not in its history');
    throw new RpcError('failed-precondition', `${found}. ${choice}.`);
  }
  checkFormerSpec(view, target.spec, before.id);
  const message = `rolled back to version ${target.version} by an operator`;
  return planWrite(view, before, withRollback(before, target, { now, message }), now);
}

function planWrite(view: StoreView, before: Service, wanted: Service, now: number): WritePlan<{ service: Service }> {
  const { id } = before;
  const { rolledBack: after, heirs } = computePolicyHandover(
    view.list('service'),
    before,
    withSharingDecisions(view, withImageRecord(view, before, wanted)),
  );
  refuseRerun(view, before, after, now);
  const downtime = downtimeWarning(view, after);
  return {
    kind: 'change',
    change: joinChanges([
      updateOf('service', after, filesPresent(view, after.spec)),
      ...heirs.map((heir) => updateOf('service', heir.after)),
    ]),
    result: (commit) => ({
      service: redactService(objectIn(commit, 'service', id)),
      ...(downtime !== undefined && { warnings: { items: [downtime] } }),
    }),
  };
}
