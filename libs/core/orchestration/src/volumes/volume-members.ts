// The replicas that a move, backup or restore stops, and whether they are healthy again.
import type { Service, Task } from '@skep/contracts';
import { isJob, isTerminal, isUnrepeatable, localVolumesOf, pinningOf, resolveUpdateConfig } from '@skep/objects';
import { bindingHostDataOf, servicesMounting, VolumeNeeds } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { closedPortsOf, servingSinceMs } from '../serving.ts';
import { compareNewestFirst, isUp } from '../task-condition.ts';
import type { Timeline } from '../time-repair/timeline.ts';
import { changedAtMs } from '../verdicts/census.ts';
import { describeExit } from '../verdicts/find-wait.ts';
import { judgeService } from '../verdicts/judge-service.ts';
import { pinsOf } from './pinned-volumes.ts';
import { hasCompleted, hasFailed } from '../dependencies/completion.ts';
import { isAwaitedToComplete } from '../dependencies/migrations.ts';

/** A replica that has ended this often, over this time, is broken. One or two exits may be a slow dependency. */
const EXITS_MAX = 3;
const EXITS_PERIOD_MS = 30_000;
/** When a replica that is not starting counts as broken. One that is, like a recovering database, has START_MS_MAX. */
const IDLE_MS_MAX = 2 * 60_000;
const START_MS_MAX = 30 * 60_000;
const MONITOR_MS_MAX = 60_000;

/** A slot of a service that an operation interrupts, as it was before its task was stopped. */
export interface Member {
  readonly serviceId: string;
  readonly slot: number;
  readonly specVersion: number;
  readonly wasServing: boolean;
}

/** `excused`: it did not serve before, and waits for something other than these volumes. */
export type MemberVerdict =
  | { readonly kind: 'healthy' | 'pending' }
  | { readonly kind: 'excused' | 'broken'; readonly service: string; readonly reason: string };

/** The slots whose tasks follow any of the volumes and are meant to keep running. */
export function membersOf(view: StoreView, volumes: readonly string[]): readonly Member[] {
  const uses = volumes.flatMap((name) => servicesMounting(view, name));
  const following = uses.filter(({ service: { spec }, mount }) => pinningOf(spec, mount) !== 'ignores');
  const isMounted = (task: Task): boolean => localVolumesOf(task).some(({ name }) => volumes.includes(name));
  return membersAmong(view, [...new Set(following.map(({ service }) => service))], isMounted);
}

/** The slots of the services that are meant to keep running, if their newest task is included. */
export function membersAmong(
  view: StoreView,
  services: readonly Service[],
  isIncluded: (task: Task) => boolean = () => true,
): readonly Member[] {
  return services.flatMap((service) => {
    // A migration that has failed, or that a rollback has skipped, does not start again after the operation either.
    const hasEnded = hasCompleted(view, service) || (isAwaitedToComplete(view, service) && hasFailed(view, service));
    if (isJob(service.spec.mode) || hasEnded || isUnrepeatable(service, view.list('service'))) return [];
    return [...slotsOf(view, service)].flatMap(([slot, tasks]) => {
      const [newest] = tasks;
      if (newest === undefined || !isIncluded(newest) || newest.status.state === 'complete') return [];
      const wasServing = tasks.some((task) => isServing(view, service, task));
      return [{ serviceId: service.id, slot, specVersion: service.specVersion, wasServing }];
    });
  });
}

/** The name of a slot outside `members` that has run but does not serve now, in a service with a serving member. */
export function findAbsentPeer(view: StoreView, members: readonly Member[]): string | undefined {
  const serving = members.filter(({ wasServing }) => wasServing);
  for (const serviceId of new Set(serving.map((member) => member.serviceId))) {
    const service = view.get('service', serviceId);
    if (service === undefined) continue;
    for (const [slot, tasks] of slotsOf(view, service)) {
      const isOwn = members.some((one) => one.serviceId === serviceId && one.slot === slot);
      if (isOwn || tasks.some((task) => isServing(view, service, task))) continue;
      const hasRun = tasks.some(
        (task) => task.status.container !== undefined || pinsOf(view, task).some(({ created }) => created === true),
      );
      if (hasRun && tasks[0]?.status.state !== 'complete') return `${service.spec.annotations.name}.${slot}`;
    }
  }
  return undefined;
}

interface MemberTrial {
  readonly timeline: Timeline;
  /** When the member's task could start again, on the timeline. */
  readonly sinceMs: number;
  /** The wall time, which restart delays follow. */
  readonly nowMs: number;
  /** Whether the task must also last its service's monitor period. */
  readonly isMonitored: boolean;
}

export function judgeMember(
  view: StoreView,
  { serviceId, slot, wasServing }: Member,
  { sinceMs, nowMs, isMonitored, timeline }: MemberTrial,
): MemberVerdict {
  const service = view.get('service', serviceId);
  const tasks = (service && slotsOf(timeline.convertView(view), service).get(slot)) ?? [];
  const [newest] = tasks;
  if (service === undefined || newest === undefined) return { kind: 'healthy' };
  const serving = tasks.find((task) => isServing(view, service, task));
  if (serving !== undefined) {
    const monitorMs = isMonitored ? Math.min(resolveUpdateConfig(service.spec.update).monitorMs, MONITOR_MS_MAX) : 0;
    return { kind: timeline.nowMs() - servingSinceMs(serving) >= monitorMs ? 'healthy' : 'pending' };
  }
  const { wait, verdict, failure, message } = judgeService(view, service, nowMs);
  if (verdict === 'succeeded' && newest.status.state === 'complete') return { kind: 'healthy' };
  const taken = VolumeNeeds.for(newest, view)?.describeFirstServer();
  const hostWait = newest.status.state === 'pending' && newest.hostData && newest.status.error;
  const about = { service: service.spec.annotations.name, reason: taken ?? (hostWait || wait?.text) ?? message };
  if (!wasServing && (taken !== undefined || wait?.cause === 'dependency' || lacksVolume(view, newest)))
    return { ...about, kind: 'excused' };
  const exits = tasks.filter((task) => isExit(task) && changedAtMs(task) >= sinceMs);
  const elapsedMs = timeline.nowMs() - sinceMs;
  const isUnderWay =
    ['preparing', 'starting'].includes(newest.status.state) ||
    (exits.length === 0 && (newest.startNotBeforeMs ?? 0) + EXITS_PERIOD_MS > nowMs);
  const isBroken =
    (failure === 'given-up' && isTerminal(newest.status.state)) ||
    (exits.length >= EXITS_MAX && elapsedMs >= EXITS_PERIOD_MS) ||
    (elapsedMs >= IDLE_MS_MAX && (!isUnderWay || exits.length > 1)) ||
    elapsedMs >= START_MS_MAX;
  if (!isBroken) return { kind: 'pending' };
  return { ...about, kind: 'broken', ...(exits[0] && { reason: describeExit(exits[0]) }) };
}

/** Each slot's tasks, the newest first. */
function slotsOf(view: StoreView, { id }: Service): ReadonlyMap<number, readonly Task[]> {
  const tasks = view.tasksOfService(id).filter(({ desiredState }) => desiredState !== 'remove');
  return Map.groupBy(tasks.sort(compareNewestFirst), ({ slot }) => slot);
}

function isServing(view: StoreView, service: Service, task: Task): boolean {
  return isUp(view, task) && closedPortsOf(view, service, task).length === 0;
}

function isExit({ status }: Task): boolean {
  return status.state === 'failed' || status.state === 'rejected' || status.state === 'complete';
}

/** Whether the task cannot get all its data: its volumes and host paths are on several nodes, or one has vanished. */
function lacksVolume(view: StoreView, task: Task): boolean {
  const pins = pinsOf(view, task).filter(({ nodeId, hostname }) => nodeId !== '' && hostname !== undefined);
  const holders = [pins, bindingHostDataOf(view, task) ?? []].flat();
  return new Set(holders.map(({ nodeId }) => nodeId)).size > 1 || pins.some(({ missing }) => missing === true);
}
