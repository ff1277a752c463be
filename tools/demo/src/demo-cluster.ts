import type { Task } from '@skep/contracts';

export const PUBLISHED_PORT = 8080;
export const REQUEST_COUNT = 20;
/** The worker that has the volume, and whose power is not cut. */
export const DATA_NODE = 'w1';
/** How long the demo waits for the cluster to recover from a failure. */
export const RECOVERY_TIMEOUT_MS = 60_000;

/** A running task, and where it runs. */
export interface Replica {
  readonly task: Task;
  readonly containerId: string;
  readonly nodeName: string;
}

/** Three managers, m1 to m3, and three workers, w1 to w3. */
export interface DemoCluster {
  readonly image: string;
  /** The local socket of a manager that runs. */
  readonly socketPath: string;
  /** Returns its output, and rejects if it fails. */
  swarmctl(args: readonly string[]): Promise<string>;
  showTraffic(replicas: readonly Replica[]): Promise<void>;
  killContainer(replica: Replica): Promise<void>;
  powerOff(workerName: string): Promise<void>;
  killManager(name: string): Promise<void>;
  /** Shows what needs real containers. */
  showMore?(replicas: readonly Replica[]): Promise<void>;
  /** Takes back a release that has destroyed data, and returns what it would print. It needs real containers too. */
  rollBackWithData?(): Promise<string>;
  /** What else to try with --keep. */
  moreCommands?(): readonly string[];
  /** Serves a manager's address on loopback, and returns that host:port. Absent if the managers are on loopback. */
  forward?(address: URL): Promise<string>;
  destroy(): Promise<void>;
}
