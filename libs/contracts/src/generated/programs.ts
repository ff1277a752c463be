// Generated from proto/ by `npm run contracts`. Do not edit.

/** The programs for moving and backing up volumes: rsync and restic. */
export interface OptionalPrograms {
  /** Those that are not installed. */
  readonly missing: readonly string[];
}
