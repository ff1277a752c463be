import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { FileChannel, idOfSet, sendFiles } from '@skep/adapter-docker/transfer';
import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ProjectMounts } from './project-mounts.ts';

it('looks at the tasks only after one has changed', async () => {
  const [clock, stop, tasks] = [new VirtualClock(), new AbortController(), vi.fn(() => [])];
  onTestFinished(() => stop.abort());
  const mounts = new ProjectMounts({ clock, tasks, directory: '/nowhere' });
  void mounts.run(stop.signal);
  await clock.advance(5_000);
  tasks.mockClear();
  await clock.advance(600_000);
  expect(tasks).not.toHaveBeenCalled();
  mounts.noteTaskChange();
  await clock.settle();
  expect(tasks).toHaveBeenCalledTimes(2);
});

it('unpacks an edit ahead for the users of that folder, copies only the edit, and drops old trees', async () => {
  const top = fs.mkdtempSync(`${tmpdir()}/skep-mounts-`);
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  const { uid, gid } = userInfo();
  const tasks = [];
  const mounts = new ProjectMounts({
    ...{ directory: `${top}/store`, clock: new VirtualClock(), tasks: () => tasks, onChanged() {}, logger: console },
    local: { json: async () => ({ Id: 'image', Image: 'image' }) },
    engine: { containerRoot: async () => ({ uid, gid }) },
  });
  /** Each file's content is its name. */
  const send = async (...names) => {
    const digestOf = (path) => createHash('sha256').update(path).digest('hex');
    const entries = names.map((path) => ({
      path,
      kind: 'file',
      digest: digestOf(path),
      size: path.length,
      mode: 0o644,
    }));
    const locate = ({ path }) => (fs.writeFileSync(`${top}/source`, path), `${top}/source`);
    await sendFiles(new FileChannel(mounts.open({ stack: 'shop' })), { version: 1, entries }, locate);
    return idOfSet({ version: 1, entries });
  };
  const run = (serviceId, filesId, user = '') => {
    for (const { status } of tasks.filter((one) => one.serviceId === serviceId)) status.state = 'shutdown';
    const container = { user, mounts: [{ type: 'volume', source: '', project: { stack: 'shop', filesId } }] };
    tasks.push({ serviceId, spec: { container }, status: { state: 'running', container: { containerId: 'c' } } });
    return `${filesId}-${uid}-${gid}`;
  };
  const inodeIn = (tree) => fs.statSync(`${top}/store/shop/trees/${tree}/same`).ino;
  run('db', await send('db.conf'), '999');
  run('web', await send('same', 'v0'));
  const [trees, inodes] = [[], new Set()];
  for (const edit of ['v1', 'v2', 'v3']) {
    trees.push(run('web', await send('same', edit)));
    inodes.add(inodeIn(trees.at(-1)));
  }
  expect(inodes.size).toBe(1);
  // Storing a set waits for the deletions that the one before it began.
  for (const other of ['a', 'b']) await send(other);
  expect(fs.readdirSync(`${top}/store/shop/trees`)).toEqual([trees[2]]);
});
