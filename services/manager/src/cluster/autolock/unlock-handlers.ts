import { isLockedError, type NodeState, type StateDirectory, StateError } from '@skep/adapter-state-dir';
import type { LocalNodeMethods } from '@skep/contracts';
import { type Logger, RpcError, type RpcHandlers } from '@skep/ports';

export interface UnlockDependencies {
  readonly stateDirectory: StateDirectory;
  readonly logger: Logger;
  /** True while this process waits for the unlock key. */
  readonly isLocked: () => boolean;
  /** Continues the start of the process. */
  readonly onUnlocked: (state: NodeState | undefined) => Promise<void>;
}

/** The methods of the local socket that open a locked manager, and the worker beside it. */
export function createUnlockHandlers(
  dependencies: UnlockDependencies,
): RpcHandlers<Pick<LocalNodeMethods, 'unlock' | 'getNodeKey'>> {
  const { stateDirectory, logger, isLocked, onUnlocked } = dependencies;
  return {
    unlock: async ({ unlockKey }) => {
      if (!isLocked()) throw new RpcError('failed-precondition', 'This manager is not locked, so it needs no key.');
      let state: NodeState | undefined;
      try {
        await stateDirectory.lock.unlock(unlockKey);
        state = await stateDirectory.loadIdentity();
      } catch (error) {
        if (!(error instanceof StateError)) throw error;
        logger.warn('unlock-refused', { reason: error.message });
        throw new RpcError(error.code === 'wrong-key' ? 'invalid-argument' : 'failed-precondition', error.message);
      }
      logger.info('manager-unlocked');
      await onUnlocked(state);
      return {};
    },

    getNodeKey: async () => {
      const state = await stateDirectory.loadIdentity();
      if (state === undefined) throw new RpcError('failed-precondition', 'This machine is not part of a cluster.');
      return { privateKey: state.certificates.privateKeyPem };
    },
  };
}

/** What a caller is told when its request needs a key that is still locked; undefined for other errors. */
export function toLockedRpcError(error: unknown): RpcError | undefined {
  return isLockedError(error) ? new RpcError('failed-precondition', error.message) : undefined;
}
