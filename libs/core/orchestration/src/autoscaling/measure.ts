import type { AutoscaleQuery, Task } from '@skep/contracts';
import { autoscaleBase, type ResolvedAutoscale } from '@skep/objects';
import type { ReplicaGroups, UsageSample } from './replica-usage.ts';

/** The result of a metrics query. */
export type QueryAnswer =
  | { readonly kind: 'value'; readonly value: number }
  /** `reason` completes a sentence after the word "because". */
  | { readonly kind: 'failed'; readonly reason: string };

/** The replica count that one autoscaling target needs. */
export type Verdict =
  /** `text` describes the measured value and the target. */
  | { readonly kind: 'measured'; readonly replicas: number; readonly text: string }
  | { readonly kind: 'unmeasured'; readonly text: string };

/** The tolerance for floating-point error when ratios are compared or rounded up. */
const ROUNDING = 1e-9;

/** The current replica count, and how far a metric may be from its target without causing a change. */
interface Tolerance {
  readonly current: number;
  readonly tolerancePercent: number;
}

type Amount = 'nanoCpus' | 'memoryBytes';

const NAMES: Readonly<Record<Amount, string>> = { nanoCpus: 'CPU', memoryBytes: 'memory' };

/** One verdict for each target of the service. */
export function verdictsOf(
  config: ResolvedAutoscale,
  groups: ReplicaGroups,
  answer: QueryAnswer | undefined,
  current: number,
): readonly Verdict[] {
  const tolerance = { current, tolerancePercent: config.tolerancePercent };
  const verdicts: Verdict[] = [];
  if (config.cpuPercent !== undefined) verdicts.push(verdictOnUse(groups, 'nanoCpus', config.cpuPercent, tolerance));
  if (config.memoryPercent !== undefined)
    verdicts.push(verdictOnUse(groups, 'memoryBytes', config.memoryPercent, tolerance));
  if (config.query !== undefined) verdicts.push(verdictOnQuery(config.query, answer, tolerance));
  return verdicts;
}

/**
 * Follows the Kubernetes autoscaler (replica_calculator.go). Unready replicas are ignored, except that they and
 * unmeasured replicas count as idle when scaling up. Scaling down is stricter here: Kubernetes counts unmeasured
 * replicas as busy, while this does not scale down at all until every running replica is measured.
 */
function verdictOnUse(groups: ReplicaGroups, amount: Amount, targetPercent: number, tolerance: Tolerance): Verdict {
  const name = NAMES[amount];
  const measured = groups.measured.filter(({ task }) => baseOf(task, amount) > 0);
  const unmeasured = groups.missing.length + groups.measured.length - measured.length;
  const all = measured.length + unmeasured;
  const share = shareOf(measured, amount);
  if (measured.length === 0 || share === undefined) {
    const text = all === 0 ? 'no replica has run long enough' : `none of ${all} running replicas was measured`;
    return { kind: 'unmeasured', text: `${name} is unknown because ${text}` };
  }
  const text = `${name} is at ${percentText(share)} with a target of ${targetPercent}%`;
  const ratio = (share * 100) / targetPercent;
  const idle = ratio > 1 ? unmeasured + groups.unready.length : 0;
  if (ratio < 1 && unmeasured > 0 && !isWithinTolerance(ratio, tolerance)) {
    return { kind: 'unmeasured', text: `${text}, but ${unmeasured} of ${all} running replicas were not measured` };
  }
  const count = measured.length + idle;
  const cautious = (ratio * measured.length) / count;
  const isTurned = ratio > 1 && cautious < 1;
  if (isTurned || isWithinTolerance(cautious, tolerance))
    return { kind: 'measured', replicas: tolerance.current, text };
  const replicas = ceiling(cautious * count);
  // While replicas are still starting, the result must not point the other way, such as fewer replicas under overload.
  const isContrary = cautious > 1 ? replicas < tolerance.current : replicas > tolerance.current;
  return { kind: 'measured', replicas: isContrary ? tolerance.current : replicas, text };
}

function verdictOnQuery(query: AutoscaleQuery, answer: QueryAnswer | undefined, tolerance: Tolerance): Verdict {
  if (answer === undefined) {
    return { kind: 'unmeasured', text: 'the query value is unknown because there is no result yet' };
  }
  if (answer.kind === 'failed')
    return { kind: 'unmeasured', text: `the query value is unknown because ${answer.reason}` };
  const { targetPerReplica } = query;
  const text =
    `the query value is ${numberText(answer.value)} with a target of ` + `${numberText(targetPerReplica)} per replica`;
  const isSteady = isWithinTolerance(answer.value / (targetPerReplica * tolerance.current), tolerance);
  return { kind: 'measured', replicas: isSteady ? tolerance.current : ceiling(answer.value / targetPerReplica), text };
}

function isWithinTolerance(ratio: number, { tolerancePercent }: Tolerance): boolean {
  return Math.abs(ratio - 1) <= tolerancePercent / 100 + ROUNDING;
}

function shareOf(measured: readonly { task: Task; usage: UsageSample }[], amount: Amount): number | undefined {
  let used = 0;
  let base = 0;
  for (const { task, usage } of measured) {
    used += usage[amount];
    base += baseOf(task, amount);
  }
  return base === 0 ? undefined : used / base;
}

/** The amount that counts as 100%. It comes from the task's own spec, because replicas differ during an update. */
function baseOf(task: Task, amount: Amount): number {
  return autoscaleBase(task.spec.resources, amount);
}

function ceiling(replicas: number): number {
  return Math.max(0, Math.ceil(replicas - ROUNDING));
}

function percentText(share: number): string {
  return `${Math.round(share * 100)}%`;
}

/** At most three decimals, without trailing zeros. */
function numberText(value: number): string {
  return String(Number(value.toFixed(3)));
}
