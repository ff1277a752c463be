import type {
  JobRun,
  JobSchedule,
  Node,
  NodeAvailability,
  NodeRole,
  NodeState,
  PortConfig,
  Service,
  ServiceMode,
  Task,
  TaskState,
  UpdateStatus,
} from '@skep/contracts';
import { hasStoppedWorker, resolveReplicas, serviceFilesOf, STACK_LABEL } from '@skep/objects';

/** Enough for the reason of a task that waits for a volume, which repeats the volume's name in each remedy. */
const NOTE_LENGTH_MAX = 1_500;

export interface NodeSummary {
  readonly id: string;
  readonly name: string;
  readonly role: NodeRole;
  readonly availability: NodeAvailability;
  readonly state: NodeState;
  readonly message: string;
  readonly address: string;
  /** False for a manager that has never run a worker, and so is neither ready nor down. */
  readonly hasWorker: boolean;
  /** It is down, or its worker is stopped, so its tasks have only their last known states. */
  readonly isSilent: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly engine: string;
  /** Empty if its worker does not report it. */
  readonly skepVersion: string;
  /** Undefined if its worker does not report it. */
  readonly rebootRequired: boolean | undefined;
  /** Whether it is being prepared for a reboot. */
  readonly isEvacuated: boolean;
  readonly faults: readonly string[];
}

export interface ServiceSummary {
  readonly id: string;
  readonly name: string;
  /** Empty outside a stack. */
  readonly stack: string;
  readonly image: string;
  readonly mode: ServiceMode['kind'];
  readonly replicas: number | undefined;
  readonly versionIndex: number;
  /** When it got its present version. */
  readonly releasedAtMs: number;
  readonly update: UpdateStatus | undefined;
  readonly lastRun: JobRun | undefined;
  readonly schedule: JobSchedule | undefined;
  /** Whether its spec has one. An image's own is not known to the managers. */
  readonly hasHealthCheck: boolean;
  readonly ports: readonly PortConfig[];
  /** The secrets and configs that it uses. */
  readonly fileIds: readonly string[];
}

export interface TaskSummary {
  readonly id: string;
  readonly serviceId: string;
  readonly slot: number;
  readonly nodeId: string;
  readonly state: TaskState;
  readonly desiredState: TaskState;
  /** When it entered its state. */
  readonly atMs: number;
  /** Why it waits, or how it failed. */
  readonly note: string;
}

/** A TaskSummary without its keys, which would be half of what a large cluster sends. */
export type TaskRow = readonly [string, string, number, string, TaskState, TaskState, number, string];

export function toNodeSummary(node: Node): NodeSummary {
  const { id, spec, status, description, manager, evacuation } = node;
  const faults = (description?.faults?.items ?? []).map(({ message }) => message);
  return {
    id,
    name: description?.hostname || id,
    role: spec.role,
    availability: spec.availability,
    state: status.state,
    message: status.message,
    address: status.address || (manager?.address.replace(/:\d+$/, '') ?? ''),
    hasWorker: status.address !== '' || manager === undefined,
    isSilent: status.state === 'down' || hasStoppedWorker(node),
    labels: spec.labels,
    nanoCpus: description?.resources.nanoCpus ?? 0,
    memoryBytes: description?.resources.memoryBytes ?? 0,
    engine: description?.engine.version ?? '',
    skepVersion: description?.skepVersion ?? '',
    rebootRequired: description?.rebootRequired,
    isEvacuated: evacuation !== undefined,
    faults: description?.engine.problem === undefined ? faults : [description.engine.problem, ...faults],
  };
}

export function toServiceSummary(service: Service): ServiceSummary {
  const { id, meta, spec, updateStatus, jobStatus, endpoint } = service;
  return {
    id,
    name: spec.annotations.name,
    stack: spec.annotations.labels[STACK_LABEL] ?? '',
    image: spec.task.container.image.replace(/@sha256:\w+$/, ''),
    mode: spec.mode.kind,
    replicas: resolveReplicas(spec.mode),
    versionIndex: meta.versionIndex,
    releasedAtMs: service.history?.sinceAtMs ?? meta.createdAtMs,
    update: updateStatus,
    lastRun: jobStatus?.runs.find(({ iteration }) => iteration === jobStatus.iteration),
    schedule: spec.schedule,
    hasHealthCheck: (spec.task.container.health?.test[0] ?? 'NONE') !== 'NONE',
    ports: endpoint.ports,
    fileIds: serviceFilesOf(spec).map((file) => file.id),
  };
}

export function toTaskRow(task: Task): TaskRow {
  const { id, serviceId, slot, nodeId, status, desiredState } = task;
  return [id, serviceId, slot, nodeId, status.state, desiredState, status.timestampMs, noteOf(task)];
}

export function fromTaskRow([id, serviceId, slot, nodeId, state, desiredState, atMs, note]: TaskRow): TaskSummary {
  return { id, serviceId, slot, nodeId, state, desiredState, atMs, note };
}

/** Why the task waits, or how it failed. */
export function noteOf({ status, holdReason, stranded }: Task): string {
  if (stranded === true) return 'its node is down';
  return (status.error || holdReason || status.warning || '').slice(0, NOTE_LENGTH_MAX);
}
