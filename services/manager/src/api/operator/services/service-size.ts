import { assertNever } from '@skep/base';
import type { ServiceSpec } from '@skep/contracts';
import { formatBytes, mayAskForLabels, resolveAutoscale } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { sharedBytesOf, type StoreView } from '@skep/store';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Leaves a task room for its status and addresses within the store's limit for one object. */
const TASK_DEFINITION_BYTES_MAX = 960 * KIB;
/** Snapshots, backups, task lists and assignments repeat the definition for every task. */
const SERVICE_BYTES_MAX = 128 * MIB;
const CLUSTER_BYTES_MAX = 512 * MIB;
/** A smaller service is not checked against the cluster's limit, so ordinary writes need no pass over all services. */
const SMALL_SERVICE_BYTES = MIB;

/**
 * Throws RpcError when a spec asks for more bytes of tasks than managers can work off. A change that does not grow the
 * service is always accepted, so that one stored before these limits can still be updated and scaled down.
 */
export function refuseOversizedService(view: StoreView, spec: ServiceSpec, serviceId: string): void {
  const before = view.get('service', serviceId)?.spec;
  refuseOversizedTask(spec, before);
  const each = definitionBytes(spec);
  const count = taskCount(view, spec);
  const total = each * count;
  if (total <= SMALL_SERVICE_BYTES || (before !== undefined && total <= serviceBytes(view, before))) return;
  if (total > SERVICE_BYTES_MAX) {
    throw new RpcError(
      'invalid-argument',
      `task: ${count} tasks of ${sizeOf(each)} each take ${sizeOf(total)}; the limit for one service is ` +
        `${sizeOf(SERVICE_BYTES_MAX)}. Run at most ${Math.floor(SERVICE_BYTES_MAX / each)} tasks, or move large ` +
        'values into a config or a secret.',
    );
  }
  let others = 0;
  for (const service of view.list('service')) if (service.id !== serviceId) others += serviceBytes(view, service.spec);
  if (others + total <= CLUSTER_BYTES_MAX) return;
  throw new RpcError(
    'failed-precondition',
    `task: this service's tasks take ${sizeOf(total)} and those of the other services ${sizeOf(others)}; ` +
      `the limit for the cluster is ${sizeOf(CLUSTER_BYTES_MAX)}. Scale services down, or move large values into ` +
      'configs or secrets.',
  );
}

/** The part of refuseOversizedService that needs no valid spec, so that an oversized one is not validated. */
export function refuseOversizedTask(spec: ServiceSpec, before: ServiceSpec | undefined): void {
  const each = definitionBytes(spec);
  if (each > TASK_DEFINITION_BYTES_MAX && (before === undefined || each > definitionBytes(before))) {
    throw new RpcError(
      'invalid-argument',
      `task: the task definition takes ${sizeOf(each)}; the limit is ${sizeOf(TASK_DEFINITION_BYTES_MAX)}. ` +
        'Move large values into a config or a secret.',
    );
  }
}

function serviceBytes(view: StoreView, spec: ServiceSpec): number {
  return definitionBytes(spec) * taskCount(view, spec);
}

/** A task also carries its service's ports, and its labels if a template may read them. */
function definitionBytes({ task, annotations, endpoint }: ServiceSpec): number {
  const labelBytes = mayAskForLabels(task.container) ? sharedBytesOf(annotations.labels) : 0;
  return sharedBytesOf(task) + labelBytes + (endpoint === undefined ? 0 : sharedBytesOf(endpoint.ports));
}

function taskCount(view: StoreView, { mode, autoscale }: ServiceSpec): number {
  switch (mode.kind) {
    case 'replicated':
      return Math.max(mode.replicas ?? 1, resolveAutoscale(autoscale)?.maxReplicas ?? 0);
    case 'replicated-job':
      return mode.totalCompletions ?? 1;
    case 'global':
    case 'global-job':
      return view.count('node');
    default:
      return assertNever(mode, 'service mode');
  }
}

/** Rounded up, so that a size above a limit never reads as the limit. */
function sizeOf(bytes: number): string {
  return formatBytes(bytes, Math.ceil);
}
