import type { LocalNodeMethods, RecoveryMethods } from '@skep/contracts';
import { DockerError, swarmLocked, type RaftSettings } from '@skep/docker-api';
import type { Clock, Logger, RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { AccessGuard } from '../operator/access.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import type { ClusterParts } from '../engine-operations/operation-call.ts';

/** What exists while this manager is active in a cluster. */
export interface ActiveCluster extends ClusterParts {
  readonly guard: AccessGuard;
  readonly audit: AuditLog;
  /** The TCP ports in this manager's settings. */
  readonly ownPorts: readonly number[];
  readonly store: { readonly view: StoreView };
}

export interface BackendDependencies {
  readonly active: () => ActiveCluster | undefined;
  /** Why a manager with an identity is not active; empty otherwise. */
  readonly refusal: () => string;
  /** True while the manager waits for its unlock key. */
  readonly isLocked: () => boolean;
  readonly localNode: RpcHandlers<LocalNodeMethods>;
  readonly recovery: RpcHandlers<RecoveryMethods>;
  /** The manager's own local socket. */
  readonly socketPath: string;
  /** This manager's own settings, which Docker shows as the cluster's. */
  readonly raft: RaftSettings;
  readonly localAddresses: () => readonly { readonly interfaceName: string; readonly address: string }[];
  readonly dockerApiSocketPath: string;
  readonly productVersion: string;
  readonly hostname: string;
  readonly clock: Clock;
  readonly describeUnusedState: () => string | undefined;
  readonly logger: Logger;
}

/** What the edges need of the manager. Routes see only the part that a DockerCall exposes. */
export class Backend {
  readonly process: BackendDependencies;

  constructor(dependencies: BackendDependencies) {
    this.process = dependencies;
  }

  /** Throws the error that clients recognise when this manager is not active in a cluster. */
  get cluster(): ActiveCluster {
    const active = this.process.active();
    if (active !== undefined) return active;
    if (this.process.isLocked()) throw swarmLocked();
    const remedy =
      this.process.refusal() ||
      this.process.describeUnusedState() ||
      'Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.';
    throw new DockerError(503, `This node is not a swarm manager. ${remedy}`);
  }

  /** This manager's replica, for access decisions. */
  get view(): StoreView {
    return this.cluster.store.view;
  }
}
