import type { RestartPolicy, ServiceSpec, TaskSpec, UpdateConfig } from '@skep/contracts';
import { checkAutoscale, REPLICAS_MAX } from './autoscale-check.ts';
import { checkBackupPolicies } from '../backups/backup-policy.ts';
import { checkContainer } from './container-check.ts';
import { checkDependencies } from './dependencies-check.ts';
import { checkEndpoint } from './endpoint-check.ts';
import { TAKE_PORTS_LABEL } from '../nodes/node-ports.ts';
import { REACH_STARTING_LABEL } from '../networks/reach-starting.ts';
import { checkNodeLoss } from '../nodes/node-loss.ts';
import { checkServiceRebalance } from '../cluster/rebalance.ts';
import { checkPlacement } from './placement-check.ts';
import { checkPredefinedNetwork } from '../networks/predefined-network.ts';
import { checkJob } from './job-check.ts';
import { checkResources } from './resources-check.ts';
import { checkRoutes } from './route-check.ts';
import { checkLogDriver } from './security-check.ts';
import { ProblemList, type SpecProblem } from './spec-problem.ts';
import { checkAliases, checkLabels, checkName } from './text-check.ts';
import { checkUpgradePolicy, UPGRADE_LABELS } from '../services/upgrade-policy.ts';
import { SHARE_VOLUMES_LABEL } from '../volumes/volume-sharing.ts';

const COUNT_MAX = 0xffff_ffff;

/**
 * Everything that is wrong with a spec on its own; empty when nothing is. What needs the rest of the cluster (name
 * taken, port taken, network unknown) is the Control API's and the allocator's to say.
 */
export function validateServiceSpec(spec: ServiceSpec): readonly SpecProblem[] {
  const list = new ProblemList();
  checkName(list, 'annotations.name', spec.annotations.name);
  checkLabels(list, 'annotations.labels', spec.annotations.labels);
  const { isIncluded, restoresOnFailure } = UPGRADE_LABELS;
  for (const label of [TAKE_PORTS_LABEL, REACH_STARTING_LABEL, SHARE_VOLUMES_LABEL, isIncluded, restoresOnFailure]) {
    const given = spec.annotations.labels[label] ?? 'false';
    const expected = `"true" or "false" as the value of ${label}`;
    list.check(given === 'true' || given === 'false', 'annotations.labels', given, expected);
  }
  checkUpgradePolicy(list, spec);
  checkTask(list, spec.task);
  checkPredefinedNetwork(list, spec);
  if (spec.mode.kind === 'replicated' && spec.mode.replicas !== undefined) {
    list.integer('mode.replicas', spec.mode.replicas, { low: 0, high: REPLICAS_MAX });
  }
  checkJob(list, spec);
  checkAutoscale(list, spec);
  checkUpdateConfig(list, 'update', spec.update);
  checkUpdateConfig(list, 'rollback', spec.rollback);
  if (spec.rollback?.failureAction === 'rollback') {
    list.add('rollback.failureAction', 'rollback', 'pause or continue, because a rollback cannot be rolled back');
  }
  const rollbackCanary = spec.rollback?.canary ?? 0;
  list.check(rollbackCanary === 0, 'rollback.canary', rollbackCanary, '0, because a rollback has no canary phase');
  if (spec.rollback?.maxErrorRatio !== undefined) {
    list.add('rollback.maxErrorRatio', spec.rollback.maxErrorRatio, 'none, because answers never fail a rollback');
  }
  checkDependencies(list, spec.annotations.name, spec.dependsOn);
  if (spec.disruption?.maxUnavailable !== undefined) {
    list.integer('disruption.maxUnavailable', spec.disruption.maxUnavailable, { low: 0, high: REPLICAS_MAX });
  }
  checkNodeLoss(list, spec);
  checkServiceRebalance(list, spec);
  checkBackupPolicies(list, spec);
  checkRoutes(list, spec);
  if (spec.endpoint !== undefined) checkEndpoint(list, spec, spec.endpoint);
  return list.problems;
}

function checkTask(list: ProblemList, task: TaskSpec): void {
  checkContainer(list, task.container);
  checkResources(list, 'task.resources', task.resources);
  checkLogDriver(list, 'task.logDriver', task.logDriver);
  checkRestart(list, task.restart);
  checkPlacement(list, task.placement);
  const targets = new Set<string>();
  task.networks.forEach((network, index) => {
    const path = `task.networks[${index}]`;
    list.check(network.target !== '', `${path}.target`, network.target, 'a network name or ID');
    list.check(!targets.has(network.target), `${path}.target`, network.target, 'each network only once');
    targets.add(network.target);
    checkAliases(list, `${path}.aliases`, network.aliases);
  });
  list.integer('task.forceUpdate', task.forceUpdate, { low: 0, high: Number.MAX_SAFE_INTEGER });
}

function checkRestart(list: ProblemList, restart: RestartPolicy | undefined): void {
  if (restart === undefined) return;
  list.durationMs('task.restart.delayMs', restart.delayMs);
  list.durationMs('task.restart.windowMs', restart.windowMs);
  list.integer('task.restart.maxAttempts', restart.maxAttempts, { low: 0, high: COUNT_MAX });
}

function checkUpdateConfig(list: ProblemList, path: string, config: UpdateConfig | undefined): void {
  if (config === undefined) return;
  if (config.parallelism !== undefined) {
    list.integer(`${path}.parallelism`, config.parallelism, { low: 0, high: COUNT_MAX });
  }
  list.durationMs(`${path}.delayMs`, config.delayMs);
  list.durationMs(`${path}.monitorMs`, config.monitorMs);
  list.durationMs(`${path}.progressDeadlineMs`, config.progressDeadlineMs);
  if (config.canary !== undefined) list.integer(`${path}.canary`, config.canary, { low: 0, high: REPLICAS_MAX });
  for (const key of ['maxFailureRatio', 'maxErrorRatio'] as const) {
    const ratio = config[key] ?? 0;
    list.check(ratio >= 0 && ratio <= 1, `${path}.${key}`, ratio, 'a ratio from 0 to 1');
  }
}
