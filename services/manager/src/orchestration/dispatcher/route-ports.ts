import type { RoutePorts, Task, TaskStatus } from '@skep/contracts';
import { deepEqual, routesOf } from '@skep/objects';
import { type StoreView, waitsForPorts } from '@skep/store';

const NOT_PROBED: RoutePorts = { open: [], closed: [], listeners: [], lost: [] };
/** Limits on what a node can make the managers store. */
const PORTS_MAX = 2_000;
const LISTENERS_MAX = 16;
const LISTENER_LENGTH_MAX = 64;

/** The ports to store with a reported status. */
export function computeRoutePorts(
  view: StoreView,
  task: Task,
  status: TaskStatus,
  nowMs: number,
): RoutePorts | undefined {
  const { routePorts: stored } = task.status;
  const { routePorts: reported } = status;
  if (reported === undefined) return stored ?? (awaitsProbe(view, task, status) ? NOT_PROBED : undefined);
  const before = stored ?? NOT_PROBED;
  const open = reported.open.slice(0, PORTS_MAX);
  const closed = reported.closed.slice(0, PORTS_MAX);
  const changedAtMs = deepEqual(open, before.open) ? before.changedAtMs : nowMs;
  const hasOpened = waitsForPorts(view) && open.some((port) => !before.open.includes(port));
  return {
    open,
    closed,
    listeners: reported.listeners.slice(0, LISTENERS_MAX).map((text) => text.slice(0, LISTENER_LENGTH_MAX)),
    lost: closed.filter((port) => before.open.includes(port) || before.lost.includes(port)),
    ...(changedAtMs === undefined ? {} : { changedAtMs }),
    ...((hasOpened || before.awaitsProxies === true) && { awaitsProxies: true }),
  };
}

/**
 * Whether a routed task has just started, and so gets no request before its first probe. One that ran before its
 * worker's upgrade keeps getting them.
 */
function awaitsProbe(view: StoreView, task: Task, { state }: TaskStatus): boolean {
  if (state !== 'running' || task.status.state === 'running' || !waitsForPorts(view)) return false;
  const service = view.get('service', task.serviceId);
  return service !== undefined && routesOf(service.spec).length > 0;
}
