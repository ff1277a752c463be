import type { Task } from '@skep/contracts';
import { NODE_ID_LABEL, DEFAULT_STOP_GRACE_PERIOD_MS, resolveStopGracePeriodMs, TASK_ID_LABEL } from '@skep/objects';
import type { ContainerEngine, ContainerInspection, Logger } from '@skep/ports';
import type { NetworkAgent } from '../network/model/network-agent.ts';
import type { TaskFiles } from '../tasks/files/task-files.ts';
import type { VolumeMounts } from '../volumes/cluster-volumes/volume-mounts.ts';

export interface ClearMachineDependencies {
  readonly engine: ContainerEngine;
  readonly network: Pick<NetworkAgent, 'removeAll'>;
  readonly files: Pick<TaskFiles, 'removeAll'>;
  readonly volumes: Pick<VolumeMounts, 'removeAll'>;
  /** The node's last assignments, which give each task's stop grace period. */
  readonly tasks: readonly Task[];
  readonly logger: Logger;
}

/**
 * Cleans up after the machine has left its cluster. Stops and removes the tasks' containers, then their secrets and
 * configs, the network setup and the mounts of cluster volumes. Named volumes, images and whatever Skep did not create
 * stay. Idempotent. If a container cannot be removed, the others still are, and then it rejects.
 */
export async function clearMachine(
  parts: ClearMachineDependencies,
  nodeId: string,
  signal: AbortSignal,
): Promise<void> {
  const { engine, network, files, volumes, tasks, logger } = parts;
  const graces = new Map(tasks.map((task) => [task.id, resolveStopGracePeriodMs(task.spec)]));
  const remove = async ({ id, labels }: ContainerInspection): Promise<void> => {
    const graceMs = graces.get(labels[TASK_ID_LABEL] ?? '') ?? DEFAULT_STOP_GRACE_PERIOD_MS;
    await engine.stopContainer(id, graceMs, signal);
    await engine.removeContainer(id, signal);
  };
  const containers = await engine.listContainers({ name: NODE_ID_LABEL, value: nodeId }, signal);
  const outcomes = await Promise.allSettled(containers.map(remove));
  const failed = outcomes.find((outcome) => outcome.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
  files.removeAll();
  await network.removeAll(signal);
  await volumes.removeAll(signal);
  logger.info('machine-cleared', { nodeId, containers: containers.length });
}
