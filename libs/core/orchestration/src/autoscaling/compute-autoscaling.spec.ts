import fc from 'fast-check';
import type { Service } from '@skep/contracts';
import { aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import type { AutoscaleMemory } from './cooldown.ts';
import {
  after,
  all,
  autoscaled,
  config,
  DOWN_AT_ONCE,
  type Given,
  evaluate,
  NOW,
  PERIOD_MS,
} from '../../testing/autoscaled-service.ts';

describe('one evaluation of an autoscaled service', () => {
  const cases: readonly (Given & {
    readonly title: string;
    readonly want: readonly [string, number];
    readonly says: string;
  })[] = [
    {
      title: 'adds replicas in proportion to the load',
      service: autoscaled(3),
      replicas: all(3, 80),
      want: ['scaled-up', 5],
      says: 'CPU is at 80% with a target of 50%: 5 replicas are needed',
    },
    {
      title: 'does nothing within the tolerance of a tenth',
      service: autoscaled(3),
      replicas: all(3, 55),
      want: ['steady', 3],
      says: 'CPU is at 55% with a target of 50%: 3 replicas are needed',
    },
    {
      title: 'scales just outside the tolerance',
      service: autoscaled(3),
      replicas: all(3, 55.1),
      want: ['scaled-up', 4],
      says: 'CPU is at 55% with a target of 50%: 4 replicas are needed',
    },
    {
      title: 'never more than doubles a number above four at once',
      service: autoscaled(5, config({ maxReplicas: 100 })),
      replicas: all(5, 500),
      want: ['scaled-up', 10],
      says: 'CPU is at 500% with a target of 50%: 50 replicas are needed, rate-limited to 10',
    },
    {
      title: 'adds up to four to a small number',
      service: autoscaled(1, config({ maxReplicas: 100 })),
      replicas: all(1, 500),
      want: ['scaled-up', 5],
      says: 'CPU is at 500% with a target of 50%: 10 replicas are needed, rate-limited to 5',
    },
    {
      title: 'stays at the maximum and says what would be needed',
      service: autoscaled(10),
      replicas: all(10, 100),
      want: ['at-maximum', 10],
      says: 'CPU is at 100% with a target of 50%: 20 replicas are needed, the maximum is 10',
    },
    {
      title: 'stays at the minimum when fewer would do',
      service: autoscaled(2, config({ minReplicas: 2 })),
      replicas: all(2, 1),
      want: ['at-minimum', 2],
      says: 'CPU is at 1% with a target of 50%: 1 replica is needed, the minimum is 2',
    },
    {
      title: 'waits for the cooldown before it scales down',
      service: autoscaled(4),
      replicas: all(4, 10),
      want: ['cooling-down', 4],
      says: 'CPU is at 10% with a target of 50%: 1 replica is needed, waiting for the cooldown of 5m',
    },
    {
      title: 'scales down at once without a cooldown',
      service: autoscaled(4, config(DOWN_AT_ONCE)),
      replicas: all(4, 10),
      want: ['scaled-down', 1],
      says: 'CPU is at 10% with a target of 50%: 1 replica is needed',
    },
    {
      title: 'does not scale down while one replica was not measured',
      service: autoscaled(4, config(DOWN_AT_ONCE)),
      replicas: [...all(3, 10), {}],
      want: ['unmeasured', 4],
      says: 'CPU is at 10% with a target of 50%, but 1 of 4 running replicas were not measured',
    },
    {
      title: 'counts one that was not measured as idle when it scales up',
      service: autoscaled(4),
      replicas: [...all(3, 100), {}],
      want: ['scaled-up', 6],
      says: 'CPU is at 100% with a target of 50%: 6 replicas are needed',
    },
    {
      title: 'counts starting replicas as idle, so that it does not scale up twice for one load',
      service: autoscaled(6),
      replicas: [...all(3, 100), { state: 'starting' }, { state: 'starting' }, { ageMs: 1_000 }],
      want: ['steady', 6],
      says: 'CPU is at 100% with a target of 50%: 6 replicas are needed',
    },
    {
      title: 'ignores starting replicas when it scales down',
      service: autoscaled(4, config(DOWN_AT_ONCE)),
      replicas: [...all(3, 25), { state: 'starting' }],
      want: ['scaled-down', 2],
      says: 'CPU is at 25% with a target of 50%: 2 replicas are needed',
    },
    {
      title: 'does nothing before anything was measured',
      service: autoscaled(2),
      replicas: [{ ageMs: 5_000 }, { state: 'starting' }],
      want: ['unmeasured', 2],
      says: 'CPU is unknown because no replica has run long enough',
    },
    {
      title: 'does nothing when samples stop arriving',
      service: autoscaled(2),
      replicas: [{}, {}],
      want: ['unmeasured', 2],
      says: 'CPU is unknown because none of 2 running replicas was measured',
    },
    {
      title: 'follows the target that needs the most replicas',
      service: autoscaled(2, config({ memoryPercent: 50 })),
      replicas: [
        { cpu: 10, memory: 90 },
        { cpu: 10, memory: 90 },
      ],
      want: ['scaled-up', 4],
      says: 'CPU is at 10% with a target of 50%, memory is at 90% with a target of 50%: 4 replicas are needed',
    },
    {
      title: 'divides the query value by the target per replica',
      service: autoscaled(2, { maxReplicas: 10, query: { query: 'q', targetPerReplica: 100 } }),
      replicas: [],
      query: { kind: 'value', value: 450 },
      want: ['scaled-up', 5],
      says: 'the query value is 450 with a target of 100 per replica: 5 replicas are needed',
    },
    {
      title: 'does not scale down while a query fails, whatever the other targets need',
      service: autoscaled(4, config({ ...DOWN_AT_ONCE, query: { query: 'q', targetPerReplica: 100 } })),
      replicas: all(4, 10),
      query: { kind: 'failed', reason: 'it returned no series' },
      want: ['unmeasured', 4],
      says: 'CPU is at 10% with a target of 50%, the query value is unknown because it returned no series',
    },
    {
      title: 'scales up by a known target while a query fails',
      service: autoscaled(2, config({ query: { query: 'q', targetPerReplica: 100 } })),
      replicas: all(2, 100),
      query: { kind: 'failed', reason: 'p:9090 did not answer within 5 s' },
      want: ['scaled-up', 4],
      says:
        'CPU is at 100% with a target of 50%, the query value is unknown because p:9090 did not answer within 5 ' +
        's: 4 replicas are needed',
    },
    {
      title: 'brings a number below the minimum up at once',
      service: autoscaled(1, config({ minReplicas: 3 })),
      replicas: all(1, 1),
      want: ['scaled-up', 3],
      says: 'the minimum is 3, but the service had 1',
    },
    {
      title: 'brings a number above the maximum down at once',
      service: autoscaled(12),
      replicas: all(12, 100),
      want: ['scaled-down', 10],
      says: 'the maximum is 10, but the service had 12',
    },
  ];
  for (const { title, want, says, ...given } of cases) {
    it(title, () => {
      const { decision } = evaluate(given);
      expect([decision?.outcome, decision?.replicas, decision?.reason]).toEqual([...want, says]);
    });
  }

  it('decides nothing for a service that is not autoscaled', () => {
    expect(evaluate({ service: aService(), replicas: [] })).toEqual({ changes: [] });
  });

  it('changes only the replica count, without creating a version or ending an update', () => {
    const before: Service = { ...autoscaled(2), updateStatus: { state: 'paused', startedAtMs: 1, message: 'm' } };
    const changed = after(before, evaluate({ service: before, replicas: all(2, 100) }));
    expect(changed).toEqual({
      ...before,
      spec: { ...before.spec, mode: { kind: 'replicated', replicas: 4 } },
      autoscaleStatus: {
        outcome: 'scaled-up',
        reason: 'CPU is at 100% with a target of 50%: 4 replicas are needed',
        decidedAtMs: NOW,
        lastChange: {
          fromReplicas: 2,
          toReplicas: 4,
          atMs: NOW,
          reason: 'CPU is at 100% with a target of 50%: 4 replicas are needed',
        },
      },
    });
  });

  it('rewrites an unchanged outcome only when its figures differ and five minutes have passed', () => {
    const service = autoscaled(2);
    const first = evaluate({ service, replicas: all(2, 50) });
    const noted = after(service, first);
    expect(noted.autoscaleStatus?.outcome).toBe('steady');
    const more = (cpu: number, laterMs: number): number =>
      evaluate({ service: noted, replicas: all(2, cpu), nowMs: NOW + laterMs }).changes.length;
    expect([more(51, 10_000), more(51, 300_000), more(50, 300_000)]).toEqual([0, 1, 0]);
  });
});

describe('the history of recommendations', () => {
  /** Evaluates once per period. Each load is a total, in percent of one replica's reservation, shared evenly. */
  function run(service: Service, loads: readonly number[], from: { readonly memory?: AutoscaleMemory } = {}): number[] {
    let { memory } = from;
    let current = service;
    return loads.map((load, index) => {
      const { mode } = current.spec;
      const replicas = mode.kind === 'replicated' ? (mode.replicas ?? 1) : 0;
      const nowMs = NOW + index * PERIOD_MS;
      const given = { service: current, replicas: all(replicas, load / replicas), nowMs };
      const plan = evaluate(memory === undefined ? given : { ...given, memory });
      current = after(current, plan);
      memory = plan.memory;
      return plan.decision?.replicas ?? 0;
    });
  }

  it('scales down only to the highest recommendation within the cooldown', () => {
    const service = autoscaled(4, config({ scaleDownCooldownMs: 30_000 }));
    expect(run(service, [200, 100, 150, 50, 50, 50, 50, 50])).toEqual([4, 4, 4, 3, 3, 1, 1, 1]);
  });

  it('restarts the cooldown under a new leader', () => {
    const service = autoscaled(4, config({ scaleDownCooldownMs: 30_000 }));
    expect(run(service, [50, 50, 50])).toEqual([4, 4, 4]);
    expect(run(service, [50, 50, 50, 50])).toEqual([4, 4, 4, 1]);
  });

  it('scales up only when every recommendation within the cooldown is higher', () => {
    const service = autoscaled(2, config({ scaleUpCooldownMs: 20_000 }));
    expect(run(service, [200, 200, 100, 200, 300, 200])).toEqual([2, 2, 2, 2, 4, 4]);
  });

  it('applies the scale-up rate limit across evaluations and leader changes', () => {
    const service = autoscaled(2, config({ maxReplicas: 100 }));
    expect(run(service, [5_000, 5_000, 5_000, 5_000])).toEqual([6, 6, 12, 12]);
    const lastChange = { fromReplicas: 2, toReplicas: 6, atMs: NOW - 5_000, reason: 'r' };
    const taken = autoscaled(6, config({ maxReplicas: 100 }), {
      outcome: 'scaled-up',
      reason: 'r',
      decidedAtMs: 1,
      lastChange,
    });
    expect(run(taken, [5_000, 5_000])).toEqual([6, 12]);
  });

  it('keeps a manual scale-up for one cooldown', () => {
    const service = autoscaled(2, config({ scaleDownCooldownMs: 20_000 }));
    const { memory } = evaluate({ service, replicas: all(2, 50) });
    const scaled = autoscaled(8, config({ scaleDownCooldownMs: 20_000 }));
    const at = memory === undefined ? {} : { memory };
    expect(run(scaled, [100, 100, 100], at)).toEqual([8, 8, 2]);
  });

  it('keeps a manual scale-down for one cooldown', () => {
    const settings = config({ scaleUpCooldownMs: 20_000 });
    const { memory } = evaluate({ service: autoscaled(8, settings), replicas: all(8, 50) });
    const at = memory === undefined ? {} : { memory };
    expect(run(autoscaled(4, settings), [400, 400, 400], at)).toEqual([4, 4, 8]);
  });

  it('respects the bounds and the rate limit, and never scales down with a missing sample', () => {
    const step = fc.record({
      cpu: fc.option(fc.integer({ min: 0, max: 1_000 })),
      elapsedMs: fc.integer({ min: 1_000, max: 60_000 }),
    });
    const bounds = fc.tuple(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 0, max: 30 }));
    const cooldowns = fc.tuple(fc.integer({ min: 0, max: 60_000 }), fc.integer({ min: 0, max: 600_000 }));
    fc.assert(
      fc.property(bounds, cooldowns, fc.array(step, { maxLength: 40 }), ([min, more], [up, down], steps) => {
        const own = config({
          minReplicas: min,
          maxReplicas: min + more,
          scaleUpCooldownMs: up,
          scaleDownCooldownMs: down,
        });
        let service = autoscaled(min, own);
        let memory: AutoscaleMemory | undefined;
        let nowMs = NOW;
        const counts: { atMs: number; count: number }[] = [];
        for (const { cpu, elapsedMs } of steps) {
          nowMs += elapsedMs;
          const { mode } = service.spec;
          const before = mode.kind === 'replicated' ? (mode.replicas ?? 1) : 0;
          const replicas = Array.from({ length: before }, (_, index) =>
            cpu === null && index === 0 ? {} : { cpu: cpu ?? 1 },
          );
          const plan = evaluate({ service, replicas, nowMs, ...(memory === undefined ? {} : { memory }) });
          service = after(service, plan);
          memory = plan.memory;
          const count = plan.decision?.replicas ?? -1;
          counts.push({ atMs: nowMs, count });
          expect(count).toBeGreaterThanOrEqual(min);
          expect(count).toBeLessThanOrEqual(min + more);
          if (cpu === null) expect(count).toBe(before);
          const lately = counts.filter(({ atMs }) => atMs > nowMs - 15_000).map((one) => one.count);
          const least = Math.min(before, ...lately);
          if (count > before) expect(count).toBeLessThanOrEqual(Math.max(2 * before, before + 4, 2 * least, least + 4));
        }
      }),
    );
  });

  it('does not flap under noise within the tolerance', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 20 }),
        fc.array(fc.integer({ min: 45, max: 55 }), { maxLength: 60 }),
        (count, noise) => {
          const service = autoscaled(count, config({ maxReplicas: 40, ...DOWN_AT_ONCE }));
          expect(
            new Set([
              count,
              ...run(
                service,
                noise.map((percent) => percent * count),
              ),
            ]),
          ).toEqual(new Set([count]));
        },
      ),
    );
  });

  it('converges under a steady load, with its target met or the maximum reached', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 10 }), fc.integer({ min: 0, max: 800 }), (count, load) => {
        const service = autoscaled(count, config({ scaleDownCooldownMs: 30_000 }));
        const counts = run(
          service,
          Array.from({ length: 20 }, () => load),
        );
        const last = counts.at(-1) ?? 0;
        expect(new Set(counts.slice(-8))).toEqual(new Set([last]));
        const perReplica = load / last;
        expect(perReplica <= 55.000_001 || last === 10).toBe(true);
      }),
    );
  });
});
