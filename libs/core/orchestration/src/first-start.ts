import { isTerminal } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';

/**
 * Whether an event is only the progress of a slot's first task towards running. The orchestrator rarely has to act on
 * these, and a large new service causes thousands, so the caller may batch them. Any other task event may be one that
 * the service is waiting for.
 */
export function isStepOfFirstStart(event: ChangeEvent, view: StoreView): boolean {
  if (event.kind !== 'task' || event.action === 'removed') return false;
  const { desiredState, status, replacesTaskId, relocation, serviceId } = event.object;
  if (desiredState !== 'running' || isTerminal(status.state) || replacesTaskId !== '' || relocation !== undefined) {
    return false;
  }
  if (event.action === 'updated' && event.previous.desiredState !== desiredState) return false;
  const service = view.get('service', serviceId);
  // An update waits for tasks to run before it continues, so it needs every event promptly.
  const updateState = service?.updateStatus?.state ?? 'completed';
  return service !== undefined && (updateState === 'completed' || updateState === 'rollback-completed');
}
