import type { Service } from '@skep/contracts';
import { deepEqual, isTerminal } from '@skep/objects';
import type { ChangeEvent } from '@skep/store';

/** New objects need allocations, removed and ended ones free them, and a changed spec may do either. */
export function affectsAllocation(event: ChangeEvent): boolean {
  // What becomes of a task between its addresses and its end gives it none, and frees none.
  if (event.kind === 'task') return event.action !== 'updated' || hasEnded(event);
  if (event.kind === 'volume' || event.kind === 'image' || event.kind === 'pin') return false;
  if (event.kind === 'user' || event.kind === 'audit' || event.kind === 'session') return false;
  // A service may be waiting for the port of a container that stops.
  if (event.kind === 'container') {
    const before = event.action === 'updated' ? event.previous : event.object;
    return before.state === 'running' && before.spec.ports.length > 0;
  }
  // Routes that went may leave room for a network that waits.
  if (event.kind === 'node') return event.action !== 'updated' || routesChanged(event);
  if (event.kind === 'service' && event.action === 'updated') return allocationChanged(event.object, event.previous);
  return true;
}

function hasEnded({ object, previous }: Extract<ChangeEvent, { kind: 'task'; action: 'updated' }>): boolean {
  return isTerminal(object.status.state) && !isTerminal(previous.status.state);
}

function routesChanged(event: Extract<ChangeEvent, { kind: 'node'; action: 'updated' }>): boolean {
  const { object: after, previous: before } = event;
  return after.meshIndex !== before.meshIndex || !deepEqual(after.description?.routes, before.description?.routes);
}

/** Most changes of a service are about its containers, and looking at everything for each of them would be dear. */
function allocationChanged(after: Service, before: Service): boolean {
  return !(
    deepEqual(after.endpoint, before.endpoint) &&
    deepEqual(after.spec.endpoint, before.spec.endpoint) &&
    deepEqual(after.spec.task.networks, before.spec.task.networks)
  );
}
