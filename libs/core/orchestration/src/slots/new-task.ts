import type { RestartRecord, ServiceSpec, Task } from '@skep/contracts';
import { IMPORTED_FROM_LABEL, isJob, isLocalVolume, mayAskForLabels, positionOfTask, stackOfSpec } from '@skep/objects';
import type { Slot } from './slot.ts';
import type { ServiceContext, TaskVersion } from '../task-condition.ts';
import { hostDataOf } from '../volumes/host-data.ts';

/** What distinguishes a new task from the other tasks of its service. */
export interface NewTaskOptions {
  readonly slot: Pick<Slot, 'number' | 'nodeId' | 'tasks'>;
  /** `ready` prepares the task, which then waits to be promoted to `running`. */
  readonly desiredState: 'ready' | 'running';
  readonly startNotBeforeMs?: number;
  readonly replaces?: Task;
  /** Another task of the slot goes on running beside it. */
  readonly overlaps?: boolean;
  readonly restarts?: RestartRecord | undefined;
  readonly holdReason?: string | undefined;
  /** Defaults to the service's current spec. */
  readonly spec?: TaskVersion | undefined;
}

/** Creates a task in the state `new`. */
export function makeTask(context: ServiceContext, options: NewTaskOptions): Task {
  const { service, now } = context;
  const { name, labels } = service.spec.annotations;
  const spec = options.spec?.task ?? service.spec.task;
  const asksForLabels =
    IMPORTED_FROM_LABEL in labels || (Object.keys(labels).length > 0 && mayAskForLabels(spec.container));
  const hasPredecessor = options.slot.tasks.length > 0 && options.overlaps !== true;
  const task: Task = {
    id: context.newId(),
    // The store overwrites this when it applies the change.
    meta: { versionIndex: 0, createdAtMs: now, updatedAtMs: now },
    serviceId: service.id,
    serviceName: name,
    slot: options.slot.number,
    nodeId: options.slot.nodeId,
    spec,
    specVersion: options.spec?.version ?? service.specVersion,
    desiredState: options.desiredState,
    status: { state: 'new', timestampMs: now, appliedAtMs: now, message: 'created', error: '' },
    networks: [],
    ports: [],
    replacesTaskId: options.replaces?.id ?? '',
  };
  return {
    ...task,
    ...(asksForLabels ? { serviceLabels: { items: labels } } : {}),
    ...(hasPredecessor && keepsAnonymousVolumes(service.spec) && { keepsAnonymousVolumes: true }),
    ...hostDataOf(context.view, { ...service.spec, task: spec }, options.slot.tasks),
    ...standInOf(context, options.slot),
    ...orderOf(options.slot),
    ...(options.startNotBeforeMs === undefined ? {} : { startNotBeforeMs: options.startNotBeforeMs }),
    ...(options.restarts === undefined ? {} : { restarts: options.restarts }),
    ...(options.holdReason === undefined ? {} : { holdReason: options.holdReason }),
  };
}

/** The slot's newest task decides whether another one starts, so a new task must never look older than the others. */
function orderOf({ tasks }: Pick<Slot, 'tasks'>): Pick<Task, 'createdAfterMs'> {
  if (tasks.length === 0) return {};
  return { createdAfterMs: tasks.reduce((last, task) => Math.max(last, positionOfTask(task)), 0) };
}

/** The `standsInFor` field for a task that is created or promoted while its slot has a stranded one. */
export function standInOf(context: ServiceContext, slot: Pick<Slot, 'tasks'>): Pick<Task, 'standsInFor'> {
  const stranded = slot.tasks.find((task) => context.mayBeStranded(task));
  return stranded === undefined ? {} : { standsInFor: stranded.id };
}

/**
 * Whether a task takes over its predecessor's anonymous volumes. Other services start with new ones, as on Swarm, and a
 * move or a restore never stops their tasks.
 */
export function keepsAnonymousVolumes(spec: ServiceSpec): boolean {
  return !isJob(spec.mode) && (stackOfSpec(spec) !== undefined || spec.task.container.mounts.some(isLocalVolume));
}
