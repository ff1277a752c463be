import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, describe, expect, it } from 'vitest';
import { FailureReports } from './ignored-failures.ts';
import { withPipefail } from './pipefail.ts';
import { toWatchedCommand } from './watched-command.ts';

const directory = mkdtempSync(`${tmpdir()}/watched-`);
const write = (name, text) => writeFileSync(`${directory}/${name}`, text, { mode: 0o755 });
// Each exits with its first argument.
for (const name of ['pg_dump', 'export-rows']) write(name, '#!/bin/sh\necho rows; exit ${1:-0}');
for (const name of ['gpg', 'psql', 'pg_restore']) write(name, '#!/bin/sh\ncat; case $1 in [0-9]) exit $1; esac');
write('settings.sh', 'CODE=7');
write('strict.sh', 'log() { echo "${FUNCNAME[1]}"; }; [ -z "${BASH-}" ] || log');
afterAll(() => rmSync(directory, { recursive: true }));

function run([program, ...args], environment = []) {
  const added = Object.fromEntries(environment.map((entry) => entry.split(/=(.*)/s)));
  const env = { PATH: `${directory}:${process.env.PATH}`, ...added };
  return spawnSync(program, args, { encoding: 'utf8', input: 'input\n', cwd: directory, env, timeout: 10_000 });
}

async function watch(command) {
  const { words, environment } = await toWatchedCommand(command, (reader) => {
    const { status, stdout } = run(reader);
    return Promise.resolve(status === 0 ? stdout : undefined);
  });
  const { status, stdout, stderr } = run(withPipefail(words), environment);
  const reports = new FailureReports();
  for (const line of stderr?.split('\n') ?? []) reports.take(line);
  return { words, status, stdout, report: reports.first };
}

write('ash', '#!/bin/sh\nexec busybox ash "$@"');
const SHELLS = ['/bin/sh', 'bash', 'ash'].filter((shell) => run([shell, '-c', ':']).status === 0);

describe.each(SHELLS)('a script file in %s', (shell) => {
  /** Whatever it reports, the script behaves as it does alone. */
  async function reportOf(script) {
    write('dump.sh', `#!/bin/sh\nexec 2>/dev/null\n${script}\n`);
    const { stdout, status, report } = await watch([shell, 'dump.sh']);
    expect(run([shell, 'dump.sh'])).toMatchObject({ stdout, status });
    return report;
  }

  it.each([
    'pg_dump 7 | gpg',
    'pg_dump 7; echo cleaned up; exit 0',
    'set -eu; trap "echo cleaned up" EXIT; pg_dump 7 | gpg; echo rest',
    'pg_dump | gpg 7 | cat',
    'pg_dump | gpg 7; echo rest',
    'export-rows 7 | gzip | cksum',
    'for code in 7 0; do pg_dump $code; done | gpg',
    'export-rows 7 | while read db; do pg_dump; done',
    'if ! PGPASSWORD=x pg_dump 7 | gpg; then exit 1; fi',
    'dump() { pg_dump "$1"; }; dump 7 | gpg || exit 1',
    'PG_DUMP=pg_dump; nice "$PG_DUMP" 7 && echo dumped; echo rest',
    'pg_dump 7 & wait',
    'gpg 7 <<EOF | psql\né😀 $0\nEOF',
    'gpg | psql 7; echo restored',
    'pg_restore 7 -c; echo restored',
    'for attempt in 1 2; do pg_dump 7 && break; done; echo rest',
    'for code in 7 0; do for attempt in 1 2; do if pg_dump $code; then break; fi; done; done',
    'until pg_dump 7 | gpg; do :; done',
    'set -- 7 0; while [ $# -gt 0 ]; do pg_dump $1 >/dev/null; shift; done',
    'for code in 7 0; do [ -e stop ] && break; pg_dump $code | gpg; done',
    'echo "errors are left to the caller"; pg_dump 7 | gpg',
    'run() { echo "$1"; "$@"; }; run pg_dump 7; echo rest',
    'flock dump.sh pg_dump 7; echo rest',
    '. "$(dirname "$0")/settings.sh"; pg_dump $CODE | gpg',
  ])('reports the failure in %j', async (script) => {
    expect(await reportOf(script)).toMatch(/^exit code 7 of .* in line 3 of dump.sh$/);
  });

  it.each([
    'pg_dump | gpg',
    'pg_dump 7 || true',
    'pg_dump 7 | gpg || :',
    'pg_dump 7 || pg_dump',
    'if pg_dump 7; then :; else pg_dump; fi',
    'pg_dump 7; if [ $? != 0 ]; then pg_dump; fi',
    'for code in 7 0; do pg_dump $code && break; done',
    'dump() { pg_dump $code; }; code=7; until dump; do code=0; done',
    'pg_dump 7 --version; psql 7 -c "drop database old"; echo rest',
    'pg_dump 7 | grep -q rows; pg_dump | grep other | gpg',
    'yes | gpg --import | head -1; yes | gzip | head -c 1 | wc -c',
    'ls /no/such/file | xargs rm -f; export-rows 7; pg_dump',
    'code=7; while :; do pg_dump $code | gpg; [ $code = 0 ] && break; code=0; done',
    'for db in a b; do for code in 7 0; do if pg_dump $code; then break; fi; done; done',
    'code=7; while [ -z "$ok" ]; do pg_dump $code && ok=1; code=0; done',
    'ls /no/such/file | gpg; pg_dump',
    'run() { "$@"; }; run false; run pg_dump',
    'set -eu; . ./strict.sh; pg_dump | gpg',
    'pg_dump 7 & wait $! || pg_dump',
    'exec 9>/dev/null; pg_dump | gpg; echo "$0 $#"; env | grep -c SKEP',
  ])('reports nothing in %j', async (script) => {
    expect(await reportOf(script)).toBeUndefined();
  });
});

describe('a command', () => {
  write('failing.sh', '#!/usr/bin/env bash\n: "${BASH_SOURCE[0]:?}" password\npg_dump "$1" 2>/dev/null | gpg\n');
  write('strict', '#!/bin/bash\nset -euo pipefail\npg_dump | gpg\n');
  write('guarded', '#!/bin/bash\n[[ ${FUNCNAME[-1]} != main ]] || pg_dump | gpg\n');
  write('piped', '#!/bin/bash\npg_dump >/dev/null |& grep .\n');
  write('unknown', '#!/bin/bash\n. "$LIBRARY"; pg_dump | gpg\n');
  write('failing', '#!/bin/sh -e\n\npg_dump 7 | gpg\n');

  it.each([
    [['./failing.sh', '7']],
    [['failing']],
    [['bash', '-e', 'failing.sh', '7']],
    [['/bin/sh', '-c', 'timeout 60 ./failing.sh 7 2>/dev/null | cat']],
    [['/bin/sh', '-c', `cd ${directory} && ./failing.sh 0 && ./failing.sh 7 || exit 1`]],
  ])('%j reports from its file, whose text is in no argument', async (command) => {
    const { words, status, report } = await watch(command);
    expect([status, report]).toEqual([0, expect.stringMatching(/code 7 of pg_dump in line 3 of \S*failing/)]);
    expect(words.join(' ')).not.toContain('password');
  });

  it('reports a failure before its last line', async () => {
    const { status, report } = await watch(['/bin/sh', '-c', 'pg_dump\npg_dump 7 | grep -v x | gpg\npg_dump']);
    expect([status, report]).toEqual([0, 'exit code 7 of pg_dump in line 2']);
  });

  it.each([
    [['/bin/sh', '-c', 'pg_dump | gpg\n']],
    [['psql', '--set', 'a; b']],
    [['export-rows']],
    [['strict']],
    [['guarded']],
    [['unknown']],
    [['piped']],
    [['./no-such-file.sh']],
    [['/bin/sh', '-c', './failing.sh 7 || true']],
    [['/bin/sh', '-c', 'cd "$HOME" && ./failing.sh 7']],
    [['env', '-i', 'sh', '-c', './failing.sh 7']],
  ])('%j runs as written', async (command) => {
    expect((await watch(command)).words).toBe(command);
  });
});
