import { NODE_ID_LABEL, DEFAULT_STOP_GRACE_PERIOD_MS, TASK_ID_LABEL } from '@skep/objects';
import type { ContainerEngine, ContainerInspection, Logger } from '@skep/ports';
import type { OutputCapture } from '../monitoring/logs/output-shipper.ts';
import type { NetworkAgent } from '../network/model/network-agent.ts';

export interface OrphanSweepDependencies {
  readonly engine: ContainerEngine;
  readonly network: NetworkAgent;
  readonly outputs?: OutputCapture | undefined;
  readonly logger: Logger;
  readonly nodeId: string;
  /** Checked again just before each removal, because assignments keep changing. */
  readonly isAssigned: (taskId: string) => boolean;
}

/**
 * Removes containers that this node's worker made for tasks it no longer has: left by a crash in between, or by an
 * assignment that was taken away while the worker was down. Containers of anyone else are not even looked at. May only
 * be called once the managers have sent this node's assignments.
 */
export async function sweepOrphans(parts: OrphanSweepDependencies, signal: AbortSignal): Promise<void> {
  const { engine, nodeId } = parts;
  const ours = await engine.listContainers({ name: NODE_ID_LABEL, value: nodeId }, signal);
  await Promise.all(ours.map((container) => removeIfOrphan(parts, container, signal)));
}

async function removeIfOrphan(
  parts: OrphanSweepDependencies,
  container: ContainerInspection,
  signal: AbortSignal,
): Promise<void> {
  const { engine, network, logger, isAssigned } = parts;
  const taskId = container.labels[TASK_ID_LABEL] ?? '';
  if (isAssigned(taskId)) return;
  logger.info('orphan-removed', { taskId, containerId: container.id, name: container.name });
  await engine.stopContainer(container.id, DEFAULT_STOP_GRACE_PERIOD_MS, signal);
  network.taskStopped(taskId);
  await parts.outputs?.beforeRemove(taskId, container);
  await engine.removeContainer(container.id, signal);
}
