import { expect, it } from 'vitest';
import { readLatestOperations } from './operations.ts';

const running = (id, volumes, startedAtMs) => ({ id, volumes, startedAtMs, endedAtMs: 0, state: 'running' });
const ended = (id, volumes, startedAtMs, endedAtMs) => ({ id, volumes, startedAtMs, endedAtMs, state: 'succeeded' });

async function latestOf(byVolume) {
  const asked = [];
  const found = await readLatestOperations(Object.keys(byVolume), async (name) => {
    asked.push(name);
    return byVolume[name] && { operation: byVolume[name] };
  });
  return { ids: found.map(({ operation }) => operation.id), asked };
}

it("finds a stack's running operation behind a volume that it leaves out, and asks only one of its parts", async () => {
  const backup = running('backup', ['db', 'files'], 10);
  expect(await latestOf({ cache: undefined, db: backup, files: backup })).toEqual({
    ids: ['backup'],
    asked: ['cache', 'db'],
  });
});

it('lists an ended operation of several volumes once, until one of them has a later one', async () => {
  const backup = ended('backup', ['db', 'files'], 10, 20);
  expect((await latestOf({ db: backup, files: backup })).ids).toEqual(['backup']);
  expect((await latestOf({ db: backup, files: ended('move', ['files'], 30, 40) })).ids).toEqual(['move']);
});

it('keeps an older operation that still runs, and the results of those that ran together', async () => {
  const { ids } = await latestOf({
    cache: running('move', ['cache'], 1),
    db: ended('first', ['db'], 10, 15),
    files: ended('second', ['files'], 11, 40),
  });
  expect(ids).toEqual(['move', 'first', 'second']);
});
