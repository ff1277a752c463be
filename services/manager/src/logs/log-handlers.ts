import type { LogBrokerMethods, LogsMethods } from '@skep/contracts';
import { type CallContext, type RpcClient, RpcError, type RpcHandlers } from '@skep/ports';
import type { ReplicatedStore } from '../replicated-store.ts';
import type { LogBroker } from './log-broker.ts';

export interface LogHandlersOptions {
  readonly store: ReplicatedStore;
  /** The broker of the present spell of leadership. */
  readonly broker: () => LogBroker | undefined;
  /** The manager that leads, over this manager's certificate; undefined when its address is not known. */
  readonly leaderClient: () => RpcClient<LogsMethods> | undefined;
}

/**
 * Handlers for operators. The leader serves; any other manager passes the stream on from it, once, message by message,
 * rather than send the operator there: swarmctl speaks to a local socket and has no certificate for another manager.
 */
export function createLogsHandlers(options: LogHandlersOptions): RpcHandlers<LogsMethods> {
  return {
    subscribeLogs: async (request, context, out) => {
      if (options.store.leadership().role === 'leader') {
        await mustLead(options.broker()).subscribe(request, context, out);
        return;
      }
      const client = clientFor(options, context);
      try {
        for await (const response of client.subscribeLogs(request, { signal: context.signal, forward: context })) {
          await out.write(response);
        }
      } catch (error) {
        throw error instanceof RpcError && error.isUnanswered && error.code === 'unavailable'
          ? leaderLost(error)
          : error;
      }
    },
  };
}

/** Handlers for nodes: only the leader has a use for them. */
export function createLogBrokerHandlers(broker: () => LogBroker | undefined): RpcHandlers<LogBrokerMethods> {
  return {
    listenSubscriptions: (_request, context, out) => mustLead(broker()).listen(context, out),
    publishLogs: async (requests, context) => {
      await mustLead(broker()).publish(requests, context);
      return {};
    },
  };
}

function mustLead(broker: LogBroker | undefined): LogBroker {
  if (broker !== undefined) return broker;
  throw new RpcError('unavailable', 'This manager does not lead, or has only just begun to; ask the leader again.');
}

function clientFor({ leaderClient }: LogHandlersOptions, context: CallContext): RpcClient<LogsMethods> {
  if (context.forwardedBy !== undefined) {
    throw new RpcError('unavailable', 'The manager that was asked as the leader does not lead any more; ask again.');
  }
  const client = leaderClient();
  if (client !== undefined) return client;
  throw new RpcError('unavailable', 'The cluster has no leader just now; a majority of its managers is wanted.');
}

function leaderLost(cause: RpcError): RpcError {
  return new RpcError('unavailable', 'The leader was lost while it sent the lines; ask again.', { cause });
}
