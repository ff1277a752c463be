import type { ControlMethods } from '@skep/contracts';
import { type CallContext, type Clock, type RpcClient, RpcError, type RpcHandlers } from '@skep/ports';
import { type ReplicatedStore, ReplicationError } from '../replicated-store.ts';
import { fromReplicationError, isNotLeader } from './base/errors.ts';
import { LeaderWait } from './leader-wait.ts';
import { StoreAccess } from './base/store-access.ts';

type WriteMethod =
  | 'createNetwork'
  | 'updateNetwork'
  | 'removeNetwork'
  | 'connectNetwork'
  | 'disconnectNetwork'
  | 'diagnoseNetwork'
  | 'rotateNetworkKeys'
  | 'createSecret'
  | 'updateSecret'
  | 'removeSecret'
  | 'createConfig'
  | 'updateConfig'
  | 'removeConfig'
  | 'createVolume'
  | 'updateVolume'
  | 'removeVolume'
  | 'createService'
  | 'updateService'
  | 'rollBackService'
  | 'steerUpdate'
  | 'removeService'
  | 'runJob'
  | 'updateNode'
  | 'promoteNode'
  | 'demoteNode'
  | 'removeNode'
  | 'updateCluster'
  | 'rotateJoinToken';

/** Options of forwardToLeader. */
export interface ForwardingOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  /** The Control API of the manager that leads, over its node certificate; undefined when its address is not known. */
  readonly leaderClient: () => RpcClient<ControlMethods> | undefined;
}

/**
 * Sends writes that arrive on another manager to the leader, with the caller's identity; reads and watches stay here.
 * During an election or a handover a write waits for its outcome. One that was sent is only sent again when the answer
 * says that nothing was done, for want of leadership: otherwise that can't be known here.
 */
export function forwardToLeader(
  handlers: RpcHandlers<ControlMethods>,
  options: ForwardingOptions,
): RpcHandlers<ControlMethods> {
  const access = new StoreAccess(options.store, options.clock);
  const waiting = new LeaderWait(options.store, options.clock);
  const askLeader = async <Request, Response>(
    method: Route<Request, Response>,
    request: Request,
    context: CallContext,
  ): Promise<Response> => {
    const client = options.leaderClient();
    if (client === undefined) throw waiting.noLeader();
    const deadlineMs = access.deadlineMs(context);
    try {
      return await method.there(client)(request, { deadlineMs, signal: context.signal, forward: context });
    } catch (error) {
      // To the caller "unavailable" means that nothing was done, and a leader that crashes may have done it.
      if (!(error instanceof RpcError) || !error.isInterrupted) throw error;
      throw fromReplicationError(new ReplicationError('outcome-unknown', error.message));
    }
  };
  const routed =
    <Request, Response>(method: Route<Request, Response>) =>
    async (request: Request, context: CallContext): Promise<Response> => {
      if (context.forwardedBy !== undefined) {
        // The manager that took this one for the leader waits for the new one itself.
        if (options.store.leadership().role === 'leader') return method.here(request, context);
        throw new RpcError('unavailable', 'This manager does not lead.', { notLeader: true });
      }
      const endsAtMs = options.clock.monotonicMs() + access.deadlineMs(context);
      for (;;) {
        const leadership = await waiting.untilKnown(context);
        try {
          if (leadership.role !== 'leader') return await askLeader(method, request, context);
          return await method.here(request, context);
        } catch (error) {
          if (!isNotLeader(error)) throw error;
          await waiting.untilHandedOver(leadership, context);
          if (context.signal.aborted || options.clock.monotonicMs() >= endsAtMs) throw error;
        }
      }
    };
  const writes: Pick<RpcHandlers<ControlMethods>, WriteMethod> = {
    createService: routed({ here: handlers.createService, there: (client) => client.createService }),
    updateService: routed({ here: handlers.updateService, there: (client) => client.updateService }),
    rollBackService: routed({ here: handlers.rollBackService, there: (client) => client.rollBackService }),
    steerUpdate: routed({ here: handlers.steerUpdate, there: (client) => client.steerUpdate }),
    removeService: routed({ here: handlers.removeService, there: (client) => client.removeService }),
    createSecret: routed({ here: handlers.createSecret, there: (client) => client.createSecret }),
    updateSecret: routed({ here: handlers.updateSecret, there: (client) => client.updateSecret }),
    removeSecret: routed({ here: handlers.removeSecret, there: (client) => client.removeSecret }),
    createConfig: routed({ here: handlers.createConfig, there: (client) => client.createConfig }),
    updateConfig: routed({ here: handlers.updateConfig, there: (client) => client.updateConfig }),
    removeConfig: routed({ here: handlers.removeConfig, there: (client) => client.removeConfig }),
    createNetwork: routed({ here: handlers.createNetwork, there: (client) => client.createNetwork }),
    updateNetwork: routed({ here: handlers.updateNetwork, there: (client) => client.updateNetwork }),
    removeNetwork: routed({ here: handlers.removeNetwork, there: (client) => client.removeNetwork }),
    connectNetwork: routed({ here: handlers.connectNetwork, there: (client) => client.connectNetwork }),
    disconnectNetwork: routed({ here: handlers.disconnectNetwork, there: (client) => client.disconnectNetwork }),
    // Not a write, but the nodes' sessions are with the leader.
    diagnoseNetwork: routed({ here: handlers.diagnoseNetwork, there: (client) => client.diagnoseNetwork }),
    rotateNetworkKeys: routed({ here: handlers.rotateNetworkKeys, there: (client) => client.rotateNetworkKeys }),
    createVolume: routed({ here: handlers.createVolume, there: (client) => client.createVolume }),
    updateVolume: routed({ here: handlers.updateVolume, there: (client) => client.updateVolume }),
    removeVolume: routed({ here: handlers.removeVolume, there: (client) => client.removeVolume }),
    runJob: routed({ here: handlers.runJob, there: (client) => client.runJob }),
    updateNode: routed({ here: handlers.updateNode, there: (client) => client.updateNode }),
    promoteNode: routed({ here: handlers.promoteNode, there: (client) => client.promoteNode }),
    demoteNode: routed({ here: handlers.demoteNode, there: (client) => client.demoteNode }),
    removeNode: routed({ here: handlers.removeNode, there: (client) => client.removeNode }),
    updateCluster: routed({ here: handlers.updateCluster, there: (client) => client.updateCluster }),
    rotateJoinToken: routed({ here: handlers.rotateJoinToken, there: (client) => client.rotateJoinToken }),
  };
  return { ...handlers, ...writes };
}

/** One method, here and on the leader. */
interface Route<Request, Response> {
  readonly here: (request: Request, context: CallContext) => Promise<Response>;
  readonly there: (
    client: RpcClient<ControlMethods>,
  ) => (
    request: Request,
    options: { readonly deadlineMs: number; readonly signal: AbortSignal; readonly forward: CallContext },
  ) => Promise<Response>;
}
