import type { Service, Task } from '@skep/contracts';
import { hostnameIn, isTerminal, stackOfSpec } from '@skep/objects';
import { isOnDownNode, servicesRestartedBy } from '@skep/orchestration';
import { liveTasksMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { OperationFailure } from '../operation-errors.ts';
import type { VolumeNode, VolumeUser } from '../volume-node.ts';
import type { OperationGroup } from './operation-group.ts';
import type { OperationRun } from './operation-run.ts';
import { STOP_STATE } from './operation-state.ts';
import { nodesNeededBy } from './phases.ts';

const STOP_WAIT_MS_MAX = 600_000;
const ENGINE_POLL_MS = 200;

/** The tasks on a node that mount any of the volumes, and have not ended. */
export function liveTasks(view: StoreView, volumes: readonly string[], nodeId: string): readonly Task[] {
  return volumes.flatMap((name) => liveTasksMounting(view, name, nodeId));
}

/** What becomes of standalone containers on the source node. On any other node they always make the operation fail. */
export type StandalonePolicy = 'stop' | 'refuse';

/** Fails if a container could not be stopped, or started again. At this point that costs no downtime. */
export async function checkStoppable(run: OperationRun, standalone: StandalonePolicy): Promise<void> {
  await Promise.all(nodesWithUsers(run).map((nodeId) => standaloneOn(run, nodeId, standalone)));
}

/** Resolves when no container runs with the volumes on the operation's nodes. `stopsUsers` must be set. */
export async function awaitStopped(run: OperationRun, standalone: StandalonePolicy): Promise<void> {
  const { volumes, sourceNodeId } = run.operation;
  const nodeIds = (): readonly string[] => nodesWithUsers(run);
  const tasks = (): Task[] => nodeIds().flatMap((id) => liveTasks(run.view, volumes, id));
  const isFree = async (nodeId: string): Promise<boolean> => {
    if ((await run.node(nodeId).usersOf(volumes)).length === 0) return true;
    await stopContainers(run, await standaloneOn(run, nodeId, standalone));
    return false;
  };
  // The store knows of tasks that are about to start, and the engine of containers that the store has given up.
  const isStopped =
    (await run.waitUntil(() => tasks().length === 0, STOP_WAIT_MS_MAX)) &&
    (await run.waitUntil(
      async () => (await Promise.all(nodeIds().map(isFree))).every(Boolean),
      STOP_WAIT_MS_MAX,
      ENGINE_POLL_MS,
    ));
  const isSkipped = sourceNodeId !== '' && !nodeIds().includes(sourceNodeId);
  if (isStopped) return isSkipped ? run.save({ parameters: STOP_STATE.write({ isUnstopped: true }) }) : undefined;
  throw new OperationFailure(
    `The users of volume "${volumes.join('", "')}" did not stop within ${STOP_WAIT_MS_MAX / 60_000} minutes. ` +
      'Find them with "swarmctl volume inspect", and try again.',
  );
}

/** The tasks that a stack's restore has yet to stop. */
export function liveTasksOfStack(view: StoreView, stack: string): readonly Task[] {
  const services = view.list('service').filter(({ spec }) => stackOfSpec(spec) === stack);
  return liveTasksOf(view, services);
}

/** Without those on a lost node, which cannot report their end. */
function liveTasksOf(view: StoreView, services: readonly Service[]): readonly Task[] {
  return services
    .flatMap(({ id }) => view.tasksOfService(id))
    .filter((task) => !isTerminal(task.status.state) && view.get('node', task.nodeId) && !isOnDownNode(view, task));
}

/** Like `awaitStopped`, for all parts of a restore or a move, and for the other services that a restore restarts. */
export async function awaitAllStopped(group: OperationGroup): Promise<void> {
  const { lead } = group;
  await group.each((run) => awaitStopped(run, 'stop'));
  const find = (): Task | undefined => liveTasksOf(lead.view, servicesRestartedBy(lead.view, lead.operation))[0];
  if (await lead.waitUntil(() => find() === undefined, STOP_WAIT_MS_MAX)) return;
  throw new OperationFailure(
    `The service ${find()?.serviceName} did not stop within ${STOP_WAIT_MS_MAX / 60_000} minutes. ` +
      `Look at "swarmctl service ps ${find()?.serviceName}", and try again.`,
  );
}

/** Lets tasks start again, and starts the standalone containers that the given parts have stopped. */
export async function resumeUsers(group: OperationGroup, parts = group.parts): Promise<void> {
  if (parts.length === 0) return;
  // The cleanup starts the containers on a node that is away.
  const present = parts.filter((run) => run.isReachable(run.operation.sourceNodeId));
  const notes = await group.each(startContainers, present);
  await group.save((run) => ({
    stopsUsers: false,
    ...(present.includes(run) && { stoppedContainerIds: [], notes: notes[present.indexOf(run)] ?? [] }),
  }));
}

/** Starts the stopped standalone containers, unless their data has left the node. Returns notes for the user. */
export async function startContainers(run: OperationRun): Promise<readonly string[]> {
  const { volumes, sourceNodeId, stoppedContainerIds } = run.operation;
  const hasLeft = volumes.some((name) => run.view.get('pin', name)?.nodeId !== sourceNodeId);
  const notes: string[] = [];
  for (const id of stoppedContainerIds) {
    const problem = hasLeft ? 'its volume is now on another node' : await run.node(sourceNodeId).start(id);
    if (problem !== undefined)
      notes.push(`The container ${id.slice(0, 12)} was not started again: ${run.quote(problem)}.`);
  }
  return notes;
}

/**
 * A restore goes on without the volumes' former node, where containers may outlive a partition or the worker. The store
 * does not know all of them: it forgets the tasks of a removed service, and has none for standalone containers.
 */
export function unstoppedNotes({ view, operation }: OperationRun): readonly string[] {
  const { volumes, sourceNodeId, targetNodeId } = operation;
  const services = new Set(liveTasks(view, volumes, sourceNodeId).map(({ serviceName }) => serviceName));
  const isUnknown = STOP_STATE.read(operation).isUnstopped && view.get('node', sourceNodeId) !== undefined;
  if (sourceNodeId === targetNodeId || (services.size === 0 && !isUnknown)) return [];
  const users = [...services].join(', ') || 'a container with this volume';
  return [
    `Node ${hostnameIn(view, sourceNodeId)} did not answer, so ${users} may still be running there. ` +
      'What clients write to that node goes to its stale copy, and not to the restored data. ' +
      'Switch the machine off, or keep clients away from it until the container has stopped.',
  ];
}

/** The nodes whose users must stop. A restore skips an absent node that it does not need: it reads no old data. */
function nodesWithUsers(run: OperationRun): readonly string[] {
  const { operation } = run;
  const isSkipped = (id: string): boolean =>
    operation.kind === 'restore' && !nodesNeededBy(operation).includes(id) && !run.isReachable(id);
  return [...new Set([operation.sourceNodeId, operation.targetNodeId])].filter((id) => id !== '' && !isSkipped(id));
}

async function standaloneOn(
  run: OperationRun,
  nodeId: string,
  policy: StandalonePolicy,
): Promise<readonly VolumeUser[]> {
  const { volumes, sourceNodeId } = run.operation;
  const node = run.node(nodeId);
  const users = (await node.usersOf(volumes)).filter(({ isTask }) => !isTask);
  for (const user of users) await mustBeStoppable(node, user, policy === 'stop' && nodeId === sourceNodeId);
  return users;
}

/** Stops standalone containers. They are recorded first, so that the next leader can start them. */
async function stopContainers(run: OperationRun, users: readonly VolumeUser[]): Promise<void> {
  if (users.length === 0) return;
  const { sourceNodeId, stoppedContainerIds } = run.operation;
  await run.save({ stoppedContainerIds: [...new Set([...stoppedContainerIds, ...users.map(({ id }) => id)])] });
  await Promise.all(users.map(({ id }) => run.node(sourceNodeId).stop(id)));
}

async function mustBeStoppable(node: VolumeNode, { id, name, isOfSwarm }: VolumeUser, mayStop: boolean): Promise<void> {
  const place = `The container ${name} on node ${node.name} uses the volume`;
  if (isOfSwarm) throw new OperationFailure(`${place}. Stop its service in Docker Swarm, and try again.`);
  if (!mayStop) throw new OperationFailure(`${place}. Remove the container, and try again.`);
  if (!(await node.removesItself(id))) return;
  throw new OperationFailure(`${place}, and would be removed if it were stopped (--rm). Try again when it has ended.`);
}
