import type { NodeDescription, Task, TaskSpec } from '@skep/contracts';
import {
  computeHostDataRecords,
  computeOrphansInSteps,
  computeServiceInSteps,
  findLostOwners,
  hasUnknownOutcome,
  isStepOfFirstStart,
  type LeaderKnowledge,
  servicesHeldByPin,
  servicesLosingVolume,
  servicesOfPin,
} from '@skep/orchestration';
import { deepEqual, isLocalVolume } from '@skep/objects';
import type { Random, Runnable } from '@skep/ports';
import { computePins, servicesMounting } from '@skep/scheduling';
import { type ChangeEvent, type EventOf, followKinds, type StoreView } from '@skep/store';
import type { ReplicatedStore } from '../state/replicated-store.ts';
import { Dependents } from './dependents.ts';
import { computeStageChange } from '../cluster/encryption-stage.ts';
import { computeLevelRaise } from '../cluster/feature-level.ts';
import { GlobalServices } from './global-services.ts';
import { KeyedController, type KeyedDecision, type KeyedPlan } from '../state/reconcile/keyed-controller.ts';
import { computeManagerRoles } from '../cluster/manager-roles.ts';
import type { LoopDependencies } from '../state/reconcile/keyed-jobs.ts';
import { SchedulerDecision } from './scheduler.ts';
import { dependencyRestarter } from './dependency-restarts.ts';

export interface ControllerDependencies extends LoopDependencies, LeaderKnowledge {
  readonly random: Random;
}

/** The one key of decisions that read all objects. */
const EVERYTHING = ['everything'];

/** The leader's loops for services, in the order in which a new one passes through them, and for the cluster. */
export function createControllers(dependencies: ControllerDependencies): readonly Runnable[] {
  const { store, random } = dependencies;
  const decisions = [
    ...createDecisions(() => random.objectId(), dependencies),
    managerRoles(store),
    featureLevel(store),
    encryptionStage(),
  ];
  return decisions.map((decision) => new KeyedController({ ...dependencies, decision }));
}

/**
 * The decisions that depend only on the store's objects, and so can run on a copy in a dry run. Create them anew for
 * each store, because some cache what they have seen. Only the real store has a `leader`.
 */
export function createDecisions(newId: () => string, leader: LeaderKnowledge = {}): readonly KeyedDecision[] {
  return [
    volumePinner(),
    dependencyRestarter(leader.timeline),
    orchestrator(newId, leader),
    orphanReaper(leader),
    new SchedulerDecision(),
  ];
}

function wholeView(
  name: string,
  concerns: (event: ChangeEvent) => boolean,
  compute: (view: StoreView, nowMs: number) => KeyedPlan,
): KeyedDecision {
  return {
    name,
    keysOf: (event) => (concerns(event) ? EVERYTHING : []),
    allKeys: () => EVERYTHING,
    compute: (view, _key, nowMs) => compute(view, nowMs),
  };
}

function orchestrator(newId: () => string, leader: LeaderKnowledge): KeyedDecision {
  const dependents = new Dependents();
  const globals = new GlobalServices();
  return {
    name: 'orchestrator',
    hasIndependentKeys: true,
    keysOf: (event, view) => {
      dependents.note(event);
      globals.note(event);
      return [...servicesConcerned(event, view, globals), ...dependentsConcerned(event, view, dependents)];
    },
    isUrgent: (event, view) =>
      !isStepOfFirstStart(event, view) || dependentsConcerned(event, view, dependents).length > 0,
    allKeys: (view) => {
      dependents.fill(view);
      globals.fill(view);
      return view.list('service').map((service) => service.id);
    },
    compute: (view, serviceId, nowMs) => computeServiceInSteps(view, serviceId, nowMs, newId, leader),
  };
}

const servicesConcerned = followKinds<Iterable<string>, [StoreView, GlobalServices]>(
  {
    service: ({ object }) => [object.id],
    task: ({ object }) => [object.serviceId],
    node: (event, view, globals) => {
      if (nodeMattersToTasks(event)) return servicesOfNode(event.object.id, view, globals);
      // Only global services wait for a node to be ready. After an election all nodes leave that state and return.
      return event.action === 'updated' && event.object.status.state !== event.previous.status.state ? globals.ids : [];
    },
    cluster: (_event, view) => view.list('service').map((service) => service.id),
    volume: (event, view) => servicesLosingVolume(view, event),
    pin: (event, view) => [...servicesOfPin(view, event), ...servicesHeldByPin(view, event)],
  },
  [],
);

/** Services that may have waited for what has just happened to another. */
function dependentsConcerned(event: ChangeEvent, view: StoreView, dependents: Dependents): readonly string[] {
  const ofTask = ({ serviceName, serviceId }: Task): readonly string[] => dependents.of(serviceName, serviceId);
  if (event.kind === 'service') return dependents.of(event.object.spec.annotations.name, event.object.id);
  // A task with an unknown outcome stays as it is when its node returns or is removed.
  if (event.kind === 'node' && nodeMattersToTasks(event))
    return view.tasksOnNode(event.object.id).filter(hasUnknownOutcome).flatMap(ofTask);
  return event.kind === 'task' && stateChanged(event) ? ofTask(event.object) : [];
}

/** A node's own services, and all global ones and global jobs, which may want to be there or must not any longer. */
function servicesOfNode(nodeId: string, view: StoreView, globals: GlobalServices): readonly string[] {
  return [...new Set([...view.tasksOnNode(nodeId).map((task) => task.serviceId), ...globals.ids])];
}

function volumePinner(): KeyedDecision {
  const allKeys = (view: StoreView): readonly string[] =>
    view.list('service').flatMap(({ id, spec }) => (mayHaveData(spec.task) ? [id] : []));
  return {
    name: 'volume-pinner',
    keysOf: (event, view) => {
      if (event.kind === 'cluster') return allKeys(view);
      if (event.kind === 'pin') return [...servicesOfPin(view, event)];
      if (event.kind === 'node') {
        const written = event.object.description?.writtenVolumes?.names ?? [];
        return written.flatMap((name) => servicesMounting(view, name).map(({ service }) => service.id));
      }
      if (event.kind === 'service') return mayHaveData(event.object.spec.task) ? [event.object.id] : [];
      if (event.kind !== 'task' || !mayHaveData(event.object.spec)) return [];
      const { state, container, observations } = event.object.status;
      const isNews = stateChanged(event) || observations;
      return (state === 'running' || container) && isNews ? [event.object.serviceId] : [];
    },
    allKeys,
    compute: (view, serviceId) => ({
      changes: [...computePins(view, serviceId), ...computeHostDataRecords(view, serviceId)],
    }),
  };
}

function mayHaveData({ container }: TaskSpec): boolean {
  return container.mounts.some((mount) => isLocalVolume(mount) || (mount.type === 'bind' && !mount.readOnly));
}

/**
 * Decides on the tasks of removed services and lost nodes. A key is a service's or a node's ID, because reading all
 * tasks for each node that registers would keep a new leader busy.
 */
function orphanReaper({ timeline }: LeaderKnowledge): KeyedDecision {
  return {
    name: 'orphan-keeper',
    keysOf: (event, view) => {
      if (event.kind === 'task') return isOrderedOnDownNode(event, view) ? [event.object.nodeId] : [];
      return leavesTasksBehind(event) ? [event.object.id] : [];
    },
    allKeys: () => [],
    initialSync: findLostOwners,
    compute: (view, ownerId, nowMs) => computeOrphansInSteps(view, nowMs, [ownerId], timeline),
  };
}

function leavesTasksBehind(event: ChangeEvent): boolean {
  if (event.kind !== 'service' && event.kind !== 'node') return false;
  if (event.action !== 'updated' || event.kind === 'service') return event.action === 'removed';
  return event.object.status.state === 'down' && event.previous.status.state !== 'down';
}

/** Whether a task on a down node has a new desired state. An order to stop ends even an unlimited stay on the node. */
function isOrderedOnDownNode(event: EventOf<'task'>, view: StoreView): boolean {
  const { object } = event;
  if (event.action !== 'updated' || event.previous.desiredState === object.desiredState) return false;
  return view.get('node', object.nodeId)?.status.state === 'down';
}

function managerRoles(store: ReplicatedStore): KeyedDecision {
  const decision = wholeView(
    'manager-roles',
    (event) =>
      event.kind === 'node' && (event.action !== 'updated' || !deepEqual(event.object.manager, event.previous.manager)),
    (view) => ({ changes: computeManagerRoles(view, store.members()) }),
  );
  return { ...decision, followsMembers: true };
}

/** Raises the cluster's feature level to what all members announce in the Raft configuration. */
function featureLevel(store: ReplicatedStore): KeyedDecision {
  const decision = wholeView(
    'feature-level',
    (event) => event.kind === 'cluster',
    (view) => ({ changes: computeLevelRaise(view, store.members()) }),
  );
  return { ...decision, followsMembers: true };
}

function encryptionStage(): KeyedDecision {
  return wholeView(
    'encryption-stage',
    (event) => event.kind === 'cluster' || event.kind === 'node',
    (view) => ({ changes: computeStageChange(view) }),
  );
}

function stateChanged(event: EventOf<'task'>): boolean {
  return (
    event.action !== 'updated' ||
    event.object.status.state !== event.previous.status.state ||
    event.object.desiredState !== event.previous.desiredState ||
    event.object.stranded !== event.previous.stranded
  );
}

/** Whether a node's change can affect its tasks. A change of only its session or its Raft membership cannot. */
function nodeMattersToTasks(event: EventOf<'node'>): boolean {
  if (event.action !== 'updated') return true;
  const { object, previous } = event;
  return (
    (object.status.state === 'down') !== (previous.status.state === 'down') ||
    object.status.mayBeStalled !== previous.status.mayBeStalled ||
    object.status.evictionDelayMs !== previous.status.evictionDelayMs ||
    object.spec !== previous.spec ||
    object.evacuation?.startedAtMs !== previous.evacuation?.startedAtMs ||
    object.role !== previous.role ||
    !sameForTasks(object.description, previous.description)
  );
}

/**
 * Whether two descriptions of a node agree in all that affects its tasks. A node reports much else (volumes, routes,
 * keys), and each global service looks at all nodes when one changes.
 */
function sameForTasks(after: NodeDescription | undefined, before: NodeDescription | undefined): boolean {
  if (after === before) return true;
  if (after === undefined || before === undefined) return false;
  return (
    after.hostname === before.hostname &&
    after.engine.problem === before.engine.problem &&
    after.plannedStop === before.plannedStop &&
    deepEqual(after.faults, before.faults) &&
    deepEqual(after.engine.labels, before.engine.labels) &&
    deepEqual(after.platform, before.platform) &&
    deepEqual(after.resources, before.resources)
  );
}
