import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { sendRequest } from '../../../monitoring/notifications/send-request.ts';

const requests = [];
const server = createServer(({ url, headers }, response) => {
  requests.push({ url, authorization: headers.authorization, agent: headers['user-agent'] });
  if (url !== '/hang') response.writeHead(Number(url.split('/')[1]), { location: '/200/moved' }).end(url);
});
let host;
beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  host = `127.0.0.1:${server.address().port}`;
});
afterAll(() => server.close().closeAllConnections());

function cluster() {
  const { dependencies, store } = controlFixture();
  const api = operatorApiOf(dependencies).Notifications;
  const add = (fields) => api.addReceiver({ name: 'a', url: `http://${host}/200`, format: 'json', ...fields }, aCall());
  return { store, api, add };
}

it.each([
  [204, '', undefined],
  [307, 'HTTP 307 Temporary Redirect; redirects are not followed', 'the URL that it redirects to'],
  [403, 'HTTP 403 Forbidden', 'token or password'],
  [404, 'HTTP 404 Not Found', 'still exists'],
])('tests a receiver that answers %i, and shows only its origin', async (status, error, advice) => {
  const { store, api, add } = cluster();
  requests.length = 0;
  await add({ url: `http://me:SECRET@${host}/${status}/SECRET` });
  const remedy = advice && expect.stringContaining(advice);
  expect(await api.testReceiver({ name: 'a' }, aCall())).toEqual({ error, remedy });
  const agent = expect.stringMatching(/^skep\/\d+\.\d+\.\d+ /);
  expect(requests).toEqual([{ url: `/${status}/SECRET`, authorization: `Basic ${btoa('me:SECRET')}`, agent }]);
  const { receivers } = await api.listReceivers({}, aCall());
  expect(receivers).toMatchObject([{ origin: `http://${host}`, delayMs: 30_000, lastAttempt: { error } }]);
  expect(JSON.stringify([receivers, store.view.list('audit')])).not.toContain('SECRET');
});

it('stops waiting for a receiver that hangs', async () => {
  const outcome = sendRequest({ url: `http://${host}/hang`, method: 'GET' }, new AbortController().signal, 50);
  expect(await outcome).toEqual({
    error: 'no answer within 0.05 s',
    remedy: 'Check that the managers can reach its URL.',
  });
});

it.each([
  { url: 'ftp://a.test/SECRET' },
  { url: 'https://[SECRET' },
  { url: 'https://a.test/SECRET\nhttps://b.test' },
  { name: 'https://a.test/SECRET' },
  { delayMs: 0 },
  { intervalMs: 5_000 },
  { format: 'heartbeat', delayMs: 5_000 },
])('refuses %j without quoting it', async (fields) => {
  const { code, message } = await failureOf(cluster().add(fields));
  expect(code).toBe('invalid-argument');
  expect(message).not.toContain('SECRET');
});

it('refuses a name in use', async () => {
  const { add } = cluster();
  await add();
  expect((await failureOf(add())).code).toBe('already-exists');
});
