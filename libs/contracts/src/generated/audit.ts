// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { StaleRead } from './control.ts';
import type { Meta } from './types.ts';

export interface AuditMethods {
  /** Lists the retained records, oldest first. Callers: admins. */
  readonly listAuditRecords: Rpc<'one-one', ListAuditRecordsRequest, ListAuditRecordsResponse>;
  /** Stores records that a manager has made. Callers: managers, for themselves. */
  readonly appendAuditRecords: Rpc<'one-one', AppendAuditRecordsRequest, AppendAuditRecordsResponse>;
}

export type AuditOutcome =
  | 'succeeded'
  /** The caller was not authenticated, or lacks the right. */
  | 'denied'
  /** The caller was allowed, and the request failed. */
  | 'failed';

/** One write, exec or denial. It never contains a spec, a command line or the content of a secret. */
export interface AuditRecord {
  /** Sorts by time. */
  readonly id: string;
  readonly meta: Meta;
  readonly atMs: number;
  /** A user's name; or "local", "anonymous", "node:ID" or "task:NAME". */
  readonly user: string;
  /** The caller's IP address, or "local" for a manager's socket. */
  readonly source: string;
  /** The manager that the caller was connected to. */
  readonly nodeId: string;
  /** A method of the operator API such as "createService", an action of the Docker API, "login" or "join". */
  readonly action: string;
  readonly objectKind: string;
  readonly objectName: string;
  readonly outcome: AuditOutcome;
  /**
   * For a denial, why. For a failure, only the status code, because error messages can quote the request. A
   * restore adds its source. A write that had no effect has "nothing changed".
   */
  readonly reason: string;
}

export interface ListAuditRecordsRequest {
  /** Only this user's records. */
  readonly user?: string;
  /** Only records from this time on, including archived ones that the store no longer has. */
  readonly sinceAtMs?: number;
  /** From the previous page; empty for the first. */
  readonly pageToken: string;
  /** Answer from this manager's state, even without a quorum. */
  readonly stale?: boolean;
}

export interface ListAuditRecordsResponse {
  readonly records: readonly AuditRecord[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
  /** Present in the answer to a stale read. */
  readonly staleRead?: StaleRead;
  /** Why archived records may be missing. */
  readonly warning?: string;
}

export interface AppendAuditRecordsRequest {
  readonly records: readonly AuditRecord[];
}

export type AppendAuditRecordsResponse = Readonly<Record<never, never>>;
