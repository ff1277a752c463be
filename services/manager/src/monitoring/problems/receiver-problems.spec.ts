import { expect, it } from 'vitest';
import { aCall, controlFixture, operatorApiOf } from '../../../testing/control-fixture.ts';

const lastAttempt = { atMs: 1, error: 'HTTP 410 Gone' };

async function listed(parts) {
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
  const { problems } = await operatorApiOf(dependencies).Problems.listProblems({}, aCall());
  return problems.filter(({ title }) => title.includes('oncall'));
}

it('names the receiver and its error but not its URL', async () => {
  const failing = { lastAttempt: { ...lastAttempt, failureCount: 3 } };
  const problems = await listed(failing);
  expect(problems).toMatchObject([{ kind: 'receiver', reason: 'The last attempt failed: HTTP 410 Gone.' }]);
  expect(JSON.stringify(problems)).not.toContain('secret');
  expect(await listed({ lastAttempt: { ...lastAttempt, failureCount: 2 } })).toEqual([]);
});
