import type { LogBrokerMethods, LogsMethods } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { LogBroker } from './log-broker.ts';

/** The use case behind Logs.SubscribeLogs. `broker` is undefined unless this manager leads. */
export function logSubscriber(broker: () => LogBroker | undefined): RpcHandlers<LogsMethods>['subscribeLogs'] {
  return (request, context, out) => mustLead(broker()).subscribe(request, context, out);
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
  throw new RpcError('unavailable', 'This manager is not the leader, or is not ready yet. Try again.');
}
