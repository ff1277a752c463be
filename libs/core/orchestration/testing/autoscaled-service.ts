import type { AutoscaleConfig, AutoscaleStatus, Service, Task } from '@skep/contracts';
import { aService, anId, aTask } from '@skep/objects/testing';
import { type AutoscalePlan, computeAutoscaling } from '../src/autoscaling/compute-autoscaling.ts';
import type { AutoscaleMemory } from '../src/autoscaling/cooldown.ts';
import type { QueryAnswer } from '../src/autoscaling/measure.ts';

export const NOW = 1_000_000;
export const PERIOD_MS = 10_000;
const CORE = 1_000_000_000;

export const config = (more: Partial<AutoscaleConfig> = {}): AutoscaleConfig => ({
  minReplicas: 1,
  maxReplicas: 10,
  cpuPercent: 50,
  ...more,
});

export function autoscaled(replicas: number, autoscale: AutoscaleConfig = config(), status?: AutoscaleStatus): Service {
  const service = aService({
    spec: {
      mode: { kind: 'replicated', replicas },
      task: { resources: { reservations: { nanoCpus: CORE, memoryBytes: 1_000, pids: 0 } } },
    },
  });
  return {
    ...service,
    spec: { ...service.spec, autoscale },
    ...(status === undefined ? {} : { autoscaleStatus: status }),
  };
}

type Replica = {
  readonly cpu?: number;
  readonly memory?: number;
  readonly state?: 'running' | 'starting';
  readonly ageMs?: number;
};

function tasksOf(service: Service, replicas: readonly Replica[], nowMs: number): readonly Task[] {
  return replicas.map(({ state = 'running', ageMs = 600_000 }, index) => {
    const status = { state, ...(state === 'running' ? { runningSinceMs: nowMs - ageMs } : {}) };
    return aTask({ id: anId(`t${index}`), slot: index + 1, status, spec: service.spec.task });
  });
}

export interface Given {
  readonly service: Service;
  /** CPU in percent of the reservation; absent for a replica that was not measured. */
  readonly replicas: readonly Replica[];
  readonly query?: QueryAnswer;
  readonly memory?: AutoscaleMemory;
  readonly nowMs?: number;
}

export function evaluate({ service, replicas, query, memory, nowMs = NOW }: Given): AutoscalePlan {
  const usages = new Map(
    replicas.flatMap(({ cpu, memory: memoryPercent }, index) => {
      if (cpu === undefined && memoryPercent === undefined) return [];
      const usage = {
        nanoCpus: (CORE * (cpu ?? 0)) / 100,
        memoryBytes: (memoryPercent ?? 0) * 10,
        receivedAtMs: nowMs,
      };
      return [[anId(`t${index}`), usage] as const];
    }),
  );
  const samples = { usageOf: (taskId: string) => usages.get(taskId), ...(query === undefined ? {} : { query }) };
  return computeAutoscaling(service, tasksOf(service, replicas, nowMs), samples, { nowMs, memory });
}

/** The service as the plan leaves it. */
export function after(service: Service, plan: AutoscalePlan): Service {
  const action = plan.changes[0]?.actions[0];
  return action?.action === 'update' && action.kind === 'service' ? action.object : service;
}

export const all = (count: number, cpu: number): Replica[] => Array.from({ length: count }, () => ({ cpu }));
export const DOWN_AT_ONCE = { scaleDownCooldownMs: 0 };
