import { readServiceFiles } from '@skep/compose';
import { emptyServiceSpec } from '@skep/objects';
import type { AutoscaleConfig, ServiceSpec } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { FlagReader } from './flag-reader.ts';
import { changeServiceSpec } from './service-changes.ts';

const outside = { environment: {}, envFileLines: [], networkIds: new Map<string, string>() };
const empty = emptyServiceSpec('web', 'nginx');

function changed(flags: Readonly<Record<string, unknown>>, autoscale?: AutoscaleConfig): ServiceSpec {
  const before = autoscale === undefined ? empty : { ...empty, autoscale };
  return changeServiceSpec(before, new FlagReader(flags, 'update'), outside);
}

const query = { query: 'sum(up)', targetPerReplica: 2.5 };

describe('flags of autoscaling', () => {
  it('say all of it', () => {
    const flags = { autoscaleMin: '2', autoscaleMax: '9', autoscaleCpu: '70', autoscaleMemory: '80', reserveCpu: '1' };
    const asked = { autoscaleQuery: 'sum(up)', autoscaleQueryTarget: '2.5', limitMemory: '64m' };
    const pace = {
      autoscaleUpCooldown: '30s',
      autoscaleDownCooldown: '1m',
      autoscaleTolerance: '5',
      autoscalePeriod: '15s',
    };
    expect(changed({ ...flags, ...asked, ...pace }).autoscale).toEqual({
      minReplicas: 2,
      maxReplicas: 9,
      cpuPercent: 70,
      memoryPercent: 80,
      query,
      scaleUpCooldownMs: 30_000,
      scaleDownCooldownMs: 60_000,
      tolerancePercent: 5,
      periodMs: 15_000,
    });
  });

  it('change some of it, take targets back, or end it', () => {
    const before = { maxReplicas: 3, cpuPercent: 70, query };
    expect(changed({ reserveCpu: '1', autoscaleMax: '5' }, before).autoscale).toEqual({ ...before, maxReplicas: 5 });
    expect(changed({ autoscaleCpu: '0' }, before).autoscale).toEqual({ maxReplicas: 3, query });
    expect(changed({ reserveCpu: '1', autoscaleQuery: '' }, before).autoscale).toEqual({
      maxReplicas: 3,
      cpuPercent: 70,
    });
    expect(changed({ autoscale: false }, before)).toEqual(empty);
    // What commander says of --no-autoscale when it is not given.
    expect(changed({ autoscale: true })).toEqual(empty);
  });

  it.each([
    [{ autoscaleCpu: '70' }, '--autoscale-cpu requires a maximum number of replicas. Add --autoscale-max.'],
    [{ autoscaleMax: '3', autoscaleQuery: 'up' }, 'Add --autoscale-query-target.'],
    [{ autoscaleMax: '3', autoscaleQueryTarget: '2' }, 'Add --autoscale-query.'],
    [
      { autoscaleMax: '3', autoscaleQuery: 'up', autoscaleQueryTarget: '0' },
      'Invalid value "0" for --autoscale-query-target. Expected a number greater than 0.',
    ],
    [{ autoscaleMax: '3', autoscaleCpu: '70' }, 'Expected a CPU reservation or limit for this percentage to refer to.'],
  ])('%j are refused', (flags, message) => {
    expect(() => changed(flags)).toThrow(message);
  });
});

describe('autoscaling in YAML', () => {
  const read = (deploy: string): unknown => {
    const content = `name: web\nimage: nginx\ndeploy: ${deploy}\n`;
    const result = readServiceFiles([{ name: 'web.yaml', bytes: Buffer.from(content) }], {});
    return result.kind === 'services' ? result.services[0]?.spec.autoscale : result.lines;
  };

  it('says all of it', () => {
    const targets = 'min: 2, max: 9, query: sum(up), query_target: 2.5';
    const pace = 'up_cooldown: 30s, down_cooldown: 1m, tolerance: 5, period: 15s';
    expect(read(`{ autoscale: { ${targets}, ${pace} } }`)).toEqual({
      minReplicas: 2,
      maxReplicas: 9,
      query,
      scaleUpCooldownMs: 30_000,
      scaleDownCooldownMs: 60_000,
      tolerancePercent: 5,
      periodMs: 15_000,
    });
  });

  it.each([
    ['{ autoscale: { cpu: 70 } }', [/key "max" is missing/]],
    [
      '{ replicas: 2, autoscale: { max: 3, query: up, query_target: 1 } }',
      [/:3:\d+: deploy.replicas: "2" does not apply to an autoscaled service/],
    ],
    ['{ autoscale: { max: 3, query: up } }', [/deploy.autoscale.query: a query requires a target/]],
    [
      '{ autoscale: { max: 3, cpu: 70 } }',
      [/:3:\d+: deploy.autoscale.cpu: invalid value "70". Expected a CPU reservation or limit/],
    ],
    [
      '{ mode: global, autoscale: { max: 3, cpu: 70 } }',
      [/deploy.autoscale: invalid value "global". Expected a replicated service/],
    ],
  ])('%s is refused', (deploy, lines) => {
    expect(read(deploy)).toEqual(lines.map((line) => expect.stringMatching(line) as unknown));
  });
});
