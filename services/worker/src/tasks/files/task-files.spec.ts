import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FileReference, Task } from '@skep/contracts';
import { aTask } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { templateContextOf } from '../task-template.ts';
import type { MemoryDirectory } from './memory-directory.ts';
import { TaskFiles } from './task-files.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'skep-files-'));
});
afterEach(async () => await rm(folder, { recursive: true }));

const context = templateContextOf(aTask({ slot: 3 }), 'web.3.task', {
  hostname: 'alpha',
  platform: { os: 'linux', architecture: 'amd64' },
});

const root = { uid: 0, gid: 0 };

function aReference(source: string, overrides: Partial<FileReference> = {}): FileReference {
  return { source, name: source, target: '', uid: 0, gid: 0, ...overrides };
}

function newFiles(): TaskFiles {
  const memory = { path: join(folder, 'memory'), ensure: async () => undefined } as unknown as MemoryDirectory;
  return new TaskFiles({ nodeId: 'node1', memory, directory: join(folder, 'configs') });
}

/** With the secret "password" and the config "motd", a template. */
function filled(): TaskFiles {
  const files = newFiles();
  const contents = [
    { id: 'password', data: btoa('hunter2') },
    { id: 'motd', data: btoa('replica {{.Task.Slot}}'), template: true },
  ];
  files.take({ fileIds: ['password', 'motd'], contents });
  return files;
}

function withFiles(secrets: readonly FileReference[], configs: readonly FileReference[] = []): Task {
  return aTask({ id: 't1', spec: { container: { files: { secrets, configs } } } });
}

describe("a task's secrets and configs", () => {
  it('are files with the mode that was asked for, and the place that they have in the container', async () => {
    const task = withFiles([aReference('password', { mode: 0o400 })], [aReference('motd', { target: '/etc/motd' })]);
    const mounts = await filled().write(task, context, root);
    expect(mounts.map(({ target }) => target)).toEqual(['/run/secrets/password', '/etc/motd']);
    const texts = await Promise.all(mounts.map(({ source }) => readFile(source, 'utf8')));
    expect(texts).toEqual(['hunter2', 'replica 3']);
    const modes = await Promise.all(mounts.map(async ({ source }) => (await stat(source)).mode & 0o777));
    expect(modes).toEqual([0o400, 0o444]);
    expect(mounts[0]?.source.startsWith(join(folder, 'memory'))).toBe(true);
  });

  it('may be made of each other and of variables; a config that holds a secret is on no disk either', async () => {
    const files = filled();
    const text = 'slot {{env "SLOT"}}, {{secret "password"}}, {{config "/etc/motd"}}';
    const contents = [{ id: 'app', data: btoa(text), template: true }];
    files.take({ fileIds: ['password', 'motd', 'app'], contents });
    const spec = withFiles([aReference('password')], [aReference('motd', { target: '/etc/motd' }), aReference('app')]);
    const { container } = spec.spec;
    const task = { ...spec, spec: { ...spec.spec, container: { ...container, env: ['SLOT={{.Task.Slot}}'] } } };
    const source = (await files.write(task, context, root)).at(-1)?.source ?? '';
    expect(await readFile(source, 'utf8')).toBe('slot 3, hunter2, replica {{.Task.Slot}}');
    expect(source.startsWith(join(folder, 'memory'))).toBe(true);
    expect((await newFiles().write(task, context, root)).at(-1)?.source).toBe(source);
  });

  it('are there still for a worker that was started anew and has not heard from the managers', async () => {
    const task = withFiles([aReference('password')]);
    const before = await filled().write(task, context, root);
    expect(await newFiles().write(task, context, root)).toEqual(before);
    await rm(join(folder, 'memory'), { recursive: true });
    await expect(newFiles().write(task, context, root)).rejects.toThrow('have not sent the secret "password" yet');
  });

  it('go with the task, and with tasks that the node does not have', async () => {
    const files = filled();
    const task = withFiles([aReference('password')], [aReference('motd')]);
    await files.write(task, context, root);
    files.remove('t1');
    expect(await readdir(join(folder, 'memory', 'node1'))).toEqual([]);
    await files.write(task, context, root);
    files.sweep((taskId) => taskId === 't1');
    expect(await readdir(join(folder, 'configs'))).toEqual(['t1']);
    files.sweep(() => false);
    expect(await readdir(join(folder, 'configs'))).toEqual([]);
  });
});

it('the contents are held as long as the managers say', () => {
  const files = filled();
  files.take({ fileIds: ['motd'], contents: [] });
  expect(files.retainedIds).toEqual(['motd']);
});
