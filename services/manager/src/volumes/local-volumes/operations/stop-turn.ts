// When an operation may stop or pause the users of its volumes.

import { Permits } from '@skep/adapter-system';
import type { Service, Task, VolumeOperation } from '@skep/contracts';
import { isJob, isOneOff, isUnrepeatable, STACK_LABEL } from '@skep/objects';
import { findAbsentPeer, isOnDownNode, type Member, membersOf, runningMigrationOf } from '@skep/orchestration';
import { nodeRefusalOf, servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { OperationFailure } from '../operation-errors.ts';
import type { OperationGroup } from './operation-group.ts';
import { groupIdOf } from './operation-records.ts';
import type { OperationRun, OperationUpdate } from './operation-run.ts';
import { BACKUP_STATE, STOP_STATE } from './operation-state.ts';
import { holdsUsersSinceMs } from './phases.ts';
import { liveTasks, liveTasksOfStack } from './volume-users.ts';
import { isAway } from '../moves/move-refusals.ts';

/** How long a running job is awaited. Then it is stopped if it may start again; a migration fails the operation. */
const JOB_WAIT_MS_MAX = 10 * 60_000;
const MIGRATION_WAIT_MS_MAX = 60 * 60_000;
/** For a replica that is down for a reason other than an operation. */
const PEER_WAIT_MS_MAX = 2 * 60_000;
/** Nodes take no tasks for a moment after a change of leader. */
const NODE_WAIT_MS_MAX = 5_000;
const TURN_WAIT_MS_MAX = 6 * 3_600_000;
const POLL_MS = 250;

/** A mutex for each store, so that two operations cannot both find that it is their turn. */
const DECISIONS = new WeakMap<object, Permits>();

/** Thrown if a stop could cost a service its quorum, or its task could not start again. A pause does neither. */
export class UnsafeStop extends OperationFailure {}

/** What becomes of a part's users. */
type Interrupt = 'stop' | 'pause';

interface Obstacle {
  /** Ends the sentence "waiting for …". */
  readonly awaited: string;
  readonly waitMsMax: number;
  /** Undefined if the operation goes on after that time. */
  readonly failure?: OperationFailure;
}

type HowOf = (part: OperationRun) => Interrupt | undefined;

/**
 * Waits until the users may be interrupted, and then stores that with the replicas concerned. `prepare` runs once, when
 * nothing is in the way any more, for what must not be held through a long wait.
 */
export function takeStopTurn(
  group: OperationGroup,
  howOf: HowOf = () => 'stop',
  prepare?: () => Promise<void>,
): Promise<void> {
  return awaitStopTurn(group, howOf, { prepare, take: () => group.save((part) => toStop(part, howOf(part))) });
}

/**
 * A restore is urgent, and waits only for work that would be cut. A pause ends no task, and so does not wait for
 * replicas that are down. The users of a part for which `howOf` gives nothing keep running.
 */
export async function awaitStopTurn(
  group: OperationGroup,
  howOf: HowOf,
  { prepare, take }: Partial<Record<'prepare' | 'take', (() => Promise<void>) | undefined>> = {},
): Promise<void> {
  const { lead: run } = group;
  const { store, clock } = run.context;
  const decisions = DECISIONS.get(store) ?? new Permits(1);
  DECISIONS.set(store, decisions);
  const sinceMs = new Map<string, number>();
  const isOver = ({ awaited, waitMsMax, failure }: Obstacle): boolean => {
    const startedAtMs = sinceMs.get(awaited) ?? clock.monotonicMs();
    sinceMs.set(awaited, startedAtMs);
    if (clock.monotonicMs() - startedAtMs < waitMsMax) return false;
    if (failure !== undefined) throw failure;
    return true;
  };
  const isFree = (): boolean => {
    const obstacle = group.parts.flatMap((part) => findObstacles(part, howOf(part))).find((one) => !isOver(one));
    run.reportWait(obstacle?.awaited);
    return obstacle === undefined;
  };
  const attempt = async (): Promise<boolean> => {
    if (!isFree()) return false;
    await take?.();
    return true;
  };
  try {
    if (prepare !== undefined) await run.waitUntil(isFree, Number.POSITIVE_INFINITY, POLL_MS).then(prepare);
    await run.waitUntil(() => decisions.hold(run.signal, attempt), Number.POSITIVE_INFINITY, POLL_MS);
  } finally {
    run.reportWait(undefined);
  }
}

function toStop(run: OperationRun, how: Interrupt | undefined): OperationUpdate {
  if (how === undefined) return {};
  const members = membersOf(run.view, run.operation.volumes).map((member) => withEarlierStop(run.operation, member));
  const notes = how === 'stop' ? interruptionNotes(run) : [];
  return { parameters: STOP_STATE.write({ members }), notes, stopsUsers: how === 'stop', holdsUsers: true };
}

/** The replicas that the operation has interrupted. */
export function membersStoppedBy(operation: VolumeOperation): readonly Member[] {
  return STOP_STATE.read(operation).members;
}

/** A replica that the operation has stopped before may still be starting. It counts as one that served. */
function withEarlierStop(operation: VolumeOperation, member: Member): Member {
  const { serviceId, slot, specVersion } = member;
  const earlier = membersStoppedBy(operation).find((one) => one.serviceId === serviceId && one.slot === slot);
  return earlier?.wasServing === true && earlier.specVersion === specVersion ? earlier : member;
}

function findObstacles(run: OperationRun, how: Interrupt | undefined): readonly Obstacle[] {
  if (how === undefined) return [];
  const { view, operation } = run;
  const groups = groupsOf(view, operation.volumes);
  // A restore cannot cut off a migration on a lost node, and the site is down meanwhile.
  const isAwaited = (task: Task | undefined): boolean =>
    task !== undefined && (operation.kind !== 'restore' || !isOnDownNode(view, task));
  const migrations = view
    .list('service')
    .filter((service) => groups.has(groupOf(service)) && isAwaited(runningMigrationOf(view, service)))
    .map(({ spec }) => obstacleOf(`the migration ${spec.annotations.name}`, MIGRATION_WAIT_MS_MAX));
  const jobs = runningUsersOf(run).flatMap((service) => workObstacle(run, service, how) ?? []);
  if (operation.kind === 'restore') return [...migrations, ...jobs];
  const others = view.list('pin').flatMap(({ id, operation: other }) => {
    if (other === undefined || groupIdOf(other) === groupIdOf(operation) || !isInterrupting(run, other)) return [];
    const isRelated = [...groupsOf(view, other.volumes)].some((group) => groups.has(group));
    return isRelated ? [obstacleOf(`the ${other.kind} of volume ${id}`, TURN_WAIT_MS_MAX)] : [];
  });
  const peer = how === 'stop' ? findAbsentPeer(view, membersOf(view, operation.volumes)) : undefined;
  const restarts = how === 'stop' && operation.kind === 'backup' ? restartObstacles(run) : [];
  return [...migrations, ...jobs, ...others, ...(peer === undefined ? [] : [peerObstacle(peer)]), ...restarts];
}

/**
 * An obstacle for each running task that could not start again on its node. A node that is paused or has a fault keeps
 * its tasks, but takes no new ones. An update may also exclude the node.
 */
function restartObstacles({ view, operation }: OperationRun): readonly Obstacle[] {
  return liveTasks(view, operation.volumes, operation.sourceNodeId).flatMap((task) => {
    const spec = view.get('service', task.serviceId)?.spec.task;
    const reason =
      spec && task.status.state === 'running' && nodeRefusalOf({ ...task, spec }, view.get('node', task.nodeId));
    if (!reason) return [];
    const failure = new UnsafeStop(`The service ${task.serviceName} could not start again on its node (${reason}).`);
    return { awaited: 'the node to take tasks', waitMsMax: NODE_WAIT_MS_MAX, failure };
  });
}

/** The groups that use the volumes. A group is what may form a quorum: a service's replicas, or a stack's services. */
function groupsOf(view: StoreView, volumes: readonly string[]): ReadonlySet<string> {
  return new Set(volumes.flatMap((name) => servicesMounting(view, name)).map(({ service }) => groupOf(service)));
}

function groupOf({ id, spec }: Service): string {
  return spec.annotations.labels[STACK_LABEL] ?? id;
}

/** Whether an operation has stopped a replica that served, and that does not serve again yet. */
function isInterrupting(run: OperationRun, other: VolumeOperation): boolean {
  if (other.stoppedAtMs === undefined || !run.isReachable(other.sourceNodeId)) return false;
  const served = membersStoppedBy(other).filter(({ wasServing }) => wasServing).length;
  if (holdsUsersSinceMs(other) !== undefined) return served > 0;
  return membersOf(run.view, other.volumes).filter(({ wasServing }) => wasServing).length < served;
}

function obstacleOf(awaited: string, waitMsMax: number): Obstacle {
  const problem = `It waited ${waitMsMax / 60_000} minutes for ${awaited}, and stopped nothing`;
  return { awaited, waitMsMax, failure: new OperationFailure(`${problem}. Try again when that has ended.`) };
}

/**
 * What a running job or run-once service means for the stop. Only a restore ends work that may not start again. Only a
 * job is certain to end, and so worth a wait.
 */
function workObstacle({ view, operation }: OperationRun, service: Service, how: Interrupt): Obstacle | undefined {
  const { name } = service.spec.annotations;
  const mayRepeat = !isUnrepeatable(service, view.list('service'));
  if (mayRepeat && !isJob(service.spec.mode)) return undefined;
  // A backup that falls back to a pause has had its wait.
  if (how === 'pause' && !mayRepeat && BACKUP_STATE.read(operation).method === 'stop') return undefined;
  const awaited = `the ${isOneOff(service) ? 'one-off run' : 'job'} ${name}`;
  const wait = { awaited, waitMsMax: isJob(service.spec.mode) ? JOB_WAIT_MS_MAX : 0 };
  if (how === 'pause' || operation.kind === 'restore') return wait;
  if (isOneOff(service)) {
    const problem = `The one-off run ${name} uses the volume. End it with "swarmctl service rm ${name}".`;
    return { ...wait, failure: new UnsafeStop(problem) };
  }
  const remedy = 'Wait until it has ended, or set "x-run-once: false" if it may be repeated.';
  const problem = `${name} uses the volume, and runs once. ${remedy}`;
  return mayRepeat ? wait : { ...wait, failure: new UnsafeStop(problem) };
}

/** The services with a running task that the operation interrupts. One on a lost node cannot report its end. */
function runningUsersOf({ view, operation }: OperationRun): readonly Service[] {
  const { kind, stack, volumes, sourceNodeId } = operation;
  const source = view.get('node', sourceNodeId);
  const users = source === undefined || isAway(source) ? [] : liveTasks(view, volumes, sourceNodeId);
  const services = (stack && kind === 'restore' ? liveTasksOfStack(view, stack.name) : users)
    .filter(({ status }) => status.state === 'running')
    .flatMap(({ serviceId }) => view.get('service', serviceId) ?? []);
  return [...new Set(services)];
}

function interruptionNotes(run: OperationRun): readonly string[] {
  return runningUsersOf(run)
    .filter((service) => !isOneOff(service) && isUnrepeatable(service, run.view.list('service')))
    .map(
      ({ spec: { annotations } }) =>
        `${annotations.name} was stopped, and its restart policy forbids starting it again. ` +
        `To do that, run "swarmctl job run ${annotations.name}".`,
    );
}

function peerObstacle(peer: string): Obstacle {
  const failure = new UnsafeStop(
    `The replica ${peer} is down, and stopping another could cost its service the majority. ` +
      `Run "swarmctl why ${peer.replace(/\.\d+$/, '')}".`,
  );
  return { awaited: `the replica ${peer}`, waitMsMax: PEER_WAIT_MS_MAX, failure };
}
