import { describe, expect, it } from 'vitest';
import { aVolume, V2, V3 } from '../../../testing/shell-volume.ts';
import { linkScript } from './fill-scripts.ts';
import { isLinked } from './volume-glance.ts';
import { isFileWritten } from './written-files.ts';

describe.runIf(process.platform === 'linux')('a fill', () => {
  const ODD = "-a b/'$(x)\n\\";
  it.each([
    [
      'edits beside data',
      { a: '1', b: '1' },
      { c: 'own' },
      { a: '2', [ODD]: '2' },
      { a: '2', c: 'own', [ODD]: '2' },
      [],
    ],
    ['an odd name', { [ODD]: '1' }, {}, { [ODD]: '2' }, { [ODD]: '2' }, []],
    [
      "a container's changes",
      { a: '1', b: '1', c: '1' },
      { a: 'own', b: null },
      { a: '1', b: '1', c: '2' },
      { a: 'own', c: '2' },
      [],
    ],
    ['a change on both sides', { a: '1', b: '1' }, { a: 'own' }, { a: '2', b: '2' }, { a: 'own', b: '2' }, ['a']],
    ['the same change on both sides', { a: '1', b: '1' }, { a: '2' }, { a: '2', b: '2' }, { a: '2', b: '2' }, []],
    [
      'the removal of a written file',
      { a: '1', b: '1', c: '1' },
      { a: 'own' },
      { b: '2' },
      { a: 'own', b: '2' },
      ['a'],
    ],
    ['a folder that becomes a file', { 'a/b': '1' }, {}, { a: '2' }, { a: '2' }, []],
    [
      'a changed folder that becomes a file',
      { 'a/b': '1' },
      { 'a/b': 'own' },
      { a: '2' },
      { 'a/b': 'own' },
      ['a', 'a/b'],
    ],
    ['the removal of a folder with data', { 'd/a': '1' }, { 'd/b': 'own' }, { c: '2' }, { 'd/b': 'own', c: '2' }, []],
    ['a file that becomes a folder', { a: '1' }, {}, { 'a/b': '2' }, { 'a/b': '2' }, []],
    ['a folder with data that becomes a file', { 'a/b': '1' }, { 'a/c': 'own' }, { a: '2' }, { 'a/c': 'own' }, ['a']],
    ['files for a volume with data', undefined, { a: 'own' }, { b: '2' }, { a: 'own' }, ['b']],
    ['an empty file for one with data', undefined, { a: 'own' }, { a: '' }, { a: 'own' }, []],
    ['files for an empty volume', undefined, {}, { a: '2', 'b.db': '2' }, { a: '2' }, ['b.db']],
    [
      'a database',
      { a: '1', 'b.db': '1', 'c.db': '1' },
      {},
      { a: '2', 'b.db': '2' },
      { a: '2', 'b.db': '1', 'c.db': '1' },
      ['b.db'],
    ],
    ['a damaged record', { a: '1' }, { '.skep-files': '# x' }, { a: '2' }, { a: '1' }, ['a']],
  ])('handles %s', async (...[, first, written, second, expected, named]) => {
    const volume = aVolume();
    await volume.deploy(first);
    volume.write(written);
    expect(await volume.deploy(second)).toEqual(named);
    await volume.deploy(second);
    expect(volume.read()).toEqual(expected);
  });

  it('needs a helper only for an edit, an overwrite, a missing subpath or another volume', async () => {
    const volume = aVolume();
    await volume.deploy({ a: '1' });
    volume.write({ a: 'own', b: 'own' });
    await volume.deploy({ a: '1' });
    await volume.deploy({ a: '1' }, { forced: ['a'] });
    for (const _ of [1, 2]) await volume.deploy({ a: '2' });
    for (const _ of [1, 2]) await volume.deploy({ a: '2' }, { subpaths: [{ path: 'd', isFile: false }] });
    volume.run('find . -mindepth 1 -delete; chmod 755 .');
    await volume.deploy({ a: '2' });
    expect(volume.helpers).toEqual([true, false, true, true, false, true, false, true]);
  });

  it('of a volume for data needs a helper only once', async () => {
    const volume = aVolume();
    for (const _ of [1, 2]) await volume.deploy(undefined);
    expect(volume.helpers).toEqual([true, false]);
  });

  it('overwrites a database only by its own name, and drops its journal', async () => {
    const volume = aVolume();
    await volume.deploy({ a: '1', 'b.db': '1', c: '1' });
    volume.write({ a: 'own', 'b.db': 'own', 'b.db-wal': 'own', c: 'own' });
    await volume.deploy({ a: '2', 'b.db': '2', c: '1' }, { forced: [''] });
    expect(volume.read()).toEqual({ a: '2', 'b.db': 'own', 'b.db-wal': 'own', c: 'own' });
    await volume.deploy({ a: '2', 'b.db': '2', c: '1' }, { forced: ['b.db'] });
    expect(volume.read()).toEqual({ a: '2', 'b.db': '2', c: 'own' });
  });

  it('rolls back no file that the project has copied from a container', async () => {
    const volume = aVolume();
    const own = { a: 'own', b: 'own' };
    await volume.deploy({ a: '1' });
    volume.write(own);
    await volume.deploy(own);
    expect([await volume.deploy({ a: '1' }), volume.read()]).toEqual([['a'], own]);
    await volume.deploy({ a: '2' }, { forced: ['a'] });
    expect([await volume.deploy({ a: '3' }), volume.read()]).toEqual([[], { a: '3', b: 'own' }]);
  });

  it('takes a merged file, and the files of a volume without a record, for its own', async () => {
    const volume = aVolume();
    await volume.deploy({ a: '1', b: '1' });
    volume.write({ '.skep-files': null });
    await volume.deploy({ a: '1', b: '1' });
    volume.write({ a: 'own' });
    await volume.deploy({ a: 'own', b: '1' }, { forced: ['a'] });
    expect([await volume.deploy({ a: '2', b: '2' }), volume.read()]).toEqual([[], { a: '2', b: '2' }]);
  });

  it('keeps the paths that a set names for that', async () => {
    const volume = aVolume();
    await volume.deploy({ 'd/a': '1', 'd/b': '1' });
    await volume.deploy({ c: '2' }, { kept: ['d/a'] });
    expect(volume.read()).toEqual({ 'd/a': '1', c: '2' });
  });

  it('keeps what a container writes while the files are staged', async () => {
    const volume = aVolume();
    await volume.deploy({ a: '1' });
    const onScript = (script) => script.includes('--parents') && volume.write({ a: 'own' });
    await expect(volume.deploy({ a: '2' }, { onScript })).rejects.toThrow('meanwhile');
    expect(volume.read()).toEqual({ a: 'own' });
  });

  describe('that is interrupted', () => {
    it('keeps what a container writes before the next fill', async () => {
      const volume = aVolume();
      await volume.deploy(V3);
      const onScript = (script) => expect(script).not.toContain('mv -f -t');
      await expect(volume.deploy({ 'p/a': '4', 'q/a': '4' }, { onScript })).rejects.toThrow();
      volume.write({ 'p/a': 'own' });
      expect([await volume.deploy(V2), volume.read()]).toEqual([['p/a'], { ...V2, 'p/a': 'own' }]);
    });
  });

  it("writes nothing through a container's link", async () => {
    const volume = aVolume();
    await volume.deploy({ 'd/a': '1' });
    volume.run('mv d ../outside; ln -s ../outside d');
    expect(await volume.deploy({ 'd/a': '2' }, { forced: [''] })).toEqual(['d/a']);
    expect(volume.run('cat ../outside/a')).toBe('1');
  });

  it('links only a regular file of the volume, whose edits the link then has', async () => {
    const { top, run, deploy } = aVolume();
    await deploy({ a: '1' });
    run(linkScript('a', 'link'), top);
    await deploy({ a: '2' }, { subpaths: [{ path: 'a', isFile: true }] });
    expect(run('cat ../link')).toBe('2');
    expect(await isLinked(`${top}/_data/a`, `${top}/link`)).toBe(true);
    run('cp a new; mv new a');
    expect(await isLinked(`${top}/_data/a`, `${top}/link`)).toBe(false);
    run('ln -s a b; ln -s .. up');
    for (const path of ['b', 'up/link'])
      expect(() => run(linkScript(path, 'other'), top)).toThrow('not a regular file');
  });
});

it.runIf(process.platform === 'linux')(
  "counts a container's change of a file as a write, and no deploy's",
  async () => {
    const volume = aVolume();
    const isWritten = () => isFileWritten(volume.path, 'c');
    expect(await isWritten()).toBe(false);
    for (const a of ['one', 'two']) {
      await volume.deploy({ a });
      expect(await isWritten()).toBe(false);
    }
    const beforeRecord = () => expect(volume.read().a).toBe('two');
    await expect(volume.deploy({ a: 'half' }, { onScript: beforeRecord })).rejects.toThrow();
    expect(await isWritten()).toBe(false);
    volume.write({ a: 'own' });
    expect(await isWritten()).toBe(true);
    await volume.deploy({ a: 'three' });
    expect(await isWritten()).toBe(true);
    volume.run('rm a; mkfifo a');
    await expect(isWritten()).rejects.toThrow('not a small file');
  },
);
