// One node's proxy with real HAProxy, against small servers on its loopback interface. There is no cluster.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect as connectHttp2, constants, createServer as createHttp2Server } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { createGunzip, gunzipSync, gzipSync } from 'node:zlib';
import { eventually, Lab, mustRunCommand } from '@skep/testing';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { expectNoneLost } from '../losses.ts';
import { makeCertificate, ProxyHost } from './proxy-host.ts';

const APP = 'app.example.test';
const H2C = 'grpc.example.test';
const HEALTH = '/.well-known/skep/health';
const NO_CERTIFICATE = 'no-certificate.invalid';
const CLOSED_PORT = 9;
const GRPC = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
const LOGIN = { authorization: `Basic ${btoa('ann:secret')}` };
const AUTH = { basicAuth: { source: 'users', name: 'users' } };
const GZIP = { 'accept-encoding': 'gzip' };
const COMPRESS = { responses: { compress: true, headers: [] } };
const VARIES_BY_BOTH = expect.stringMatching(/^Origin, ?Accept-Encoding$/);
/** Several of HAProxy's buffers. */
const PAGE = randomBytes(50_000).toString('hex');

let lab, node, credentials;
let isVersion3;
const tasks = {};
/** Responses to "/hold", which stay open until a test ends them. */
const held = [];
let droppedCount = 0;
let reloadCount = 0;

const soon = (what, attempt) => eventually(attempt, { what, timeoutMs: 60_000 });

const dropConnection = (request) => (request.stream?.session ?? request.socket).destroy(new Error('dropped'));

function answerAs(id) {
  return (request, response) => {
    if (request.url === '/hold') return void held.push(response.writeHead(200)), response.write('first');
    if (request.url === '/silent') return void held.push(response);
    if (request.url === '/drop') return void (droppedCount += 1), dropConnection(request);
    if (request.url === '/cut') return void response.write('half', () => dropConnection(request));
    if (request.url === '/close') return void response.end('{}', () => request.socket.destroy());
    if (request.url === '/hints') return void request.socket.end('HTTP/1.1 103 Early Hints\r\n\r\n');
    if (request.url === '/flaky' && (droppedCount += 1) % 2 === 1) return void dropConnection(request);
    if (request.url.startsWith('/status/')) response.statusCode = Number(request.url.slice(8, 11));
    if (request.url.endsWith('?fail')) response.statusCode = 500;
    response.setHeader('peer-port', request.socket.remotePort);
    response.end(JSON.stringify({ id, url: request.url, headers: request.headers }));
  };
}

/** Answers with the status and the headers in the query. It holds the response open at a path that ends in "/hold". */
function answerAsAsked(request, response) {
  const { pathname, searchParams } = new URL(request.url, 'http://task');
  if (pathname === '/flaky' && (droppedCount += 1) % 2 === 1) return void dropConnection(request);
  const { status = 200, ...headers } = Object.fromEntries(searchParams);
  response.writeHead(Number(status), { 'content-type': 'text/html; charset=utf-8', ...headers });
  if (pathname.endsWith('/hold')) return void held.push(response), response.write(PAGE.slice(0, 1_000));
  response.end(headers['content-encoding'] === 'gzip' ? gzipSync(PAGE) : PAGE);
}

async function startTask(id, server, address = '127.0.0.1') {
  server.on('upgrade', (_, socket) => {
    const accept = 'sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=';
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n${accept}\r\n\r\n`);
    socket.on('error', () => {}).pipe(socket);
  });
  tasks[id] = { id, address, port: await node.listen(server, 0, address), weight: 100 };
}

function route(name, ids, options = {}) {
  const [, host, path] = /^([^/]*)(.*)/s.exec(name);
  return {
    route: { host, path, stripPrefix: false, allowedAddresses: [], ...options },
    serviceName: 'web',
    backends: ids.map((id) => tasks[id] ?? id),
  };
}

const planOf = (routes, rest) => ({ routes, trustedProxies: [], hasAccessLog: false, credentials, ...rest });

async function serve(routes, rest) {
  expect(await node.apply(planOf(routes, rest))).toBeUndefined();
}

/** Serves the routes, and one more whose options take a reload. */
async function reloadWith(routes) {
  const before = node.count('proxy.reloaded');
  reloadCount += 1;
  await serve([...routes, route('other.example.test', ['a'], { stickyCookie: `cookie${reloadCount}` })]);
  expect(node.count('proxy.reloaded')).toBe(before + 1);
}

async function echo(url, options) {
  const { status, body } = await node.get(url, options);
  expect(status, body).toBe(200);
  return JSON.parse(body);
}

const statusOf = async (url, options) => (await node.get(url, options)).status;

async function idsOf(url, count, options) {
  const ids = [];
  while (ids.length < count) ids.push((await echo(url, options)).id);
  return ids;
}

async function subjectOf(host) {
  const socket = await node.connect(`https://${host}`);
  const { CN } = socket.getPeerCertificate().subject;
  socket.destroy();
  return CN;
}

async function openWebSocket(url) {
  const socket = await node.connect(url);
  const key = 'sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\nsec-websocket-version: 13';
  const head = `GET / HTTP/1.1\r\nhost: ${new URL(url).host}\r\nconnection: upgrade\r\nupgrade: websocket\r\n${key}`;
  expect(await exchange(socket, `${head}\r\n\r\n`)).toMatch(/^HTTP\/1.1 101/);
  return socket;
}

async function openHttp2(url) {
  const socket = await node.connect(url, undefined, 'h2');
  return connectHttp2(url, { createConnection: () => socket });
}

async function openGrpc(url) {
  const session = await openHttp2(url);
  const stream = session.request(GRPC);
  expect(await exchange(stream, 'hello')).toBe('hello');
  return stream.on('close', () => session.close());
}

async function exchange(stream, message) {
  stream.write(message);
  const closed = once(stream, 'close').then(() => ['closed']);
  return String((await Promise.race([once(stream, 'data'), closed]))[0]);
}

async function statusOverHttp2(session, headers) {
  const [response] = await once(session.request(headers).end().resume(), 'response');
  return response[':status'];
}

const accessLog = () => readFileSync(`${node.directory}/keys/access.log`, 'utf8');
const loginPidFiles = () => readdirSync(`${node.directory}/run`).filter((name) => /^login-.*pid$/.test(name));
const masterPid = () => Number(readFileSync(`${node.directory}/run/haproxy.pid`, 'utf8'));
const childPids = () => readFileSync(`/proc/${masterPid()}/task/${masterPid()}/children`, 'utf8').match(/\d+/g);
const draining = () => node.ask({ do: 'draining' });

/** What the agent has reported of a route: by task its requests, 4xx and 5xx, the timed responses, and the failures. */
async function trafficOf(name) {
  const traffic = { counts: {}, timedCount: 0, failures: [] };
  for (const { route, taskId, ...sample } of await node.ask({ do: 'traffic' })) {
    if (route !== name) continue;
    const added = [sample.requestCount, sample.clientErrorCount, sample.serverErrorCount];
    if (added[0] > 0) traffic.counts[taskId] = added.map((count, at) => count + (traffic.counts[taskId]?.[at] ?? 0));
    for (const count of sample.timeCounts) traffic.timedCount += count;
    for (const { status, method, path } of sample.failures)
      traffic.failures.push(`${taskId} ${status} ${method} ${path}`);
  }
  traffic.failures.sort();
  return traffic;
}

/** The timeouts that the agent has reported with a route's failures, by method. */
async function timeoutsOf(name) {
  const failures = (await node.ask({ do: 'traffic' })).flatMap((one) => (one.route === name ? one.failures : []));
  return Object.fromEntries(failures.map(({ method, timeout }) => [method, timeout]));
}

describe("a node's proxy", () => {
  beforeAll(async () => {
    lab = await Lab.create({ name: 'proxy-traffic', hosts: [{ name: 'n1' }] });
    node = new ProxyHost(lab.host('n1'));
    await node.restart();
    const hosts = [APP, H2C, 'old.example.test', '*.wild.test'];
    const hash = await mustRunCommand(['openssl', 'passwd', '-6', 'secret']);
    credentials = {
      certificates: new Map(await Promise.all(hosts.map(async (host) => [host, await makeCertificate(host)]))),
      passwordFiles: new Map([['users', `ann:${hash}`]]),
    };
    for (const id of ['a', 'b', 'c']) await startTask(id, createServer({ keepAliveTimeout: 0 }, answerAs(id)));
    await startTask('six', createServer(answerAs('six')), '::1');
    const grpc = createHttp2Server().on('stream', (stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.on('error', () => {}).pipe(stream);
    });
    await startTask('grpc', grpc);
    for (const id of ['h2a', 'h2b']) await startTask(id, createHttp2Server(answerAs(id)));
    await startTask('asked', createServer(answerAsAsked));
    await startTask('h2asked', createHttp2Server(answerAsAsked));
    isVersion3 = !/version 2\./.test(await mustRunCommand(['haproxy', '-v']));
  });

  afterEach(({ task }) => {
    for (const response of held.splice(0)) response.end();
    node.disconnect();
    if (task.result?.state === 'fail') console.error(readFileSync(node.logFile, 'utf8').slice(-2_000));
  });

  afterAll(() => lab?.destroy());

  it('names a missing program and a port that is in use, and starts once they are resolved', async () => {
    mkdirSync(`${node.directory}/empty`, { recursive: true });
    await node.restart({ PATH: `${node.directory}/empty:/usr/bin` });
    expect(await node.apply(planOf([]))).toMatch(/^haproxy is not installed\. Install the package haproxy/);
    await node.restart();
    const holder = createTcpServer();
    await node.listen(holder, 443, '0.0.0.0');
    expect(await node.apply(planOf([]))).toMatch(new RegExp(`^Port 443 is in use by .*process ${process.pid}`));
    holder.emit('close');
    await soon('the retry', async () => (await node.ask({ do: 'problem' })) === undefined);
    expect(await statusOf(`http://${APP}/`)).toBe(404);
  });

  it('carries traffic in a process without privileges', async () => {
    await serve([route(APP, ['a'])]);
    const [child] = childPids();
    const status = readFileSync(`/proc/${child}/status`, 'utf8');
    expect(status).toMatch(/^Uid:\t[1-9]/m);
    expect(status).toMatch(/^CapPrm:\t0+$/m);
    expect(readFileSync(`/proc/${masterPid()}/status`, 'utf8')).toMatch(/^CapPrm:\t0+404e0$/m);
    expect(statSync(`${node.directory}/keys`).mode & 0o777).toBe(0o700);
  });

  it('chooses the exact host, then the longest path, and changes routes without a reload', async () => {
    const before = node.count('proxy.reloaded');
    await serve([
      route(APP, ['a']),
      route(`${APP}/api`, ['b']),
      route(`${APP}/api/v2`, ['six'], { stripPrefix: true }),
      route(`${APP}/down`, []),
      route('*.wild.test', ['b'], { tls: 'internal' }),
      route('one.wild.test/only', ['c'], { tls: 'off' }),
      route('old.example.test', [], { redirectTo: APP }),
    ]);
    expect(await echo(`https://${APP}/apiary`)).toMatchObject({ id: 'a' });
    expect(await echo(`https://${APP}/api`, { from: '::1' })).toMatchObject({ id: 'b', url: '/api' });
    expect(await echo(`https://${APP}/api/`, { headers: { host: 'APP.example.test.:443' } })).toMatchObject({
      id: 'b',
    });
    expect(await echo(`https://${APP}/api/v2?q=1`)).toMatchObject({ id: 'six', url: '/?q=1' });
    const stripped = { url: '/x%20y/', headers: { 'x-forwarded-prefix': '/api/v2' } };
    expect(await echo(`https://${APP}/api/v2/x%20y/`)).toMatchObject(stripped);
    expect(await echo('https://any.wild.test/')).toMatchObject({ id: 'b' });
    expect(await echo('http://one.wild.test/only')).toMatchObject({ id: 'c' });
    for (const url of ['one.wild.test/', 'a.b.wild.test/', 'wild.test/', 'unknown.test/']) {
      expect(await statusOf(`http://${url}`), url).toBe(404);
    }
    expect(await statusOf(`https://${APP}/down`)).toBe(503);
    const redirect = { status: 308, headers: { location: `https://${APP}/api/v2/x?q=1` } };
    expect(await node.get(`http://${APP}/api/v2/x?q=1`)).toMatchObject(redirect);
    expect(await node.get('https://old.example.test/api/v2/x?q=1')).toMatchObject(redirect);
    await serve([route(`${APP}/api/v2`, ['h2a'], { stripPrefix: true, protocol: 'h2c' })]);
    const session = await openHttp2(`https://${APP}`);
    expect(JSON.parse(await text(session.request({ ':path': '/api/v2/x' })))).toMatchObject({ id: 'h2a', url: '/x' });
    session.close();
    expect(node.count('proxy.reloaded')).toBe(before);
  });

  it('replaces forwarding headers, unless they come from a trusted proxy', async () => {
    const routes = [route(APP, ['a']), route(`${APP}/in`, ['a'], { allowedAddresses: ['192.0.2.64/27', '::1'] })];
    const headers = {
      'x-forwarded-for': '192.0.2.1, 192.0.2.95, 10.0.0.1',
      'x-forwarded-proto': 'https',
      'x-forwarded-host': 'front.test',
      'x-forwarded-user': 'root',
      x_forwarded_for: '192.0.2.1',
      'x-real-ip': '192.0.2.1',
      forwarded: 'for=192.0.2.1',
    };
    for (const trustedProxies of [[], ['127.0.0.8/30', '10.0.0.1']]) {
      await serve(routes, { trustedProxies });
      expect((await echo(`https://${APP}/`, { headers, from: '127.0.0.12' })).headers).toEqual({
        host: APP,
        'x-forwarded-for': '127.0.0.12',
        'x-forwarded-proto': 'https',
        'x-forwarded-host': APP,
        'x-forwarded-port': '443',
        'x-real-ip': '127.0.0.12',
        forwarded: `for=127.0.0.12;host=${APP};proto=https`,
      });
    }
    expect(await statusOf(`http://${APP}/`, { headers: { ...headers, 'skep-scheme': 'https' } })).toBe(308);
    expect(await statusOf(`https://${APP}/in`, { headers })).toBe(403);
    expect((await echo(`http://${APP}/in`, { headers, from: '127.0.0.11' })).headers).toMatchObject({
      'x-forwarded-for': '192.0.2.1, 192.0.2.95, 10.0.0.1, 127.0.0.11',
      'x-forwarded-proto': 'https',
      'x-forwarded-host': 'front.test',
      'x-real-ip': '192.0.2.95',
    });
    const outside = { 'x-forwarded-for': '192.0.2.95, 192.0.2.96' };
    expect(await statusOf(`https://${APP}/in`, { headers: outside, from: '127.0.0.11' })).toBe(403);
    const asBalancer = (forwarded, proto = 'https') => ({
      headers: { 'x-forwarded-for': forwarded, 'x-forwarded-proto': proto },
      from: '127.0.0.11',
    });
    for (const [forwarded, client] of [
      ['192.0.2.70:5123', '192.0.2.70'],
      ['[::1]:5123', '::1'],
      ['[::1]', '::1'],
    ]) {
      expect((await echo(`http://${APP}/in`, asBalancer(forwarded, 'wss'))).headers['x-real-ip']).toBe(client);
    }
    await serve([route(APP, ['a'], { allowedAddresses: ['127.0.0.0/8', '10.0.0.0/8'] })], {
      trustedProxies: ['127.0.0.11', '10.0.0.1'],
    });
    for (const forwarded of [
      'unknown',
      '[2001:db8::9]:5123',
      '10.0.0.2, _hidden, 10.0.0.1',
      '10.0.0.2x',
      '2002:a00:2::1',
      '10.0.0.2,',
    ]) {
      expect(await statusOf(`https://${APP}/`, asBalancer(forwarded)), forwarded).toBe(403);
    }
    await serve(routes);
    expect((await echo(`https://${APP}/in`, { from: '::1' })).headers.forwarded).toMatch(/^for="\[::1\]";/);
  });

  it("asks for a password, and lets no spelling of a path avoid a route's restriction", async () => {
    await serve([route(APP, ['a']), route(`${APP}/admin`, ['a'], AUTH), route(`${APP}/admin/open`, ['a'])]);
    expect(await statusOf(`http://${APP}/admin`)).toBe(308);
    expect(await idsOf(`https://${APP}/admin`, 2, { headers: LOGIN })).toEqual(['a', 'a']);
    const wrong = { headers: { authorization: `Basic ${btoa('ann:wrong')}` } };
    for (const options of [{}, wrong, wrong]) expect(await statusOf(`https://${APP}/admin/x`, options)).toBe(401);
    const spellings = [
      ...['/x/../admin', '/./admin', '/x/%2e%2E/admin', '/x/..%2fadmin', '/x/..;/admin', '/x\\..\\admin'],
      ...['//admin', '/%61dmin', '/admin%2Fx', '/ADMIN', '/admin;x', '/admin\\x', '/admin%00', '/admin%', '/%2fadmin'],
      ...['/admin/open/..', '/admin/open%2Fx', '/admin/OPEN'],
    ];
    for (const path of spellings) expect(await statusOf(`https://${APP}${path}`), path).toBe(400);
    for (const url of ['/admin/open/a%2Fb', '/a//b;c', '/.env..', '/administer', '/%C3%A9?to=../%']) {
      expect(await echo(`https://${APP}${url}`)).toMatchObject({ url });
    }
  });

  it('answers HTTP-01 challenges for ACME hosts, before any restriction', async () => {
    const closed = { ...AUTH, allowedAddresses: ['192.0.2.1'] };
    const routes = [route(APP, [], closed), route('new.test/x', []), route('own.test', [], { tls: 'internal' })];
    await serve(routes, { acmeThumbprint: 'thumb-print_' });
    const path = '/.well-known/acme-challenge';
    for (const host of [APP, 'new.test']) {
      expect(await node.get(`http://${host}${path}/a-B_9`)).toMatchObject({ status: 200, body: 'a-B_9.thumb-print_' });
    }
    // Behind a balancer that redirects port 80, before the host has a certificate.
    expect(await node.get(`https://new.test${path}/token`)).toMatchObject({ status: 200, body: 'token.thumb-print_' });
    expect(await statusOf(`http://${APP}${path}/<b>`)).toBe(403);
    expect(await statusOf(`http://own.test${path}/token`)).toBe(308);
  });

  it('changes certificates without a reload, and gives a host none but its own', async () => {
    const routes = [route(APP, ['a']), route('new.test', ['a'])];
    const withNew = (pair) => ({
      credentials: { ...credentials, certificates: new Map(credentials.certificates).set('new.test', pair) },
    });
    await serve(routes);
    const before = node.count('proxy.reloaded');
    expect(await subjectOf('new.test')).toBe(NO_CERTIFICATE);
    await serve(routes, withNew(await makeCertificate('first')));
    expect(await subjectOf('new.test')).toBe('first');
    await serve(routes, withNew(await makeCertificate('second', 'rsa:2048')));
    expect(await subjectOf('new.test')).toBe('second');
    expect(node.count('proxy.reloaded')).toBe(before);
    const mismatched = { ...(await makeCertificate('third')), keyPem: credentials.certificates.get(APP).keyPem };
    const problem = await node.apply(planOf([route(APP, ['b']), routes[1]], withNew(mismatched)));
    expect(problem).toBe('HAProxy cannot load the certificate of new.test. Replace it.');
    expect(await subjectOf('new.test')).toBe('second');
    expect(await echo(`https://${APP}/`)).toMatchObject({ id: 'b' });
    await serve(routes);
    expect(await subjectOf('new.test')).toBe(NO_CERTIFICATE);
    expect(node.count('proxy.reloaded')).toBe(before + 1);
  });

  it('follows weights, and keeps a sticky client with its task while that is listed', async () => {
    await serve([
      route(APP, [
        { ...tasks.a, weight: 7_500 },
        { ...tasks.b, weight: 2_500 },
        { ...tasks.c, weight: 0 },
      ]),
    ]);
    const ids = await idsOf(`https://${APP}/`, 40);
    expect(ids).not.toContain('c');
    expect(Math.abs(ids.filter((id) => id === 'b').length - 10)).toBeLessThanOrEqual(2);
    const sticky = (listed) => [route(APP, listed, { stickyCookie: 'task' })];
    await serve(sticky(['a', 'b', 'c']));
    const first = await node.get(`https://${APP}/`);
    const { id } = JSON.parse(first.body);
    expect(first.headers['set-cookie']).toEqual([expect.stringMatching(/^task=\w{24}; Path=\/; HttpOnly; Secure$/)]);
    const headers = { cookie: first.headers['set-cookie'][0].split(';')[0] };
    await reloadWith(sticky(['b', 'c', 'a']));
    expect(await idsOf(`https://${APP}/`, 3, { headers })).toEqual([id, id, id]);
    expect((await node.get(`https://${APP}/`, { headers })).headers['set-cookie']).toBeUndefined();
    await serve(sticky(['a', 'b', 'c'].filter((other) => other !== id)));
    const moved = await node.get(`https://${APP}/`, { headers });
    expect(JSON.parse(moved.body).id).not.toBe(id);
    expect(moved.headers['set-cookie']).toHaveLength(1);
  });

  it.each(['GET', 'POST'])('retries the refused connections of a %s on other tasks', async (method) => {
    const dead = [...'uvwxyz'].map((id) => ({ ...tasks.a, id, port: CLOSED_PORT }));
    await serve([route(APP, [...dead, 'b'])]);
    expect(await idsOf(`https://${APP}/`, 4, { method })).toEqual(['b', 'b', 'b', 'b']);
  });

  it('reuses connections only for GET, HEAD and OPTIONS, also for a client that speaks only HTTP/2', async () => {
    await serve([route(APP, ['a']), route(H2C, ['h2a'], { protocol: 'h2c' })]);
    for (const host of [APP, H2C]) {
      const session = await openHttp2(`https://${host}`);
      for (const [index, method] of ['GET', 'HEAD', 'OPTIONS', 'POST', 'PUT', 'DELETE'].entries()) {
        const ports = new Set();
        for (let round = 0; round < 10; round += 1) {
          const stream = session.request({ ':method': method }, { endStream: true }).resume();
          const [[headers]] = await Promise.all([once(stream, 'response'), once(stream, 'close')]);
          expect(headers[':status']).toBe(200);
          ports.add(headers['peer-port']);
        }
        expect(ports.size < 5, `${method} ${host}: ${ports.size} connections`).toBe(index < 3);
      }
      session.close();
    }
  });

  it.each(['Negotiate', 'ntlm'])('gives no other client a connection that has logged in with %s', async (scheme) => {
    await serve([route(APP, ['a'])]);
    const portOf = async (headers) => (await node.get(`https://${APP}/`, { headers })).headers['peer-port'];
    const loggedIn = await portOf({ authorization: `${scheme} dG9rZW4=` });
    for (let round = 0; round < 10; round += 1) expect(await portOf({})).not.toBe(loggedIn);
  });

  it('repeats a GET unchanged, with one cookie, and for its own route after a reload', async () => {
    const api = route(`${APP}/api`, ['b'], { ...AUTH, stripPrefix: true, stickyCookie: 'task' });
    await serve([api, route(APP, ['a'])]);
    const options = { headers: LOGIN, from: '127.0.0.5' };
    const plain = await node.get(`https://${APP}/api/`, options);
    droppedCount = 0;
    const repeated = await node.get(`https://${APP}/api/flaky`, options);
    expect(JSON.parse(repeated.body)).toEqual({ ...JSON.parse(plain.body), url: '/flaky' });
    expect(repeated.headers['set-cookie']).toEqual(plain.headers['set-cookie']);
    const waiting = node.get(`https://${APP}/api/silent`, options);
    await soon('the request', () => held.length === 1);
    await reloadWith([route('aaa.test', ['a']), route(APP, ['a']), { ...api, backends: [tasks.c] }]);
    held.pop().destroy();
    await soon('the repeat', () => held.length === 1);
    held[0].end(String(held[0].socket.localPort));
    expect(await waiting).toMatchObject({ status: 200, body: String(tasks.c.port) });
  });

  it('fails only that request if a task drops it after an interim response', async () => {
    await serve([route(APP, ['a'], { responseTimeoutMs: 10_000 })]);
    const [socket, other] = [await node.connect(`https://${APP}`), await node.connect(`https://${APP}`)];
    // Some versions have discarded their copy of the request by then, and answer 500. All may close instead.
    expect(await statusOf(`https://${APP}/hints`, { socket }).catch(({ code }) => code)).toBeOneOf([
      500,
      502,
      'ECONNRESET',
    ]);
    expect(await idsOf(`https://${APP}/`, 2, { socket: other })).toEqual(['a', 'a']);
  });

  it.each([
    ['GET', 2],
    ['POST', 1],
  ])('sends a %s that tasks drop to %i of them, on any connection, and logs a 502', async (method, attempts) => {
    await serve([route(APP, ['a', 'b']), route(H2C, ['h2a'], { protocol: 'h2c' })], { hasAccessLog: true });
    droppedCount = 0;
    const answers = [await statusOf(`https://${APP}/drop`, { method })];
    for (const host of [APP, H2C]) {
      const socket = await node.connect(`https://${host}`);
      await idsOf(`https://${host}/`, 2, { socket });
      answers.push(await statusOf(`https://${host}/drop`, { socket, method }));
    }
    for (const host of [APP, H2C]) {
      const session = await openHttp2(`https://${host}`);
      for (let round = 0; round < 2; round += 1) await text(session.request());
      answers.push(await statusOverHttp2(session, { ':method': method, ':path': '/drop' }));
      session.close();
    }
    expect(answers).toEqual(answers.map(() => 502));
    expect(droppedCount).toBe(attempts * answers.length);
    const line = new RegExp(`"${method} \\S*/drop \\S+" 502 `, 'g');
    await soon('the log', () => expect(accessLog().match(line)).toHaveLength(answers.length));
  });

  it.each(['GET', 'POST'])('fails no %s if a task closes idle connections at once', async (method) => {
    await serve([route(APP, ['a'])]);
    const client = async () => {
      const socket = await node.connect(`https://${APP}`);
      await idsOf(`https://${APP}/close`, 50, { socket, method });
      socket.destroy();
    };
    await Promise.all([client(), client(), client(), client()]);
  });

  it('never lets a cut response look complete', async () => {
    await serve([route(APP, ['a']), route(H2C, ['h2a'], { protocol: 'h2c' })]);
    // With the protocols that a browser offers. The first request on a connection takes another way than later ones.
    const curl = (...urls) =>
      lab.host('n1').exec(['curl', '-sk', '--noproxy', '*', '--connect-to', '::127.0.0.1:', ...urls]);
    for (const url of [`https://${APP}/`, `https://${H2C}/`]) {
      for (const before of [[], [url]]) {
        const { code, stdout } = await curl('--fail-early', ...before, `${url}cut`);
        expect(code !== 0 || stdout.includes('502 Bad Gateway'), stdout).toBe(true);
      }
    }
  });

  it('ends the requests of a lost task, also in an old process, but not while it is listed', async () => {
    await serve([route(APP, ['a'])]);
    const socket = await node.connect(`https://${APP}`);
    await echo(`https://${APP}/`, { socket });
    const waiting = [statusOf(`https://${APP}/silent`, { socket, method: 'POST' })];
    const streamed = await node.open(`https://${APP}/hold`);
    await soon('the requests', () => held.length === 2);
    await reloadWith([route(APP, ['a'])]);
    waiting.push(statusOf(`https://${APP}/silent`));
    await soon('the next request', () => held.length === 3);
    await serve([route(APP, ['a'])], { lostBackends: [tasks.a] });
    await serve([route(APP, ['b'])]);
    expect(await draining()).toEqual(['a']);
    const cut = expect(text(streamed)).rejects.toThrow();
    await serve([route(APP, ['b'])], { lostBackends: [tasks.a] });
    await soon('the repeat of the GET', () => held.length === 4);
    held.pop().end();
    expect(await Promise.all(waiting)).toEqual([502, 200]);
    await cut;
    await soon('the end of draining', async () => (await draining()).length === 0);
  });

  it("passes on gRPC's early answers and cancellations, and WebSockets on the same route", async () => {
    const streams = [];
    const http2 = createHttp2Server().on('stream', (stream, headers) => {
      streams.push(stream.on('error', () => {}).resume());
      if (headers.te !== 'trailers') return stream.close(constants.NGHTTP2_PROTOCOL_ERROR);
      const head = { ':status': 200, 'content-type': 'application/grpc' };
      if (headers[':path'] === '/refuse') return stream.respond({ ...head, 'grpc-status': '12' }, { endStream: true });
      stream.respond(head, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      if (headers[':path'] === '/early') stream.end('done');
      else stream.write('more');
    });
    await startTask('calls', http2);
    await serve([route(H2C, ['calls'], { protocol: 'h2c' }), route(APP, ['a'], { protocol: 'h2c' })]);
    const session = await openHttp2(`https://${H2C}`);
    const call = (path) => session.request({ ...GRPC, ':path': path }).on('error', () => {});
    const [headers, flags] = await once(call('/refuse').end('ask'), 'response');
    expect([headers['grpc-status'], flags & constants.NGHTTP2_FLAG_END_STREAM]).toEqual(['12', 1]);
    const early = call('/early');
    const [[trailers], answer] = await Promise.all([once(early, 'trailers'), exchange(early, 'ask')]);
    expect([answer, trailers['grpc-status']]).toEqual(['done', '0']);
    const watch = call('/watch').end('ask');
    await once(watch, 'data');
    watch.close(constants.NGHTTP2_CANCEL);
    await soon('the cancellation', () => streams.at(-1).destroyed);
    session.destroy();
    (await openWebSocket(`https://${APP}`)).destroy();
  });

  it('matches an exact path, sends HSTS over HTTPS, and speaks TLS to a task', async () => {
    const { chainPem: cert, keyPem: key } = await makeCertificate('anything');
    const secure = createHttpsServer({ cert, key }, (request, response) => {
      response.end(JSON.stringify({ id: 'secure', name: request.socket.servername }));
    });
    await startTask('secure', secure);
    await serve([
      route(APP, ['a'], { hsts: true }),
      route(APP, ['b'], { exact: true }),
      route(`${APP}/api`, ['c'], { exact: true }),
      route(`${APP}/admin`, ['c'], { exact: true, ...AUTH }),
      route(`${APP}/tls`, ['secure'], { backendTls: true }),
    ]);
    const expected = { '/': 'b', '/?q': 'b', '/x': 'a', '/api': 'c', '/api/': 'a', '/api/x': 'a', '/admin/x': 'a' };
    for (const [path, id] of Object.entries(expected)) expect((await echo(`https://${APP}${path}`)).id, path).toBe(id);
    expect(await statusOf(`https://${APP}/admin`)).toBe(401);
    for (const path of ['/admin/', '/ADMIN', '//admin'])
      expect(await statusOf(`https://${APP}${path}`), path).toBe(400);
    expect(await echo(`https://${APP}/tls`)).toEqual({ id: 'secure', name: APP });
    const hstsOf = async (url) => (await node.get(url)).headers['strict-transport-security'];
    expect(await hstsOf(`https://${APP}/x`)).toBe('max-age=31536000');
    for (const url of [`http://${APP}/x`, `https://${APP}/api`]) expect(await hstsOf(url), url).toBeUndefined();
  });

  it('compresses text for the routes and clients that ask for it, and leaves the rest alone', async () => {
    await serve([
      route(APP, ['asked'], COMPRESS),
      route(`${APP}/plain`, ['asked']),
      route(`${APP}/h2`, ['h2asked'], { ...COMPRESS, protocol: 'h2c' }),
      route(H2C, ['grpc'], { ...COMPRESS, protocol: 'h2c' }),
    ]);
    const socket = await node.connect(`https://${APP}`);
    const ask = async (path, options) => {
      const response = await node.open(`https://${APP}${path}`, { headers: GZIP, socket, ...options });
      const body = await buffer(response);
      const isPacked = response.headers['content-encoding'] === 'gzip';
      return { ...response.headers, isPacked, isWhole: String(isPacked ? gunzipSync(body) : body) === PAGE };
    };
    const packed = { isPacked: true, isWhole: true, vary: 'Accept-Encoding' };
    droppedCount = 0;
    for (const path of ['/', '/h2', '/flaky', '/?content-type=application/json']) {
      expect(await ask(path), path).toMatchObject(packed);
    }
    expect(await ask('/', { method: 'POST' })).toMatchObject(packed);
    const file = await ask(`/?etag="1"&accept-ranges=bytes&vary=Origin&content-length=${PAGE.length}`);
    expect(file).toMatchObject({ ...packed, etag: 'W/"1"', vary: VARIES_BY_BOTH });
    expect([file['accept-ranges'], file['content-length']]).toEqual([undefined, undefined]);
    const plain = { isPacked: false, isWhole: true };
    for (const headers of [{}, { 'accept-encoding': 'br, gzip;q=0' }]) {
      const unchanged = { ...plain, etag: '"1"', 'accept-ranges': 'bytes', vary: 'Accept-Encoding' };
      expect(await ask('/?etag="1"&accept-ranges=bytes', { headers })).toMatchObject(unchanged);
    }
    const types = ['text/event-stream', 'application/grpc', 'image/png'].map((type) => `/?content-type=${type}`);
    for (const path of ['/plain', ...types]) {
      const answer = await ask(path);
      expect([answer.isPacked, answer.isWhole, answer.vary], path).toEqual([false, true, undefined]);
    }
    for (const query of ['status=206', 'cache-control=no-transform', 'content-encoding=br']) {
      expect(await ask(`/?${query}`), query).toMatchObject(plain);
    }
    expect(await ask('/?content-encoding=gzip')).toMatchObject(packed);
    for (const [path, method] of [['/?content-length=9', 'HEAD'], ['/?status=204'], ['/?status=304&content-type=']]) {
      expect(await ask(path, { method }), path).toMatchObject({ isPacked: false, vary: 'Accept-Encoding' });
    }
    (await openWebSocket(`https://${APP}`)).destroy();
    (await openGrpc(`https://${H2C}`)).destroy();
  });

  it('sends compressed text as it comes, and shows every client a cut', async () => {
    await serve([
      route(APP, ['asked'], COMPRESS),
      route(`${APP}/locked`, ['asked'], { ...COMPRESS, ...AUTH }),
      route(`${APP}/h2`, ['h2asked'], { ...COMPRESS, protocol: 'h2c' }),
    ]);
    const cut = () => dropConnection(held.pop());
    for (const path of ['/hold', '/hold?content-length=2000', '/h2/hold']) {
      const response = await node.open(`https://${APP}${path}`, { headers: GZIP });
      const [first] = await once(response.pipe(createGunzip()), 'data');
      // Some versions keep the last bytes until more come.
      expect(String(first).slice(0, 900)).toBe(PAGE.slice(0, 900));
      cut();
      await expect(once(response, 'end'), path).rejects.toThrow('aborted');
    }
    // A first login takes a hop, and before version 3 so does a POST.
    for (const [method, path] of [
      ['GET', '/hold'],
      ['POST', '/hold'],
      ['GET', '/locked/hold'],
    ]) {
      const session = await openHttp2(`https://${APP}`);
      const asked = { ...GZIP, ...LOGIN, ':method': method, ':path': `${path}?content-length=2000` };
      const stream = session.request(asked).end();
      const [[headers]] = await Promise.all([once(stream, 'response'), once(stream, 'data')]);
      expect(headers['content-encoding'], `${method} ${path}`).toBe(isVersion3 ? 'gzip' : undefined);
      cut();
      await new Promise((end) => stream.on('error', () => {}).on('close', end));
      expect(stream.rstCode, `${method} ${path}`).toBeGreaterThan(constants.NGHTTP2_NO_ERROR);
      session.destroy();
    }
  });

  it("sets and removes a route's response headers, with each value as it is written", async () => {
    const everyCharacter = String.fromCharCode(...Array.from({ length: 95 }, (_, index) => 126 - index), 33);
    const values = {
      'x-all': everyCharacter,
      'x-code': `%[src] %ci 100% %% $HOME "\${HOME}" # \\n \\x41 'a'   if { b } \\`,
      if: 'unless',
      vary: 'Origin',
      'cache-control': 'max-age=60',
      'strict-transport-security': 'max-age=1; preload',
      // With this the route has nearly all the bytes that it may.
      'x-long': 'a; '.repeat(920).trim(),
    };
    const headers = [...Object.entries(values).map(([name, value]) => ({ name, value })), { name: 'Server' }];
    const options = { hsts: true, responses: { compress: false, headers } };
    await serve([
      route(APP, ['asked'], options),
      route(`${APP}/plain`, ['asked']),
      route(`${APP}/down`, [], options),
      route(`${APP}/locked`, ['asked'], { ...options, ...AUTH }),
      route(`${APP}/all`, ['asked'], { stickyCookie: 'task', responses: { compress: true, headers } }),
    ]);
    const query = '?server=app&x-all=own&set-cookie=a';
    droppedCount = 0;
    const statuses = { '/': 200, '/flaky': 200, '/down': 503, '/locked': 401 };
    for (const [path, status] of Object.entries(statuses)) {
      const answer = await node.get(`https://${APP}${path}${query}`);
      expect(answer, path).toMatchObject({ status, headers: values });
      expect(answer.headers.server).toBeUndefined();
    }
    expect(await node.get(`http://${APP}/`)).toMatchObject({ status: 308, headers: values });
    const plain = await node.get(`https://${APP}/plain${query}`);
    expect([plain.headers.server, plain.headers['x-all'], plain.headers.if]).toEqual(['app', 'own', undefined]);
    expect((await node.get(`https://${APP}/all${query}`, { headers: GZIP })).headers).toMatchObject({
      ...values,
      'content-encoding': 'gzip',
      vary: VARIES_BY_BOTH,
      'cache-control': 'max-age=60, private',
      'set-cookie': ['a', expect.stringMatching(/^task=/)],
    });
  });

  it("gives a host its own RSA certificate beside a wildcard's ECDSA one", async () => {
    const certificates = new Map(credentials.certificates).set(
      'own.wild.test',
      await makeCertificate('own', 'rsa:2048'),
    );
    const routes = [route('*.wild.test', ['a'], { tls: 'internal' }), route('own.wild.test', ['a'])];
    for (const listed of [routes.slice(0, 1), routes, routes.slice(0, 1)]) {
      await serve(listed, { credentials: { ...credentials, certificates } });
      expect(await subjectOf('own.wild.test')).toBe(listed === routes ? 'own' : '*.wild.test');
      expect(await subjectOf('other.wild.test')).toBe('*.wild.test');
    }
  });

  it('answers health checks without a name, and while it leaves fails them and closes connections', async () => {
    const routes = [route(APP, ['a']), route(H2C, ['h2a'], { protocol: 'h2c' })];
    await serve(routes);
    const check = async (url) => await exchange(await node.connect(url), `OPTIONS ${HEALTH} HTTP/1.0\r\n\r\n`);
    for (const url of ['http://127.0.0.1', 'https://127.0.0.1']) expect(await check(url)).toMatch(/^HTTP\/1.. 200/);
    expect(await echo('https://127.0.0.1/', { headers: { host: APP } })).toMatchObject({ id: 'a' });
    const open = async () => [await node.connect(`https://${APP}`), await openHttp2(`https://${H2C}`)];
    const earlier = await open();
    await echo(`https://${APP}/`, { socket: earlier[0] });
    await text(earlier[1].request());
    const askedToLeave = once(earlier[1], 'goaway');
    await serve(routes, { isLeaving: true });
    expect(await check('http://127.0.0.1')).toMatch(/^HTTP\/1.. 503/);
    const later = await open();
    for (const [socket] of [earlier, later]) {
      const answer = await node.get(`https://${APP}/`, { socket });
      expect(answer).toMatchObject({ status: 200, headers: { connection: 'close' } });
    }
    if (!earlier[1].closed) await text(earlier[1].request());
    await askedToLeave;
    if (isVersion3) await Promise.all([once(later[1], 'goaway'), text(later[1].request())]);
    later[1].close();
    (await openWebSocket(`https://${APP}`)).destroy();
    await serve(routes);
    expect(await statusOf(`http://unknown.test${HEALTH}`)).toBe(200);
  });

  it('takes the PROXY protocol from listed balancers only, and does not require it', async () => {
    const routes = [route('plain.test', ['a'], { tls: 'off' }), route(APP, ['a'], { allowedAddresses: ['192.0.2.7'] })];
    await serve(routes, { proxyProtocolFrom: ['127.0.0.8/30'] });
    const announce = async (header, from) => {
      const socket = await node.connect('http://plain.test', from);
      socket.write(`PROXY ${header}\r\n`);
      return socket;
    };
    const socket = await announce('TCP4 192.0.2.7 192.0.2.1 4000 80', '127.0.0.9');
    const headers = { 'x-forwarded-for': '10.0.0.1' };
    for (let round = 0; round < 2; round += 1) {
      const answer = await echo('http://plain.test/', { socket, headers });
      expect(answer.headers).toMatchObject({ 'x-forwarded-for': '192.0.2.7', 'x-real-ip': '192.0.2.7' });
    }
    const statusAfter = async (...args) => statusOf(`http://${APP}/`, { socket: await announce(...args) });
    expect(await statusAfter('TCP4 192.0.2.7 192.0.2.1 4000 80', '127.0.0.9')).toBe(308);
    expect(await statusAfter('TCP6 ::ffff:192.0.2.7 ::1 4000 80', '127.0.0.9')).toBe(308);
    expect(await statusAfter('UNKNOWN', '127.0.0.9')).toBe(403);
    expect(await statusAfter('TCP4 192.0.2.7 192.0.2.1 4000 80', '127.0.0.12')).toBe(400);
    for (const from of ['127.0.0.9', '127.0.0.12', '::1']) {
      expect((await echo('http://plain.test/', { from })).headers['x-real-ip']).toBe(from);
      expect(await statusOf(`https://${APP}${HEALTH}`, { from })).toBe(200);
    }
    await serve(routes);
    expect(await echo('http://plain.test/', { socket })).toMatchObject({ id: 'a' });
    socket.destroy();
  });

  it("changes other routes while a large password file loads, and keeps each file's logins apart", async () => {
    const slow = Array.from(
      { length: 100 },
      (_, index) => `u${index}:$2y$12$${String(index).padStart(21, 'a')}e${'a'.repeat(31)}`,
    );
    const other = `ann:${await mustRunCommand(['openssl', 'passwd', '-6', 'other'])}`;
    const passwordFiles = new Map(credentials.passwordFiles).set('slow', slow.join('\n')).set('other', other);
    const guarded = (source) => route(`${APP}/${source}`, ['a'], { basicAuth: { source, name: source } });
    const routes = (id) => [route(APP, [id]), ...['users', 'slow', 'other'].map(guarded)];
    await serve(routes('a'), { credentials: { ...credentials, passwordFiles } });
    let hasLoaded = false;
    const waiting = statusOf(`https://${APP}/slow`, { headers: LOGIN }).finally(() => {
      hasLoaded = true;
    });
    await serve(routes('b'), { credentials: { ...credentials, passwordFiles } });
    expect(await echo(`https://${APP}/`)).toMatchObject({ id: 'b' });
    expect(await statusOf(`https://${APP}/slow`)).toBe(401);
    const { headers } = await echo(`https://${APP}/users`, { headers: LOGIN, from: '127.0.0.5' });
    expect(headers).toMatchObject({ 'x-forwarded-for': '127.0.0.5', 'x-forwarded-proto': 'https' });
    expect(Object.keys(headers).join()).not.toContain('skep');
    const digests = loginPidFiles().map((name) => /-(\w+)/.exec(name)[1]);
    for (const digest of digests) {
      const forged = { ...LOGIN, 'skep-passed': digest, 'skep-checked': digest };
      const socket = await node.connect(`https://${APP}`);
      for (let round = 0; round < 2; round += 1) {
        expect(await statusOf(`https://${APP}/other`, { headers: forged, socket })).toBe(401);
      }
      socket.destroy();
    }
    expect(digests).toHaveLength(3);
    expect(hasLoaded).toBe(false);
    const pids = loginPidFiles().map((name) => readFileSync(`${node.directory}/run/${name}`, 'utf8'));
    await serve([route(APP, ['a'])]);
    await waiting;
    await soon('their end', () => pids.every((pid) => !existsSync(`/proc/${Number(pid)}`)));
  });

  it('lets a login wait for a new password file, and starts its process again if that dies', async () => {
    const padding = Array.from({ length: 5 }, (_, index) => `u${index}:$2y$12$${'a'.repeat(21)}e${'a'.repeat(31)}`);
    const passwordFiles = new Map([['users', [credentials.passwordFiles.get('users').trim(), ...padding].join('\n')]]);
    await serve([route(APP, ['a'], AUTH)], { credentials: { ...credentials, passwordFiles } });
    expect(await statusOf(`https://${APP}/`, { headers: LOGIN })).toBe(200);
    process.kill(Number(readFileSync(`${node.directory}/run/${loginPidFiles()[0]}`, 'utf8')), 'SIGKILL');
    const wrong = { headers: { authorization: `Basic ${btoa('ann:wrong')}` } };
    await soon('a verdict', async () => expect(await statusOf(`https://${APP}/`, wrong)).toBe(401));
  });

  it('applies the response timeout to requests, and the idle timeout to streams', async () => {
    const routes = (timeouts) => [route(APP, ['a'], timeouts), route(H2C, ['grpc'], { ...timeouts, protocol: 'h2c' })];
    const openStreams = async () => [await openWebSocket(`https://${APP}`), await openGrpc(`https://${H2C}`)];
    await serve(routes({ responseTimeoutMs: 1_500 }));
    const patient = await openStreams();
    expect(await statusOf(`https://${APP}/silent`)).toBe(504);
    await serve(routes({ idleTimeoutMs: 1_500 }));
    const impatient = await openStreams();
    await Promise.all(
      impatient.map((stream) => new Promise((end) => stream.on('error', end).on('close', end).resume())),
    );
    for (const stream of patient) expect(await exchange(stream, 'still')).toBe('still');
    for (const stream of patient) stream.destroy();
  });

  it('reaches the dashboard over verified TLS, on the managers that are up', async () => {
    const [trusted, foreign] = [await makeCertificate('manager'), await makeCertificate('foreign')];
    for (const [id, { chainPem: cert, keyPem: key }] of Object.entries({ trusted, foreign })) {
      await startTask(id, createHttpsServer({ cert, key }, answerAs(id)));
    }
    const backends = ['trusted', 'foreign', { ...tasks.a, id: 'down', port: CLOSED_PORT }];
    await serve([{ ...route(APP, backends), serviceName: '', backendRootsPem: trusted.chainPem }]);
    const messages = () => readFileSync(`${node.directory}/run/messages.log`, 'utf8');
    await soon('the health checks', () => /s1 is DOWN/.test(messages()) && /s2 is DOWN/.test(messages()));
    expect(await idsOf(`https://${APP}/`, 3)).toEqual(['trusted', 'trusted', 'trusted']);
  });

  it('lets a removed task finish its requests, and sends it no more on pooled connections', async () => {
    const routes = (id, second) => [route(APP, [id]), route(H2C, [second], { protocol: 'h2c' })];
    await serve(routes('a', 'h2a'));
    const socket = await node.connect(`https://${APP}`);
    const session = await openHttp2(`https://${H2C}`);
    const ids = async () => [
      (await echo(`https://${APP}/`, { socket })).id,
      JSON.parse(await text(session.request())).id,
    ];
    const streamed = await node.open(`https://${APP}/hold`);
    expect(String((await once(streamed, 'data'))[0])).toBe('first');
    streamed.pause();
    const before = node.count('proxy.reloaded');
    // More changes than the route has slots.
    for (let round = 0; round < 20; round += 1) {
      const listed = [['b', 'c', 'six'][round % 3], ['h2b', 'h2a'][round % 2]];
      await serve(routes(...listed));
      expect([...(await ids()), ...(await ids())]).toEqual([...listed, ...listed]);
    }
    expect(node.count('proxy.reloaded')).toBe(before);
    expect(await draining()).toEqual(['a']);
    held.pop().end('last');
    expect(await text(streamed)).toBe('last');
    await soon('the end of draining', async () => (await draining()).length === 0);
    socket.destroy();
    session.close();
  });

  it("keeps streams and idle connections through another route's change and a restart of the worker", async () => {
    const routes = (id) => [route(APP, [id]), route(H2C, ['grpc'], { protocol: 'h2c' })];
    await serve(routes('a'));
    const [webSocket, grpc] = [await openWebSocket(`https://${APP}`), await openGrpc(`https://${H2C}`)];
    const socket = await node.connect(`https://${APP}`, '127.0.0.5');
    await echo(`https://${APP}/`, { socket });
    const pid = masterPid();
    await reloadWith(routes('a'));
    await serve(routes('b'));
    // The old process has this connection, and has never heard of the new task.
    const headers = { 'x-forwarded-for': '127.0.0.5', 'x-forwarded-proto': 'https' };
    expect(await echo(`https://${APP}/`, { socket })).toMatchObject({ id: 'b', headers });
    expect(await draining()).toEqual(['a']);
    await node.restart();
    await serve(routes('b'), { credentials: undefined });
    expect(masterPid()).toBe(pid);
    expect(await draining()).toEqual(['a']);
    expect(await exchange(webSocket, 'ping')).toBe('ping');
    expect(await exchange(grpc, 'ping')).toBe('ping');
    const [trailers] = await once(grpc.end().resume(), 'trailers');
    expect(trailers['grpc-status']).toBe('0');
    webSocket.destroy();
    await soon('the end of draining', async () => (await draining()).length === 0);
  });

  it('limits old processes by ending the one with the fewest requests', async () => {
    const routes = [route(APP, ['a'])];
    await serve(routes);
    const oldest = [await openWebSocket(`https://${APP}`), await openWebSocket(`https://${APP}`)];
    const others = [];
    while (node.count('proxy.old-process-ended') === 0 && others.length < 20) {
      await reloadWith(routes);
      others.push(await openWebSocket(`https://${APP}`));
      others
        .at(-1)
        .on('error', () => {})
        .resume();
    }
    await soon('the end of one', () => others.filter(({ destroyed }) => destroyed).length === 1);
    for (const socket of oldest) expect(await exchange(socket, 'ping')).toBe('ping');
    for (const socket of [...oldest, ...others]) socket.destroy();
  });

  it('waits for a new process that takes seconds to load', async () => {
    await serve([route(APP, ['a'])]);
    const known = childPids();
    const reloaded = reloadWith([route(APP, ['b'])]);
    const findNew = () => childPids().find((pid) => !known.includes(pid)) ?? false;
    const pid = Number(await eventually(findNew, { what: 'the new process', timeoutMs: 60_000, intervalMs: 1 }));
    process.kill(pid, 'SIGSTOP');
    await delay(4_000);
    process.kill(pid, 'SIGCONT');
    await reloaded;
    expect(await echo(`https://${APP}/`)).toMatchObject({ id: 'b' });
  });

  it('loses no request while it reloads', async () => {
    const routes = [route(APP, ['a']), route(H2C, ['h2a'], { protocol: 'h2c' })];
    await serve(routes);
    let isReloading = true;
    const client = async () => {
      let socket;
      while (isReloading) {
        socket ??= await node.connect(`https://${APP}`);
        const { status, headers } = await node.get(`https://${APP}/`, { socket, method: 'POST' });
        expect(status).toBe(200);
        if (headers.connection === 'close') socket = undefined;
      }
      socket?.destroy();
    };
    const reload = async () => {
      try {
        for (let round = 0; round < 4; round += 1) await reloadWith(routes);
      } finally {
        isReloading = false;
      }
    };
    const connecting = async () => {
      while (isReloading) await echo(`https://${APP}/`);
    };
    const multiplexing = async () => {
      while (isReloading) {
        const session = await openHttp2(`https://${H2C}`);
        // An open stream keeps the connection, so that a request can reach the old process after the reload.
        const open = session.request({ ':path': '/hold' }).on('error', () => {});
        const post = async () => JSON.parse(await text(session.request({ ':method': 'POST' }).end('body')));
        try {
          while (isReloading && !session.closed) expect(await post()).toMatchObject({ id: 'h2a' });
        } catch (error) {
          // A client repeats a stream that was refused unread.
          if (!error.message.includes('REFUSED_STREAM')) throw error;
        }
        open.close();
        session.destroy();
      }
    };
    const lost = [];
    const clients = [client, client, connecting, multiplexing].map((run) => run().catch((error) => lost.push(error)));
    await Promise.all([reload(), ...clients]);
    expectNoneLost('requests', lost);
  });

  it('counts requests across reloads, and logs them on request', async () => {
    const routes = [route(`${APP}/counted`, ['a'], { stripPrefix: true })];
    await serve(routes);
    await echo(`https://${APP}/counted/unlogged`, { method: 'POST' });
    droppedCount = 0;
    await echo(`https://${APP}/counted/flaky`);
    expect(await statusOf(`https://${APP}/counted/drop`)).toBe(502);
    await reloadWith(routes);
    await serve(routes, { hasAccessLog: true });
    await statusOf(`http://${APP}/counted`);
    await echo(`https://${APP}/counted/"logged"`);
    const labels = `route="${APP}/counted",service="web"`;
    await soon('the counts', async () => {
      const metrics = await node.ask({ do: 'metrics' });
      expect(metrics).toContain(`skep_route_requests_total{${labels},code="2xx",process="worker"} 3\n`);
      expect(metrics).toContain(`skep_route_requests_total{${labels},code="3xx",process="worker"} 1\n`);
      expect(metrics).toContain(`skep_route_response_duration_seconds_bucket{${labels},le="60",process="worker"} 3\n`);
    });
    await soon('the log', () => {
      const log = accessLog();
      expect(log).toMatch(
        /^127.0.0.1 \[.*\] app.example.test\/counted https .* "GET \/counted\/#22logged#22 HTTP\/1.1" 200 /m,
      );
      expect(log).not.toContain('unlogged');
    });
  });

  it("reports which timeout has caused a 504, and none for a task's own", async () => {
    const name = `${H2C}/slow`;
    const options = { stripPrefix: true, protocol: 'h2c', responseTimeoutMs: 300, idleTimeoutMs: 400 };
    await serve([route(name, ['h2a'], options)]);
    await Promise.all([
      statusOf(`https://${name}/silent`),
      statusOf(`https://${name}/silent`, { method: 'POST', headers: { 'content-type': 'application/grpc' } }),
      statusOf(`https://${name}/status/504`, { method: 'PUT' }),
    ]);
    await soon('the reports', async () => {
      expect(await timeoutsOf(name)).toStrictEqual({
        GET: { durationMs: 300, isIdleTimeout: false },
        POST: { durationMs: 400, isIdleTimeout: true },
        PUT: undefined,
      });
    });
  });

  it('counts a repeat that times out once', async () => {
    await serve([route(`${APP}/late`, ['a'], { stripPrefix: true, responseTimeoutMs: 2_000 })]);
    const waiting = statusOf(`https://${APP}/late/silent`);
    await soon('the request', () => held.length === 1);
    held.pop().destroy();
    expect(await waiting).toBe(504);
    await soon('the end of the repeat', () => held[0].destroyed);
    await echo(`https://${APP}/late/`);
    await soon('the counts', async () => {
      const metrics = await node.ask({ do: 'metrics' });
      for (const code of ['2xx', '5xx'])
        expect(metrics).toContain(`/late",service="web",code="${code}",process="worker"} 1\n`);
      expect((await trafficOf(`${APP}/late`)).counts).toEqual({ a: [2, 0, 1] });
      expect(await timeoutsOf(`${APP}/late`)).toEqual({ GET: { durationMs: 2_000, isIdleTimeout: false } });
    });
  });

  it('reports each answer once, for the task that gave it or failed to', async () => {
    const name = `${APP}/seen`;
    const routesTo = (ids, options) => [route(name, ids, { stripPrefix: true, ...options })];
    const ask = (path, options) => statusOf(`https://${name}${path}`, options);
    await serve(routesTo(['a']));
    const socket = await node.connect(`https://${APP}`);
    droppedCount = 0;
    for (const path of ['/flaky', '/status/404', '/status/500/"a"?secret']) await ask(path, { socket });
    await ask('/drop', { socket, method: 'POST' });
    await ask('/drop');
    await statusOf(`http://${name}`);
    const impatient = await node.connect(`https://${APP}`);
    ask('/silent', { socket: impatient }).catch(() => {});
    await soon('the request', () => held.length === 1);
    impatient.destroy();
    await serve(routesTo([]));
    expect(await ask('/nobody')).toBe(503);
    await serve(routesTo(['b']));
    await ask('/status/503');
    await serve(routesTo([]));
    // It takes the slot of b.
    await serve(routesTo(['c']));
    const old = await node.connect(`https://${APP}`);
    await ask('/', { socket: old });
    await serve(routesTo(['c'], AUTH), { hasAccessLog: true });
    expect([await ask('/'), await ask('/status/500', { socket: old, headers: LOGIN })]).toEqual([401, 500]);
    await serve([{ ...routesTo(['c'])[0], maintenance: { page: '', allowedAddresses: [] } }]);
    expect(await ask('/maintenance')).toBe(503);
    await serve(routesTo(['c']));
    await ask('/');
    await soon('the reports', async () => {
      expect(await trafficOf(name)).toEqual({
        counts: { '': [3, 1, 1], a: [5, 1, 3], b: [1, 0, 1], c: [3, 0, 1] },
        timedCount: 7,
        failures: [
          ' 503 GET /seen/nobody',
          'a 500 GET /seen/status/500/"a"',
          'a 502 GET /seen/drop',
          'a 502 POST /seen/drop',
          'b 503 GET /seen/status/503',
          'c 500 GET /seen/status/500',
        ],
      });
    });
  });

  it('reports with a failure whether its host, method and path have worked, also before a reload', async () => {
    const [name, other] = ['one.wild.test', 'two.wild.test'];
    await serve([route(name, ['a']), route(other, ['a'])]);
    for (const url of [`${name}/cart`, `${other}/export`]) await echo(`https://${url}`);
    await echo(`https://${name}/order`, { method: 'POST' });
    // Two reloads, of which the first gives the routes other pools.
    const routes = [route(APP, ['a']), route(other, ['a']), route(name, ['a'])];
    await serve(routes, { hasAccessLog: true });
    await node.restart();
    await serve(routes);
    for (const path of ['/cart', '/export', '/order']) {
      for (const method of ['GET', 'GET', 'POST']) await node.get(`https://${name}${path}?fail`, { method });
    }
    await soon('the reports', async () => {
      const failures = (await node.ask({ do: 'traffic' })).flatMap((one) => (one.route === name ? one.failures : []));
      const worked = failures.filter((one) => one.workedAgoMs < 60_000).map((one) => `${one.method} ${one.path}`);
      expect(new Set(worked)).toEqual(new Set(['GET /cart', 'POST /order']));
    });
  });

  it('restarts HAProxy when it dies, and after a reboot with the keys on its disk', async () => {
    const routes = [route(APP, ['a'], AUTH)];
    await serve(routes);
    const pid = masterPid();
    process.kill(pid, 'SIGKILL');
    await soon('a new HAProxy', async () => masterPid() !== pid && (await echo(`https://${APP}/`, { headers: LOGIN })));
    await node.restart();
    process.kill(-masterPid(), 'SIGKILL');
    await soon('the end of HAProxy', () => expect(node.connect(`http://${APP}`)).rejects.toThrow());
    rmSync(`${node.directory}/run`, { recursive: true });
    await serve(routes, { credentials: undefined });
    expect(await echo(`https://${APP}/`, { headers: LOGIN })).toMatchObject({ id: 'a' });
  });

  it('stops and removes its keys without a plan, also in a new worker', async () => {
    await serve([route(APP, ['a'])]);
    await node.restart();
    expect(await node.apply(undefined)).toBeUndefined();
    await expect(node.connect(`http://${APP}`)).rejects.toThrow('ECONNREFUSED');
    expect(['keys', 'run'].filter((name) => existsSync(`${node.directory}/${name}`))).toEqual([]);
  });
});
