import type { RestartPolicy, ServiceMode, ServiceSpec, TaskSpec } from '@skep/contracts';
import { resolveAutoscale } from '../validation/autoscale-check.ts';
import {
  DEFAULT_JOB_RESTART_CONDITION,
  DEFAULT_REPLICAS,
  DEFAULT_TOTAL_COMPLETIONS,
  isJob,
  resolveDependencies,
  resolveEndpointMode,
  resolvePort,
  resolveRestartPolicy,
  resolveStopGracePeriodMs,
  resolveUpdateConfig,
} from './defaults.ts';
import { emptyPlacement } from './empty-specs.ts';
import { withDefaultTag } from '../images/image-reference.ts';
import { resolveJobSchedule } from '../services/job-schedule.ts';

/**
 * The spec with every default written out, so that what is stored keeps its meaning should a default ever change.
 * Applying it twice changes nothing more. It repairs nothing: validate first.
 */
export function normaliseServiceSpec(spec: ServiceSpec): ServiceSpec {
  const dependencies = resolveDependencies(spec);
  return {
    // What has no default stays as it is.
    ...spec,
    annotations: spec.annotations,
    task: { ...normaliseTaskSpec(spec.task), restart: normaliseRestart(spec) },
    mode: normaliseMode(spec),
    // The tasks of a job are never updated: a new spec is for the next run.
    ...(isJob(spec.mode)
      ? {}
      : { update: resolveUpdateConfig(spec.update), rollback: resolveUpdateConfig(spec.rollback) }),
    ...(spec.schedule === undefined ? {} : { schedule: resolveJobSchedule(spec.schedule) }),
    endpoint: {
      ...spec.endpoint,
      mode: resolveEndpointMode(spec),
      ports: (spec.endpoint?.ports ?? []).map(resolvePort),
    },
    ...(spec.autoscale === undefined ? {} : { autoscale: resolveAutoscale(spec.autoscale) }),
    ...(dependencies.length === 0 ? {} : { dependsOn: { services: dependencies } }),
  };
}

/** See normaliseServiceSpec. Networks stay as they are: only the manager knows the default network. */
export function normaliseTaskSpec(spec: TaskSpec): TaskSpec {
  return {
    ...spec,
    container: {
      ...spec.container,
      image: withDefaultTag(spec.container.image),
      stopGracePeriodMs: resolveStopGracePeriodMs(spec),
    },
    restart: resolveRestartPolicy(spec),
    placement: spec.placement ?? emptyPlacement(),
  };
}

function normaliseRestart({ task, mode, runOnce }: ServiceSpec): RestartPolicy {
  const policy = resolveRestartPolicy(task);
  if (task.restart?.condition !== undefined) return policy;
  if (isJob(mode)) return { ...policy, condition: DEFAULT_JOB_RESTART_CONDITION };
  return runOnce === true ? { ...policy, condition: 'none' } : policy;
}

function normaliseMode({ mode, autoscale }: ServiceSpec): ServiceMode {
  switch (mode.kind) {
    case 'replicated':
      return {
        kind: 'replicated',
        replicas: mode.replicas ?? resolveAutoscale(autoscale)?.minReplicas ?? DEFAULT_REPLICAS,
      };
    case 'replicated-job':
      // An unset `maxConcurrent` is stored as 0, so that it keeps following the number of completions.
      return {
        kind: 'replicated-job',
        totalCompletions: mode.totalCompletions ?? DEFAULT_TOTAL_COMPLETIONS,
        maxConcurrent: mode.maxConcurrent ?? 0,
      };
    case 'global':
    case 'global-job':
      return mode;
  }
}
