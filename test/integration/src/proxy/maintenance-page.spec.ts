// Maintenance pages with real HAProxy on one node. There is no cluster.
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { text } from 'node:stream/consumers';
import { MAINTENANCE_PAGE_BYTES_MAX } from '@skep/objects';
import { eventually, Lab, mustRunCommand } from '@skep/testing';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ProxyHost } from './proxy-host.ts';

const SHOP = 'https://shop.test';
const ON = { page: '', allowedAddresses: [] };

let lab, node, backends, credentials;

function route(maintenance, options) {
  const shop = { host: 'shop.test', path: '', stripPrefix: false, allowedAddresses: [] };
  return { route: { ...shop, ...options }, serviceName: 'web', backends, maintenance };
}

async function serve(routes, rest) {
  expect(await node.apply({ routes, trustedProxies: [], hasAccessLog: false, credentials, ...rest })).toBeUndefined();
}

const statusOf = async (url, options) => (await node.get(url, options)).status;

describe('a route in maintenance', () => {
  beforeAll(async () => {
    lab = await Lab.create({ name: 'maintenance', hosts: [{ name: 'n1' }] });
    node = new ProxyHost(lab.host('n1'));
    await node.restart();
    const port = await node.listen(createServer((_, response) => response.end('task')));
    backends = [{ id: 'a', address: '127.0.0.1', port, weight: 1 }];
    const hash = await mustRunCommand(['openssl', 'passwd', '-6', 'secret']);
    credentials = { certificates: new Map(), passwordFiles: new Map([['users', `ann:${hash}`]]) };
  });
  afterEach(() => node.disconnect());
  afterAll(() => lab?.destroy());

  it('sends the largest page unchanged, also on connections that were already open', async () => {
    const start = '\uFEFF%[src] 100% $HOME "\'\\n # é\0\r\n\r\n';
    const page = start + 'x'.repeat(MAINTENANCE_PAGE_BYTES_MAX - Buffer.byteLength(start));
    await serve([route()]);
    const socket = await node.connect(SHOP);
    expect(await statusOf(SHOP, { socket })).toBe(200);
    await serve([route({ ...ON, page })]);
    for (const options of [{ socket }, { method: 'POST' }]) {
      const response = await node.open(SHOP, options);
      expect(response.statusCode).toBe(503);
      expect(response.headers).toMatchObject({ 'retry-after': '60', 'cache-control': 'no-store' });
      expect(Buffer.concat(await response.toArray()).toString()).toBe(page);
    }
    const secure = await node.connect(SHOP, undefined, 'h2');
    const session = connectHttp2(SHOP, { createConnection: () => secure });
    expect(await text(session.request().setEncoding('utf8'))).toBe(page);
    session.close();
    await once(session, 'close');
    const waiting = await node.connect(SHOP);
    expect(await statusOf(SHOP, { socket: waiting, method: 'HEAD' })).toBe(503);
    await serve([route()]);
    expect(await statusOf(SHOP, { socket: waiting })).toBe(200);
    expect(readdirSync(`${node.directory}/run`).filter((name) => name.endsWith('.html'))).toEqual([]);
  });

  it('lets a closed task finish a request, and ends one that does not end', async () => {
    const held = [];
    const port = await node.listen(
      createServer((_, response) => held.push(response.writeHead(200)) && response.write('a')),
    );
    await serve([{ ...route(), backends: [{ id: 'slow', address: '127.0.0.1', port, weight: 1 }] }]);
    const [finished, endless] = [await node.open(SHOP), await node.open(SHOP)];
    await serve([{ ...route(ON), backends: [] }], { closedIds: ['slow'] });
    expect(await node.ask({ do: 'draining' })).toEqual(['slow']);
    held[0].end('b');
    expect(await text(finished)).toBe('ab');
    const cut = expect(text(endless)).rejects.toThrow();
    const isDrained = async () => (await node.ask({ do: 'draining' })).length === 0;
    await eventually(isDrained, { timeoutMs: 40_000, what: 'the end of the request, before its timeout' });
    await cut;
  });

  it('leaves other paths, challenges, health checks and metrics alone, and survives an oversized page', async () => {
    const oversized = { ...ON, page: 'x'.repeat(40_000) };
    const others = [route(undefined, { path: '/open' }), route({ ...ON, page: 'Soon' }, { path: '/own' })];
    await serve([route(oversized), ...others], { acmeThumbprint: 'key' });
    const bodyOf = async (path) => (await node.get(SHOP + path)).body;
    expect(await bodyOf('/')).toContain('Down for maintenance');
    const paths = ['/open', '/own', '/.well-known/acme-challenge/t', '/.well-known/skep/health'];
    expect(await Promise.all(paths.map(bodyOf))).toEqual(['task', 'Soon', 't.key', 'OK\n']);
    expect(await node.ask({ do: 'metrics' })).toMatch(/route="shop.test\/own".*code="5xx".*} 0\n/);
  });

  it("lets a release's probe pass every restriction to its own route, and counts nothing of it", async () => {
    const seen = [];
    const server = createServer(({ url, headers }, response) => {
      seen.push({ url, ...headers });
      response.writeHead(url === '/broken' ? 500 : 200).end();
    });
    const own = [{ id: 'probed', address: '127.0.0.1', port: await node.listen(server), weight: 1 }];
    const closed = { allowedAddresses: ['10.0.0.1'], basicAuth: { source: 'users', name: 'users' } };
    const routes = [
      { path: '/app', stripPrefix: true },
      { host: '*.plain.test', tls: 'off' },
    ].map((options) => ({
      ...route(ON, { ...closed, ...options }),
      ...{ serviceName: 'probed', backends: own },
    }));
    await serve([route(), ...routes]);
    const probe = (name, path) => node.ask({ do: 'probe', probes: [{ route: name, serviceName: 'probed', path }] });

    expect(await probe('shop.test/app', '/app/broken')).toEqual([500]);
    expect(await probe('*.plain.test', '/?a=1')).toEqual([200]);
    expect(await probe('shop.test', '/')).toEqual([0]);
    expect(seen).toMatchObject([
      { url: '/broken', host: 'shop.test', 'x-forwarded-proto': 'https', 'x-forwarded-for': '127.0.0.1' },
      { url: '/?a=1', host: 'skep-probe.plain.test', 'x-forwarded-proto': 'http', 'x-forwarded-port': '80' },
    ]);
    expect(await statusOf(`${SHOP}/app`, { headers: { 'user-agent': 'skep-probe' } })).toBe(403);
    const counted = (await node.ask({ do: 'metrics' })).match(/service="probed".*} [1-9].*/g);
    expect(counted).toEqual([expect.stringMatching(/code="4xx".*} 1$/)]);
    const reported = async () => (await node.ask({ do: 'traffic' })).filter((one) => one.serviceName === 'probed');
    await eventually(async () => (await reported()).length > 0, { timeoutMs: 10_000, what: 'a report' });
    expect(await reported()).toMatchObject([{ requestCount: 1, clientErrorCount: 1, failures: [] }]);
  });

  it("serves allowed clients within the route's restrictions, and believes only a trusted proxy", async () => {
    const maintenance = { ...ON, allowedAddresses: ['127.0.0.2', '::1', '2001:db8::/33'] };
    const routes = [
      route(maintenance),
      route(maintenance, { path: '/office', allowedAddresses: ['10.0.0.1'] }),
      route(maintenance, { path: '/admin', basicAuth: { source: 'users', name: 'users' } }),
    ];
    await serve(routes, { trustedProxies: ['127.0.0.9'] });
    for (const [from, chain, status] of [
      ['127.0.0.2', '10.0.0.1', 200],
      ['::1', '10.0.0.1', 200],
      ['127.0.0.3', '127.0.0.2', 503],
      ['127.0.0.9', '2001:db8::5', 200],
      ['127.0.0.9', '2001:db8:8000::5', 503],
      ['127.0.0.9', '127.0.0.2, 10.0.0.1', 503],
    ]) {
      const options = { socket: await node.connect(SHOP, from), headers: { 'x-forwarded-for': chain } };
      // A connection's later requests may take a hop.
      const statuses = [await statusOf(SHOP, options), await statusOf(SHOP, { ...options, method: 'POST' })];
      expect(statuses, `${chain} from ${from}`).toEqual([status, status]);
    }
    const [from, headers] = ['127.0.0.2', { authorization: `Basic ${btoa('ann:secret')}` }];
    for (const options of [{ from }, {}]) expect(await statusOf(`${SHOP}/office`, options)).toBe(403);
    expect(await statusOf(`${SHOP}/admin`, { from })).toBe(401);
    expect(await statusOf(`${SHOP}/admin`, { from, headers })).toBe(200);
    expect(await statusOf(`${SHOP}/admin`, { headers })).toBe(503);
  });
});
