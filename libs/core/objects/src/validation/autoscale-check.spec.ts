import type { AutoscaleConfig, ServiceSpec } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { autoscaleBase } from './autoscale-check.ts';
import { normaliseServiceSpec } from '../specs/normalise.ts';
import { validateServiceSpec } from './service-spec-check.ts';
import { describeProblem } from './spec-problem.ts';
import { aService, type DeepPartial } from '../testing/builders.ts';

const query = { query: 'sum(up)', targetPerReplica: 10 };
const reserved = { nanoCpus: 500_000_000, memoryBytes: 0, pids: 0 };

function specOf(autoscale: AutoscaleConfig, more: DeepPartial<ServiceSpec> = {}): ServiceSpec {
  return { ...aService({ spec: more }).spec, autoscale };
}

function problemsOf(autoscale: AutoscaleConfig, more: DeepPartial<ServiceSpec> = {}): readonly string[] {
  return validateServiceSpec(specOf(autoscale, more)).map(describeProblem);
}

describe('the settings of an autoscaled service', () => {
  it('are fine with a maximum, a target and what it is a share of', () => {
    expect(problemsOf({ maxReplicas: 5, query })).toEqual([]);
    const resources = { reservations: reserved };
    expect(problemsOf({ maxReplicas: 5, cpuPercent: 150 }, { task: { resources } })).toEqual([]);
  });

  it.each<[string, AutoscaleConfig, DeepPartial<ServiceSpec>, string]>([
    [
      'no maximum',
      { maxReplicas: 0, query },
      {},
      'autoscale.maxReplicas: invalid value "0". Expected a whole number from 1',
    ],
    [
      'no replicas as a minimum',
      { maxReplicas: 2, minReplicas: 0, query },
      {},
      'autoscale.minReplicas: invalid value "0"',
    ],
    [
      'a maximum below the minimum',
      { maxReplicas: 2, minReplicas: 3, query },
      {},
      'autoscale.maxReplicas: invalid value "2". Expected at least autoscale.minReplicas (3).',
    ],
    ['no target', { maxReplicas: 2 }, {}, 'autoscale: missing value. Expected a target: autoscale.cpuPercent,'],
    [
      'a share of nothing',
      { maxReplicas: 2, memoryPercent: 70 },
      { task: { resources: { reservations: reserved } } },
      'autoscale.memoryPercent: invalid value "70". ' +
        'Expected a memory reservation or limit for this percentage to refer to.',
    ],
    [
      'an empty query',
      { maxReplicas: 2, query: { ...query, query: ' ' } },
      {},
      'autoscale.query.query: invalid value " "',
    ],
    [
      'a target of nothing',
      { maxReplicas: 2, query: { ...query, targetPerReplica: 0 } },
      {},
      'autoscale.query.targetPerReplica: invalid value "0". Expected a number greater than 0.',
    ],
    [
      'a cooldown of a day',
      { maxReplicas: 2, query, scaleDownCooldownMs: 86_400_000 },
      {},
      'autoscale.scaleDownCooldownMs',
    ],
    ['a period too short', { maxReplicas: 2, query, periodMs: 999 }, {}, 'autoscale.periodMs: invalid value "999"'],
    [
      'a global service',
      { maxReplicas: 2, query },
      { mode: { kind: 'global' } },
      'autoscale: invalid value "global". Expected a replicated service',
    ],
    [
      'a job',
      { maxReplicas: 2, query },
      { mode: { kind: 'replicated-job' } },
      'autoscale: invalid value "replicated-job". Expected a replicated service',
    ],
  ])('may not be %s', (_what, autoscale, more, problem) => {
    expect(problemsOf(autoscale, more)).toEqual([expect.stringContaining(problem)]);
  });

  it('are stored with their defaults, and with the minimum as the number of a new service', () => {
    const spec = { ...specOf({ maxReplicas: 5, minReplicas: 2, query }), mode: { kind: 'replicated' } as const };
    const { autoscale, mode } = normaliseServiceSpec(spec);
    expect(mode).toEqual({ kind: 'replicated', replicas: 2 });
    expect(autoscale).toEqual({
      minReplicas: 2,
      maxReplicas: 5,
      query,
      scaleUpCooldownMs: 0,
      scaleDownCooldownMs: 300_000,
      tolerancePercent: 10,
      periodMs: 10_000,
    });
  });

  it('take the reservation before the limit', () => {
    const limits = { nanoCpus: 7, memoryBytes: 9, pids: 0 };
    const resources = { limits, reservations: reserved };
    expect([autoscaleBase(resources, 'nanoCpus'), autoscaleBase(resources, 'memoryBytes')]).toEqual([500_000_000, 9]);
    expect(autoscaleBase(undefined, 'nanoCpus')).toBe(0);
  });
});
