// @module-tag linux
// @module-tag rsync
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { Transform } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { COPY_FUNCTIONS } from './copy-rule.ts';
import { Interruption } from './helper-errors.ts';
import { ErrorLines } from './helper-output.ts';
import { copyBetweenNodes } from './node-copy.ts';

const NAMES = ['rows', 'two\nlines/in\n', '-', ' [a]*\\'];

let root;
let progress;
beforeEach(() => {
  root = fs.mkdtempSync(`${tmpdir()}/skep-copy-`);
  progress = [];
  for (const node of ['source', 'target']) fs.mkdirSync(pathOf(node), { recursive: true });
});
afterEach(() => fs.rmSync(root, { recursive: true }));

const pathOf = (node, name = '') => `${root}/${node}/volumes/0/${name}`;
const read = (name) => fs.readFileSync(pathOf('target', name), 'utf8');

/** All files have one time, so that it tells no two versions apart. */
function write(name, data, node = 'source') {
  fs.mkdirSync(dirname(pathOf(node, name)), { recursive: true });
  fs.writeFileSync(pathOf(node, name), data);
  fs.utimesSync(pathOf(node, name), 1, 1);
}

/** Runs the real commands in a process group, which ends with its first process as a container does. */
function endOf(node, filter = () => undefined) {
  const start = async ({ command }, { signal, onErrorLine }) => {
    const own = fs.mkdtempSync(`${root}/tmp-`);
    const placed = (path) => (path === '/tmp/' ? `${own}/` : `${root}/${node}${path}`);
    const [program, ...args] = command.map((word) =>
      word.startsWith('source:')
        ? `source:${pathOf('source').slice(0, -1)}`
        : word.replace(/\/tmp\/|\/volumes/g, placed),
    );
    const child = spawn(program, args, { detached: true });
    const kill = () => spawnSync('sh', ['-c', `kill -9 -${child.pid}`]);
    const errors = new ErrorLines(onErrorLine);
    child.stderr.on('data', (data) => errors.write(data));
    child.stdin.on('error', () => undefined);
    signal.addEventListener('abort', () => child.exitCode === null && child.signalCode === null && kill());
    const exited = once(child.once('exit', kill), 'close').then(([exitCode]) => {
      if (exitCode === null) throw new Interruption('killed');
      return { exitCode, stderr: errors.end() };
    });
    const through = filter(child, kill);
    return {
      containerId: node,
      stdin: child.stdin,
      stdout: through ? child.stdout.pipe(through) : child.stdout,
      exited,
    };
  };
  return { nodeName: node, volumes: ['data'], start };
}

function copy(mode, since, ends = {}) {
  const onProgress = (...figures) => progress.push(figures);
  return copyBetweenNodes({ source: endOf('source'), target: endOf('target'), onProgress, ...ends }, { mode, since });
}

/** A source whose output stops after so many bytes, and which then calls `onCut` with its own end. */
function cutSource(bytesMax, onCut) {
  let bytes = 0;
  return endOf('source', () => {
    const transform = (data, _encoding, done) => {
      const before = bytes;
      bytes += data.length;
      done(null, data.subarray(0, Math.max(0, bytesMax - before)));
      if (before < bytesMax && bytes >= bytesMax) onCut(() => through.push(null));
    };
    const through = new Transform({ transform });
    return through;
  });
}

it.each([
  ['the mark of the last pass', (mark) => mark],
  ['no mark', () => 0],
  ['a mark from before the clock was set back', (mark) => mark + 3_600],
])('copies a write that keeps size and time, with %s', async (_what, sinceOf) => {
  for (const name of NAMES) write(name, 'old');
  const { mark } = await copy('live', 0);
  expect(mark).toBeGreaterThan(0);
  for (const name of NAMES) write(name, 'new');
  await copy('final', sinceOf(mark));
  expect(NAMES.map(read)).toEqual(NAMES.map(() => 'new'));
  expect((await copy('compare', mark)).difference).toBeUndefined();
});

it('leaves the copies of files alone that are older than the mark', async () => {
  write('rows', 'old');
  await copy('live', 0);
  const { ino, ctimeMs } = fs.statSync(pathOf('target', 'rows'));
  const mark = Math.ceil(ctimeMs / 1000);
  await expect.poll(() => Date.now()).toBeGreaterThan(mark * 1000);
  await copy('final', mark);
  expect(fs.statSync(pathOf('target', 'rows'))).toMatchObject({ ino, ctimeMs });
});

it('reports the bytes done and the total, and a difference', async () => {
  write('rows', randomBytes(500_000));
  await copy('live', 0);
  expect(progress.at(-1)).toEqual([500_000, expect.toSatisfy((total) => total >= 500_000)]);
  fs.chmodSync(pathOf('source', 'rows'), 0o400);
  expect((await copy('compare', 0)).difference).toMatch(/ 0\/rows$/);
});

it('touches nothing behind a link that the copy still has', async () => {
  fs.writeFileSync(`${root}/rows`, 'outside');
  const { mtimeMs } = fs.statSync(`${root}/rows`);
  fs.symlinkSync(root, pathOf('target', 'folder'));
  write('folder/rows', 'inside');
  await copy('final', 1);
  expect([read('folder/rows'), fs.statSync(`${root}/rows`).mtimeMs]).toEqual(['inside', mtimeMs]);
});

it.each([3, 1_000_000])('is interrupted if the connection ends after %i bytes', async (bytes) => {
  write('big', randomBytes(4_000_000));
  await expect(copy('live', 1, { source: cutSource(bytes, (end) => end()) })).rejects.toThrow(Interruption);
  expect(fs.readdirSync(pathOf('target'))).toEqual([]);
});

it('loses no write and leaves no temporary file when it is repeated after a crash', async () => {
  write('big', Buffer.alloc(4_000_000, 1));
  const { mark } = await copy('live', 0);
  const data = randomBytes(4_000_000);
  write('big', data);
  let crash;
  const target = endOf('target', (_child, kill) => void (crash = kill));
  const source = cutSource(2_000_000, async () => {
    await expect.poll(() => fs.readdirSync(pathOf('target'))).toHaveLength(2);
    crash();
  });
  await expect(copy('live', mark, { source, target })).rejects.toThrow(Interruption);
  await copy('final', mark);
  expect(fs.readdirSync(pathOf('target'))).toEqual(['big']);
  expect(fs.readFileSync(pathOf('target', 'big')).equals(data)).toBe(true);
});

it('relays the bytes if the helpers cannot be linked', async () => {
  write('rows', 'text');
  const asked = [];
  await copy('live', 0, { link: async (...ids) => (asked.push(ids), false) });
  expect([asked, read('rows')]).toEqual([[['source', 'target']], 'text']);
});

it.each([
  ['no source', () => ['', pathOf('target'), '0']],
  ['no mark', () => [pathOf('source'), pathOf('target'), '']],
  ['a mark that is no number', () => [pathOf('source'), pathOf('target'), '17%N']],
])('deletes nothing with %s', (_what, argumentsOf) => {
  write('rows', 'kept', 'target');
  // Should the check fail, rsync must not be given the machine's root as its source.
  const script = `${COPY_FUNCTIONS}\nrsync() { echo called; }; copy_folder "$@" --delete`;
  const { status, stdout } = spawnSync('sh', ['-c', script, 'copy', ...argumentsOf()], { encoding: 'utf8' });
  expect([status, stdout]).toEqual([1, '']);
});
