// What the integration test's authority never does. That test covers signatures and whole orders.
import { generateKeyPairSync } from 'node:crypto';
import { HttpError } from '@skep/ports';
import { expect, it } from 'vitest';
import { AcmeClient } from './acme-client.ts';

const { signal } = new AbortController();
const base = 'https://ca.test';
const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const accountKeyPem = privateKey.export({ type: 'pkcs8', format: 'pem' });

/** `answer` gets a request's path and payload, and returns the status, the body and headers. */
function setUp(answer) {
  const http = async (request) => {
    expect(request.trust).toEqual(['ROOTS']);
    const jws = JSON.parse(request.body ?? '{}');
    const payload = jws.payload ? JSON.parse(Buffer.from(jws.payload, 'base64url').toString()) : undefined;
    const names = ['newNonce', 'newAccount', 'newOrder', 'renewalInfo'];
    const fixed = {
      '/dir': [200, Object.fromEntries(names.map((name) => [name, `${base}/${name}`]))],
      '/newNonce': [200],
    };
    const path = request.url.slice(base.length);
    const [status, body, headers] = fixed[path] ?? answer(path, payload);
    return { status, headers: { 'replay-nonce': 'n', ...headers }, body: JSON.stringify(body) ?? '' };
  };
  const client = new AcmeClient(http, { directoryUrl: `${base}/dir`, rootsPem: 'ROOTS', accountKeyPem });
  return { client, orders: client.ordersOf(`${base}/account`, signal) };
}

const problem = (type) => ({ type: `urn:ietf:params:acme:error:${type}`, detail: type });

it('orders without "replaces" if the authority rejects it', async () => {
  const sent = [];
  const { orders } = setUp((_, { replaces }) => {
    sent.push(replaces);
    return replaces ? [409, problem('alreadyReplaced')] : [201, {}, { location: `${base}/order` }];
  });
  expect([await orders.createOrder('app.test', 'a.b'), sent]).toEqual([`${base}/order`, ['a.b', undefined]]);
});

it.each([
  [{ 'retry-after': '120' }],
  [{ 'retry-after': 'Fri, 01 May 2026 00:02:00 GMT', date: 'Fri, 01 May 2026 00:00:00 GMT' }],
])('reports a rate limit with %o', async (headers) => {
  const { orders } = setUp(() => [429, problem('rateLimited'), headers]);
  const error = { isRejection: false, details: { type: 'rateLimited', retryAfterMs: 120_000 } };
  await expect(orders.createOrder('app.test', 'a.b')).rejects.toMatchObject(error);
});

it('gives up on an authority that rejects every nonce', async () => {
  const { orders } = setUp(() => [400, problem('badNonce')]);
  await expect(orders.createOrder('app.test')).rejects.toMatchObject({ isRejection: false });
});

it("finds the host's open order on a later page", async () => {
  const order = (status, value) => [200, { status, identifiers: [{ value }] }];
  const { orders } = setUp((path) => {
    const answers = {
      '/account': [200, { orders: `${base}/page1` }],
      '/page1': [200, { orders: [] }, { link: `<${base}/dir>;rel="index", <${base}/page2>;rel="next"` }],
      '/page2': [200, { orders: ['open', 'done', 'other', 'gone'].map((name) => `${base}/${name}`) }],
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
  const { client } = setUp((path, { contact }) => {
    sent.push([path, contact]);
    return [200, {}, { location: `${base}/account` }];
  });
  await client.register('b@example.com', signal);
  expect(sent.at(-1)).toEqual(['/account', ['mailto:b@example.com']]);
});

it('reads a renewal window', async () => {
  const suggestedWindow = { start: '1970-01-01T00:00:01Z', end: '1970-01-01T00:00:02Z' };
  const { client } = setUp((path) => (path === '/renewalInfo/a.b' ? [200, { suggestedWindow }] : [404]));
  expect(await client.readRenewalWindow('a.b', signal)).toEqual({ startMs: 1_000, endMs: 2_000 });
});

it('names --acme-ca if it does not trust the authority', async () => {
  const { client } = setUp(() => {
    throw new HttpError('certificate not trusted', 'untrusted');
  });
  await expect(client.register('', signal)).rejects.toThrow('Give its root with --acme-ca.');
});
