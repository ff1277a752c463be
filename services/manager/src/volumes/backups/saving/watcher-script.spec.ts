// @module-tag linux
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ANSWER_END, WATCHER_SCRIPT } from './watcher-script.ts';

let root;
const path = (name) => `${root}/volumes/${name}`;
beforeEach(() => {
  root = fs.mkdtempSync(`${tmpdir()}/skep-watch-`);
  for (const folder of ['volumes/0/sub', 'volumes/1', 'copies', 'notes'])
    fs.mkdirSync(`${root}/${folder}`, { recursive: true });
  for (const name of ['0/sub/a\nb', '1/other']) fs.writeFileSync(path(name), 'one');
});
afterEach(() => fs.rmSync(root, { recursive: true }));

/** `aheadS` is how far the node's clock is ahead of the file system's. It does not flush this machine's disk. */
function ask(request, aheadS = 10) {
  const prelude = `sync() { :; }; date() { echo $(($(command date "$@") + ${aheadS})); }`;
  const folders = ['volumes', 'volumes', 'copies', 'notes'].map((name) => `${root}/${name}`);
  const { stdout } = spawnSync('sh', ['-c', prelude + WATCHER_SCRIPT, 'watch', ...folders], {
    input: `${request}\n`,
    encoding: 'utf8',
  });
  expect(stdout.endsWith(`${ANSWER_END}\n`)).toBe(true);
  return stdout.split('\n').slice(0, -2);
}

/** Changes neither the size nor the modification time. */
function overwrite(name) {
  spawnSync('touch', ['-r', path(name), `${root}/time`]);
  fs.writeFileSync(path(name), 'two');
  spawnSync('touch', ['-r', `${root}/time`, path(name)]);
}

describe('the watcher', () => {
  it('counts the files of each volume', () => {
    expect(ask('weigh 0 1')).toEqual([expect.stringMatching(/^\d+ 3$/), expect.stringMatching(/^\d+ 2$/)]);
  });

  it.each([
    ['a write that keeps size and time', () => overwrite('0/sub/a\nb')],
    ['a deletion', () => fs.rmSync(path('0/sub/a\nb'))],
    ['a rename', () => fs.renameSync(path('0/sub'), path('0/moved'))],
    ['a new mode', () => fs.chmodSync(path('0/sub'), 0o700)],
    ['the loss of the folder', () => fs.rmSync(path('0'), { recursive: true })],
  ])('finds %s, even if its time is before the mark', (_, change) => {
    ask('mark 0');
    ask('mark 1');
    expect(ask('compare 0 1')).toEqual(['same', 'same']);
    change();
    expect(ask('compare 0 1')).toEqual(['changed', 'same']);
  });

  it('does not trust a file that was written just before the mark, and makes restic read it again', () => {
    ask('mark 0', 0);
    const before = fs.statSync(path('0/sub/a\nb'), { bigint: true });
    expect([ask('compare 0'), ask('renew 0')]).toEqual([['changed'], ['3']]);
    const after = fs.statSync(path('0/sub/a\nb'), { bigint: true });
    expect([after.ctimeNs > before.ctimeNs, after.mtimeNs]).toEqual([true, before.mtimeNs]);
  });

  it('trusts no volume that it cannot read', () => {
    ask('mark 7');
    expect([ask('compare 7'), ask('renew 7')]).toEqual([['changed'], ['failed']]);
  });

  it('brings the copies up to date, also after a write that keeps size and time', () => {
    expect(ask('copy 0 1')).toEqual(['0']);
    overwrite('0/sub/a\nb');
    fs.rmSync(path('1/other'));
    expect(ask('copy 0 1')).toEqual(['0']);
    expect([fs.readFileSync(`${root}/copies/0/sub/a\nb`, 'utf8'), fs.readdirSync(`${root}/copies/1`)]).toEqual([
      'two',
      [],
    ]);
  });
});
