import type { NodeCredentials } from '@skep/adapter-grpc';
import type { ShellCommandRunner } from '@skep/adapter-iproute';
import type { StateDirectory } from '@skep/adapter-state-dir';
import type { Clock, ContainerEngine, EngineDiagnostics, Logger, Random, Signer } from '@skep/ports';
import type { AddressGuard, NodeAddress } from '../../cluster/identity/address-guard.ts';
import type { ManagerList } from '../../cluster/session/manager-list.ts';
import type { WorkerMetrics } from '../../monitoring/metrics/worker-metrics.ts';
import type { NodeNames } from '../../network/dns/node-names.ts';
import type { WorkerSettings } from '../../settings.ts';

/** A worker's dependencies besides its membership. */
export interface WorkerNodeDependencies {
  readonly settings: WorkerSettings;
  readonly state: StateDirectory;
  readonly engine: ContainerEngine;
  /** Yields when the engine's named volumes may have changed. */
  readonly volumeChanges: (signal: AbortSignal) => AsyncIterable<void>;
  readonly diagnostics: EngineDiagnostics;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: WorkerMetrics;
}

/** What a node's components are created from. It is valid until the node's address changes. */
export interface NodeContext extends WorkerNodeDependencies {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly reservedRange: string | undefined;
  readonly address: NodeAddress;
  readonly guard: AddressGuard;
  readonly credentials: NodeCredentials;
  readonly managers: ManagerList;
  /** Called with the managers' addresses when the leader reports a change. */
  readonly onManagersChanged: (addresses: readonly string[]) => void;
  readonly commands: ShellCommandRunner;
  /** The DNS server, if it runs already. Otherwise the network agent starts one. */
  readonly names: NodeNames | undefined;
}
