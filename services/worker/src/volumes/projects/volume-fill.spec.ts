import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { dirname } from 'node:path';
import { ancestorsOf } from '@skep/objects';
import { describe, expect, it, onTestFinished } from 'vitest';
import { linkScript } from './fill-scripts.ts';
import { compareVolume, fillVolume } from './volume-fill.ts';
import { hasNoEdits, isFilled, isLinked } from './volume-glance.ts';
import { isFileWritten } from './written-files.ts';

const { uid, gid } = userInfo();

function write(folder, files) {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
    if (text === null) fs.rmSync(`${folder}/${name}`);
    else fs.writeFileSync(`${folder}/${name}`, text);
  }
}

/** A folder that the real scripts work on. Files whose names end in .db are databases. */
function aVolume() {
  const top = fs.realpathSync(fs.mkdtempSync(`${tmpdir()}/skep-fill-`));
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  const path = `${top}/_data`;
  fs.mkdirSync(path);
  fs.chmodSync(path, 0o755);
  // A real sync would wait for whatever else the machine writes.
  const run = (script, cwd = path) =>
    execFileSync('sh', ['-e'], { cwd, input: `sync() { :; }\n${script}`, encoding: 'utf8', stdio: 'pipe' });
  /** For each fill, whether the worker would have run it. */
  const helpers = [];
  async function deploy(files, { forced = [], kept = [], onScript = (_) => {}, subpaths = [] } = {}) {
    const tree = fs.mkdtempSync(`${top}/tree-`);
    write(tree, files ?? {});
    const folders = [...new Set(Object.keys(files ?? {}).flatMap(ancestorsOf))].map((one) => ({
      path: one,
      kind: 'folder',
    }));
    const entries = Object.entries(files ?? {}).map(([name, text]) => ({
      ...{ path: name, kind: 'file', size: text.length, mode: 0o644, ...(name.endsWith('.db') && { isData: true }) },
      digest: createHash('sha256').update(text).digest('hex'),
    }));
    const set = files && { version: 1, kept, entries: [...folders, ...entries] };
    const fill = {
      set,
      offer: async () => tree,
      forced,
      subpaths,
      clusterId: 'c',
      owner: { uid, gid },
      root: { uid, gid },
    };
    const unapplied = set && (await compareVolume(async (script) => run(script), fill));
    // Whatever a test does, a helper that the worker would leave out must have had nothing to do.
    const state = () => run('find . -printf "%p %i %m %U %T@\\n"');
    const before = (await isFilled(path, fill)) && state();
    if (set && (await hasNoEdits(path, fill))) expect(unapplied).toEqual({ conflicts: [], databases: [] });
    await fillVolume(async (script) => (onScript(script), run(script)), fill);
    if (before) expect(state()).toBe(before);
    helpers.push(!before);
    return Object.values(unapplied ?? {}).flat();
  }
  const read = () =>
    Object.fromEntries(
      run('find . -type f ! -name .skep-files -printf "%P\\0"')
        .split('\0')
        .filter(Boolean)
        .map((name) => [name, fs.readFileSync(`${path}/${name}`, 'utf8')]),
    );
  return { top, path, helpers, run, deploy, read, write: (files) => write(path, files) };
}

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

  describe('that is interrupted after any command', () => {
    const V1 = { 'p/a': '1', 'q/a': '1', gone: '1', file: '1', 'folder/a': '1' };
    const V2 = { 'p/a': '2', 'q/a': '2', added: '2', 'file/a': '2', folder: '2' };
    const V3 = { 'p/a': '3', 'q/a': '3' };
    it.each([
      ['is done again', V1, V2],
      ['is rolled back', V1, V1],
      ['gives way to the next release', V1, V3],
      ['as the first one, gives way to the next release', undefined, V3],
      ['as the first one, leaves nothing for a task without files', undefined, undefined],
    ])('%s', { timeout: 60_000 }, async (_, first, next) => {
      const start = aVolume();
      if (first) await start.deploy(first);
      // A copy of the volume for each point at which the fill could end.
      const cuts = [];
      const cut = (script) => {
        const copy = aVolume();
        copy.run(`cp -a ${start.path}/. .\n${script}`);
        cuts.push(copy);
      };
      const onScript = (script) => {
        const lines = script.split('\n');
        if (script.includes('.skep-files.next')) cut('');
        if (!script.includes('mv -f -t')) return;
        for (const [at, line] of lines.entries()) if (!line.endsWith('|')) cut(lines.slice(0, at + 1).join('\n'));
      };
      await start.deploy(V2, { onScript });
      expect(cuts.length).toBeGreaterThan(8);
      for (const volume of cuts) expect([await volume.deploy(next), volume.read()]).toEqual([[], next ?? {}]);
      expect([await cuts.at(-1).deploy(V3), cuts.at(-1).read()]).toEqual([[], V3]);
    });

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
