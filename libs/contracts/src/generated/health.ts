// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Reports whether a manager is serving. */
export interface HealthMethods {
  /** Checks one component, or the whole process. */
  readonly check: Rpc<'one-one', CheckRequest, CheckResponse>;
}

export interface CheckRequest {
  /** "raft", "control" or "dispatcher". Empty means the whole process. */
  readonly service: string;
}

export type ServingStatus =
  | 'serving'
  | 'not-serving';

export interface CheckResponse {
  readonly status: ServingStatus;
  /** Why it is not serving. Empty if it is. */
  readonly reason: string;
}
