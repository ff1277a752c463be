import type { StacksMethods } from '@skep/contracts';
import { operationsOfStack } from '@skep/orchestration';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { volumePartsOf } from '../../../orchestration/operations/stack-draft.ts';
import { automaticRollbackOf } from '../../../orchestration/operations/ways-back.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { joinParts } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { isCancellable } from '../../../volumes/local-volumes/operations/phases.ts';
import type { StoreAccess } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { callerNameOf } from '../identity.ts';
import { draftOf, planOf, presentOperation, presentRevision, type StackDependencies } from './stack-handlers.ts';

export function stackOperationHandlers(
  access: StoreAccess,
  dependencies: StackDependencies & VolumeDataDependencies,
): RpcHandlers<Pick<StacksMethods, 'getOperation' | 'cancelOperation'>> {
  return {
    getOperation: async ({ stack, id }, context) => {
      const view = await access.read(context);
      const operation = operationsOfStack(view, stack).find((one) =>
        id === '' ? one.phase !== 'ended' : one.id === id,
      );
      if (operation === undefined) return {};
      const revisions = revisionsOf(view, stack);
      const release = revisions.find(({ number }) => number === operation.revision);
      const rollback = release && automaticRollbackOf(revisions, release.number);
      const parts = volumePartsOf(view, operation);
      const progress = dependencies.volumeProgress.ofAll(parts.map((part) => part.id));
      return {
        operation: presentOperation(operation),
        ...(release && { release: presentRevision(release) }),
        ...(rollback && { rollback: presentRevision(rollback) }),
        ...(parts.length > 0 && { part: { operation: joinParts(parts), ...progress } }),
      };
    },

    cancelOperation: ({ stack }, context) =>
      access.write(context, (view) => {
        const draft = draftOf(dependencies, view, stack);
        const { operation } = draft;
        if (operation === undefined) {
          const problem = `Stack "${stack}" has no deploy, rollback, upgrade or restore in progress.`;
          throw new RpcError('failed-precondition', `${problem} For a backup, run "swarmctl volume cancel VOLUME".`);
        }
        if (operation.phase === 'restoring' && !volumePartsOf(view, operation).every(isCancellable)) {
          const problem = `The data of "${stack}" is being swapped, so the ${operation.kind} cannot be cancelled.`;
          const remedy = `Wait for its end. "swarmctl stack restore --undo ${stack}" then brings the former data back.`;
          throw new RpcError('failed-precondition', `${problem} ${remedy}`);
        }
        const stopReason = operation.stopReason ?? `It was cancelled by ${callerNameOf(view, context.caller)}.`;
        draft.update({ stopReason, isCancelled: true });
        return planOf(draft, { operation: presentOperation(draft.running) });
      }),
  };
}
