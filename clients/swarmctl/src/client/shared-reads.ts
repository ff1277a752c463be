import { deepEqual } from '@skep/objects';
import type { Connection } from './connection.ts';
import { READ } from './listing.ts';

type Control = Connection['control'];

/** For looking up a command's arguments: each service is read once, however many steps ask for it. */
export function withSharedReads(control: Control): Control {
  const asked = new Map<string, ReturnType<Control['getService']>>();
  return {
    ...control,
    getService: (request, options) => {
      const answer = asked.get(request.reference) ?? control.getService(request, options);
      asked.set(request.reference, answer);
      return answer;
    },
  };
}

/**
 * Starts to list the tasks of services whose names have yet to be resolved. Most turn out to be right as given, and
 * the returned client then has the first page without another round trip.
 */
export function withTasksReadAhead(control: Control, services: readonly string[]): Control {
  const guess = { services, nodes: [], desiredStates: [], pageSize: 0, pageToken: '' };
  const unused = [control.listTasks(guess, READ)];
  // Its failure matters only to whoever takes it.
  void Promise.allSettled(unused);
  return {
    ...control,
    listTasks: (request, options) =>
      (deepEqual(request, guess) ? unused.pop() : undefined) ?? control.listTasks(request, options),
  };
}
