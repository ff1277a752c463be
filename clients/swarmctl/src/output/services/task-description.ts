import { formatPort } from '@skep/compose/values';
import type { GenericResource, PortConfig, Task } from '@skep/contracts';
import { describeAge } from '../formatting/age.ts';
import { renderPairs } from '../formatting/table.ts';
import { taskName } from './task-rows.ts';

/** A human-readable description of a task, with one line per known field. */
export function describeTask(task: Task, nodeName: string, nowMs: number): string {
  const { status } = task;
  return renderPairs([
    ['ID', task.id],
    ['Name', taskName(task, { noResolve: false })],
    ['Service', `${task.serviceName} (${task.serviceId}), spec version ${task.specVersion}`],
    ['Image', task.spec.container.image],
    ['Node', nodeName === task.nodeId ? task.nodeId : `${nodeName} (${task.nodeId})`],
    ['Desired state', task.desiredState],
    ['State', `${status.state}, ${describeAge(status.timestampMs, nowMs)}`],
    ['Message', status.message],
    ['Error', status.error],
    ['Warning', status.warning],
    ['Blocked', task.holdReason],
    ...refusals(task),
    ['Stopped', task.stopReason],
    ['Generic resources', describeGeneric(task.assignedResources?.items ?? [])],
    ['Container', status.container?.containerId],
    ['Exit code', status.container?.exitCode?.toString()],
    ['Addresses', task.networks.map(({ address }) => address).join(', ')],
    ['Ports', portsOf(task).map(formatPort).join(', ')],
    ['Replaces', task.replacesTaskId],
    ['Created', describeAge(task.meta.createdAtMs, nowMs)],
  ]);
}

/** Why nodes were refused, one line for each reason. */
function refusals({ status }: Task): readonly (readonly [string, string])[] {
  return (status.explanation?.reasons ?? []).map(({ nodeCount, text }, index) => [
    index === 0 ? 'Rejected by' : ' ',
    `${nodeCount} ${nodeCount === 1 ? 'node' : 'nodes'}: ${text}`,
  ]);
}

/** "gpu=2 (GPU-a, GPU-b), licence=1". */
export function describeGeneric(items: readonly GenericResource[]): string {
  return items
    .map(({ kind, count, values }) => `${kind}=${count}${values.length === 0 ? '' : ` (${values.join(', ')})`}`)
    .join(', ');
}

/** What was asked for, with the ports on the node as they were bound. */
function portsOf({ ports, status }: Task): readonly PortConfig[] {
  return [...ports.filter((port) => port.publishMode !== 'host'), ...(status.hostPorts?.ports ?? ports.filter(isHost))];
}

function isHost(port: PortConfig): boolean {
  return port.publishMode === 'host';
}
