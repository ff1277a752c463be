import type { AutoscaleOutcome, AutoscaleStatus, Service, Task } from '@skep/contracts';
import { type ResolvedAutoscale, resolveAutoscale } from '@skep/objects';
import type { Change } from '@skep/store';
import { durationText } from '../duration-text.ts';
import { withSpec } from '../service-versions.ts';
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

/** What is known of the load of one service. */
export interface AutoscaleSamples {
  readonly usageOf: (taskId: string) => UsageSample | undefined;
  /** Absent: the service has no query, or it was not answered yet. */
  readonly query?: QueryAnswer;
}

/** How many replicas there should be, and why. */
export interface AutoscaleDecision {
  readonly outcome: AutoscaleOutcome;
  readonly replicas: number;
  /** For people, without a full stop. */
  readonly reason: string;
}

/** What is to be done for one autoscaled service. */
export interface AutoscalePlan {
  readonly changes: readonly Change[];
  /** Absent when the service is not autoscaled. */
  readonly decision?: AutoscaleDecision;
  /** For the next look at it. */
  readonly memory?: AutoscaleMemory;
}

/** An outcome that changes nothing is written at most this often: a service is written whole. */
const OUTCOME_PERIOD_MS = 10_000;
/** Figures of an outcome that stays are written anew this often. */
const FIGURES_PERIOD_MS = 5 * 60 * 1000;

/**
 * One look at an autoscaled service, to be taken once in its period. Changes nothing of the spec but the number of
 * replicas, which makes no version and ends no update.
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
  const known = withoutFutureTimes(recall(service, current, at), at.nowMs);
  const groups = groupReplicas(tasks, samples.usageOf, { nowMs: at.nowMs, periodMs: config.periodMs });
  const verdicts = verdictsOf(config, groups, samples.query, current);
  const wished = wishOf(verdicts, current);
  const memory = withRecommendation(known, { atMs: at.nowMs, replicas: wished.replicas }, config);
  const decision = decide(config, current, wished, memory);
  const after = withDecision(service, decision, at.nowMs);
  return {
    changes: after === undefined ? [] : [changeOf(service, after)],
    decision,
    memory: withReplicas(memory, decision.replicas, at.nowMs),
  };
}

/** Another's change of the number counts as a wish: it is not taken back before a cooldown is over. */
function recall(
  service: Service,
  current: number,
  { nowMs, memory }: { readonly nowMs: number; readonly memory: AutoscaleMemory | undefined },
): AutoscaleMemory {
  if (memory !== undefined && memory.replicas === current) return memory;
  const fresh = freshMemory(current, nowMs);
  if (memory !== undefined) {
    const wish = { atMs: nowMs, replicas: current };
    return {
      ...memory,
      replicas: current,
      highest: [...memory.highest.filter(({ replicas }) => replicas > current), wish],
      lowest: [...memory.lowest.filter(({ replicas }) => replicas < current), wish],
    };
  }
  // What another leader has added lately still counts for the rate.
  const last = service.autoscaleStatus?.lastChange;
  if (last === undefined || last.atMs <= nowMs - RATE_WINDOW_MS || last.toReplicas <= last.fromReplicas) return fresh;
  return { ...fresh, additions: [{ atMs: last.atMs, added: last.toReplicas - last.fromReplicas }] };
}

interface Wished {
  readonly replicas: number;
  /** A target that might have asked for more is unknown. */
  readonly isHeld: boolean;
  readonly text: string;
}

/** The largest number that a target asks for; never fewer than there are while one of them is unknown. */
function wishOf(verdicts: readonly Verdict[], current: number): Wished {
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
  wished: Wished,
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
  const { text } = wished;
  if (replicas === current) return stay(config, current, wished, { isLimited: settled > allowed });
  const needs = `${text}: ${countText(wished.replicas)} needed`;
  if (replicas < current) return { outcome: 'scaled-down', replicas, reason: needs };
  const limit = replicas === allowed && replicas < Math.min(settled, max) ? `, rate-limited to ${allowed}` : '';
  return { outcome: 'scaled-up', replicas, reason: `${needs}${limit}` };
}

/** Why nothing changes. */
function stay(
  config: ResolvedAutoscale,
  current: number,
  { replicas: wanted, isHeld, text }: Wished,
  { isLimited }: { readonly isLimited: boolean },
): AutoscaleDecision {
  const said = (outcome: AutoscaleOutcome, reason: string): AutoscaleDecision => {
    return { outcome, replicas: current, reason };
  };
  if (isHeld) return said('unmeasured', text);
  if (wanted === current) return said('steady', `${text}: ${countText(current)} needed`);
  const needs = `${text}: ${countText(wanted)} needed`;
  if (wanted > current && current === config.maxReplicas) {
    return said('at-maximum', `${needs}, the maximum is ${current}`);
  }
  if (wanted < current && current === config.minReplicas) {
    return said('at-minimum', `${needs}, the minimum is ${current}`);
  }
  if (isLimited) return said('cooling-down', `${needs}, but the scale-up limit for the last 15s was reached`);
  const cooldownMs = wanted > current ? config.scaleUpCooldownMs : config.scaleDownCooldownMs;
  return said('cooling-down', `${needs}, waiting for the cooldown of ${durationText(cooldownMs)}`);
}

function countText(replicas: number): string {
  return replicas === 1 ? '1 replica is' : `${replicas} replicas are`;
}

/** The service with the decision; undefined when there is nothing worth writing. */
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

function changeOf(before: Service, after: Service): Change {
  return {
    preconditions: [{ kind: 'service', id: before.id, versionIndex: before.meta.versionIndex }],
    actions: [{ action: 'update', kind: 'service', object: after }],
  };
}
