import type { Service } from '@skep/contracts';
import { formatDuration, resolveAutoscale } from '@skep/objects';
import { describeAge } from '../formatting/age.ts';

/** A service's autoscaling settings and latest decisions. */
export function describeAutoscaling(
  { spec, autoscaleStatus: status }: Service,
  nowMs: number,
): readonly (readonly [string, string | undefined])[] {
  const config = resolveAutoscale(spec.autoscale);
  if (config === undefined) return [];
  const { query } = config;
  const targets = [
    config.cpuPercent === undefined ? '' : `CPU at ${config.cpuPercent}%`,
    config.memoryPercent === undefined ? '' : `memory at ${config.memoryPercent}%`,
    query === undefined ? '' : `${query.targetPerReplica} per replica of ${query.query}`,
  ].filter((target) => target !== '');
  const up = formatDuration(config.scaleUpCooldownMs);
  const down = formatDuration(config.scaleDownCooldownMs);
  const change = status?.lastChange;
  return [
    ['Autoscaling', `${config.minReplicas} to ${config.maxReplicas} replicas, ${targets.join(', ')}`],
    [
      'Autoscale timing',
      `every ${formatDuration(config.periodMs)}, up after ${up}, down after ${down}, ` +
        `${config.tolerancePercent}% tolerance`,
    ],
    [
      'Autoscale state',
      status === undefined
        ? undefined
        : `${status.outcome}: ${status.reason} (${describeAge(status.decidedAtMs, nowMs)})`,
    ],
    [
      'Last scaled',
      change === undefined
        ? undefined
        : `from ${change.fromReplicas} to ${change.toReplicas} ${describeAge(change.atMs, nowMs)}: ${change.reason}`,
    ],
  ];
}

/** The suffix of the replica count in `service ls`. */
export function autoscaleMark({ spec }: Service): string {
  const config = resolveAutoscale(spec.autoscale);
  return config === undefined ? '' : ` (auto ${config.minReplicas}-${config.maxReplicas})`;
}

/** Why an autoscaled service has the number of replicas that it has, in one sentence; undefined when it is not one. */
export function whyReplicas({ spec, autoscaleStatus }: Service, nowMs: number): string | undefined {
  if (spec.autoscale === undefined || spec.mode.kind !== 'replicated') return undefined;
  const begin = `${spec.annotations.name} (${spec.mode.replicas ?? 1} replicas)`;
  if (autoscaleStatus === undefined) return `${begin}: the autoscaler has not made a decision yet.`;
  const { outcome, reason, decidedAtMs } = autoscaleStatus;
  return `${begin}: ${outcome} ${describeAge(decidedAtMs, nowMs)}: ${reason}.`;
}

/** For `events`: what the autoscaler has just done; empty when the change was another one. */
export function scalingOf({ meta, autoscaleStatus: status }: Service): string {
  const change = status?.lastChange;
  if (change === undefined || change.atMs !== status?.decidedAtMs) return '';
  if (Math.abs(meta.updatedAtMs - change.atMs) > SAME_MOMENT_MS) return '';
  return ` scaled from ${change.fromReplicas} to ${change.toReplicas}: ${change.reason}`;
}

/** From a decision to its commit. */
const SAME_MOMENT_MS = 1_000;
