import type { Service, Task } from '@skep/contracts';
import { isJob, isTerminal, resolveReplicas } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { meetsAll, obstacleTo } from './placement-rules.ts';
import { isMigration } from './sim-image.ts';
import type { SimLoad } from './sim-load.ts';
import type { SimWorker } from './sim-worker.ts';

const DOUBTFUL_EXIT = 'interrupted: it exited with 0';

/** A container, by the task that it was made for. */
export interface TaskContainer {
  readonly taskId: string;
  readonly isRunning: boolean;
}

/** The containers that really exist, by node. */
export type Containers = ReadonlyMap<string, readonly TaskContainer[]>;

/**
 * What is not yet as it was asked for, once nothing goes wrong any more; undefined when all is. A task may wait for as
 * long as every node has a reason to refuse it.
 */
export function findMissing(view: StoreView, containers: Containers, load: SimLoad): string | undefined {
  const notReady = view.list('node').find((node) => node.status.state !== 'ready');
  if (notReady !== undefined) return `node ${notReady.id} is ${notReady.status.state}`;
  for (const service of view.list('service')) {
    const live = view.tasksOfService(service.id).filter((task) => !isTerminal(task.status.state));
    if (isHeldBack(service, live, view)) continue;
    if (isAsAsked(service, live, view, containers) && (live.some(isWaiting) || load.isAnswered(service))) continue;
    const told = live.map(({ slot, specVersion, status, desiredState, holdReason = '' }) => {
      return `${slot}: v${specVersion} ${status.state}/${desiredState} ${status.error} ${holdReason}`.trimEnd();
    });
    const { id, specVersion, updateStatus } = service;
    return `service ${id} v${specVersion} (${updateStatus?.state ?? ''}) is to have ${wantedSlots(service, view)} \
replicas; its tasks: ${told.join(', ')}`;
  }
  return findStray(view, containers);
}

/** A task that counts as cut off by its engine, although that has never stopped. */
export function findFalseInterruption(view: StoreView, machines: readonly SimWorker[]): string | undefined {
  const steady = new Set(machines.filter(({ engine }) => !engine.hasEverStopped).map(({ nodeId }) => nodeId));
  const task = view
    .list('task')
    .find(({ nodeId, status }) => steady.has(nodeId) && status.error.startsWith(DOUBTFUL_EXIT));
  return task && `task ${task.id} counts as interrupted, but the engine of ${task.nodeId} has never stopped`;
}

export function findRunningOperation(view: StoreView): string | undefined {
  const [running] = view.list('upgrade').flatMap((record) => record.running ?? []);
  return running && `a ${running.kind} is ${running.phase}, and waits for ${running.awaited}`;
}

/** A release or an operation that has not ended, or something temporary that an operation has left on a machine. */
export function findLeftover(view: StoreView, machines: readonly SimWorker[]): string | undefined {
  const open = view.list('revision').find(({ state }) => state === 'applying' || state === 'converging');
  if (open !== undefined) return `revision ${open.id} is ${open.state}`;
  const [first] = view.list('pin').flatMap(({ operation }) => operation ?? []);
  if (first !== undefined) return `the ${first.kind} of ${first.volumes.join()} is in the phase ${first.phase}`;
  for (const { nodeId, engine, engineApi } of machines) {
    const [left] = [
      ...engineApi.helpers.all.map(({ name }) => name),
      ...[...engine.truth.volumes.keys()].filter((name) => name.startsWith('skep-staging-')),
      ...[...engineApi.paused].filter((id) => engine.truth.statusOf(id) === 'running').map((id) => `paused ${id}`),
    ];
    if (left !== undefined) return `${left} is left on ${nodeId}`;
  }
  return undefined;
}

/** A container that runs without a task that may, or is left of a task that is forgotten. */
function findStray(view: StoreView, containers: Containers): string | undefined {
  for (const [nodeId, onNode] of containers) {
    for (const { taskId, isRunning } of onNode) {
      const task = view.get('task', taskId);
      if (task?.nodeId !== nodeId) return `a container of task ${taskId} is left on ${nodeId}`;
      if (isRunning && isTerminal(task.status.state)) return `a container of task ${taskId} runs that nobody wants`;
    }
  }
  return undefined;
}

const isWaiting = ({ status }: Task): boolean => status.state !== 'running';

/** Whether the service is held for a dependency that really is unmet, so that none of its tasks may start. */
function isHeldBack({ spec, jobStatus, updateStatus }: Service, live: readonly Task[], view: StoreView): boolean {
  const reasons = [...live.map((task) => task.holdReason), jobStatus?.runs.at(-1)?.message, updateStatus?.message];
  if (!reasons.some((reason) => reason?.startsWith('dependency: '))) return false;
  return (spec.dependsOn?.services ?? []).some(({ service: name }) => {
    const other = view.byName('service', name);
    // A dependency that is being updated is not met, and its update may wait for room indefinitely.
    const state = other?.updateStatus?.state;
    if (other === undefined || state === 'updating' || state === 'rollback-started') return true;
    if (isJob(other.spec.mode)) {
      const run = other.jobStatus?.runs.findLast(({ endedAtMs }) => endedAtMs !== undefined);
      // A job that no node qualifies for succeeds without ever having been started.
      return run?.state !== 'succeeded' || run.desiredTasks === 0 || run.specVersion !== other.specVersion;
    }
    return !view.tasksOfService(other.id).some((task) => task.status.state === 'running');
  });
}

function isAsAsked(service: Service, live: readonly Task[], view: StoreView, containers: Containers): boolean {
  const isServing = (task: Task): boolean => {
    const node = view.get('node', task.nodeId);
    const hasContainer = containers.get(task.nodeId)?.some((one) => one.taskId === task.id && one.isRunning) === true;
    const isRunning = task.status.state === 'running' && hasContainer;
    // The node must still suit the task, even if it has changed since the task was placed.
    return isRunning && node !== undefined && obstacleTo(task, node, view) === undefined;
  };
  if (isJob(service.spec.mode)) {
    const run = service.jobStatus?.runs.at(-1);
    // One with a schedule never comes to its end; ScheduleChecker sees to its runs.
    if (service.spec.schedule !== undefined) return run !== undefined;
    // A migration that has lost its node is left to its user. So is a task that an engine's stop may have cut off.
    const isLost =
      run?.state === 'failed' && ['outcome unknown', DOUBTFUL_EXIT].some((why) => run.message.includes(why));
    const isDone =
      (run?.state === 'succeeded' || isLost) && run.specVersion === service.specVersion && live.length === 0;
    return isDone || (live.length > 0 && live.every((task) => hasNowhereToGo(task, view)));
  }
  // The deploy that repairs its stack succeeds only after it.
  if (isMigration(service.spec.task.container.image)) return live.length === 0;
  const wanted = wantedSlots(service, view);
  const slots = new Set(live.map(({ slot, nodeId }) => (slot === 0 ? nodeId : slot)));
  if (slots.size !== wanted) return false;
  const waiting = live.filter((task) => !isServing(task));
  // An update waits with the first task that finds no room, and leaves the others as they are.
  if (waiting.length > 0) return waiting.every((task) => hasNowhereToGo(task, view));
  // After a roll-back the tasks that the update had not reached are as they should be, whatever their version.
  const spec = JSON.stringify(service.spec.task);
  return live.length === wanted && live.every((task) => JSON.stringify(task.spec) === spec);
}

function wantedSlots({ spec }: Service, view: StoreView): number {
  const constraints = spec.task.placement?.constraints ?? [];
  return resolveReplicas(spec.mode) ?? view.list('node').filter((node) => meetsAll(node, constraints)).length;
}

function hasNowhereToGo(task: Task, view: StoreView): boolean {
  const nodes = view.list('node').filter(({ id }) => task.nodeId === '' || task.nodeId === id);
  return task.status.state === 'pending' && nodes.every((node) => obstacleTo(task, node, view) !== undefined);
}
