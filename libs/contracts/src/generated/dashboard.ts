// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { Meta } from './types.ts';

export interface DashboardMethods {
  /**
   * Returns a link that logs the caller in to this manager's dashboard once. Callers: users, and the local socket.
   * FAILED_PRECONDITION if this manager does not serve the dashboard.
   */
  readonly createLoginLink: Rpc<'one-one', CreateLoginLinkRequest, CreateLoginLinkResponse>;
  /** Replaces one session with another, atomically. NOT_FOUND if the old one is gone. Callers: managers, for themselves. */
  readonly replaceSession: Rpc<'one-one', ReplaceSessionRequest, ReplaceSessionResponse>;
}

/** A login link that is still unused, or the browser session that it became. */
export interface DashboardSession {
  /** SHA-256 of the token, in lower-case hexadecimal. The token itself is not stored. */
  readonly id: string;
  readonly meta: Meta;
  /** Empty for a link from the local socket, which logs in as an admin. */
  readonly userId: string;
  /** Of the user's certificate, so that revoking a bundle ends its sessions. */
  readonly certificateFingerprint: string;
  readonly expiresAtMs: number;
  /** The origin of the page that logged in, and the only one that may use the session. Empty for an unused link. */
  readonly origin: string;
}

export type CreateLoginLinkRequest = Readonly<Record<never, never>>;

export interface CreateLoginLinkResponse {
  readonly url: string;
  readonly expiresAtMs: number;
}

export interface ReplaceSessionRequest {
  /** Absent to only add a session. */
  readonly removedId?: string;
  /** Absent to only remove one. */
  readonly added?: DashboardSession;
}

export type ReplaceSessionResponse = Readonly<Record<never, never>>;
