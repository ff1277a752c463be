// @module-tag linux
// @module-tag rsync
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, relative } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { COPY_BACK, FINAL_PASS, LIVE_PASS } from './copy-scripts.ts';

const NAMES = ['rows', 'sub/two\nlines\n', '[a]*'];
const all = (text) => Object.fromEntries(NAMES.map((name) => [name, text]));

/** Leaves what a killed rsync leaves: a temporary file, beside its target unless it has a folder for those. */
const CRASH = `rsync() {
  for one; do case $one in --temp-dir=*) folder=\${one#*=} ;; esac; done
  echo half >"\${folder:-$one}/.rows.Ab12Cd"; kill -9 $$
}`;

let root;
beforeEach(() => {
  root = fs.mkdtempSync(`${tmpdir()}/skep-import-`);
  for (const name of ['volume', 'tmp']) fs.mkdirSync(`${root}/${name}`);
  write('old', all('one'));
});
afterEach(() => fs.rmSync(root, { recursive: true }));

/** All files have one time, so that it tells no two versions apart. */
function write(folder, files) {
  for (const [name, text] of Object.entries(files)) {
    const path = `${root}/${folder}/${name}`;
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, text);
    fs.utimesSync(path, 1, 1);
  }
}

function filesOf(folder) {
  const entries = fs.readdirSync(`${root}/${folder}`, { recursive: true, withFileTypes: true });
  const paths = entries.filter((one) => one.isFile()).map((one) => `${one.parentPath}/${one.name}`);
  return Object.fromEntries(paths.map((path) => [relative(`${root}/${folder}`, path), fs.readFileSync(path, 'utf8')]));
}

function run(script, variables = {}, prelude = '') {
  const placed = script.replace(/\/(old|volume|tmp)\b/g, `${root}$&`);
  const places = { new: `${root}/volume`, mark: `${root}/volume/.skep-files.id`, TMPDIR: `${root}/tmp` };
  const args = ['-ec', `sync() { :; }; ${prelude}\n${placed}`, 'import', '--exclude=/.skep-files*'];
  return spawnSync('sh', args, { encoding: 'utf8', env: { ...process.env, ...places, ...variables } });
}

/** Returns the time of the import, once files get later times than that. */
function importFolder() {
  const since = run(FINAL_PASS).stdout.trim();
  do fs.writeFileSync(`${root}/tick`, '.');
  while (fs.statSync(`${root}/tick`).ctimeMs <= Number(since) * 1000 + 1);
  return since;
}

it('imports a write that keeps size and time', () => {
  expect(run(LIVE_PASS)).toMatchObject({ status: 0, stderr: '' });
  write('old', all('two'));
  expect(run(FINAL_PASS)).toMatchObject({ status: 0, stderr: '' });
  expect(filesOf('volume')).toEqual(all('two'));
});

it('imports such a write, and no temporary file, after a crash', () => {
  run(LIVE_PASS);
  write('old', all('two'));
  expect(run(LIVE_PASS, {}, CRASH).signal).toBe('SIGKILL');
  run(FINAL_PASS);
  expect(filesOf('volume')).toEqual(all('two'));
});

it('brings back a write that keeps size and time', () => {
  const since = importFolder();
  write('volume', all('two'));
  expect(run(COPY_BACK, { since })).toMatchObject({ status: 0, stdout: '', stderr: '' });
  expect(filesOf('old')).toEqual(all('two'));
});

it("keeps the server's own writes, and names those that the stack's replace", () => {
  const since = importFolder();
  write('volume', { 'sub/two\nlines\n': 'two' });
  write('old', { 'sub/two\nlines\n': 'own', '[a]*': 'own', 'a\ndump': 'own' });
  expect(run(COPY_BACK, { since })).toMatchObject({ status: 0, stdout: '/sub/two\nlines\n.before-undo\0' });
  const own = { 'sub/two\nlines\n.before-undo': 'own', '[a]*': 'own', 'a\ndump': 'own' };
  expect(filesOf('old')).toEqual({ rows: 'one', 'sub/two\nlines\n': 'two', ...own });
  expect(fs.statSync(`${root}/old/[a]*`).mtimeMs).toBe(1000);
});

it('leaves no temporary file when the way back is repeated after a crash', () => {
  const since = importFolder();
  write('volume', { rows: 'two' });
  fs.utimesSync(`${root}/volume/rows`, Number(since) + 1, Number(since) + 1);
  expect(run(COPY_BACK, { since }, CRASH).signal).toBe('SIGKILL');
  expect(run(COPY_BACK, { since }).status).toBe(0);
  expect(filesOf('old')).toEqual({ ...all('one'), rows: 'two' });
  expect(fs.readdirSync(`${root}/old`).sort()).toEqual(['[a]*', 'rows', 'sub']);
});

it.each(['', 'NaN', '99999999999.5'])('deletes nothing if the time of the import is "%s"', (since) => {
  expect(run(COPY_BACK, { since }).status).toBe(1);
  expect(filesOf('old')).toEqual(all('one'));
});
