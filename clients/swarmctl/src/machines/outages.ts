// What the reboot of one node means for services, from the cluster's objects and the plan for the loss of that node.
import { compareText } from '@skep/base';
import type { PlanChangesResponse, PlannedTask, Service, Task } from '@skep/contracts';
import { compareTaskStates, isJob, isTerminal, positionOfTask } from '@skep/objects';
import { whyNotEvacuated } from '@skep/orchestration';

/** A service that has no serving task while the node is away. */
export interface Outage {
  readonly service: string;
  /** Completes "NAME will be down: …". */
  readonly reason: string;
}

/** The node to reboot, all services, and at least the tasks of the services that its loss affects. */
export interface Survey {
  readonly nodeId: string;
  readonly services: readonly Service[];
  readonly tasks: readonly Task[];
}

/** A task that is to leave the node, and has not ended yet. */
export interface Departure {
  readonly task: Task;
  /** The newest task that was created to replace it. */
  readonly successor: Task | undefined;
}

type LossPlan = Pick<PlanChangesResponse, 'services'>;

/** The services whose running tasks all stop without a replacement that serves by then. Jobs serve nothing. */
export function computeOutages({ nodeId, services, tasks }: Survey, plan: LossPlan): readonly Outage[] {
  const unreplaced = unreplacedIn(plan);
  const running = Map.groupBy(tasks.filter(isRunning), ({ serviceId }) => serviceId);
  const outages = services.flatMap((service): Outage[] => {
    if (isJob(service.spec.mode)) return [];
    const reasons = (running.get(service.id) ?? []).map((task) => {
      const planned = unreplaced.get(task.id);
      if (task.nodeId !== nodeId) return planned && 'a task of higher priority takes its place';
      const obstacle = planned?.deed === 'wait' ? planned.obstacle : undefined;
      if (obstacle?.volume !== undefined) return `its volume "${obstacle.volume}" is on this node`;
      if (obstacle && task.slot !== 0) return `no other node can run it (${obstacle.text})`;
      return whyNotEvacuated(service, task, services);
    });
    const [reason] = reasons;
    return reason === undefined || reasons.includes(undefined)
      ? []
      : [{ service: service.spec.annotations.name, reason }];
  });
  return outages.sort((a, b) => compareText(a.service, b.service));
}

/** The tasks on the node that may move, whether or not another node has room. Includes those that are stopping. */
export function computeDepartures({ nodeId, services, tasks }: Survey): readonly Departure[] {
  const byId = new Map(services.map((service) => [service.id, service]));
  const oldestFirst = tasks.toSorted((a, b) => positionOfTask(a) - positionOfTask(b));
  const successors = new Map(oldestFirst.map((task) => [task.replacesTaskId, task]));
  return tasks.flatMap((task): Departure[] => {
    const service = byId.get(task.serviceId);
    if (service === undefined || task.nodeId !== nodeId || !hasStarted(task)) return [];
    return whyNotEvacuated(service, task, services) === undefined ? [{ task, successor: successors.get(task.id) }] : [];
  });
}

/** By ID, the tasks that stop in the plan, and for whose replacement the scheduler finds no node. */
export function unreplacedIn({ services }: LossPlan): ReadonlyMap<string, PlannedTask> {
  const lost = services.flatMap(({ tasks }) => tasks).filter(({ deed }) => deed === 'wait' || deed === 'stop');
  return new Map(lost.map((planned) => [planned.taskId, planned]));
}

function isRunning({ status, desiredState, stranded }: Task): boolean {
  return status.state === 'running' && desiredState === 'running' && stranded !== true;
}

function hasStarted({ status, desiredState }: Task): boolean {
  return desiredState !== 'ready' && compareTaskStates(status.state, 'assigned') >= 0 && !isTerminal(status.state);
}
