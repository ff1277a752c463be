import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Problem, WatchEvent } from '@skep/contracts';
import {
  HEARTBEAT_PERIOD_MS,
  type LiveFrame,
  type LiveState,
  toNodeSummary,
  toServiceSummary,
  toTaskRow,
} from '@skep/dashboard-model';
import { deepEqual, watchOf } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { PageCall, PageHandler } from './page-call.ts';

/** Changes are sent in batches, so that a large rollout does not redraw the page for every task. */
const BATCH_PERIOD_MS = 200;
const RETRY_PAUSE_MS = 1_000;

type LiveCall = PageCall<LiveFrame>;

/** Sends the cluster's nodes, services and tasks, then their changes, the problems and the quorum. */
export const live: PageHandler<'live'> = async (_request, call) => {
  await Promise.race([sendHeartbeats(call), sendObjects(call)]);
};

async function sendHeartbeats(call: LiveCall): Promise<void> {
  const { api, context, clock, send } = call;
  let sentStates = new Map<string, LiveState>();
  let sent: readonly Problem[] | undefined;
  while (!context.signal.aborted) {
    const status = await api.Control.getManagerStatus({}, context);
    const { problems } = await api.Problems.listProblems({}, context);
    const all = await listStates(call);
    const states = all.filter((state) => !deepEqual(state, sentStates.get(state.serviceId)));
    await send({ status, ...(!deepEqual(problems, sent) && { problems }), ...(states.length > 0 && { states }) });
    sentStates = new Map(all.map((state) => [state.serviceId, state]));
    sent = problems;
    await clock.sleep(HEARTBEAT_PERIOD_MS, context.signal);
  }
}

async function listStates({ api, context }: LiveCall): Promise<readonly LiveState[]> {
  const request = { references: [], labels: {}, pageSize: 0, stale: true, withStates: true };
  const states: LiveState[] = [];
  let pageToken = '';
  do {
    const page = await api.Control.listServices({ ...request, pageToken }, context);
    for (const { state, unknownTasks = 0 } of page.statuses) if (state) states.push({ ...state, unknownTasks });
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return states;
}

/** A watch needs a leader to start. Without one, the page gets this manager's own state meanwhile. */
async function sendObjects(call: LiveCall): Promise<void> {
  const { api, context, clock } = call;
  let isListed = false;
  while (!context.signal.aborted) {
    const attempt = new AbortController();
    try {
      if ((await api.Control.getManagerStatus({}, context)).leaderRaftId !== '') {
        await follow({ ...call, context: { ...context, signal: AbortSignal.any([context.signal, attempt.signal]) } });
      } else if (!isListed) await sendListing(call);
      isListed = true;
    } catch (error) {
      if (!(error instanceof RpcError) || error.code === 'permission-denied') throw error;
    } finally {
      attempt.abort();
    }
    await clock.sleep(RETRY_PAUSE_MS, context.signal);
  }
}

/** The watch starts before the listing, so no change is missed. One that is in both does no harm. */
async function follow(call: LiveCall): Promise<void> {
  const { api, context, clock, send } = call;
  const changed = new Map<string, WatchEvent>();
  const started = Promise.withResolvers<void>();
  const watching = api.Control.watch(watchOf({ kinds: ['node', 'service', 'task'] }), context, {
    write: async ({ events }) => {
      for (const event of events) changed.set(event.object.object.id, event);
      started.resolve();
    },
  });
  const sending = started.promise.then(async () => {
    await sendListing(call);
    while (!context.signal.aborted) {
      const events = [...changed.values()];
      changed.clear();
      if (events.length > 0) await send(toFrame(events));
      await clock.sleep(BATCH_PERIOD_MS, context.signal);
    }
  });
  await Promise.race([watching, sending]);
}

async function sendListing({ api: { Control }, context, send }: LiveCall): Promise<void> {
  const sendPages = async <Page extends { readonly nextPageToken: string }>(
    read: (page: { pageSize: number; pageToken: string; stale: true }) => Promise<Page>,
    frameOf: (page: Page) => LiveFrame,
  ): Promise<void> => {
    let pageToken = '';
    do {
      const page = await read({ pageSize: 0, pageToken, stale: true });
      await send(frameOf(page));
      pageToken = page.nextPageToken;
      // Yield between pages, because Raft's heartbeats share this event loop.
      await nextTurn();
    } while (pageToken !== '');
  };
  await send({ reset: true });
  await sendPages(
    (page) => Control.listNodes(page, context),
    ({ nodes }) => ({ nodes: nodes.map(toNodeSummary) }),
  );
  await sendPages(
    (page) => Control.listServices({ ...page, references: [], labels: {}, withoutStatuses: true }, context),
    ({ services }) => ({ services: services.map(toServiceSummary) }),
  );
  await sendPages(
    (page) => Control.listTasks({ ...page, services: [], nodes: [], desiredStates: [] }, context),
    ({ tasks }) => ({ tasks: tasks.map(toTaskRow) }),
  );
  await send({ synced: true });
}

function toFrame(events: readonly WatchEvent[]): LiveFrame {
  const present = events.flatMap(({ action, object }) => (action === 'removed' ? [] : [object]));
  return {
    nodes: present.flatMap(({ kind, object }) => (kind === 'node' ? [toNodeSummary(object)] : [])),
    services: present.flatMap(({ kind, object }) => (kind === 'service' ? [toServiceSummary(object)] : [])),
    tasks: present.flatMap(({ kind, object }) => (kind === 'task' ? [toTaskRow(object)] : [])),
    removedIds: events.flatMap(({ action, object }) => (action === 'removed' ? [object.object.id] : [])),
  };
}
