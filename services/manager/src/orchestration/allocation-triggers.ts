import type { Service } from '@skep/contracts';
import { deepEqual, isTerminal } from '@skep/objects';
import { type ChangeEvent, followKinds } from '@skep/store';

/** New objects need allocations, removed and ended ones free them, and a changed spec may do either. */
export const affectsAllocation = followKinds<boolean>(
  {
    // A task needs no addresses and frees none between its creation and its end.
    task: (event) => event.action !== 'updated' || hasEnded(event),
    // A service may be waiting for the port of a container that stops.
    container: (event) => {
      const before = event.action === 'updated' ? event.previous : event.object;
      return before.state === 'running' && before.spec.ports.length > 0;
    },
    // A removed route may leave room for a network that waits.
    node: (event) => event.action !== 'updated' || routesChanged(event),
    service: (event) => event.action !== 'updated' || allocationChanged(event.object, event.previous),
    network: () => true,
    cluster: () => true,
  },
  false,
);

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
