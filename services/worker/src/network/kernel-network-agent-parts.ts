import type { BpfHost, IprouteHost, WireguardHost } from '@skep/adapter-iproute';
import type { Clock, CommandRunner, ContainerEngine, Logger, PacketFilter } from '@skep/ports';
import type { DriftKind } from './model/drift.ts';
import type { NodeNames } from './dns/node-names.ts';

/** What the network agent works with. */
export interface KernelNetworkAgentParts {
  readonly engine: ContainerEngine;
  readonly filter: PacketFilter;
  readonly host: IprouteHost;
  readonly wireguard: WireguardHost;
  /** For the probes of a diagnosis. */
  readonly commands: CommandRunner;
  /** Absent: there never was an accelerator here. */
  readonly bpf?: BpfHost;
  /** What was begun with before the agent could be; absent when there was no such need. */
  readonly names?: NodeNames | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Told of everything that was found not to be as it was left, and is put back. */
  readonly onDrift?: (what: DriftKind) => void;
}

export interface KernelNetworkAgentOptions {
  /** Underlay IPv4 address that this node advertises. */
  readonly nodeAddress: string;
  /** Where the worker keeps its state, for example /var/lib/skep/worker. */
  readonly directory: string;
  /** CIDR of the bridge behind every task's default route. The same on all nodes is fine: it is never seen outside. */
  readonly gatewaySubnet?: string;
  /** This node's id, by which it knows its own block of addresses in attachable networks. */
  readonly nodeId?: string;
  /** Directory of the accelerator's program; absent when none is wanted. */
  readonly accelerator?: string | undefined;
  /** Between two looks at whether the kernel still is as it was left. */
  readonly lookPeriodMs?: number;
}
