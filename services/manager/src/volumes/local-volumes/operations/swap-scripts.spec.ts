// @module-tag linux
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { VOLUME_SCRIPTS } from './swap-scripts.ts';

const { install: SWAP_SCRIPT, uninstall: UNSWAP_SCRIPT, rescue: RESCUE_SCRIPT } = VOLUME_SCRIPTS;

let root;
beforeEach(() => void (root = mkdtempSync(`${tmpdir()}/skep-swap-`)));
afterEach(() => rmSync(root, { recursive: true }));

function create(volumes) {
  for (const [name, files] of Object.entries(volumes)) {
    mkdirSync(`${root}/${name}/_data`, { recursive: true });
    for (const file of files) writeFileSync(`${root}/${name}/_data/${file}`, '');
  }
}

const filesOf = (name) => readdirSync(`${root}/${name}/_data`);

/** The shell exits after so many renames. It does not flush this machine's disk. */
function swap(renameCount = -1, script = SWAP_SCRIPT, kept = 'old') {
  const prelude = `left=${renameCount}; sync() { :; }
    mv() { command mv "$@"; left=$((left - 1)); [ $left != 0 ] || exit 9; }`;
  const names = ['a', 'staged-a', `${kept}-a`, 'b', 'staged-b', `${kept}-b`];
  return spawnSync('sh', ['-c', prelude + script, 'swap', root, ...names], { encoding: 'utf8' });
}

describe('the swap', () => {
  it.each([1, 2, 3])('can be repeated after a crash that follows rename %i', (renameCount) => {
    create({ a: ['.stale'], 'staged-a': ['new-a'], 'old-a': [], b: [], 'staged-b': ['new-b'] });
    expect(swap(renameCount).status).toBe(9);
    expect(swap()).toMatchObject({ status: 0, stdout: 'old-a\n' });
    expect(['a', 'old-a', 'b'].map(filesOf)).toEqual([['new-a'], ['.stale'], ['new-b']]);
  });

  it.each([1, 2, 3].flatMap((done) => [1, 2, 3].map((undone) => [done, undone])))(
    'is taken back after rename %i, also with a crash after rename %i of that',
    (done, undone) => {
      create({ a: ['.stale'], 'staged-a': ['new-a'], 'old-a': [], b: [], 'staged-b': ['new-b'] });
      swap(done);
      swap(undone, UNSWAP_SCRIPT);
      expect(swap(-1, UNSWAP_SCRIPT).status).toBe(0);
      expect(['a', 'staged-a', 'b', 'staged-b'].map(filesOf)).toEqual([['.stale'], ['new-a'], [], ['new-b']]);
    },
  );

  it.each([1, 2, 3])('is taken back without losing the installed data, with a crash after rename %i', (count) => {
    create({
      a: ['former'],
      'staged-a': ['new-a'],
      'old-a': [],
      'kept-a': [],
      b: [],
      'staged-b': ['new-b'],
      'kept-b': [],
    });
    swap();
    if (swap(count, RESCUE_SCRIPT, 'kept').status === 0) swap(1, UNSWAP_SCRIPT);
    expect([swap(-1, RESCUE_SCRIPT, 'kept').status, swap(-1, UNSWAP_SCRIPT).status]).toEqual([0, 0]);
    expect(['a', 'kept-a', 'b', 'kept-b'].map(filesOf)).toEqual([['former'], ['new-a'], [], ['new-b']]);
  });

  it('keeps the mode of an empty volume', () => {
    create({ a: [], 'staged-a': ['new-a'], 'old-a': [], b: [], 'staged-b': [] });
    chmodSync(`${root}/a/_data`, 0o713);
    swap();
    swap(-1, UNSWAP_SCRIPT);
    expect(statSync(`${root}/a/_data`).mode & 0o777).toBe(0o713);
  });

  it('changes nothing if the staged data is gone', () => {
    create({ a: ['stale'], 'old-a': [] });
    expect(swap()).toMatchObject({ status: 1, stderr: 'the volume staged-a was removed\n' });
    expect(filesOf('a')).toEqual(['stale']);
  });

  it('changes nothing if the present data has no place to go', () => {
    create({ a: ['stale'], 'staged-a': ['new'], 'old-a': ['older'] });
    expect(swap().status).toBe(1);
    expect(['a', 'old-a'].map(filesOf)).toEqual([['stale'], ['older']]);
  });
});
