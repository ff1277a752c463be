import { expect, it } from 'vitest';
import { LostRows } from './lost-rows.ts';

const summary = (restored, failed) =>
  `2027-01-04T23:01:57.521+0000\t${restored} document(s) restored successfully. ` +
  `${failed} document(s) failed to restore.`;

it.each([
  [[summary(100, 900)], 15_000, "left out 900 of the dump's documents"],
  [[summary(5, 1), summary(7, 0)], 15_000, "left out 1 of the dump's documents"],
  [[summary(0, 0)], 15_000, 'restored no collection'],
  [
    ['2027-01-04T23:37:06.547+0000\tfinished restoring e.col (0 documents, 0 failures)', summary(0, 0)],
    15_000,
    undefined,
  ],
  [[summary(0, 0)], 900, undefined],
  [[summary(0, 0), summary(7, 0)], 15_000, undefined],
  [['ERROR:  invalid input syntax for type integer: "x"', 'CONTEXT:  COPY t, line 1'], 15_000, 'left out'],
  [['psql:<stdin>:41: ERROR:  duplicate key value violates unique constraint "t_pkey"'], 15_000, 'left out'],
  [['ERROR:  role "postgres" already exists', 'ERROR:  relation "t" already exists'], 15_000, undefined],
  [['ERROR:  function clean(text) does not exist', 'LINE 1: select clean($1) = $1'], 15_000, 'left out'],
  [['ERROR:  extension "postgis" is not available'], 15_000, 'left out'],
  [['ERROR:  tablespace "fast" does not exist'], 15_000, 'left out'],
  [['ERROR:  function public.clean(text) does not exist', 'ERROR:  table "t" does not exist'], 15_000, undefined],
  [['ERROR:  role "app" does not exist'], 15_000, 'privileges or policies of a role'],
  [
    [
      'ERROR:  role "app" does not exist',
      'ERROR:  current user cannot be dropped',
      'ERROR:  role "postgres" already exists',
    ],
    15_000,
    undefined,
  ],
  [['ROLLBACK', 'ERROR:  publication "all" already exists'], 15_000, 'rolled back'],
  [['pg_restore: error: COPY failed for table "t": ERROR:  invalid input syntax'], 15_000, 'left out'],
  [["ERROR 1062 (23000) at line 41: Duplicate entry '1' for key 'PRIMARY'"], 15_000, 'left out'],
  [['ERROR 1396 (HY000) at line 1: Operation CREATE USER failed'], 15_000, undefined],
  [['ROLLBACK'], 15_000, undefined],
  [[], 15_000, undefined],
])('after %j for %i bytes, finds: %s', (lines, dumpBytes, problem) => {
  const lost = new LostRows('psql');
  for (const line of lines) lost.read(line);
  expect(lost.conclude(dumpBytes)?.problem).toEqual(problem && expect.stringContaining(problem));
});

it.each([
  ['psql -1 -U app', true],
  ['gunzip | psql -U app \\\n  -qX1', true],
  ['flags=--single-transaction; psql $flags', true],
  ['psql -1 -v ON_ERROR_ROLLBACK=on', false],
  ['psql -Uapp1 -d db-1 | tail -1', false],
  ['# not psql -1\npsql', false],
])('after a harmless error of %j, finds a rollback: %s', (script, isLost) => {
  const lost = new LostRows(script);
  lost.read('ERROR:  publication "all" already exists');
  expect(lost.conclude(15_000)?.problem).toBe(isLost ? 'rolled back its transaction' : undefined);
});

it.each([
  ['psql -U app >/dev/null 2>&1', true],
  ['psql 2>&1 | tail', true],
  ['mariadb --force 2>/dev/null', true],
  ['mysql -uroot -f >/tmp/log 2>&1', true],
  ["mariadb -e 'source /tmp/dump' 2>/dev/null", true],
  ['{ gunzip | psql; } 2>/tmp/log', true],
  ['exec >/tmp/log 2>&1; psql', true],
  ['psql -v ON_ERROR_STOP=0 2>/dev/null', true],
  ['log=$(psql 2>&1)', true],
  ['gunzip | mariadb 2>&1 || true', false],
  ['mysql -pfoo 2>/dev/null', false],
  ['mongorestore --archive --quiet', true],
  ['mysql 2>/dev/null || true', true],
  ['sqlite3 app.db 2>/dev/null || true', true],
  ['sqlite3 app.db 2>/dev/null; true', true],
  ['out=$(sqlite3 app.db 2>&1); echo loaded', true],
  ['psql >/dev/null 2>&1 && psql -v ON_ERROR_STOP=1 -c analyze', true],
  ['mysql 2>/dev/null || echo failed', true],
  ['createuser app || true; psql -v ON_ERROR_STOP=1 2>/dev/null', false],
  ['sqlite3 app.db 2>/dev/null', false],
  ['mysql 2>/dev/null', false],
  ['psql --quiet >/dev/null', false],
  ['psql -v ON_ERROR_STOP=1 2>/dev/null', false],
  ['cat >/data/rows 2>/dev/null', false],
])('knows whether %j may hide a loss: %s', (script, mayBeHidden) => {
  expect(new LostRows(script).doubtOf(undefined) !== undefined).toBe(mayBeHidden);
});

it.each([
  ['psql -v ON_ERROR_STOP=1 || true', 'role "postgres" already exists', 'stopped loading'],
  ['pg_restore -e -d app || true', 'table "t" does not exist', 'stopped loading'],
  ['psql -c "create role app" || true; psql -1 -v ON_ERROR_STOP=1', 'role "app" already exists', undefined],
  ['psql -v ON_ERROR_STOP=0', 'relation "t" already exists', undefined],
  ['/outer.sh\n/inner.sh', 'publication "all" already exists', 'may have stopped or rolled back'],
  ['/outer.sh\n/inner.sh', 'role "postgres" already exists', undefined],
])('if %j exits with 0 after the error %j, finds: %s', (script, error, problem) => {
  const lost = new LostRows(script);
  lost.read(`ERROR:  ${error}`);
  expect(lost.conclude(15_000)?.problem).toEqual(problem && expect.stringContaining(problem));
});

it.each([
  ['python3 /load.py', true],
  ['/outer.sh\n# Runs psql.\n/inner.sh', true],
  ['psql -Xc "create database app" && python3 /load.py', true],
  ['mysqladmin create app; /load.py /var/lib/mysql', true],
  ['ln -s $(command -v psql) /tmp/load; /tmp/load', true],
  ['echo "starting psql"; /load.py', true],
  ["su postgres -c 'psql -U app'", false],
  ['psql -U app && psql -U app -c "truncate sessions"', false],
  ['gunzip | "$MYSQL" -uroot', false],
  ['sqlite3 /data/app.db', false],
])('knows whether %j loads through an unknown program: %s', (script, isUnknown) => {
  expect(new LostRows(script).doubtOf('postgres') !== undefined).toBe(isUnknown);
});

it("trusts an unknown program that passes on mongorestore's summary", () => {
  const lost = new LostRows('python3 /load.py');
  lost.read('2026-01-01T00:00:00.000+0000\t5 document(s) restored successfully. 0 document(s) failed to restore.');
  expect(lost.doubtOf('mongo')).toBeUndefined();
});

it.each([
  ['psql', 'psql:<stdin>:40: FEHLER:  ungültige Eingabesyntax', 'printed errors'],
  ['psql', 'HINWEIS:  Tabelle existiert nicht', undefined],
  ['sqlite3 app.db; echo done', 'Runtime error near line 9: UNIQUE constraint failed: t.id (19)', 'printed errors'],
  ['sqlite3 app.db; echo done', 'Error near line 9: UNIQUE constraint failed: t.id', 'printed errors'],
  ['sqlite3 app.db; echo done', 'Error: near line 9: UNIQUE constraint failed: t.id', 'printed errors'],
])('after %j has printed %j, doubts the load: %s', (script, line, problem) => {
  const lost = new LostRows(script);
  lost.read(line);
  expect([lost.conclude(15_000), lost.doubtOf('sqlite')?.problem]).toEqual([undefined, problem]);
});

it('doubts a load that lacked an object', () => {
  const lost = new LostRows('psql');
  lost.read('ERROR:  schema "auth" does not exist');
  expect(lost.conclude(15_000)).toBeUndefined();
  expect(lost.doubtOf('postgres').remedy).toContain('--if-exists');
});

it.each([
  ['mariadb -v --force 2>&1', [`${'x'.repeat(10_000)}ERR`, 'OR 1062 (23000) at line 41: Duplicate entry\n'], true],
  ['psql 2>&1 | sed "s/^/log: /"', ['log: ERROR:  invalid input syntax\n'], true],
  ['mariadb -v --force', ["('ERROR 1062 (23000) at line 41: Duplicate entry')\n"], false],
])('finds an error inside a line of the output only if errors join it: %s', (script, chunks, isLost) => {
  const lost = new LostRows(script);
  for (const chunk of chunks) lost.write(Buffer.from(chunk));
  expect(lost.conclude(15_000) !== undefined).toBe(isLost);
});
