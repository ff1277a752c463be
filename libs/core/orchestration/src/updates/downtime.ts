import type { Mount, Route, Service, Task } from '@skep/contracts';
import {
  hasHostPorts,
  isLocalVolume,
  resolveReplicas,
  resolveUpdateConfig,
  routesOf,
  writesAlone,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { stoppedMigrationWarning } from '../dependencies/migrations.ts';
import { OverlapRoom } from './overlap-room.ts';
import { updatedTasks } from './rolled-out.ts';
import { isUp, ServiceContext } from '../task-condition.ts';

/**
 * Warns if writing `after` stops a running migration, or all tasks behind its routes at once. `view` is from before the
 * write.
 */
export function downtimeWarning(view: StoreView, after: Service): string | undefined {
  const before = view.get('service', after.id);
  if (before === undefined || before.specVersion === after.specVersion) return undefined;
  const ofMigration = stoppedMigrationWarning(view, before);
  if (ofMigration !== undefined) return ofMigration;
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
  const obstacle = overlapObstacle(view, after, running);
  if (order === 'start-first' && obstacle === undefined) return undefined;

  const tasks = count === 1 ? 'its only task' : `all ${count} tasks`;
  const remedy = slotCount > 1 ? setting(kind, 'parallelism', '1') : remedyForOne(kind, obstacle ?? overlapRisk(after));
  const down = [...places].join(', ');
  return `This ${kind} stops ${tasks} first, so ${down} will be down until a new one is ready. ${remedy}`;
}

/** The routes that need a running task. Redirects do not, because the proxy answers them itself. */
function servedRoutesOf({ spec }: Service): readonly Route[] {
  return routesOf(spec).filter(({ redirectTo }) => redirectTo === undefined);
}

/** Why the updater would stop the old tasks first, whatever the order. */
function overlapObstacle(view: StoreView, service: Service, running: readonly Task[]): string | undefined {
  // OverlapRoom reads no time and creates no task, so the context gets placeholders for both.
  const room = new OverlapRoom(new ServiceContext(view, service, 0, () => ''));
  const canOverlap = (task: Task): boolean =>
    room.canOverlap({ slot: { nodeId: task.slot === 0 ? task.nodeId : '' }, outdated: [task] });
  if (running.some(canOverlap)) return undefined;
  if (writesAlone(service)) return overlapRisk(service);
  return hasHostPorts(service.spec) ? 'both tasks would need the same host port' : 'no node can run a second task';
}

/** Why two tasks at once may do harm. */
function overlapRisk({ spec: { task } }: Service): string | undefined {
  const isWritten = (mount: Mount): boolean =>
    !mount.readOnly && (isLocalVolume(mount) || mount.type === 'bind' || mount.type === 'cluster');
  const written = task.container.mounts.find(isWritten);
  if (written !== undefined) return `two tasks would write to ${written.target}`;
  return task.fenceAfterMs === undefined ? undefined : 'a fenced service must not run twice';
}

function remedyForOne(kind: string, objection: string | undefined): string {
  if (objection === undefined) return setting(kind, 'order', 'start-first');
  return `Starting the new task first is no remedy, because ${objection}.`;
}

function setting(kind: string, key: string, value: string): string {
  return `To avoid that, set "${kind}_config: { ${key}: ${value} }" under "deploy", or --${kind}-${key} ${value}.`;
}
