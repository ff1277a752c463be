// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { SecretSpec } from './specs.ts';

/**
 * Callers: operators, for containers that they may exec into, and to give a node an image. Access to an engine amounts
 * to root on its node, and needs an admin.
 */
export interface EnginesMethods {
  /**
   * Opens a byte stream to a node. The first request names the target; the first response is empty and confirms the
   * connection. Errors: NOT_FOUND (no such node), FAILED_PRECONDITION (the node has no worker), UNAVAILABLE (the node
   * or its target does not answer).
   */
  readonly dialNode: Rpc<'stream-stream', DialNodeRequest, DialNodeResponse>;
  /** Makes a node attach a tunnel to the manager that sends this request. Managers call it on the leader for DialNode. */
  readonly requestTunnel: Rpc<'one-one', RequestTunnelRequest, RequestTunnelResponse>;
  /** Creates a secret with the value of the Docker Swarm secret of the same name, which a short-lived Swarm service reads. */
  readonly importSwarmSecret: Rpc<'one-one', ImportSwarmSecretRequest, ImportSwarmSecretResponse>;
}

/** Callers: a node certificate of either role. */
export interface TunnelsMethods {
  /** The node's end of a tunnel. The first request names the tunnel, which must have been requested from this node. */
  readonly attachTunnel: Rpc<'stream-stream', AttachTunnelRequest, AttachTunnelResponse>;
}

/** What a tunnel is connected to. With only a node, it is the socket of that node's Docker Engine. */
export interface TunnelTarget {
  readonly nodeId: string;
  /**
   * A container on the node. Without a port, the tunnel attaches to its standard streams, framed as the engine's attach
   * endpoint frames them.
   */
  readonly containerId?: string;
  /** A TCP port in the container's network namespace. */
  readonly port?: number;
  /** The node's end of an image transfer. DialNode refuses it together with a container. */
  readonly transfer?: TransferEnd;
}

/** The two ends of a transfer are connected to each other. Their protocol is described in libs/adapters/docker. */
export interface TransferEnd {
  /** The ID of the image that the node sends. Unset: the node receives an image, which gets no name. */
  readonly sentImageId?: string;
  /** Set for the sent files of a stack, instead of an image. */
  readonly files?: FilesEnd;
}

export interface FilesEnd {
  /** Empty for the inventory of all stacks, which needs an admin. */
  readonly stack: string;
  /** The files that the node sends, which needs an admin. Unset: it receives files, or compares them with a volume. */
  readonly sentFilesId?: string;
}

export interface DialNodeRequest {
  /** In the first request only. */
  readonly target?: TunnelTarget;
  readonly data: Uint8Array;
  /** No more data follows in this direction. The other direction stays open. */
  readonly end: boolean;
}

export interface DialNodeResponse {
  readonly data: Uint8Array;
  /** No more data follows in this direction. */
  readonly end: boolean;
}

export interface RequestTunnelRequest {
  /** Chosen at random by the requesting manager. */
  readonly tunnelId: string;
  readonly target: TunnelTarget;
}

export type RequestTunnelResponse = Readonly<Record<never, never>>;

export interface ImportSwarmSecretRequest {
  /** Without data. */
  readonly spec: SecretSpec;
  /** A node whose engine is a manager of the Swarm. */
  readonly managerNodeId: string;
  /** A node on which the Swarm can run a task. */
  readonly readerNodeId: string;
}

export type ImportSwarmSecretResponse = Readonly<Record<never, never>>;

/** The leader's request to a node. It is answered once the tunnel is attached. */
export interface OpenTunnel {
  readonly tunnelId: string;
  readonly target: TunnelTarget;
  /** host:port of the manager to connect to. */
  readonly managerAddress: string;
}

export interface AttachTunnelRequest {
  /** In the first request only. */
  readonly tunnelId?: string;
  readonly data: Uint8Array;
  /** No more data follows in this direction. */
  readonly end: boolean;
}

/** The first response is empty and confirms the tunnel. */
export interface AttachTunnelResponse {
  readonly data: Uint8Array;
  /** No more data follows in this direction. */
  readonly end: boolean;
}
