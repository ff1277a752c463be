// @module-tag linux
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SWAP_SCRIPT, UNSWAP_SCRIPT } from './staging.ts';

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
function swap(renameCount = -1, script = SWAP_SCRIPT) {
  const prelude = `left=${renameCount}; sync() { :; }
    mv() { command mv "$@"; left=$((left - 1)); [ $left != 0 ] || exit 9; }`;
  const names = ['a', 'staged-a', 'old-a', 'b', 'staged-b', 'old-b'];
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
