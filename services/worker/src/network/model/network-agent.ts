import type { NetworkState, PublishFinding, Task } from '@skep/contracts';
import type { ContainerInspection, ContainerNetwork } from '@skep/ports';
import type { HostPortPlan } from './host-ports.ts';

/** What a task's container must be created with. */
export interface TaskNetworking {
  readonly networks: readonly ContainerNetwork[];
  /** Absolute path of the resolv.conf to mount. */
  readonly resolvConf: string;
  /** The server that it names. Absent on the engine's predefined networks. */
  readonly nameserver?: string;
}

/**
 * The node's part of the data plane: overlays, virtual IPs, published ports and DNS. It reconciles the kernel with the
 * newest state that it was given, and keeps that in place while it gets no updates.
 */
export interface NetworkAgent {
  /** Sets the desired state, which the agent's own loop applies. The last call wins, whatever its version. */
  applyState(state: NetworkState): void;
  /** Registers a listener that is called with the version of each newly applied state. */
  onAcknowledge(listener: (version: number) => void): void;
  /**
   * Waits until the applied state has the task's networks and its endpoint, and the engine's networks exist. Returns
   * how to create the container. Rejects when the signal aborts.
   */
  prepareTask(task: Task, signal: AbortSignal): Promise<TaskNetworking>;
  /** Where the task's host-mode ports are bound on this node. */
  planHostPorts(task: Task, signal: AbortSignal): Promise<HostPortPlan>;
  /** A sentence that names what already uses one of the ports; undefined when all are free. */
  findHostPortConflict(task: Task, signal: AbortSignal): Promise<string | undefined>;
  /**
   * Programs the new network namespace of a container that has started. Resolves when its virtual IPs work and, if it
   * has no health check, when it listens or the wait for that times out. Idempotent.
   */
  taskStarted(task: Task, container: ContainerInspection, signal: AbortSignal): Promise<void>;
  /** The container has ended or is about to be removed. Idempotent. */
  taskStopped(taskId: string): void;
  /** Published ports that are not open on this node as their services ask, as of the last pass. */
  readonly publishFindings: readonly PublishFinding[];
  /**
   * Call this before sending the stop signal. It removes the task from this node's tables, which still have it if the
   * leader stopped waiting for acknowledgements. Resolves once that is done and the container's accept queues are
   * empty, so that no connection is refused or reset when its listener closes, or on timeout.
   */
  settle(taskId: string, container: ContainerInspection, signal: AbortSignal): Promise<void>;
  /** Requests a resync after the container engine has restarted, since it may have changed the kernel's state. */
  resynchronise(): void;
  /**
   * Reconciles until the signal aborts. Leaves the data plane as it is, so that traffic flows while the agent is down.
   */
  run(signal: AbortSignal): Promise<void>;
  /** Removes everything that the agent has created on this node, when the node leaves the cluster. */
  removeAll(signal: AbortSignal): Promise<void>;
}
