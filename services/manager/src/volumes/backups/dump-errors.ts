// A script that the managers cannot rewrite may exit with 0 although a dump in it has failed. Its error output shows that.

/** Only what ends a dump. MySQL's error about tablespaces, for one, leaves it whole. */
const FATAL_LINES = [
  /^pg_(dump|dumpall|basebackup): (error: |fatal: |\[archiver \(db\)\] .*failed)/,
  /^(\S*\/)?(mysqldump|mariadb-dump): (Got errno |Got error: |Error \d+: |Couldn't (execute|find table))/,
  // mongodump
  /^\d{4}-\S+\tFailed: /,
  // A shell, about a command that ran out of memory or crashed.
  /(^|: +\d+ )(Killed|Segmentation fault)( {2}| \(core dumped\)|$)/,
];

export function reportsFailedDump(errorLine: string): boolean {
  return FATAL_LINES.some((pattern) => pattern.test(errorLine));
}
