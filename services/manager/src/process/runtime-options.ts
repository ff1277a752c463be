import type { NodeCredentials } from '@skep/adapter-grpc';
import type { NodeState, StateDirectory } from '@skep/adapter-state-dir';
import type { Clock, Logger, Random, Signer } from '@skep/ports';
import type { DashboardServer } from '../api/dashboard/dashboard-server.ts';
import type { DockerServer } from '../api/docker/docker-server.ts';
import type { SnapshotSettings } from '../cluster/raft/options.ts';
import type { ManagerMetrics } from '../monitoring/metrics/manager-metrics.ts';

export interface ClusterRuntimeOptions {
  readonly stateDirectory: StateDirectory;
  readonly state: NodeState;
  readonly credentials: NodeCredentials;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: ManagerMetrics;
  readonly productVersion: string;
  readonly snapshots: SnapshotSettings;
  readonly hostname: string;
  readonly dockerApi: () => DockerServer;
  /** host:port for the Docker API over TLS; empty for none. */
  readonly dockerApiAddress: string;
  readonly dashboard: () => Pick<DashboardServer, 'listenTls'>;
  readonly dashboardAddress: string;
  readonly metricsAddress: string;
  /** Called when this manager begins or ceases to serve. */
  readonly onHealthChange?: (isServing: boolean) => void;
}
