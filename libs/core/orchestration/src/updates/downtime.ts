import type { Mount, Route, Service, Task } from '@skep/contracts';
import { hasHostPorts, isLocalVolume, resolveReplicas, resolveUpdateConfig, routesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { stoppedMigrationWarning, stopsRun } from '../dependencies/migrations.ts';
import { OverlapRoom } from './overlap-room.ts';
import { updatedTasks } from './rolled-out.ts';
import { isUp, ServiceContext } from '../task-condition.ts';

const ROOM_REMEDY = 'To avoid that, make room for a second task on some node, and use the order start-first.';

/**
 * Warns if writing `after` stops work that runs once, or all tasks behind its routes at once although the user can
 * avoid that. `view` is from before the write.
 */
export function downtimeWarning(view: StoreView, after: Service): string | undefined {
  const before = view.get('service', after.id);
  if (before === undefined || before.specVersion === after.specVersion) return undefined;
  const ofMigration = stoppedMigrationWarning(view, before);
  if (ofMigration !== undefined) return ofMigration;
  if (stopsRun(view, after)) {
    return 'Its run is in progress, and is stopped. Check for work that is half done.';
  }
  const hosts = new Set(servedRoutesOf(after).map(({ host }) => host));
  const places = new Set(servedRoutesOf(before).flatMap(({ host, path }) => (hosts.has(host) ? host + path : [])));
  if (places.size === 0 || view.cluster()?.proxy?.enabled !== true) return undefined;
  const running = view.tasksOfService(after.id).filter((task) => isUp(view, task));
  const count = Math.min(running.length, resolveReplicas(after.spec.mode) ?? Infinity);
  if (count === 0 || updatedTasks(view, after).length > 0) return undefined;

  const kind = after.updateStatus?.state === 'rollback-started' ? 'rollback' : 'update';
  const { order, parallelism, canary } = resolveUpdateConfig(after.spec[kind]);
  const atOnce = Math.min(parallelism || Infinity, (kind === 'update' && canary) || Infinity);
  // Slots without a running task take their turn first.
  const slotCount = resolveReplicas(after.spec.mode) ?? count;
  if (atOnce < slotCount) return undefined;
  const overlaps = canOverlap(view, after, running);
  if (order === 'start-first' && overlaps) return undefined;
  if (slotCount <= 1 && mustRunAlone(after)) return undefined;

  const tasks = count === 1 ? 'its only task' : `all ${count} tasks`;
  const forOne = overlaps ? setting(kind, 'order', 'start-first') : ROOM_REMEDY;
  const remedy = slotCount > 1 ? setting(kind, 'parallelism', '1') : forOne;
  const down = [...places].join(', ');
  return `This ${kind} stops ${tasks} first, so ${down} will be down until a new one is ready. ${remedy}`;
}

/** The routes that need a running task. Redirects do not, because the proxy answers them itself. */
function servedRoutesOf({ spec }: Service): readonly Route[] {
  return routesOf(spec).filter(({ redirectTo }) => redirectTo === undefined);
}

/** Whether the updater could start a new task beside an old one. */
function canOverlap(view: StoreView, service: Service, running: readonly Task[]): boolean {
  // OverlapRoom reads no time and creates no task, so the context gets placeholders for both.
  const room = new OverlapRoom(new ServiceContext(view, service, 0, () => ''));
  return running.some((task) =>
    room.canOverlap({ slot: { nodeId: task.slot === 0 ? task.nodeId : '' }, outdated: [task] }),
  );
}

/** Two tasks at once would need the same port, or may do harm. Then a gap is part of every update. */
function mustRunAlone({ spec }: Service): boolean {
  const isWritten = (mount: Mount): boolean =>
    !mount.readOnly && (isLocalVolume(mount) || mount.type === 'bind' || mount.type === 'cluster');
  return hasHostPorts(spec) || spec.task.fenceAfterMs !== undefined || spec.task.container.mounts.some(isWritten);
}

function setting(kind: string, key: string, value: string): string {
  return `To avoid that, set "${kind}_config: { ${key}: ${value} }" under "deploy", or --${kind}-${key} ${value}.`;
}
