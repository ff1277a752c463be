import type { DispatcherMethods } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { Dispatcher } from './dispatcher.ts';

/**
 * Handlers of the dispatcher service: the leader serves sessions, any other manager says where the leader is.
 * `current` is the dispatcher of the current term of leadership.
 */
export function createDispatcherHandlers(
  store: ReplicatedStore,
  current: () => Dispatcher | undefined,
): RpcHandlers<DispatcherMethods> {
  return {
    session: async (requests, context, out) => {
      const dispatcher = current();
      const { role, leaderAddress } = store.leadership();
      if (dispatcher !== undefined && role === 'leader') {
        await dispatcher.serve(requests, context, out);
        return;
      }
      // A leader that is not ready yet sends no address, and the worker retries shortly.
      await out.write({ kind: 'redirect', leaderAddress: role === 'leader' ? '' : leaderAddress });
    },
  };
}
