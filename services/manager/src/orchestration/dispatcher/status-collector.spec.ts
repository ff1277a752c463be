import type { TaskState, TaskStatus } from '@skep/contracts';
import { aCluster } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { aTask, VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { computeStatusChanges, StatusCollector } from './status-collector.ts';

const NOW_MS = 1_000_000;

const status = (state: TaskState, message = ''): TaskStatus => ({ state, timestampMs: 5, message, error: '' });

function written(from: TaskState, reported: TaskStatus, nodeId = 'n1'): TaskStatus | undefined {
  const store = new Store();
  const task = aTask({ id: 't1', nodeId: 'n1', status: status(from) });
  store.apply(1, { preconditions: [], actions: [{ action: 'create', kind: 'task', object: task }], atMs: 1 });
  const [change] = computeStatusChanges(store, new Map([['t1', { nodeId, status: reported }]]), NOW_MS);
  const [action] = change?.actions ?? [];
  return action?.action === 'update' && action.kind === 'task' ? action.object.status : undefined;
}

describe('a reported status', () => {
  it('that only reports a pre-pull is written without changing appliedAtMs', () => {
    const store = new Store();
    const task = aTask({ id: 't1', nodeId: 'n1', status: { ...status('running'), appliedAtMs: 40 } });
    store.apply(1, { preconditions: [], actions: [{ action: 'create', kind: 'task', object: task }], atMs: 1 });
    const prepull = { orderedAtMs: 7, done: true, pulledBytes: 0, error: '' };
    const batch = new Map([['t1', { nodeId: 'n1', status: { ...status('running'), prepull } }]]);
    const [change] = computeStatusChanges(store, batch, NOW_MS);
    expect(change?.actions).toMatchObject([{ object: { status: { prepull, appliedAtMs: 40 } } }]);
  });

  it.each([
    [undefined, 1, { count: 1, timesMs: [NOW_MS] }],
    [{ count: 2, timesMs: [1, 2] }, 4, { count: 4, timesMs: [2, NOW_MS, NOW_MS] }],
    [{ count: 2, timesMs: [1, 2] }, 1, undefined],
  ])('with the kills %j and a count of %i, stores %j', (memoryKills, count, stored) => {
    const store = Store.of(1, [
      { kind: 'task', object: aTask({ id: 't1', nodeId: 'n1', status: { ...status('running'), memoryKills } }) },
    ]);
    const reported = { ...status('running'), memoryKills: { count, timesMs: [] } };
    const [change] = computeStatusChanges(store, new Map([['t1', { nodeId: 'n1', status: reported }]]), NOW_MS);
    expect(change?.actions[0].object.status.memoryKills).toEqual(stored);
  });

  it("is stamped with the leader's time", () => {
    expect(written('assigned', status('starting'))).toEqual({ ...status('starting'), appliedAtMs: NOW_MS });
  });

  it("records by the leader's clock since when the task has run, and keeps that after it ends", () => {
    expect(written('starting', { ...status('running'), runningSinceMs: 7 })?.runningSinceMs).toBe(NOW_MS);
    const store = new Store();
    const task = aTask({ id: 't1', nodeId: 'n1', status: { ...status('running'), runningSinceMs: 40 } });
    store.apply(1, { preconditions: [], actions: [{ action: 'create', kind: 'task', object: task }], atMs: 1 });
    const [change] = computeStatusChanges(store, new Map([['t1', { nodeId: 'n1', status: status('failed') }]]), NOW_MS);
    expect(change?.actions).toMatchObject([{ object: { status: { state: 'failed', runningSinceMs: 40 } } }]);
  });

  it.each([
    ['was told to stop', { desiredState: 'shutdown' }, 700],
    ['was stranded', { stranded: true }, 700],
    ['still served', {}, undefined],
  ])('of the end of a task that %s records until when it served', (_, parts, servedUntilMs) => {
    const store = new Store();
    const actions = [
      { action: 'create', kind: 'cluster', object: aCluster() },
      {
        action: 'create',
        kind: 'task',
        object: aTask({ id: 't1', nodeId: 'n1', status: status('running'), ...parts }),
      },
    ];
    store.apply(1, { preconditions: [], actions, atMs: 700 });
    const batch = new Map([['t1', { nodeId: 'n1', status: { ...status('failed'), servedUntilMs: 3 } }]]);
    const [change] = computeStatusChanges(store, batch, NOW_MS);
    expect(change.actions[0].object.status.servedUntilMs).toBe(servedUntilMs);
  });

  it.each<{ name: string; from: TaskState; reported: TaskStatus; nodeId?: string }>([
    { name: 'that goes back', from: 'running', reported: status('starting') },
    { name: 'that says nothing new', from: 'running', reported: status('running') },
    { name: 'that only managers may write', from: 'running', reported: status('orphaned') },
    { name: "of another node's task", from: 'assigned', reported: status('running'), nodeId: 'n2' },
    { name: 'after the end', from: 'failed', reported: status('running') },
  ])('$name is dropped', ({ from, reported, nodeId }) => {
    expect(written(from, reported, nodeId)).toBeUndefined();
  });

  it('may change the message without changing the state', () => {
    expect(written('preparing', status('preparing', 'pulling image'))?.message).toBe('pulling image');
  });

  it('of a task that is gone is dropped', () => {
    const change = computeStatusChanges(
      new Store(),
      new Map([['t1', { nodeId: 'n1', status: status('running') }]]),
      NOW_MS,
    );
    expect(change).toEqual([]);
  });
});

describe('the status collector', () => {
  it('drops reports about tasks that are not on the reporting node', async () => {
    const clock = new VirtualClock();
    const store = new MemoryReplicatedStore(clock);
    const collector = new StatusCollector({ failures: NO_FAILURES, store, clock, logger: silentLogger() });
    const stop = new AbortController();
    const running = collector.run(stop.signal);
    collector.report('n1', 't1', status('running'));
    // Had it been kept, it would be written now.
    store.seed({
      action: 'create',
      kind: 'task',
      object: aTask({ id: 't1', nodeId: 'n1', status: status('assigned') }),
    });
    await clock.advance(1_000);
    expect(store.view.get('task', 't1')?.status.state).toBe('assigned');
    collector.report('n1', 't1', status('running'));
    await clock.advance(1_000);
    expect(store.view.get('task', 't1')?.status.state).toBe('running');
    stop.abort();
    await running;
  });

  it.each<{ name: string; isOvertaken: boolean }>([
    { name: 'before it is written', isOvertaken: false },
    { name: 'while another change comes before it', isOvertaken: true },
  ])("keeps a task's final status when an older report is repeated $name", async ({ isOvertaken }) => {
    const clock = new VirtualClock();
    const store = new MemoryReplicatedStore(clock);
    const task = aTask({ id: 't1', nodeId: 'n1', status: status('assigned') });
    store.seed({ action: 'create', kind: 'task', object: task });
    const collector = new StatusCollector({ failures: NO_FAILURES, store, clock, logger: silentLogger() });
    const stop = new AbortController();
    const running = collector.run(stop.signal);
    const comesAgain = (): void => collector.report('n1', 't1', status('preparing'));
    collector.report('n1', 't1', status('rejected'));
    if (!isOvertaken) comesAgain();
    else {
      store.interfere(() => {
        store.seed({ action: 'update', kind: 'task', object: { ...task, desiredState: 'shutdown' } });
        comesAgain();
      });
    }
    await clock.advance(1_000);
    expect(store.view.get('task', 't1')?.status.state).toBe('rejected');
    stop.abort();
    await running;
  });
});
