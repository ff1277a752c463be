import type { Task } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** Whether the task is stranded, and its node is back. The orchestrator has yet to decide whether it goes on. */
export function hasReturned(view: StoreView, { stranded, desiredState, nodeId }: Task): boolean {
  if (stranded !== true || desiredState !== 'running') return false;
  return (view.get('node', nodeId)?.status.state ?? 'down') !== 'down';
}
