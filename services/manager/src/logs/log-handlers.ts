import type { LogBrokerMethods, LogsMethods } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { HistoryReader, type HistorySources } from '../history/history-reader.ts';
import type { ReplicatedStore } from '../replicated-store.ts';
import { ArchivedLogs } from './archived-logs.ts';
import { type LogBroker, READ_DEADLINE_MS } from './log-broker.ts';

/** The use case behind Logs.SubscribeLogs. `broker` is undefined unless this manager leads. */
export function logSubscriber(
  broker: () => LogBroker | undefined,
  store: ReplicatedStore,
  history: HistorySources,
): RpcHandlers<LogsMethods>['subscribeLogs'] {
  return async (request, context, out) => {
    const leading = mustLead(broker());
    await store.readBarrier({ deadlineMs: READ_DEADLINE_MS });
    const logs = new ArchivedLogs(store.view, new HistoryReader(history, context.signal), request, out);
    await logs.run((live, liveOut, archived) => leading.subscribe(live, context, liveOut, archived));
  };
}

/** The handlers that workers call. They fail with `unavailable` unless this manager is the leader. */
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
