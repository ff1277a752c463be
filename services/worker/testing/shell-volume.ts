import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { dirname } from 'node:path';
import { ancestorsOf } from '@skep/objects';
import { expect, onTestFinished } from 'vitest';
import { compareVolume, fillVolume } from '../src/volumes/projects/volume-fill.ts';
import { hasNoEdits, isFilled } from '../src/volumes/projects/volume-glance.ts';

const { uid, gid } = userInfo();

function write(folder, files) {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
    if (text === null) fs.rmSync(`${folder}/${name}`);
    else fs.writeFileSync(`${folder}/${name}`, text);
  }
}

/** A folder that the real scripts work on. Files whose names end in .db are databases. */
export function aVolume() {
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

/** Three releases of a project. Between the first two, a file and a folder change their kinds. */
export const V1 = { 'p/a': '1', 'q/a': '1', gone: '1', file: '1', 'folder/a': '1' };
export const V2 = { 'p/a': '2', 'q/a': '2', added: '2', 'file/a': '2', folder: '2' };
export const V3 = { 'p/a': '3', 'q/a': '3' };
