// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Callers: operators. Each HTTP request is authorised and audited for the caller. */
export interface DockerApiMethods {
  /**
   * Opens a connection to the Docker API of the manager that takes the call. The first response is empty and confirms
   * the connection.
   */
  readonly dialDockerApi: Rpc<'stream-stream', DialDockerApiRequest, DialDockerApiResponse>;
}

/** Callers: a node certificate of either role. */
export interface TaskApiMethods {
  /**
   * Opens a connection for a task's read-only API socket. The first response is empty and confirms the connection.
   * Errors: PERMISSION_DENIED (the task is not on the calling node, has ended, or does not ask for the socket).
   */
  readonly dialTaskApi: Rpc<'stream-stream', DialTaskApiRequest, DialTaskApiResponse>;
}

export interface DialDockerApiRequest {
  readonly data: Uint8Array;
  /** No more data follows in this direction. The other direction stays open. */
  readonly end: boolean;
}

export interface DialDockerApiResponse {
  readonly data: Uint8Array;
  /** No more data follows in this direction. */
  readonly end: boolean;
}

export interface DialTaskApiRequest {
  /** In the first request only, which has no data. */
  readonly taskId?: string;
  readonly data: Uint8Array;
  /** No more data follows in this direction. The other direction stays open. */
  readonly end: boolean;
}

export interface DialTaskApiResponse {
  readonly data: Uint8Array;
  /** No more data follows in this direction. */
  readonly end: boolean;
}
