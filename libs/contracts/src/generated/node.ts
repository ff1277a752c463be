// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { NodeRole } from './types.ts';

export interface LocalNodeMethods {
  /** Starts a new cluster with this manager as its first member. FAILED_PRECONDITION when the node belongs to one. */
  readonly init: Rpc<'one-one', InitRequest, InitResponse>;
  /**
   * Makes the node a member of a cluster. The token decides the role. A process on a machine that already has an
   * identity takes it up, and needs no token. A worker that controls the machine's manager process starts it after
   * joining with a manager token, and stops it after joining as a worker.
   */
  readonly join: Rpc<'one-one', JoinRequest, JoinResponse>;
  /**
   * Ends this machine's part in its cluster. A worker stops and removes its tasks' containers, takes back what it made
   * in kernel and engine, and forgets its identity; it has a manager process beside it leave first. The cluster is not
   * told: it sees the node go down. FAILED_PRECONDITION when the machine is in no cluster, or is a manager and `force`
   * is not set: then nothing has changed. Any other failure comes after the machine has left, and says what is still
   * there; calling again goes on with that, as does a start of the worker.
   */
  readonly leave: Rpc<'one-one', LeaveRequest, LeaveResponse>;
  /**
   * Has a worker look for its cluster at other addresses, when all that it knew are gone: after a restore elsewhere.
   * Identity and containers stay. A manager there must know the node; INVALID_ARGUMENT when it is of another cluster,
   * PERMISSION_DENIED when the node was removed, UNAVAILABLE when none answers: then nothing has changed.
   * FAILED_PRECONDITION when the machine is in no cluster, and from a manager process: Recovery.RejoinCluster is for
   * those.
   */
  readonly rejoin: Rpc<'one-one', RejoinRequest, RejoinResponse>;
  readonly getLocalStatus: Rpc<'one-one', GetLocalStatusRequest, GetLocalStatusResponse>;
  /**
   * Has a worker start the machine's manager process, for Init or Recovery.RestoreCluster, and returns once that
   * process listens. FAILED_PRECONDITION when the machine is in a cluster, UNAVAILABLE when the process does not start,
   * UNIMPLEMENTED when the worker does not control it. A manager process has nothing to do.
   */
  readonly startManager: Rpc<'one-one', StartManagerRequest, StartManagerResponse>;
}

export interface InitRequest {
  /** host or host:port at which other nodes reach this one. Empty: found by itself when the machine has one address. */
  readonly advertiseAddress: string;
  /** host:port to listen on. Empty: 0.0.0.0:2377. */
  readonly listenAddress: string;
  /** CIDRs, those of IPv6 for networks with IPv6; without any of a kind: its defaults. */
  readonly addressPools: readonly string[];
  /** Prefix length of a network's subnet; 0: the default. */
  readonly subnetPrefixLength: number;
}

export interface InitResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  /** host:port, with what was found filled in. */
  readonly advertiseAddress: string;
  readonly workerJoinToken: string;
  readonly managerJoinToken: string;
}

export interface JoinRequest {
  /** host or host:port of any managers. The default port is 2377. */
  readonly managerAddresses: readonly string[];
  /** SWMTKN-1-…; empty when the machine has an identity already. */
  readonly token: string;
  /** This and the next as in InitRequest. */
  readonly advertiseAddress: string;
  readonly listenAddress: string;
}

export interface JoinResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: NodeRole;
  /** Problems that did not prevent the join but need the operator's attention, such as an unusable Docker Engine. */
  readonly warnings: readonly string[];
  /** Present when the node joined as a manager but its manager process did not start. A warning has the reason. */
  readonly managerFailed?: boolean;
}

export interface LeaveRequest {
  /** Also a manager, whatever that costs the cluster. */
  readonly force: boolean;
}

export interface LeaveResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: NodeRole;
}

export interface RejoinRequest {
  /** host or host:port of any managers. The default port is 2377. */
  readonly managerAddresses: readonly string[];
}

export interface RejoinResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  /** host:port of every manager, as the cluster has them now. */
  readonly managerAddresses: readonly string[];
}

export type GetLocalStatusRequest = Readonly<Record<never, never>>;

export interface GetLocalStatusResponse {
  /** manager or worker. */
  readonly process: string;
  /** Empty when the node belongs to no cluster. */
  readonly nodeId: string;
  readonly clusterId: string;
  /** Of the program. */
  readonly version: string;
  /** Absent when the node belongs to no cluster. */
  readonly role?: NodeRole;
  /** host:port of a manager that this node knows. Absent when the node belongs to no cluster. */
  readonly managerAddress?: string;
}

export type StartManagerRequest = Readonly<Record<never, never>>;

export type StartManagerResponse = Readonly<Record<never, never>>;
