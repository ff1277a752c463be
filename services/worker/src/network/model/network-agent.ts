import type { NetworkState, PublishFinding, Task } from '@skep/contracts';
import type { ContainerInspection, ContainerNetwork } from '@skep/ports';
import type { HostPortPlan } from './host-ports.ts';

/** What a task's container must be created with. */
export interface TaskNetworking {
  readonly networks: readonly ContainerNetwork[];
  /** Absolute path of the resolv.conf to mount. */
  readonly resolvConf: string;
}

/**
 * The node's share of the data plane: overlays, virtual addresses, published ports and names. It reconciles the kernel
 * to the newest state it was given, and keeps what is there while it hears nothing.
 */
export interface NetworkAgent {
  /**
   * Takes a newer state; the kernel follows on the agent's own loop. Older versions of the same session are ignored.
   */
  applyState(state: NetworkState): void;
  /** The version the kernel carries; called whenever it rises. */
  onAcknowledge(listener: (version: number) => void): void;
  /**
   * Waits until the kernel carries a state that has the task's networks and its own endpoint, makes the engine's
   * networks and says how to create the container. Rejects when the signal aborts.
   */
  prepareTask(task: Task, signal: AbortSignal): Promise<TaskNetworking>;
  /** Where the task's host-mode ports are bound on this node. */
  planHostPorts(task: Task, signal: AbortSignal): Promise<HostPortPlan>;
  /** A sentence that names what already uses one of the ports; undefined when all are free. */
  findHostPortConflict(task: Task, signal: AbortSignal): Promise<string | undefined>;
  /**
   * The container runs with a fresh network namespace: program it. Resolves when its virtual addresses work and,
   * without a health check, when it listens at its ports or has had time to. Idempotent.
   */
  taskStarted(task: Task, container: ContainerInspection, signal: AbortSignal): Promise<void>;
  /** The container has ended or is about to be removed. Idempotent. */
  taskStopped(taskId: string): void;
  /** Published ports that are not open on this node as their services ask, as of the last pass. */
  readonly publishFindings: readonly PublishFinding[];
  /**
   * Before the stop signal. Takes the task out of this node's tables, which still have it when the leader has given up
   * waiting for them. Resolves once that is done and no connection waits to be taken up by a program of the container,
   * so that none is refused or reset when its listener closes; or when that takes too long.
   */
  settle(taskId: string, container: ContainerInspection, signal: AbortSignal): Promise<void>;
  /** The container engine has come back: what it may have changed in the kernel meanwhile is looked at soon. */
  resynchronise(): void;
  /**
   * Reconciles until the signal aborts. Leaves the data plane as it is, so that traffic flows while the agent is down.
   */
  run(signal: AbortSignal): Promise<void>;
  /** Removes everything the agent ever made on this node: for a node that leaves the cluster. */
  removeAll(signal: AbortSignal): Promise<void>;
}
