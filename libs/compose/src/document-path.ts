import type { Parsed } from './values/parsed.ts';
import type { SpecProblem } from '@skep/objects';

/** A path within a document: ['ports', 0, 'target']. */
export type DocumentPath = readonly (string | number)[];

/** A problem at a path in a document. */
export interface PathProblem {
  readonly path: DocumentPath;
  readonly text: string;
}

/** The text of a problem with a value. `expected` completes the sentence "Expected …". */
export function invalidValue(given: string | number, expected: string): string {
  return `${given === '' ? 'missing value' : `invalid value "${given}"`}. Expected ${expected}.`;
}

/** Formats a path as ports[0].target. */
export function formatPath(path: DocumentPath): string {
  return path
    .map((part, index) => (typeof part === 'number' ? `[${part}]` : `${index > 0 ? '.' : ''}${part}`))
    .join('');
}

/** The YAML path of each part of a service spec that has another name there. The longest matching prefix counts. */
export const STATIC_ORIGINS: Readonly<Record<string, DocumentPath>> = {
  'annotations.name': ['name'],
  'annotations.labels': ['deploy', 'labels'],
  'task.container.image': ['image'],
  'task.container.command': ['entrypoint'],
  'task.container.args': ['command'],
  'task.container.env': ['environment'],
  'task.container.labels': ['labels'],
  'task.container.hostname': ['hostname'],
  'task.container.dir': ['working_dir'],
  'task.container.user': ['user'],
  'task.container.groups': ['group_add'],
  'task.container.stopSignal': ['stop_signal'],
  'task.container.stopGracePeriodMs': ['stop_grace_period'],
  'task.container.health': ['healthcheck'],
  'task.container.health.test': ['healthcheck', 'test'],
  'task.container.health.retries': ['healthcheck', 'retries'],
  'task.container.mounts': ['volumes'],
  'task.container.files.secrets': ['secrets'],
  'task.container.files.configs': ['configs'],
  'task.container.hosts': ['extra_hosts'],
  'task.container.dns.nameservers': ['dns'],
  'task.container.dns.search': ['dns_search'],
  'task.container.dns.options': ['dns_opt'],
  'task.container.capabilityAdd': ['cap_add'],
  'task.container.capabilityDrop': ['cap_drop'],
  'task.container.sysctls': ['sysctls'],
  'task.container.ulimits': ['ulimits'],
  'task.container.oomScoreAdj': ['oom_score_adj'],
  'task.container.shmSizeBytes': ['shm_size'],
  'task.container.privileged': ['privileged'],
  'task.container.isolation.hostPid': ['pid'],
  'task.container.isolation.hostIpc': ['ipc'],
  'task.container.isolation.runtime': ['runtime'],
  'task.container.devices': ['devices'],
  'task.container.devices.cgroupRules': ['device_cgroup_rules'],
  'task.container.security': ['security_opt'],
  'task.logDriver': ['logging', 'driver'],
  'task.logDriver.options': ['logging', 'options'],
  'task.resources.swapBytes': ['memswap_limit'],
  'task.resources.swappiness': ['mem_swappiness'],
  'task.resources.limits': ['deploy', 'resources', 'limits'],
  'task.resources.limits.nanoCpus': ['deploy', 'resources', 'limits', 'cpus'],
  'task.resources.limits.memoryBytes': ['deploy', 'resources', 'limits', 'memory'],
  'task.resources.limits.pids': ['deploy', 'resources', 'limits', 'pids'],
  'task.resources.reservations': ['deploy', 'resources', 'reservations'],
  'task.resources.reservations.nanoCpus': ['deploy', 'resources', 'reservations', 'cpus'],
  'task.resources.reservations.memoryBytes': ['deploy', 'resources', 'reservations', 'memory'],
  'task.resources.reservations.generic': ['deploy', 'resources', 'reservations', 'generic_resources'],
  'disruption.maxUnavailable': ['deploy', 'disruption', 'max_unavailable'],
  'task.fenceAfterMs': ['deploy', 'fence_after'],
  rebalance: ['deploy', 'rebalance'],
  runOnce: ['x-run-once'],
  onNodeDown: ['deploy', 'on_node_down'],
  'task.restart': ['deploy', 'restart_policy'],
  'task.restart.maxAttempts': ['deploy', 'restart_policy', 'max_attempts'],
  'task.placement.constraints': ['deploy', 'placement', 'constraints'],
  'task.placement.preferences': ['deploy', 'placement', 'preferences'],
  'task.placement.affinities': ['deploy', 'placement', 'affinities'],
  'task.placement.priority': ['deploy', 'placement', 'priority'],
  'task.placement.maxReplicasPerNode': ['deploy', 'placement', 'max_replicas_per_node'],
  'task.networks': ['networks'],
  'mode.replicas': ['deploy', 'replicas'],
  'mode.totalCompletions': ['deploy', 'replicas'],
  'mode.maxConcurrent': ['deploy', 'max_concurrent'],
  schedule: ['schedule'],
  'schedule.cron': ['schedule', 'cron'],
  'schedule.timeZone': ['schedule', 'time_zone'],
  'schedule.history.succeeded': ['schedule', 'history', 'succeeded'],
  'schedule.history.failed': ['schedule', 'history', 'failed'],
  'task.restart.condition': ['deploy', 'restart_policy', 'condition'],
  update: ['deploy', 'update_config'],
  'update.parallelism': ['deploy', 'update_config', 'parallelism'],
  'update.maxFailureRatio': ['deploy', 'update_config', 'max_failure_ratio'],
  'update.maxErrorRatio': ['deploy', 'update_config', 'max_error_ratio'],
  rollback: ['deploy', 'rollback_config'],
  'rollback.parallelism': ['deploy', 'rollback_config', 'parallelism'],
  'rollback.maxFailureRatio': ['deploy', 'rollback_config', 'max_failure_ratio'],
  endpoint: ['deploy', 'endpoint_mode'],
  autoscale: ['deploy', 'autoscale'],
  'autoscale.minReplicas': ['deploy', 'autoscale', 'min'],
  'autoscale.maxReplicas': ['deploy', 'autoscale', 'max'],
  'autoscale.cpuPercent': ['deploy', 'autoscale', 'cpu'],
  'autoscale.memoryPercent': ['deploy', 'autoscale', 'memory'],
  'autoscale.query': ['deploy', 'autoscale', 'query'],
  'autoscale.query.targetPerReplica': ['deploy', 'autoscale', 'query_target'],
  'autoscale.scaleUpCooldownMs': ['deploy', 'autoscale', 'up_cooldown'],
  'autoscale.scaleDownCooldownMs': ['deploy', 'autoscale', 'down_cooldown'],
  'autoscale.tolerancePercent': ['deploy', 'autoscale', 'tolerance'],
  'autoscale.periodMs': ['deploy', 'autoscale', 'period'],
  'endpoint.sessionAffinity': ['deploy', 'session_affinity'],
  'endpoint.weightLabel': ['deploy', 'weight_label'],
  'endpoint.canaryPercent': ['deploy', 'canary_percent'],
  'endpoint.ports': ['ports'],
};

/** Collects problems while a document is converted to a spec, and maps spec paths back to the document. */
export class DocumentTrace {
  readonly problems: PathProblem[] = [];
  private readonly origins = new Map<string, DocumentPath>(Object.entries(STATIC_ORIGINS));

  /** Records that an item of the spec, such as `endpoint.ports[2]`, comes from `path` in the document. */
  setOrigin(specPath: string, path: DocumentPath): void {
    this.origins.set(specPath, path);
  }

  /** The parsed value; a fallback, and a problem noted, when there is none. */
  accept<T>(path: DocumentPath, given: string | number, parsed: Parsed<T>, fallback: T): T {
    if (parsed.kind === 'value') return parsed.value;
    this.add(path, invalidValue(given, parsed.expected));
    return fallback;
  }

  add(path: DocumentPath, text: string): void {
    this.problems.push({ path, text });
  }

  /** Notes what is wrong with the spec as a whole, at the places that it came from. */
  addSpecProblem(problem: SpecProblem): void {
    this.add(this.originOf(problem.path), invalidValue(problem.given, problem.expected));
  }

  private originOf(specPath: string): DocumentPath {
    for (let prefix = specPath; prefix !== ''; prefix = prefix.replace(/(^|\.)[^.[]*$|\[\d+\]$/, '')) {
      const origin = this.origins.get(prefix);
      if (origin !== undefined) return origin;
    }
    return [];
  }
}
