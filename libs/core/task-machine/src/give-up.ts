import type { Task } from '@skep/contracts';
import { remoteHostDataOf } from '@skep/objects';

/** Long enough for what a node waits for after its own start: its networks, secrets and registry credentials. */
const PREPARE_PATIENCE_MS = 30_000;
/** A task whose data is elsewhere must soon try that node again. */
const AWAY_PATIENCE_MS = 5_000;

/**
 * Whether a node that has failed to prepare a task for `failingMs` should reject it, so that another node gets it.
 * A task without a slot belongs to its node. One with a cluster volume waits for the storage system, on any node.
 */
export function shouldGiveUp(task: Task, failingMs: number): boolean {
  const { slot, spec } = task;
  const canMove = slot > 0 && !spec.container.mounts.some(({ type }) => type === 'cluster');
  return canMove && failingMs >= (remoteHostDataOf(task) ? AWAY_PATIENCE_MS : PREPARE_PATIENCE_MS);
}
