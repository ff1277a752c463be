// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { GetNodeKeyRequest, GetNodeKeyResponse, UnlockRequest, UnlockResponse } from './autolock.ts';
import type { NodeRole } from './types.ts';

/** Controls this machine's membership in a cluster. */
export interface LocalNodeMethods {
  /** Creates a cluster with this manager as its first member. FAILED_PRECONDITION if the node is already in one. */
  readonly init: Rpc<'one-one', InitRequest, InitResponse>;
  /**
   * Joins a cluster, in the role that the token gives. A process on a machine that already has an identity adopts it,
   * and needs no token. A worker that controls the manager process starts it after joining with a manager token, and
   * stops it after joining as a worker.
   */
  readonly join: Rpc<'one-one', JoinRequest, JoinResponse>;
  /**
   * Leaves the cluster. A worker first makes the local manager leave. It then removes its tasks' containers, reverts
   * its changes to the kernel and the engine, and deletes its identity. The cluster is not notified, and sees the node
   * go down.
   *
   * FAILED_PRECONDITION, with nothing changed, if the machine is not in a cluster, or is a manager and `force` is not
   * set. Any other error means that the machine has left, and says what remains. Call again or restart the worker to
   * finish the cleanup.
   */
  readonly leave: Rpc<'one-one', LeaveRequest, LeaveResponse>;
  /**
   * Points a worker at new manager addresses, as after a restore on another machine. It keeps its identity and
   * containers. Nothing changes on an error: INVALID_ARGUMENT if the manager is in another cluster, PERMISSION_DENIED
   * if the node was removed, UNAVAILABLE if no manager answers, and FAILED_PRECONDITION if the machine is not in a
   * cluster or the process is a manager (use Recovery.RejoinCluster).
   */
  readonly rejoin: Rpc<'one-one', RejoinRequest, RejoinResponse>;
  /**
   * Changes the address that this node advertises. The machine's manager and worker take it up within seconds, and
   * containers keep running. FAILED_PRECONDITION if the machine is not in a cluster, or the worker was started with
   * --advertise-address. INVALID_ARGUMENT for an address that cannot be used.
   */
  readonly setAddress: Rpc<'one-one', SetAddressRequest, SetAddressResponse>;
  /** Returns the process's version and the node's identity and role. */
  readonly getLocalStatus: Rpc<'one-one', GetLocalStatusRequest, GetLocalStatusResponse>;
  /**
   * Makes a worker start the machine's manager process, for Init or Recovery.RestoreCluster, and returns once it is
   * listening. Does nothing on a manager process. FAILED_PRECONDITION if the machine is in a cluster, UNAVAILABLE if
   * the process does not start, UNIMPLEMENTED if the worker does not control it.
   */
  readonly startManager: Rpc<'one-one', StartManagerRequest, StartManagerResponse>;
  /**
   * Opens a locked manager. INVALID_ARGUMENT for a wrong key, and FAILED_PRECONDITION if the manager is not locked or
   * the process is a worker. Nothing changes on an error.
   */
  readonly unlock: Rpc<'one-one', UnlockRequest, UnlockResponse>;
  /**
   * Returns the node's private key, for the worker beside a manager with autolock. FAILED_PRECONDITION if the manager
   * is locked or the process is a worker.
   */
  readonly getNodeKey: Rpc<'one-one', GetNodeKeyRequest, GetNodeKeyResponse>;
}

export interface InitRequest {
  /** host or host:port at which other nodes reach this one. If empty, it is detected on a machine with one address. */
  readonly advertiseAddress: string;
  /**
   * host:port to listen on. Default: 0.0.0.0:2377. If neither address has a port and 2377 is taken, the first free one
   * from 7377 to 7379.
   */
  readonly listenAddress: string;
  /** IPv4 and IPv6 CIDRs. A family without any uses its default pool. */
  readonly addressPools: readonly string[];
  /** The prefix length of a network's subnet. 0 means the default. */
  readonly subnetPrefixLength: number;
  /** The IPv4 /14 that every node uses for its data plane. Default: 10.196.0.0/14. */
  readonly reservedRange?: string;
}

export interface InitResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  /** host:port, including detected values. */
  readonly advertiseAddress: string;
  readonly workerJoinToken: string;
  readonly managerJoinToken: string;
  /** What needs the operator's attention, such as a port other than the default. */
  readonly warnings: readonly string[];
}

export interface JoinRequest {
  /** host or host:port of any managers. The default port is 2377. */
  readonly managerAddresses: readonly string[];
  /** SWMTKN-1-…; empty when the machine has an identity already. */
  readonly token: string;
  /** This field and the next are as in InitRequest. */
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  /** As in JoiningMachine. */
  readonly paused?: boolean;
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
  /** Leave even if this node is a manager, at the risk of losing the quorum. */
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
  /** host:port of every current manager. */
  readonly managerAddresses: readonly string[];
}

export interface GetLocalStatusRequest {
  /** Makes a worker try the machine's programs and kernel with a sample of its rules, which can take 30 s. */
  readonly checkMachine?: boolean;
}

export interface SetAddressRequest {
  /** An IPv4 address, or the name of an interface whose address the node then follows. The port stays. */
  readonly address: string;
}

export interface SetAddressResponse {
  readonly nodeId: string;
  readonly role: NodeRole;
  /** host:port. */
  readonly advertiseAddress: string;
  /** Whether no interface has the address, so that it is taken for that of a 1:1 NAT. */
  readonly translated: boolean;
}

export interface GetLocalStatusResponse {
  /** manager or worker. */
  readonly process: string;
  /** Empty when the node belongs to no cluster. */
  readonly nodeId: string;
  readonly clusterId: string;
  /** The program's version. */
  readonly version: string;
  /** Unset when the node belongs to no cluster. */
  readonly role?: NodeRole;
  /** host:port of a manager that this node knows. Unset when the node belongs to no cluster. */
  readonly managerAddress?: string;
  /** Set while the process waits for the manager to be unlocked. */
  readonly locked?: boolean;
  /** With `check_machine`: why the machine cannot run tasks, with remedies. Unset when nothing was found. */
  readonly machineProblems?: string;
  /** With `check_machine`: why the machine cannot use WireGuard. Unset if it can. */
  readonly encryptionProblem?: string;
  /** Set if `node_id` is empty although the machine holds a cluster's state: what to do instead of creating a cluster. */
  readonly unusedState?: string;
}

export type StartManagerRequest = Readonly<Record<never, never>>;

export type StartManagerResponse = Readonly<Record<never, never>>;
