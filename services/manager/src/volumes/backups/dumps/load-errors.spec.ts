import { expect, it } from 'vitest';
import { isLoadError } from './load-errors.ts';

it.each([
  'ERROR:  relation "notes" already exists',
  'psql:<stdin>:12: ERROR:  role "admin" does not exist',
  'psql:<stdin>:12: FEHLER:  Relation »notes« existiert nicht',
  'pg_restore: \u001b[01;31merror: \u001b[0mcould not execute query: ERROR:  out of memory',
  "ERROR 1062 (23000) at line 41: Duplicate entry '1' for key 'PRIMARY'",
  '2026-12-28T10:00:00.000+0000\t90 document(s) restored successfully. 10 document(s) failed to restore.',
  'Runtime error near line 4: UNIQUE constraint failed: notes.id (19)',
])('fails a load on %s', (line) => expect(isLoadError(line)).toBe(true));

it.each([
  'psql:<stdin>:14: ERROR:  role "postgres" already exists',
  'ERROR:  database "notes" already exists',
  'ERROR:  current user cannot be dropped',
  'NOTICE:  table "notes" does not exist, skipping',
  "ERROR 2002 (HY000): Can't connect to local server through socket '/run/mysqld/mysqld.sock' (2)",
  '2026-12-28T10:00:00.000+0000\t100 document(s) restored successfully. 0 document(s) failed to restore.',
  "INSERT INTO log VALUES ('ERROR:  disk full');",
])('passes %s', (line) => expect(isLoadError(line)).toBe(false));
