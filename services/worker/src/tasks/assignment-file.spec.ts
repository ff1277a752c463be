import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Task } from '@skep/contracts';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { AssignmentFile } from './assignment-file.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'skep-assignments-'));
});
afterEach(async () => await rm(folder, { recursive: true }));

describe('the assignments on disk', () => {
  const tasks = [{ id: 't1', spec: {}, status: {} }] as unknown as readonly Task[];

  it('come back as they were saved, and leave no draft behind', async () => {
    const path = join(folder, 'worker', 'assignments.json');
    await new AssignmentFile(path).save(tasks);
    expect(await new AssignmentFile(path).load()).toEqual(tasks);
    expect(await readdir(join(folder, 'worker'))).toEqual(['assignments.json']);
  });

  it('keep an outage of the engine only until they are saved without one', async () => {
    const file = new AssignmentFile(join(folder, 'assignments.json'));
    await file.save(tasks, { fromMs: 1, seenAtMs: 2 });
    expect([await file.load(), await file.loadOutage()]).toEqual([tasks, { fromMs: 1, seenAtMs: 2 }]);
    await file.save(tasks);
    expect(await file.loadOutage()).toBeUndefined();
  });

  it('are none where there is no file, or one that cannot be read', async () => {
    const path = join(folder, 'assignments.json');
    expect(await new AssignmentFile(path).load()).toEqual([]);
    await writeFile(path, '{"format":1,"tasks":[{"id":');
    expect(await new AssignmentFile(path).load()).toEqual([]);
  });
});
