// A bind mount without a pin keeps its task on the node whose disk has the data. See decision 43.
import type { HostData, HostDataRecord, Mount, Node, ServiceSpec, Task, TaskSpec } from '@skep/contracts';
import { STACK_LABEL } from '../services/stack.ts';
import { runsOneTask, VOLUME_PIN_LABEL } from '../volumes/local-volumes.ts';
import { cleanPath, isCheckablePath, isSystemPath } from './project-mounts.ts';

export const HOST_DATA_REMEDY =
  `The service label ${VOLUME_PIN_LABEL}=false, or ":ro" on the mount, lets it use any node's copy. ` +
  'For a move, first stop it, copy the files and add a constraint for the new node';

/** A stack's writable bind mounts on which `swarmctl` has not decided: another client or release has stored them. */
export function unpinnedBindsOf({ container }: TaskSpec): readonly Pick<Mount, 'source' | 'target'>[] {
  if (container.labels[STACK_LABEL] === undefined) return [];
  return container.mounts
    .filter(({ type, readOnly, project }) => type === 'bind' && !readOnly && !project)
    .map(({ source, target }) => ({ source: cleanPath(source), target: cleanPath(target) }))
    .filter(({ source }) => isCheckablePath(source) && !isSystemPath(source));
}

/** The bind sources that may keep the service on a node. A bind mount has no labels, so the service's own opts out. */
export function guardedPathsOf(spec: ServiceSpec): readonly string[] {
  const isGuarded =
    (spec.mode.kind === 'replicated' || spec.mode.kind === 'replicated-job') &&
    runsOneTask(spec) &&
    spec.annotations.labels[VOLUME_PIN_LABEL] !== 'false';
  return isGuarded ? unpinnedBindsOf(spec.task).map(({ source }) => source) : [];
}

/** The bind sources without a pin in which the service last had data on the node. */
export function hostDataOn({ hostData }: Node, serviceName: string): HostDataRecord | undefined {
  return hostData?.items.find((one) => one.serviceName === serviceName);
}

/** The task's host data, if that is on another node than the task. */
export function remoteHostDataOf({ hostData, nodeId }: Task): HostData | undefined {
  return hostData?.nodeId === nodeId ? undefined : hostData;
}

export function describeHostPaths({ hostname, paths }: Pick<HostData, 'hostname' | 'paths'>): string {
  return `the data in ${paths.join(', ')} stays on node ${hostname}`;
}

/** What another node checks before it starts the task. */
export function describeNeededCopy(data: HostData): string {
  return (
    `${describeHostPaths(data)}, so that node must be ready and active. ` +
    'Another starts the task only with a shared file system there'
  );
}

/** The node whose copy of a bind source the task has used, or has waited for. */
export function nodeOfHostPath({ spec, status, nodeId, hostData }: Task, source: string): string | undefined {
  const path = cleanPath(source);
  if (status.container === undefined) return hostData?.paths.includes(path) ? hostData.nodeId : undefined;
  return spec.container.mounts.some((one) => one.type === 'bind' && cleanPath(one.source) === path)
    ? nodeId
    : undefined;
}
