import { TASKS_PER_ALLOCATION_MAX } from '@skep/allocation';
import type { ServiceSpec } from '@skep/contracts';
import type { StoreAction } from '@skep/store';
import { aCluster, aNetwork, aNode, anId, aService, aTask, VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../testing/no-failures.ts';
import { silentLogger } from '../../testing/silent-logger.ts';
import { KeyedController } from '../state/reconcile/keyed-controller.ts';
import { SchedulerDecision } from './scheduler.ts';

it('goes on by itself when more tasks wait for addresses than one plan takes', async () => {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const model = aTask({ serviceId: aService().id, nodeId: '', status: { state: 'new' } });
  const tasks = Array.from({ length: TASKS_PER_ALLOCATION_MAX + 1 }, (_, at): StoreAction => {
    return { action: 'create', kind: 'task', object: { ...model, id: anId(`t${at}x`), slot: at + 1 } };
  });
  store.seed(
    { action: 'create', kind: 'cluster', object: aCluster() },
    { action: 'create', kind: 'network', object: aNetwork() },
    { action: 'create', kind: 'node', object: aNode() },
    { action: 'create', kind: 'service', object: aService() },
    ...tasks,
  );
  const stop = new AbortController();
  const running = new KeyedController({
    failures: NO_FAILURES,
    store,
    clock,
    decision: new SchedulerDecision(),
    logger: silentLogger(),
  }).run(stop.signal);
  await clock.advance(1_000);
  stop.abort();
  await running;
  expect(store.view.waitingTasks()).toHaveLength(0);
  expect(new Set(store.view.list('task').map(({ networks }) => networks[0]?.address)).size).toBe(tasks.length);
});

it.each<[string, Partial<ServiceSpec>, readonly string[]]>([
  ['labels', { annotations: { ...aService().spec.annotations, labels: { owner: 'ann' } } }, []],
  ['rules for rebalancing', { rebalance: 'continuous' }, ['running-tasks']],
  ['replicas', { mode: { kind: 'replicated', replicas: 7 } }, ['running-tasks']],
])('looks at what runs, or does not, when a service has other %s', (_what, changed, keys) => {
  const previous = aService();
  const object = { ...previous, spec: { ...previous.spec, ...changed } };
  expect(new SchedulerDecision().keysOf({ action: 'updated', kind: 'service', object, previous })).toEqual(keys);
});
