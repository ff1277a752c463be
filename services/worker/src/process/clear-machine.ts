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
  /** What the worker last held, for how long each task may take to stop. */
  readonly tasks: readonly Task[];
  readonly logger: Logger;
}

/**
 * Removes from this machine what a worker has made for a node that is no more: its tasks' containers, each with its
 * stop grace period, then their secrets and configs, everything of the data plane, and the mounts of cluster volumes.
 * Named volumes and images stay, as do all things of others. Idempotent; rejects with the first thing that could not be
 * removed, after the other containers are gone.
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
