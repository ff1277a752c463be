import { expect, it } from 'vitest';
import { aCall, controlFixture, operatorApiOf } from '../../../testing/control-fixture.ts';

const lastAttempt = { atMs: 1, error: 'HTTP 410 Gone' };

async function listed(parts, request = { newerKinds: true }) {
  const { store, dependencies } = controlFixture();
  const object = {
    id: 'oncall',
    url: 'https://secret.test/secret',
    outbox: [],
    droppedCount: 0,
    lastAttempt,
    ...parts,
  };
  store.seed({ action: 'create', kind: 'receiver', object });
  const { problems } = await operatorApiOf(dependencies).Problems.listProblems(request, aCall());
  return problems.filter(({ title }) => title.includes('oncall'));
}

it('names the receiver and its error but not its URL, under a kind that the caller knows', async () => {
  const failing = { lastAttempt: { ...lastAttempt, failureCount: 3 } };
  const problems = await listed(failing);
  expect(problems).toMatchObject([{ kind: 'receiver', reason: 'The last attempt failed: HTTP 410 Gone.' }]);
  expect(JSON.stringify(problems)).not.toContain('secret');
  expect(await listed(failing, {})).toEqual([{ ...problems[0], kind: 'node-fault' }]);
});

it.each([
  [{ outbox: [{ failureCount: 1 }] }, 0],
  [{ outbox: [{ failureCount: 3 }] }, 1],
  [{ droppedCount: 1 }, 1],
  [{ droppedCount: 1, lastAttempt: { atMs: 1, error: '' } }, 0],
])('judges what an earlier release stored: %j', async (parts, count) => {
  expect(await listed(parts)).toHaveLength(count);
});
