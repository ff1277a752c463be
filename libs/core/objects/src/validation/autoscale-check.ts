import type { AutoscaleConfig, ResourceRequirements, ServiceSpec } from '@skep/contracts';
import type { ProblemList } from './spec-problem.ts';

/** More replicas of one service are a slip of the finger: a cluster this large is planned as several services. */
export const REPLICAS_MAX = 100_000;

/** As in Kubernetes, where an autoscaler always keeps one replica to be measured. */
const DEFAULT_AUTOSCALE_MIN_REPLICAS = 1;
/** Kubernetes: horizontal-pod-autoscaler-downscale-stabilization. Load that goes often comes back. */
const DEFAULT_SCALE_DOWN_COOLDOWN_MS = 5 * 60 * 1000;
/** Kubernetes: load that comes is answered at once. */
const DEFAULT_SCALE_UP_COOLDOWN_MS = 0;
/** Kubernetes: horizontal-pod-autoscaler-tolerance of 0.1. */
const DEFAULT_AUTOSCALE_TOLERANCE_PERCENT = 10;
/** Between the 15 s of Kubernetes' controller and what its metrics server can give. */
const DEFAULT_AUTOSCALE_PERIOD_MS = 10_000;
/** Measuring more often than once a second costs more than it tells. */
const AUTOSCALE_PERIOD_MS_BOUNDS = { low: 1_000, high: 60_000 } as const;
/** Kubernetes: stabilizationWindowSeconds of at most one hour. Bounds what a leader remembers of one service. */
const AUTOSCALE_COOLDOWN_MS_MAX = 60 * 60 * 1000;
/** Ten times what was reserved is as far as an average says anything. */
const TARGET_PERCENT_MAX = 1_000;
/** As much as fits into a URL that every server takes. */
const PROMETHEUS_QUERY_LENGTH_MAX = 2_048;

/** An autoscaler's settings with every default written out. */
export interface ResolvedAutoscale extends AutoscaleConfig {
  readonly minReplicas: number;
  readonly scaleUpCooldownMs: number;
  readonly scaleDownCooldownMs: number;
  readonly tolerancePercent: number;
  readonly periodMs: number;
}

export function resolveAutoscale(config: AutoscaleConfig): ResolvedAutoscale;
export function resolveAutoscale(config: AutoscaleConfig | undefined): ResolvedAutoscale | undefined;
export function resolveAutoscale(config: AutoscaleConfig | undefined): ResolvedAutoscale | undefined {
  if (config === undefined) return undefined;
  return {
    ...config,
    minReplicas: config.minReplicas ?? DEFAULT_AUTOSCALE_MIN_REPLICAS,
    scaleUpCooldownMs: config.scaleUpCooldownMs ?? DEFAULT_SCALE_UP_COOLDOWN_MS,
    scaleDownCooldownMs: config.scaleDownCooldownMs ?? DEFAULT_SCALE_DOWN_COOLDOWN_MS,
    tolerancePercent: config.tolerancePercent ?? DEFAULT_AUTOSCALE_TOLERANCE_PERCENT,
    periodMs: config.periodMs ?? DEFAULT_AUTOSCALE_PERIOD_MS,
  };
}

/** What percentages of use are of: the reservation, else the limit; 0 when a task has neither. */
export function autoscaleBase(resources: ResourceRequirements | undefined, amount: 'nanoCpus' | 'memoryBytes'): number {
  const reserved = resources?.reservations?.[amount] ?? 0;
  return reserved > 0 ? reserved : (resources?.limits?.[amount] ?? 0);
}

/** What is wrong with a service's autoscaling on its own. */
export function checkAutoscale(list: ProblemList, spec: ServiceSpec): void {
  const { autoscale: given, mode } = spec;
  if (given === undefined) return;
  if (mode.kind !== 'replicated') {
    list.add('autoscale', mode.kind, 'a replicated service, because only those can be autoscaled');
    return;
  }
  const config = resolveAutoscale(given);
  list.integer('autoscale.minReplicas', config.minReplicas, { low: 1, high: REPLICAS_MAX });
  list.integer('autoscale.maxReplicas', config.maxReplicas, { low: 1, high: REPLICAS_MAX });
  const wanted = `at least autoscale.minReplicas (${config.minReplicas})`;
  const isRange = config.maxReplicas < 1 || config.maxReplicas >= config.minReplicas;
  list.check(isRange, 'autoscale.maxReplicas', config.maxReplicas, wanted);
  checkTargets(list, spec, config);
  list.integer('autoscale.tolerancePercent', config.tolerancePercent, { low: 0, high: 100 });
  list.integer('autoscale.periodMs', config.periodMs, AUTOSCALE_PERIOD_MS_BOUNDS);
  const cooldown = { low: 0, high: AUTOSCALE_COOLDOWN_MS_MAX };
  list.integer('autoscale.scaleUpCooldownMs', config.scaleUpCooldownMs, cooldown);
  list.integer('autoscale.scaleDownCooldownMs', config.scaleDownCooldownMs, cooldown);
}

function checkTargets(list: ProblemList, spec: ServiceSpec, config: ResolvedAutoscale): void {
  const { cpuPercent, memoryPercent, query } = config;
  if (cpuPercent === undefined && memoryPercent === undefined && query === undefined) {
    list.add('autoscale', '', 'a target: autoscale.cpuPercent, autoscale.memoryPercent or autoscale.query');
  }
  const bounds = { low: 1, high: TARGET_PERCENT_MAX };
  const { resources } = spec.task;
  if (cpuPercent !== undefined) {
    list.integer('autoscale.cpuPercent', cpuPercent, bounds);
    const hasBase = autoscaleBase(resources, 'nanoCpus') > 0;
    list.check(
      hasBase,
      'autoscale.cpuPercent',
      cpuPercent,
      'a CPU reservation or limit for this percentage to refer to',
    );
  }
  if (memoryPercent !== undefined) {
    list.integer('autoscale.memoryPercent', memoryPercent, bounds);
    const hasBase = autoscaleBase(resources, 'memoryBytes') > 0;
    const base = 'a memory reservation or limit for this percentage to refer to';
    list.check(hasBase, 'autoscale.memoryPercent', memoryPercent, base);
  }
  if (query === undefined) return;
  const { length } = query.query.trim();
  const isQuery = length > 0 && query.query.length <= PROMETHEUS_QUERY_LENGTH_MAX;
  const text = `a PromQL query of at most ${PROMETHEUS_QUERY_LENGTH_MAX} characters`;
  list.check(isQuery, 'autoscale.query.query', query.query, text);
  const target = query.targetPerReplica;
  list.check(
    Number.isFinite(target) && target > 0,
    'autoscale.query.targetPerReplica',
    target,
    'a number greater than 0',
  );
}
