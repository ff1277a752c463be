import { expect, it } from 'vitest';
import { reportsFailedDump } from './dump-errors.ts';

it.each([
  'pg_dump: error: connection to server on socket "/run/.s.PGSQL.5432" failed: No such file or directory',
  'pg_dump: [archiver (db)] query failed: ERROR:  permission denied for relation notes',
  `mariadb-dump: Got error: 2002: "Can't connect to local server" when trying to connect`,
  '/usr/bin/mysqldump: Error 2013: Lost connection to server during query when dumping table `notes` at row: 9',
  "mysqldump: Couldn't execute 'show events': Access denied (1044)",
  '2027-01-04T04:07:32.350+0000\tFailed: error writing data for collection `shop.notes` to disk',
  'pg_dump: terminated by user',
  '\x1b[01mpg_dump: \x1b[0m\x1b[01;31merror: \x1b[0mquery failed',
  'psql: error: connection to server failed: FATAL:  role "nobody" does not exist',
  "ERROR 1045 (28000): Access denied for user 'root'@'localhost'",
  "mariadb-dump: unknown variable 'column-statistics=0'",
  "/usr/lib/postgresql/15/bin/pg_dump: unrecognized option '--bogus'",
  './dump.sh: 2: pgdump: not found',
  'Killed',
  'Segmentation fault (core dumped)',
  './dump.sh: line 3:    41 Killed                  pg_dump shop',
])('takes "%s" for a failure', (line) => {
  expect(reportsFailedDump(line)).toBe(true);
});

it.each([
  "mysqldump: Error: 'Access denied; you need the PROCESS privilege(s)' when trying to dump tablespaces",
  'mysqldump: [Warning] Using a password on the command line interface can be insecure.',
  'pg_dump: warning: there are circular foreign-key constraints on this table:',
  'pg_dump: dumping contents of table "public.Killed"',
  '2027-01-04T04:07:32.350+0000\tdone dumping shop.Failed (3 documents)',
  '/root/.profile: line 9: mesg: command not found',
  'Killed 3 idle connections',
])('takes "%s" for none', (line) => {
  expect(reportsFailedDump(line)).toBe(false);
});
