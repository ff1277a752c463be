import type { Permits } from '@skep/adapter-system';
import type { LogDriver, Task } from '@skep/contracts';
import {
  anonymousVolumeWarning,
  fullTaskName,
  importedIdOf,
  KEPT_VOLUMES_LABEL,
  type PredefinedNetwork,
  predefinedNetworkOf,
  resolveStopGracePeriodMs,
  TASK_ID_LABEL,
  type TemplateContext,
} from '@skep/objects';
import {
  type ContainerCreation,
  type ContainerInspection,
  type EngineDiagnostics,
  EngineError,
  type FileOwner,
  type MountedFile,
} from '@skep/ports';
import type { OutputCapture } from '../monitoring/logs/output-shipper.ts';
import type { NetworkAgent, TaskNetworking } from '../network/model/network-agent.ts';
import type { VolumeMounts } from '../volumes/cluster-volumes/volume-mounts.ts';
import type { MountHooks } from '../volumes/mount-hooks.ts';
import { toContainerCreation, type WorkerIdentity } from './container-creation.ts';
import {
  awaitEarlierWriters,
  type LocalVolumeDependencies,
  type StoppingTask,
  until,
  withKnownVolumes,
  writtenVolumes,
} from '../volumes/local-volumes/local-volumes.ts';
import type { ImageDependencies } from '../images/prepare-image.ts';
import { type ContainerNode, fillInTemplates, templateContextOf } from './task-template.ts';

/** Features of a real node that take part in creating and starting a container. */
interface TaskHooks {
  readonly mounts?: MountHooks;
  /** Returns what is to be created instead. */
  beforeCreate(creation: ContainerCreation, task: Task): Promise<ContainerCreation>;
  beforeStart(task: Task, containerId: string, signal: AbortSignal): Promise<void>;
}

/** The dependencies of a task step, shared by all tasks of the node. */
export interface TaskStepDependencies extends ImageDependencies, Omit<LocalVolumeDependencies, 'engine'> {
  /** Without it, statuses have no warnings and no output of health checks. */
  readonly diagnostics?: Omit<EngineDiagnostics, 'freeSpace'> | undefined;
  /** Whether a task of this node runs or has run, which includes passing its health check. */
  readonly hasRun: (taskId: string) => boolean;
  readonly network: NetworkAgent;
  readonly identity: WorkerIdentity;
  /** The node as containers depend on it; asks the engine only when it has not been asked yet. */
  readonly describeNode: (signal: AbortSignal) => Promise<ContainerNode>;
  readonly defaultLogDriver: () => LogDriver | undefined;
  readonly volumes: Pick<VolumeMounts, 'prepare'>;
  readonly files: {
    /** Writes a task's secrets and configs on this machine, and returns their mounts. */
    readonly write: (task: Task, context: TemplateContext, root: FileOwner) => Promise<readonly MountedFile[]>;
    /** Removes those files, once the container has ended or will never start. */
    readonly remove: (taskId: string) => void;
  };
  readonly hooks?: TaskHooks | undefined;
  readonly outputs?: OutputCapture | undefined;
  /** Bounds the creations and starts that run at a time. */
  readonly changes: Permits;
}

/** `process` aborts when the worker ends; `step` also when the task's order no longer wants this step. */
export interface StepSignals {
  readonly process: AbortSignal;
  readonly step: AbortSignal;
}

/** The task's container; undefined when there is none, or one of its name belongs to someone else. */
export async function findContainer(
  parts: TaskStepDependencies,
  task: Task,
  containerId: string,
  signal: AbortSignal,
): Promise<ContainerInspection | undefined> {
  const found = await parts.engine.inspectContainer(containerId === '' ? fullTaskName(task) : containerId, signal);
  if (found?.labels[TASK_ID_LABEL] === task.id) return found;
  if (containerId !== '') return undefined;
  // The previous worker process may have created the container, and somebody may have renamed it since.
  const [renamed] = await parts.engine.listContainers({ name: TASK_ID_LABEL, value: task.id }, signal);
  return renamed;
}

/** Creates the task's container with its networks and volumes, and returns its ID. */
export async function createContainer(parts: TaskStepDependencies, task: Task, signals: StepSignals): Promise<string> {
  const volumeLocations = await parts.volumes.prepare(task, signals.step);
  const own = predefinedNetworkOf(task.spec);
  const networking = own === undefined ? await parts.network.prepareTask(task, signals.step) : networkingIn(own);
  const hostPorts = await parts.network.planHostPorts(task, signals.step);
  if (hostPorts.kind === 'refused') throw new EngineError('invalid', hostPorts.reason, 'terminal');
  const asked = toContainerCreation(task, {
    networking,
    files: await writeFiles(parts, task, signals),
    volumeLocations,
    // In network host the program binds its ports itself.
    hostPorts: own === 'host' ? [] : hostPorts.ports,
    identity: parts.identity,
    node: await parts.describeNode(signals.step),
    defaultLogDriver: parts.defaultLogDriver(),
  });
  const known = await withKnownVolumes(parts, asked, signals.step);
  const planned = parts.hooks?.mounts ? await parts.hooks.mounts.beforeCreate(task, known, signals.step) : known;
  const creation = parts.hooks === undefined ? planned : await parts.hooks.beforeCreate(planned, task);
  const hasRun = parts.hasRun(task.replacesTaskId) || Boolean(importedIdOf(task));
  return await parts.changes.hold(signals.step, async () => {
    // A new order does not cancel this call: the engine would still create the container, without telling its ID.
    return await parts.engine.createContainer({ ...creation, ...(hasRun && { hasRunBefore: true }) }, signals.process);
  });
}

/** Warns of volume options in the task's spec that have no effect on this node. Empty if there are none. */
export async function findWarning(parts: TaskStepDependencies, task: Task, signal: AbortSignal): Promise<string> {
  if (parts.diagnostics === undefined || !task.spec.container.mounts.some(({ volume }) => volume)) return '';
  const { mounts } = fillInTemplates(task, fullTaskName(task), await parts.describeNode(signal));
  return (await parts.diagnostics.volumeWarnings(mounts, signal)).join('; ');
}

/** Warns of anonymous volumes, whose data is lost with the container. Empty if there are none. */
export async function findDataWarning(
  parts: TaskStepDependencies,
  task: Task,
  container: ContainerInspection | undefined,
  signal: AbortSignal,
): Promise<string> {
  if (container?.volumeTargets === undefined) return '';
  const { mounts } = fillInTemplates(task, fullTaskName(task), await parts.describeNode(signal));
  return anonymousVolumeWarning(mounts, container.volumeTargets);
}

/** What the health check of an unhealthy container last printed. Never keeps the container from being stopped. */
export async function findProbeOutput(
  parts: TaskStepDependencies,
  container: ContainerInspection,
  signal: AbortSignal,
): Promise<string> {
  if (parts.diagnostics === undefined || container.health !== 'unhealthy') return '';
  return await parts.diagnostics.lastProbeOutput(container.id, signal).catch(() => '');
}

async function writeFiles(
  parts: TaskStepDependencies,
  task: Task,
  signals: StepSignals,
): Promise<readonly MountedFile[]> {
  if (task.spec.container.files === undefined) return [];
  const node = await parts.describeNode(signals.step);
  const root = await parts.engine.containerRoot(signals.step);
  return await parts.files.write(task, templateContextOf(task, fullTaskName(task), node), root);
}

/** The networking of a task on one of the engine's predefined networks, which the network agent does not manage. */
function networkingIn(own: PredefinedNetwork): TaskNetworking {
  return { networks: own === 'none' ? [] : [{ name: own, address: '' }], resolvConf: '' };
}

/** Whether the network agent manages the task. It must not program others: on the host network, that is the node. */
function isOnOurNetworks({ spec }: Task): boolean {
  return predefinedNetworkOf(spec) === undefined;
}

/**
 * Waits until no container that is being stopped has one of the task's addresses, which the engine would refuse to give
 * twice. A restored cluster knows nothing of the tasks that came after its backup, and gives their addresses out again.
 */
async function awaitAddresses(parts: TaskStepDependencies, { networks }: Task, signal: AbortSignal): Promise<void> {
  const holdsOne = ({ task }: StoppingTask): boolean =>
    task.networks.some((held) => networks.some(({ address }) => address === held.address));
  await until(parts.clock, () => parts.stoppingTasks()?.some(holdsOne) !== true, signal);
}

/**
 * Starts the container if it was never started, and has its network programmed. A container that runs is left running,
 * and one that has ended is not started again: tasks are replaced, not revived.
 */
export async function startContainer(
  parts: TaskStepDependencies,
  task: Task,
  container: ContainerInspection,
  signals: StepSignals,
): Promise<ContainerInspection | undefined> {
  if (container.status === 'created') {
    await awaitEarlierWriters(parts, task, signals.step, KEPT_VOLUMES_LABEL in container.labels);
    await awaitAddresses(parts, task, signals.step);
    // Host ports are checked only now, because at the creation the replaced task may still have held them.
    const held = await parts.network.findHostPortConflict(task, signals.step);
    if (held !== undefined) throw new EngineError('conflict', held, 'terminal');
    // Repeat both in case the machine has rebooted since the creation, which unmounts volumes and loses secrets.
    await parts.volumes.prepare(task, signals.step);
    await writeFiles(parts, task, signals);
    if (parts.hooks?.mounts) await parts.hooks.mounts.beforeStart(task, container, parts.newVolumes, signals.step);
    if (parts.hooks !== undefined) await parts.hooks.beforeStart(task, container.id, signals.step);
    await parts.changes.hold(signals.step, async () => {
      await parts.engine.startContainer(container.id, signals.process);
    });
    for (const name of writtenVolumes(task)) parts.newVolumes.delete(name);
  }
  const started = await findContainer(parts, task, container.id, signals.process);
  if (started?.status === 'running' && isOnOurNetworks(task)) {
    await parts.network.taskStarted(task, started, signals.step);
  }
  return started;
}

/**
 * Stops the container with its grace period. First waits until the program has accepted its queued connections, because
 * closing a listener resets them.
 */
export async function stopContainer(
  parts: TaskStepDependencies,
  task: Task,
  container: ContainerInspection,
  signals: StepSignals,
): Promise<void> {
  const gracePeriodMs = resolveStopGracePeriodMs(task.spec);
  if (container.status === 'running' && isOnOurNetworks(task)) {
    await parts.network.settle(task.id, container, signals.process);
  }
  await parts.engine.stopContainer(container.id, gracePeriodMs, signals.process);
}
