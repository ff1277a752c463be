import type { RestartRecord, Task } from '@skep/contracts';
import { mayAskForLabels } from '@skep/objects';
import type { Slot } from './slot.ts';
import type { ServiceContext, TaskVersion } from './task-condition.ts';

/** What distinguishes a new task from the other tasks of its service. */
export interface NewTaskOptions {
  readonly place: Slot;
  /** `ready`: prepare and wait for the order to start. */
  readonly desiredState: 'ready' | 'running';
  readonly startNotBeforeMs?: number;
  readonly replaces?: Task;
  readonly restarts?: RestartRecord | undefined;
  readonly holdReason?: string | undefined;
  /** Absent: the service's present one. */
  readonly spec?: TaskVersion | undefined;
}

/** A task that nobody has touched yet. */
export function makeTask(context: ServiceContext, options: NewTaskOptions): Task {
  const { service, now } = context;
  const { name, labels } = service.spec.annotations;
  const spec = options.spec?.task ?? service.spec.task;
  const asksForLabels = Object.keys(labels).length > 0 && mayAskForLabels(spec.container);
  const task: Task = {
    id: context.newId(),
    // Written by apply.
    meta: { versionIndex: 0, createdAtMs: now, updatedAtMs: now },
    serviceId: service.id,
    serviceName: name,
    slot: options.place.slot,
    nodeId: options.place.nodeId,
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
    ...(options.startNotBeforeMs === undefined ? {} : { startNotBeforeMs: options.startNotBeforeMs }),
    ...(options.restarts === undefined ? {} : { restarts: options.restarts }),
    ...(options.holdReason === undefined ? {} : { holdReason: options.holdReason }),
  };
}
