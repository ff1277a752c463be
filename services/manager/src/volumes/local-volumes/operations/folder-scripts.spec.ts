// @module-tag linux
// @module-tag rsync
import { spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, relative } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { exclusionOf } from '@skep/helper-containers';
import { FOLDER_SCRIPTS } from './folder-scripts.ts';

const FORMER = { rows: 'now', 'two\nlines': 'now', later: 'new' };
const STAGED = { rows: 'old', 'two\nlines': 'old', 'sub/gone': 'back' };

let root;
beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/skep-folder-`);
  for (const name of ['aside', 'rescued']) mkdirSync(`${root}/${name}/_data`, { recursive: true });
  write('host', FORMER);
  write('staging/_data', STAGED);
});
afterEach(() => rmSync(root, { recursive: true }));

/** All files have one time, so only its content tells the two versions of "rows" apart. */
function write(folder, files) {
  for (const [name, text] of Object.entries(files)) {
    const path = `${root}/${folder}/${name}`;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    utimesSync(path, 1, 1);
  }
}

function filesOf(folder) {
  const entries = readdirSync(`${root}/${folder}`, { recursive: true, withFileTypes: true });
  const paths = entries.filter((one) => one.isFile()).map((one) => `${one.parentPath}/${one.name}`);
  return Object.fromEntries(paths.map((path) => [relative(`${root}/${folder}`, path), readFileSync(path, 'utf8')]));
}

/**
 * In run `crashAt` of rsync, the shell exits and leaves a partial copy with a temporary file. In run `failAt`, rsync
 * only fails.
 */
function run(role, { crashAt = 0, failAt = 0, spared = [] } = {}) {
  const prelude = `count=0; sync() { :; }
    rsync() {
      count=$((count + 1)); [ $count != ${failAt} ] || return 11
      [ $count = ${crashAt} ] || { command rsync "$@"; return; }
      command rsync --exclude=rows "$@"; for last; do :; done; echo half >"$last/.rows.Ab12Cd"; exit 9
    }`;
  const names = ['db', 'staging', role === 'rescue' ? 'rescued' : 'aside'];
  const args = [root, ...names, `${root}/host`, ...spared.map(exclusionOf)];
  return spawnSync('sh', ['-c', prelude + FOLDER_SCRIPTS[role], role, ...args], {
    encoding: 'utf8',
    env: { ...process.env, TMPDIR: root },
  });
}

describe("the swap of a host folder's files", () => {
  it.each([0, 1, 2])('keeps the folder itself and its former data, and can be repeated after copy %i', (crashAt) => {
    const { ino } = statSync(`${root}/host`);
    expect(run('install', { crashAt }).status).toBe(crashAt && 9);
    expect(run('install')).toMatchObject({ status: 0, stdout: 'aside\n' });
    expect(['host', 'aside/_data'].map(filesOf)).toEqual([STAGED, FORMER]);
    expect(statSync(`${root}/host`).ino).toBe(ino);
  });

  it.each([0, 1, 2].flatMap((done) => [0, 1, 2].map((undone) => [done, undone])))(
    'is taken back after a crash in copy %i, also with a crash in copy %i of that',
    (done, undone) => {
      run('install', { crashAt: done });
      run('uninstall', { crashAt: undone });
      expect(run('uninstall').status).toBe(0);
      expect(['host', 'staging/_data'].map(filesOf)).toEqual([FORMER, STAGED]);
    },
  );

  it('is taken back on a disk that has no room for both versions', () => {
    run('install', { crashAt: 2 });
    expect(run('uninstall', { failAt: 1 }).status).toBe(0);
    expect(filesOf('host')).toEqual(FORMER);
  });

  it('leaves the folder alone if the former data is gone', () => {
    run('install');
    rmSync(`${root}/aside`, { recursive: true });
    expect(run('uninstall').status).not.toBe(0);
    expect(filesOf('host')).toEqual(STAGED);
  });

  it('is taken back without losing what was written since', () => {
    run('install');
    expect(run('find-changes').stdout).toBe('');
    // A file's ctime has the resolution of the kernel's tick.
    do write('host', { written: 'since' });
    while (statSync(`${root}/host/written`).ctimeMs <= statSync(`${root}/staging`).ctimeMs);
    expect(run('find-changes').stdout).not.toBe('');
    run('rescue');
    run('uninstall', { crashAt: 1 });
    expect([run('rescue').status, run('uninstall').status]).toEqual([0, 0]);
    expect(['host', 'rescued/_data'].map(filesOf)).toEqual([FORMER, { ...STAGED, written: 'since' }]);
  });

  it.each(['in/db', 'a [b]*', 'a\\b', 'a\\b?'])('spares the inner folder %s, and no other', (inner) => {
    write('host', { [`${inner}/live`]: 'live', [`sub/${inner}/other`]: 'new' });
    write('staging/_data', { [`${inner}/stale`]: 'stale' });
    expect(run('install', { spared: [inner] }).status).toBe(0);
    expect(filesOf('host')).toEqual({ ...STAGED, [`${inner}/live`]: 'live' });
  });
});
