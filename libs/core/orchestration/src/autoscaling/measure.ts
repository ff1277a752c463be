import type { AutoscaleQuery, Task } from '@skep/contracts';
import { autoscaleBase, type ResolvedAutoscale } from '@skep/objects';
import type { ReplicaGroups, UsageSample } from './replica-usage.ts';

/** What a query came to. */
export type QueryAnswer =
  | { readonly kind: 'value'; readonly value: number }
  /** Why there is no number, to follow the word "because". */
  | { readonly kind: 'failed'; readonly reason: string };

/** What one target says of the number of replicas. */
export type Verdict =
  /** `text`: what was measured, and what was aimed at. */
  | { readonly kind: 'measured'; readonly replicas: number; readonly text: string }
  | { readonly kind: 'unmeasured'; readonly text: string };

/** Shares are quotients: of two that are the same on paper, one may come out larger by this. */
const ROUNDING = 1e-9;

/** How far from the target a measure may be without asking for anything. */
interface Aim {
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
  const aim = { current, tolerancePercent: config.tolerancePercent };
  const verdicts: Verdict[] = [];
  if (config.cpuPercent !== undefined) verdicts.push(verdictOnUse(groups, 'nanoCpus', config.cpuPercent, aim));
  if (config.memoryPercent !== undefined) verdicts.push(verdictOnUse(groups, 'memoryBytes', config.memoryPercent, aim));
  if (config.query !== undefined) verdicts.push(verdictOnQuery(config.query, answer, aim));
  return verdicts;
}

/**
 * As the Kubernetes autoscaler decides (replica_calculator.go): replicas that are not ready yet are left out, and count
 * as idle when more would be added, as do those that were not measured. Stricter than there, where these count as busy
 * otherwise: while one is not measured nothing is taken away.
 */
function verdictOnUse(groups: ReplicaGroups, amount: Amount, targetPercent: number, aim: Aim): Verdict {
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
  if (ratio < 1 && unmeasured > 0 && !isWithinTolerance(ratio, aim)) {
    return { kind: 'unmeasured', text: `${text}, but ${unmeasured} of ${all} running replicas were not measured` };
  }
  const count = measured.length + idle;
  const cautious = (ratio * measured.length) / count;
  const isTurned = ratio > 1 && cautious < 1;
  if (isTurned || isWithinTolerance(cautious, aim)) return { kind: 'measured', replicas: aim.current, text };
  const replicas = ceiling(cautious * count);
  // With replicas that are only just coming, more load than wanted must not come out as fewer of them.
  const isContrary = cautious > 1 ? replicas < aim.current : replicas > aim.current;
  return { kind: 'measured', replicas: isContrary ? aim.current : replicas, text };
}

function verdictOnQuery(query: AutoscaleQuery, answer: QueryAnswer | undefined, aim: Aim): Verdict {
  if (answer === undefined) {
    return { kind: 'unmeasured', text: 'the query value is unknown because there is no result yet' };
  }
  if (answer.kind === 'failed')
    return { kind: 'unmeasured', text: `the query value is unknown because ${answer.reason}` };
  const { targetPerReplica } = query;
  const text =
    `the query value is ${numberText(answer.value)} with a target of ` + `${numberText(targetPerReplica)} per replica`;
  const isSteady = isWithinTolerance(answer.value / (targetPerReplica * aim.current), aim);
  return { kind: 'measured', replicas: isSteady ? aim.current : ceiling(answer.value / targetPerReplica), text };
}

function isWithinTolerance(ratio: number, { tolerancePercent }: Aim): boolean {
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

/** Of its own spec: in the midst of an update replicas differ. */
function baseOf(task: Task, amount: Amount): number {
  return autoscaleBase(task.spec.resources, amount);
}

function ceiling(replicas: number): number {
  return Math.max(0, Math.ceil(replicas - ROUNDING));
}

function percentText(share: number): string {
  return `${Math.round(share * 100)}%`;
}

/** At most three digits behind the point, and none that say nothing. */
function numberText(value: number): string {
  return String(Number(value.toFixed(3)));
}
