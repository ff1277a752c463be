import { formatUnlockKey, UNLOCK_KEY_BYTES } from '@skep/adapter-state-dir';
import type { Autolock, AutolockAction, ControlMethods, GetUnlockKeyResponse } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf } from '@skep/store';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess, WritePlan } from '../base/store-access.ts';
import { mustHaveCluster } from './cluster.ts';

/**
 * The cluster's unlock key. A new key is pending until a caller confirms that it has it, so that a crash can never
 * leave managers locked with a key that nobody has seen.
 */
export function autolockHandlers(
  access: StoreAccess,
  { random }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'updateAutolock' | 'getUnlockKey' | 'confirmUnlockKey'>> {
  return {
    getUnlockKey: async (_request, context) => newestKey(mustHaveCluster(await access.read(context)).autolock),

    updateAutolock: async ({ action }, context) => {
      const newKey = formatUnlockKey(random.bytes(UNLOCK_KEY_BYTES));
      return access.write(context, (view) => plan(view, (before) => computeUpdate(before, action, newKey)));
    },

    confirmUnlockKey: async ({ unlockKey }, context) => {
      await access.write(context, (view) => plan(view, (before) => computeConfirmation(before, unlockKey)));
      return {};
    },
  };
}

function newestKey(autolock: Autolock | undefined): GetUnlockKeyResponse {
  const { unlockKey = '', pendingUnlockKey = '' } = autolock ?? {};
  return { unlockKey: pendingUnlockKey || unlockKey, pending: pendingUnlockKey !== '' };
}

function computeUpdate(before: Autolock | undefined, action: AutolockAction, newKey: string): Autolock | undefined {
  switch (action) {
    case 'enable':
      return before ?? { enabled: false, unlockKey: '', pendingUnlockKey: newKey };
    case 'disable':
      return undefined;
    case 'rotate':
      if (before !== undefined) return { ...before, pendingUnlockKey: newKey };
      throw new RpcError(
        'failed-precondition',
        'There is no unlock key to rotate, because autolock is off. Run "swarmctl cluster update --autolock".',
      );
    default:
      throw new RpcError('invalid-argument', 'action: must be enable, disable or rotate.');
  }
}

function computeConfirmation(before: Autolock | undefined, unlockKey: string): Autolock | undefined {
  if (unlockKey === '' || unlockKey !== newestKey(before).unlockKey) {
    throw new RpcError(
      'failed-precondition',
      'This key is not in effect, because autolock was changed meanwhile. Run "swarmctl cluster unlock-key".',
    );
  }
  return before?.pendingUnlockKey === '' ? before : { enabled: true, unlockKey, pendingUnlockKey: '' };
}

function plan(
  view: StoreView,
  compute: (before: Autolock | undefined) => Autolock | undefined,
): WritePlan<GetUnlockKeyResponse> {
  const { autolock: before, ...cluster } = mustHaveCluster(view);
  const autolock = compute(before);
  if (autolock === before) return { kind: 'unchanged', result: newestKey(before) };
  return {
    kind: 'change',
    change: updateOf('cluster', { ...cluster, ...(autolock && { autolock }) }),
    result: () => newestKey(autolock),
  };
}
