/** How to back up one kind of database. Its commands run in a task of the database's official image, as its user. */
export interface Recipe {
  /**
   * Exits with 0 once the server accepts connections, unless that is the entrypoint's temporary server. 1 means "not
   * yet". Any other code means that waiting will not help, and the error output says what to do.
   */
  readonly ready: readonly string[];
  /** Prints all databases, with their roles or accounts. */
  readonly dump: readonly string[];
  /** Loads a dump from its input, in place of whatever the entrypoint has created on an empty volume. */
  readonly restore: readonly string[];
  /** Reads the restored data, and changes none. */
  readonly check: readonly string[];
  /** The name of a file that every data directory has. */
  readonly dataFile: string;
}

/** The official images all have bash, which their entrypoints need. */
export function bash(script: string): readonly string[] {
  return ['bash', '-euo', 'pipefail', '-c', script];
}

/**
 * Defines `fingerprint SALT VALUE...`. An image reads its password variables only on an empty volume, so they can be
 * out of date. A dump records their fingerprint, and a restore sets the password of a variable that has changed since.
 */
export const FINGERPRINT = `
fingerprint() { local sum; sum=$(printf '%s\\0' "$@" | sha256sum); echo "$1:\${sum%% *}"; }`;
