// Which tasks leave a node before it reboots. The moves themselves are those of a gradual drain: see stepMoves.
import type { Mount, Service, Task } from '@skep/contracts';
import { isLocalVolume, resolveNodeDownPolicy, resolveUpdateConfig, runsOnce } from '@skep/objects';

export const EVACUATED = 'its node is about to reboot';

/**
 * Why a task must not be replaced while it still runs, however much room other nodes have. Undefined if it may be. Such
 * a task runs until its machine shuts down. `services` are all those of the cluster.
 *
 * The client waits for the tasks for which this gives no reason, so it must depend only on what a client can read.
 */
export function whyNotEvacuated(service: Service, task: Task, services: readonly Service[]): string | undefined {
  const { spec } = service;
  if (spec.mode.kind === 'global') return 'it is global, and runs on no other node';
  if (spec.mode.kind !== 'replicated' || runsOnce(service, services)) return 'it runs to completion';
  const { action, delayMs } = resolveNodeDownPolicy(spec);
  if (action === 'keep' || delayMs > 0) return 'its --on-node-down policy makes it wait for this node';
  const gap = 'so its replacement starts only after it has stopped';
  if (task.spec.fenceAfterMs !== undefined) return `it is fenced, ${gap}`;
  const { mounts } = task.spec.container;
  const clusterMount = mounts.find(({ type }) => type === 'cluster');
  if (clusterMount !== undefined) return `it uses the cluster volume "${clusterMount.source}", ${gap}`;
  if (resolveUpdateConfig(spec.update).order === 'start-first') return undefined;
  const written = mounts.find(mayBeSharedForWriting);
  return written && `it writes to "${written.source}" and its update order is stop-first, ${gap}`;
}

/** A path or a named volume can be a network file system, which a task on another node would write to as well. */
function mayBeSharedForWriting(mount: Mount): boolean {
  return !mount.readOnly && (mount.type === 'bind' || isLocalVolume(mount));
}
