import { type Parsed, present, problem, value } from '@skep/compose/values';
import type { AutoscaleConfig, AutoscaleQuery } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import type { FlagReader } from './flag-reader.ts';

const DETAILS = [
  'min',
  'max',
  'cpu',
  'memory',
  'query',
  'query-target',
  'up-cooldown',
  'down-cooldown',
  'tolerance',
  'period',
].map((name) => `autoscale-${name}`);

/** Applies the autoscaling flags; undefined if the service is not autoscaled. */
export function changeAutoscale(before: AutoscaleConfig | undefined, flags: FlagReader): AutoscaleConfig | undefined {
  if (flags.switch('autoscale') === false) return undefined;
  const given = DETAILS.find((name) => flags.hasAny([name]));
  if (given === undefined) return before;
  const maxReplicas = flags.integer('autoscale-max') ?? before?.maxReplicas;
  if (maxReplicas === undefined) {
    throw new CliError('usage', `--${given} requires a maximum number of replicas. Add --autoscale-max.`);
  }
  const query = changeQuery(before?.query, flags);
  return {
    maxReplicas,
    ...present('minReplicas', flags.integer('autoscale-min') ?? before?.minReplicas),
    ...present('cpuPercent', unlessZero(flags.integer('autoscale-cpu') ?? before?.cpuPercent)),
    ...present('memoryPercent', unlessZero(flags.integer('autoscale-memory') ?? before?.memoryPercent)),
    ...present('query', query),
    ...present('scaleUpCooldownMs', flags.durationMs('autoscale-up-cooldown') ?? before?.scaleUpCooldownMs),
    ...present('scaleDownCooldownMs', flags.durationMs('autoscale-down-cooldown') ?? before?.scaleDownCooldownMs),
    ...present('tolerancePercent', flags.integer('autoscale-tolerance') ?? before?.tolerancePercent),
    ...present('periodMs', flags.durationMs('autoscale-period') ?? before?.periodMs),
  };
}

function changeQuery(before: AutoscaleQuery | undefined, flags: FlagReader): AutoscaleQuery | undefined {
  const query = flags.text('autoscale-query') ?? before?.query ?? '';
  const targetPerReplica = flags.parse('autoscale-query-target', parseTarget) ?? before?.targetPerReplica;
  if (query === '') {
    if (flags.text('autoscale-query-target') === undefined) return undefined;
    throw new CliError('usage', '--autoscale-query-target requires a query. Add --autoscale-query.');
  }
  if (targetPerReplica !== undefined) return { query, targetPerReplica };
  throw new CliError('usage', '--autoscale-query requires a target value per replica. Add --autoscale-query-target.');
}

function parseTarget(text: string): Parsed<number> {
  return /^\d*\.?\d+$/.test(text) && Number(text) > 0 ? value(Number(text)) : problem('a number greater than 0');
}

/** Zero takes a target back. */
function unlessZero(percent: number | undefined): number | undefined {
  return percent === 0 ? undefined : percent;
}
