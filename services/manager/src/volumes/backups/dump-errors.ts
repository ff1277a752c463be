// A script that the managers cannot rewrite may exit with 0 after a failed dump. Its error output shows the failure.
import { stripVTControlCharacters } from 'node:util';

/** Only what ends a dump. MySQL's error about tablespaces, for one, leaves it whole. */
const FATAL_LINES = [
  /^(psql|pg_dump|pg_dumpall|pg_basebackup): (error: |fatal: |terminated by user|\[archiver \(db\)\] .*failed)/,
  /^(\S*\/)?(mysqldump|mariadb-dump): (Got errno |Got error: |Error \d+: |Couldn't (execute|find table))/,
  // The mysql client, as when a script lists the databases.
  /^ERROR \d+ \(\w{5}\)/,
  /^\S*dump(all)?: (\[ERROR\] )?(unknown (option|variable)|(unrecognized|invalid) option)/,
  /dump\w*: (command )?not found$/,
  // mongodump
  /^\d{4}-\S+\tFailed: /,
  // A shell, about a command that ran out of memory or crashed.
  /(^|: +\d+ )(Killed|Segmentation fault)( {2}| \(core dumped\)|$)/,
];

export function reportsFailedDump(errorLine: string): boolean {
  const line = stripVTControlCharacters(errorLine);
  return FATAL_LINES.some((pattern) => pattern.test(line));
}
