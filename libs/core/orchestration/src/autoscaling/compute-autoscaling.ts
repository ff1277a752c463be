import type { AutoscaleOutcome, AutoscaleStatus, Service, Task } from '@skep/contracts';
import { durationText, resolveAutoscale, type ResolvedAutoscale } from '@skep/objects';
import { type Change, updateOf } from '@skep/store';
import { withSpec } from '../updates/service-versions.ts';
import {
  type AutoscaleMemory,
  freshMemory,
  RATE_WINDOW_MS,
  replicasWithinRate,
  settledReplicas,
  withReplicas,
  withoutFutureTimes,
  withRecommendation,
} from './cooldown.ts';
import { type QueryAnswer, type Verdict, verdictsOf } from './measure.ts';
import { groupReplicas, replicasOf, type UsageSample } from './replica-usage.ts';

/** The load measurements of one service. */
export interface AutoscaleSamples {
  readonly usageOf: (taskId: string) => UsageSample | undefined;
  /** Absent if the service has no query, or the query has no result yet. */
  readonly query?: QueryAnswer;
}

/** How many replicas there should be, and why. */
interface AutoscaleDecision {
  readonly outcome: AutoscaleOutcome;
  readonly replicas: number;
  /** A human-readable explanation, without a final full stop. */
  readonly reason: string;
}

/** The result of one evaluation of an autoscaled service. */
export interface AutoscalePlan {
  readonly changes: readonly Change[];
  /** Absent when the service is not autoscaled. */
  readonly decision?: AutoscaleDecision;
  /** The state to pass to the next evaluation. */
  readonly memory?: AutoscaleMemory;
}

/** The minimum interval between writes of an outcome that does not scale. Each write stores the whole service. */
const OUTCOME_PERIOD_MS = 10_000;
/** The minimum interval between writes when only the figures in the reason have changed. */
const FIGURES_PERIOD_MS = 5 * 60 * 1000;

/**
 * Evaluates an autoscaled service. Call it once per period. It changes only the replica count in the spec, which
 * creates no service version and does not end an update.
 */
export function computeAutoscaling(
  service: Service,
  tasks: readonly Task[],
  samples: AutoscaleSamples,
  at: { readonly nowMs: number; readonly memory: AutoscaleMemory | undefined },
): AutoscalePlan {
  const config = resolveAutoscale(service.spec.autoscale);
  if (config === undefined || service.spec.mode.kind !== 'replicated') return { changes: [] };
  const current = replicasOf(service);
  const known = withoutFutureTimes(memoryFor(service, current, at), at.nowMs);
  const groups = groupReplicas(tasks, samples.usageOf, { nowMs: at.nowMs, periodMs: config.periodMs });
  const verdicts = verdictsOf(config, groups, samples.query, current);
  const recommended = recommend(verdicts, current);
  const memory = withRecommendation(known, { atMs: at.nowMs, replicas: recommended.replicas }, config);
  const decision = decide(config, current, recommended, memory);
  const after = withDecision(service, decision, at.nowMs);
  return {
    changes: after === undefined ? [] : [updateOf('service', after)],
    decision,
    memory: withReplicas(memory, decision.replicas, at.nowMs),
  };
}

/**
 * Returns the memory for this evaluation. A replica count set by someone else is recorded as a recommendation, so that
 * it is not reverted before a cooldown has passed.
 */
function memoryFor(
  service: Service,
  current: number,
  { nowMs, memory }: { readonly nowMs: number; readonly memory: AutoscaleMemory | undefined },
): AutoscaleMemory {
  if (memory !== undefined && memory.replicas === current) return memory;
  const fresh = freshMemory(current, nowMs);
  if (memory !== undefined) {
    const recommendation = { atMs: nowMs, replicas: current };
    return {
      ...memory,
      replicas: current,
      highest: [...memory.highest.filter(({ replicas }) => replicas > current), recommendation],
      lowest: [...memory.lowest.filter(({ replicas }) => replicas < current), recommendation],
    };
  }
  // A recent scale-up by the previous leader still counts towards the rate limit.
  const last = service.autoscaleStatus?.lastChange;
  if (last === undefined || last.atMs <= nowMs - RATE_WINDOW_MS || last.toReplicas <= last.fromReplicas) return fresh;
  return { ...fresh, additions: [{ atMs: last.atMs, added: last.toReplicas - last.fromReplicas }] };
}

interface Recommended {
  readonly replicas: number;
  /** The count is held because a metric that might need more replicas is unknown. */
  readonly isHeld: boolean;
  readonly text: string;
}

/** The largest count that any target needs. While a metric is unknown, it is never below the current count. */
function recommend(verdicts: readonly Verdict[], current: number): Recommended {
  const known = verdicts.flatMap((verdict) => (verdict.kind === 'measured' ? [verdict.replicas] : []));
  const largest = known.length === 0 ? undefined : Math.max(...known);
  const isUnknown = known.length < verdicts.length;
  const isHeld = isUnknown && (largest === undefined || largest <= current);
  const text = verdicts.map((verdict) => verdict.text).join(', ');
  return { replicas: isHeld || largest === undefined ? current : largest, isHeld, text };
}

function decide(
  config: ResolvedAutoscale,
  current: number,
  recommended: Recommended,
  memory: AutoscaleMemory,
): AutoscaleDecision {
  const { minReplicas: min, maxReplicas: max } = config;
  if (current < min || current > max) {
    const replicas = current < min ? min : max;
    const bound = current < min ? `the minimum is ${min}` : `the maximum is ${max}`;
    return {
      outcome: current < min ? 'scaled-up' : 'scaled-down',
      replicas,
      reason: `${bound}, but the service had ${current}`,
    };
  }
  const settled = settledReplicas(memory, current);
  const allowed = replicasWithinRate(memory, current);
  const replicas = Math.min(max, Math.max(min, Math.min(settled, allowed)));
  const { text } = recommended;
  if (replicas === current) return stay(config, current, recommended, { isLimited: settled > allowed });
  const needs = `${text}: ${countText(recommended.replicas)} needed`;
  if (replicas < current) return { outcome: 'scaled-down', replicas, reason: needs };
  const limit = replicas === allowed && replicas < Math.min(settled, max) ? `, rate-limited to ${allowed}` : '';
  return { outcome: 'scaled-up', replicas, reason: `${needs}${limit}` };
}

/** The decision to keep the current count, with its reason. */
function stay(
  config: ResolvedAutoscale,
  current: number,
  { replicas: wanted, isHeld, text }: Recommended,
  { isLimited }: { readonly isLimited: boolean },
): AutoscaleDecision {
  const decision = (outcome: AutoscaleOutcome, reason: string): AutoscaleDecision => {
    return { outcome, replicas: current, reason };
  };
  if (isHeld) return decision('unmeasured', text);
  if (wanted === current) return decision('steady', `${text}: ${countText(current)} needed`);
  const needs = `${text}: ${countText(wanted)} needed`;
  if (wanted > current && current === config.maxReplicas) {
    return decision('at-maximum', `${needs}, the maximum is ${current}`);
  }
  if (wanted < current && current === config.minReplicas) {
    return decision('at-minimum', `${needs}, the minimum is ${current}`);
  }
  if (isLimited) return decision('cooling-down', `${needs}, but the scale-up limit for the last 15s was reached`);
  const cooldownMs = wanted > current ? config.scaleUpCooldownMs : config.scaleDownCooldownMs;
  return decision('cooling-down', `${needs}, waiting for the cooldown of ${durationText(cooldownMs)}`);
}

function countText(replicas: number): string {
  return replicas === 1 ? '1 replica is' : `${replicas} replicas are`;
}

/** The service with the decision applied. Undefined if nothing needs to be written. */
function withDecision(service: Service, decision: AutoscaleDecision, nowMs: number): Service | undefined {
  const { outcome, replicas, reason } = decision;
  const from = replicasOf(service);
  const before = service.autoscaleStatus;
  if (replicas === from) {
    if (!isWorthWriting(before, decision, nowMs)) return undefined;
    return { ...service, autoscaleStatus: { ...before, outcome, reason, decidedAtMs: nowMs } };
  }
  const spec = { ...service.spec, mode: { kind: 'replicated', replicas } as const };
  const lastChange = { fromReplicas: from, toReplicas: replicas, atMs: nowMs, reason };
  return {
    ...withSpec(service, spec, { now: nowMs }),
    autoscaleStatus: { outcome, reason, decidedAtMs: nowMs, lastChange },
  };
}

function isWorthWriting(before: AutoscaleStatus | undefined, decision: AutoscaleDecision, nowMs: number): boolean {
  if (before === undefined) return true;
  const ageMs = nowMs - before.decidedAtMs;
  if (before.outcome !== decision.outcome) return ageMs >= OUTCOME_PERIOD_MS;
  return before.reason !== decision.reason && ageMs >= FIGURES_PERIOD_MS;
}
