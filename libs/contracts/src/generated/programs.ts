// Generated from proto/ by `npm run contracts`. Do not edit.

/** The programs for moving and backing up volumes, rsync and restic, and for routes, haproxy. */
export interface OptionalPrograms {
  /** Those that are not installed. */
  readonly missing: readonly string[];
  /** Why the node's HAProxy cannot serve routes: it is missing, or too old. Unset if it can. */
  readonly haproxyProblem?: string;
  /** Such as 0.14.0. Unset if it is not known. */
  readonly resticVersion?: string;
}
