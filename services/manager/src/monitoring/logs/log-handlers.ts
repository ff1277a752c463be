import type { LogBrokerMethods, LogsMethods } from '@skep/contracts';
import { type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import { HistoryReader, type HistorySources } from '../history/history-reader.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { ArchivedLogs } from './archived-logs.ts';
import { type LogBroker, READ_DEADLINE_MS } from './log-broker.ts';
import { type HeldTotal, OrderedLogs } from './ordered-logs.ts';

/** The use case behind Logs.SubscribeLogs. `broker` is undefined unless this manager leads. */
export function logSubscriber(
  broker: () => LogBroker | undefined,
  store: ReplicatedStore,
  history: HistorySources,
  clock: Clock,
): RpcHandlers<LogsMethods>['subscribeLogs'] {
  const total: HeldTotal = { bytes: 0 };
  return async (request, context, out) => {
    const leading = mustLead(broker());
    await store.readBarrier({ deadlineMs: READ_DEADLINE_MS });
    const isOneTask = request.services.length === 0 && request.tasks.length === 1;
    const ordered = isOneTask ? undefined : new OrderedLogs(out, { clock, total, follow: request.follow });
    const logs = new ArchivedLogs(store.view, new HistoryReader(history, context.signal), request, ordered ?? out);
    try {
      await logs.run(
        (live, liveOut, archived) => leading.subscribe(live, context, liveOut, archived),
        clock.wallTimeMs(),
      );
    } finally {
      await ordered?.finish();
    }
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
