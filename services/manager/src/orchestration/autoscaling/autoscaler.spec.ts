import type { AutoscaleConfig, AutoscaleOutcome, Service } from '@skep/contracts';
import type { QueryAnswer } from '@skep/orchestration';
import { aCluster, anId, aService, aTask, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { Autoscaler } from './autoscaler.ts';
import { UsageBoard } from './usage-board.ts';

const [WEB, NODE, TASK] = [anId('web'), anId('node'), anId('task')];
const CORE = 1_000_000_000;

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

/** An autoscaler of one service with one running replica. */
function begin(autoscale: AutoscaleConfig, options: { prometheusUrl?: string; answer?: QueryAnswer } = {}) {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const resources = { reservations: { nanoCpus: CORE, memoryBytes: 0, pids: 0 } };
  const service = aService({ id: WEB, spec: { task: { resources } } });
  const { prometheusUrl } = options;
  const cluster = aCluster();
  const spec = { ...cluster.spec, ...(prometheusUrl === undefined ? {} : { prometheusUrl }) };
  store.seed(
    { action: 'create', kind: 'cluster', object: { ...cluster, spec } },
    { action: 'create', kind: 'service', object: { ...service, spec: { ...service.spec, autoscale } } },
    {
      action: 'create',
      kind: 'task',
      object: aTask({
        id: TASK,
        serviceId: WEB,
        nodeId: NODE,
        spec: { resources },
        status: { state: 'running', runningSinceMs: 1 },
      }),
    },
  );
  const usages = new UsageBoard({ store, clock });
  const outcomes: AutoscaleOutcome[] = [];
  const asked: string[] = [];
  const autoscaler = new Autoscaler({
    failures: NO_FAILURES,
    store,
    usages,
    clock,
    logger: silentLogger(),
    observer: { observeAutoscaling: (outcome) => outcomes.push(outcome), observeAutoscaleQuery: () => undefined },
    query: async (url, query) => {
      asked.push(`${url} ${query}`);
      return options.answer ?? { kind: 'failed', reason: 'no answer' };
    },
  });
  const stop = new AbortController();
  const running = autoscaler.run(stop.signal);
  disposals.push(async () => {
    stop.abort();
    await running;
  });
  const web = (): Service => {
    const found = store.view.get('service', WEB);
    if (found === undefined) throw new Error('the service is gone');
    return found;
  };
  return { clock, store, usages, outcomes, asked, web };
}

const replicasOf = ({ spec }: Service): number | undefined =>
  spec.mode.kind === 'replicated' ? spec.mode.replicas : undefined;

describe('the autoscaler', () => {
  it('scales by what a node measured of its own tasks, and by nothing else', async () => {
    const { clock, store, usages, web } = begin({ maxReplicas: 4, cpuPercent: 50, periodMs: 1_000 });
    usages.note(anId('other'), [{ taskId: TASK, nanoCpus: 2 * CORE, memoryBytes: 0 }]);
    usages.note(NODE, [{ taskId: anId('unknown'), nanoCpus: 2 * CORE, memoryBytes: 0 }]);
    await clock.advance(1_000);
    expect(web().autoscaleStatus?.outcome).toBe('unmeasured');
    usages.note(NODE, [{ taskId: TASK, nanoCpus: CORE, memoryBytes: 0 }]);
    await clock.advance(1_000);
    expect(replicasOf(web())).toBe(2);
    expect(web().autoscaleStatus?.lastChange).toMatchObject({ fromReplicas: 1, toReplicas: 2 });
    store.seed({ action: 'remove', kind: 'task', id: TASK });
    expect([...usages.samplesOf(WEB)]).toEqual([]);
  });

  it('asks the Prometheus of the cluster, once in a period', async () => {
    const answer = { kind: 'value', value: 30 } as const;
    const query = { query: 'up', targetPerReplica: 10 };
    const given = { prometheusUrl: 'http://p:9090', answer };
    const { clock, asked, web } = begin({ maxReplicas: 4, query, periodMs: 60_000 }, given);
    await clock.advance(1_000);
    expect(replicasOf(web())).toBe(3);
    expect(asked).toEqual(['http://p:9090 up']);
  });

  it('says that the cluster has no Prometheus, and takes up new settings at once', async () => {
    const { clock, store, asked, web } = begin({
      maxReplicas: 4,
      query: { query: 'up', targetPerReplica: 10 },
      periodMs: 60_000,
    });
    await clock.advance(1_000);
    expect(web().autoscaleStatus?.reason).toBe('the query value is unknown because the cluster has no prometheus-url');
    const changed = { ...web().spec, autoscale: { maxReplicas: 4, minReplicas: 2, cpuPercent: 50, periodMs: 60_000 } };
    store.seed({ action: 'update', kind: 'service', object: { ...web(), spec: changed } });
    await clock.advance(1_000);
    expect(replicasOf(web())).toBe(2);
    expect(asked).toEqual([]);
  });

  it('leaves services alone that are not autoscaled, and forgets removed ones', async () => {
    const { clock, store, usages, outcomes } = begin({ maxReplicas: 4, cpuPercent: 50, periodMs: 1_000 });
    await clock.advance(1_000);
    expect(outcomes.length).toBeGreaterThan(0);
    usages.note(NODE, [{ taskId: TASK, nanoCpus: CORE / 2, memoryBytes: 0 }]);
    store.seed({ action: 'remove', kind: 'service', id: WEB });
    await clock.settle();
    expect(usages.samplesOf(WEB).size).toBe(0);
  });
});
