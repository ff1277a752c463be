import type { HealthMethods } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import type { ReplicatedStore } from '../state/replicated-store.ts';

/** Why a manager can't do its work, or empty when it can: it must know a leader to serve anything but stale reads. */
export function managerHealth(store: ReplicatedStore | undefined): string {
  if (store === undefined) return 'This node is not part of a cluster yet.';
  const { role, leaderAddress } = store.leadership();
  return role === 'leader' || leaderAddress !== '' ? '' : 'The cluster has no leader.';
}

/** Handlers of the health service. Every part of a manager hangs on consensus, so all answer alike. */
export function createHealthHandlers(
  store: () => ReplicatedStore | undefined,
  refusal: () => string = () => '',
): RpcHandlers<HealthMethods> {
  return {
    check: () => {
      const reason = refusal() || managerHealth(store());
      return Promise.resolve({ status: reason === '' ? 'serving' : 'not-serving', reason });
    },
  };
}
