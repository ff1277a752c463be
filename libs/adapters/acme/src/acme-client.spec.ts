// What the integration test's authority never does. That test covers signatures and whole orders.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { AcmeClient } from './acme-client.ts';
import { checkHost } from './host-check.ts';

const { signal } = new AbortController();
/** A key and its certificate, in one text. */
const pem = selfSigned();

function selfSigned() {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -';
  const command = `req -x509 ${key} -subj /CN=test -addext subjectAltName=IP:127.0.0.1`;
  return execFileSync('openssl', command.split(' '), { encoding: 'utf8', stdio: 'pipe' });
}

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${server.address().port}`;
}

/** `answer` gets a request's path and payload, and returns the status, the body and headers. */
async function setUp(answer, rootsPem = pem) {
  const serve = async (request, response) => {
    const jws = request.method === 'POST' ? await json(request) : {};
    const payload = jws.payload ? JSON.parse(Buffer.from(jws.payload, 'base64url').toString()) : undefined;
    const names = ['newNonce', 'newAccount', 'newOrder', 'renewalInfo'];
    const fixed = {
      '/dir': [200, Object.fromEntries(names.map((name) => [name, `${base}/${name}`]))],
      '/newNonce': [200],
    };
    const [status, body, headers] = fixed[request.url] ?? answer(request.url, payload, base);
    response.writeHead(status, { 'replay-nonce': 'n', ...headers }).end(JSON.stringify(body));
  };
  const base = `https://${await listen(createServer({ key: pem, cert: pem }, (...call) => void serve(...call)))}`;
  const client = new AcmeClient({ directoryUrl: `${base}/dir`, rootsPem, accountKeyPem: pem });
  return { base, client, orders: client.ordersOf(`${base}/account`, signal) };
}

const problem = (type) => ({ type: `urn:ietf:params:acme:error:${type}`, detail: type });

it('orders without "replaces" if the authority rejects it', async () => {
  const sent = [];
  const { base, orders } = await setUp((_, { replaces }, origin) => {
    sent.push(replaces);
    return replaces ? [409, problem('alreadyReplaced')] : [201, {}, { location: `${origin}/order` }];
  });
  expect([await orders.createOrder('app.test', 'a.b'), sent]).toEqual([`${base}/order`, ['a.b', undefined]]);
});

it.each([
  [{ 'retry-after': '120' }],
  [{ 'retry-after': 'Fri, 01 May 2026 00:02:00 GMT', date: 'Fri, 01 May 2026 00:00:00 GMT' }],
])('reports a rate limit with %o', async (headers) => {
  const { orders } = await setUp(() => [429, problem('rateLimited'), headers]);
  const error = { isRejection: false, details: { type: 'rateLimited', retryAfterMs: 120_000 } };
  await expect(orders.createOrder('app.test', 'a.b')).rejects.toMatchObject(error);
});

it('gives up on an authority that rejects every nonce', async () => {
  const { orders } = await setUp(() => [400, problem('badNonce')]);
  await expect(orders.createOrder('app.test')).rejects.toMatchObject({ isRejection: false });
});

it("finds the host's open order on a later page", async () => {
  const order = (status, value) => [200, { status, identifiers: [{ value }] }];
  const { base, orders } = await setUp((path, _, origin) => {
    const answers = {
      '/account': [200, { orders: `${origin}/page1` }],
      '/page1': [200, { orders: [] }, { link: `<${origin}/dir>;rel="index", <${origin}/page2>;rel="next"` }],
      '/page2': [200, { orders: ['open', 'done', 'other', 'gone'].map((name) => `${origin}/${name}`) }],
      '/open': order('pending', 'app.test'),
      '/done': order('valid', 'app.test'),
      '/other': order('pending', 'other.test'),
    };
    return answers[path] ?? [404];
  });
  expect([await orders.findOrder('app.test'), await orders.findOrder('new.test')]).toEqual([`${base}/open`, undefined]);
});

it('sets the contact of an account that exists', async () => {
  const sent = [];
  const { client } = await setUp((path, { contact }, origin) => {
    sent.push([path, contact]);
    return [200, {}, { location: `${origin}/account` }];
  });
  await client.register('b@example.com', signal);
  expect(sent.at(-1)).toEqual(['/account', ['mailto:b@example.com']]);
});

it('reads a renewal window', async () => {
  const suggestedWindow = { start: '1970-01-01T00:00:01Z', end: '1970-01-01T00:00:02Z' };
  const { client } = await setUp((path) => (path === '/renewalInfo/a.b' ? [200, { suggestedWindow }] : [404]));
  expect(await client.readRenewalWindow('a.b', signal)).toEqual({ startMs: 1_000, endMs: 2_000 });
});

it('names --acme-ca if it does not trust the authority', async () => {
  const { client } = await setUp(() => [500], selfSigned());
  await expect(client.register('', signal)).rejects.toThrow('Give its root with --acme-ca.');
});

it("accepts only the cluster's own answer when it checks a host", async () => {
  const host = await listen(createHttpServer(({ url }, response) => response.end(`${url.split('/').at(-1)}.ours`)));
  expect(await checkHost(host, 'ours', signal)).toBeUndefined();
  expect(await checkHost(host, 'theirs', signal)).toBe('another server answers, with status 200');
});
