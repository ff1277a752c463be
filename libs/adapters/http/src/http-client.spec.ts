// @module-tag openssl
import { execFileSync } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { connect, createServer as createTcpServer } from 'node:net';
import { afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { chooseProxy } from './choose-proxy.ts';
import { createHttpClient } from './http-client.ts';

const KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -';
const REQUEST = `req -x509 ${KEY} -subj /CN=test -addext subjectAltName=IP:127.0.0.1,DNS:far.test`;
/** A key and its certificate, in one text. */
let pem;
beforeAll(() => {
  pem = execFileSync('openssl', REQUEST.split(' '), { encoding: 'utf8', stdio: 'pipe' });
});

afterEach(() => vi.restoreAllMocks());

function send(url, fields, environment = {}) {
  const usual = { method: 'GET', responseBytesMax: 1_000, deadlineMs: 60_000, signal: new AbortController().signal };
  return createHttpClient('skep/1', environment)({ url, ...usual, ...fields });
}

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return server.address().port;
}

const echo = ({ url, headers }, response) => response.end(JSON.stringify({ url, ...headers }));
const serveTls = () => listen(createHttpsServer({ key: pem, cert: pem }, echo));

describe('a direct request', () => {
  it.each([
    ['me:a%40b', 'me:a@b'],
    ['me:100%', 'me:100%'],
    [':token', ':token'],
  ])('sends the credentials %s as basic authentication', async (given, sent) => {
    const { body } = await send(`http://${given}@127.0.0.1:${await listen(createServer(echo))}/a?b=c`);
    const authorization = `Basic ${btoa(sent)}`;
    expect(JSON.parse(body)).toMatchObject({ url: '/a?b=c', authorization, 'user-agent': 'skep/1' });
  });

  it('trusts only the given roots, unless it is told to accept any certificate', async () => {
    const url = `https://127.0.0.1:${await serveTls()}`;
    await expect(send(url)).rejects.toMatchObject({ failure: 'untrusted' });
    for (const trust of [[pem], 'any']) expect((await send(url, { trust })).status).toBe(200);
  });

  it('does not wait for a body that it will not read, and limits one that it reads', async () => {
    const url = `http://127.0.0.1:${await listen(createServer((_, response) => response.write('x'.repeat(11))))}`;
    expect(await send(url, { responseBytesMax: undefined })).toMatchObject({ status: 200, body: '' });
    await expect(send(url, { responseBytesMax: 10 })).rejects.toThrow('the response is longer than 10 bytes');
    await expect(send(url, { deadlineMs: 100 })).rejects.toThrow('no answer within 0.1 s');
  });

  it.each([
    ['', 'connection closed'],
    ['SECRET\r\n\r\n', 'no valid response'],
    ['HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\ncut', 'connection closed'],
    ['HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: x\r\n\r\n', 'connection closed'],
  ])('is not repeated after the answer %j', async (answer, message) => {
    let count = 0;
    const server = createTcpServer((socket) => socket.once('data', () => ((count += 1), socket.end(answer))));
    await expect(send(`http://127.0.0.1:${await listen(server)}`)).rejects.toMatchObject({ message });
    expect(count).toBe(1);
  });

  it('closes a connection whose handshake is unanswered when it is aborted', async () => {
    const [server, abort] = [createTcpServer(), new AbortController()];
    const sent = send(`https://127.0.0.1:${await listen(server)}`, { signal: abort.signal });
    const [socket] = await once(server, 'connection');
    abort.abort();
    await Promise.all([expect(sent).rejects.toMatchObject({ name: 'HttpError' }), once(socket.resume(), 'close')]);
  });

  it('gives the first of several addresses time for a distant host', async () => {
    const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }));
    vi.spyOn(dns, 'lookup').mockImplementation((_host, _options, done) => setImmediate(() => done(null, addresses)));
    // While the thread is blocked, the handshake seems to take as long as a round trip of 400 ms.
    const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
    const delay = ({ socket }) => socket.once('connectionAttempt', () => process.nextTick(block));
    const port = await listen(createServer(echo));
    subscribe('net.client.socket', delay);
    onTestFinished(() => void unsubscribe('net.client.socket', delay));
    expect((await send(`http://far.test:${port}`)).status).toBe(200);
  });
});

describe('a request through a proxy', () => {
  /** A forward proxy with a password, for which every name is on loopback. It answers plain requests itself. */
  async function startProxy() {
    const server = createServer(echo).on('connect', ({ url, headers }, socket) => {
      if (headers['proxy-authorization'] !== `Basic ${btoa('me:SECRET')}`) return socket.end('HTTP/1.1 407 No\r\n\r\n');
      const target = connect(Number(url.split(':')[1]), '127.0.0.1', () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
      socket
        .on('error', () => target.destroy())
        .pipe(target.on('error', () => socket.destroy()))
        .pipe(socket);
    });
    return `127.0.0.1:${await listen(server)}`;
  }

  it("is tunnelled for HTTPS, with the host's certificate checked and the proxy's password kept from it", async () => {
    const [port, environment] = [await serveTls(), { HTTPS_PROXY: `http://me:SECRET@${await startProxy()}` }];
    const { body } = await send(`https://far.test:${port}/a`, { trust: [pem] }, environment);
    expect(JSON.parse(body)).toMatchObject({ url: '/a', host: `far.test:${port}` });
    expect(body).not.toContain('authorization');
    const untrusted = { failure: 'untrusted' };
    await expect(send(`https://far.test:${port}`, {}, environment)).rejects.toMatchObject(untrusted);
    await expect(send(`https://other.test:${port}`, { trust: [pem] }, environment)).rejects.toMatchObject(untrusted);
  });

  it('is forwarded for HTTP, because proxies often tunnel only to port 443', async () => {
    const { body } = await send('http://far.test/a', {}, { http_proxy: await startProxy() });
    expect(JSON.parse(body).url).toBe('http://far.test/a');
  });

  it('names the variable in an error, but not its value', async () => {
    const through = (HTTPS_PROXY) => send('https://far.test', {}, { HTTPS_PROXY }).catch(({ message }) => message);
    const closing = await listen(createTcpServer((socket) => socket.once('data', () => socket.end())));
    expect([
      await through(`http://me:WRONG@${await startProxy()}`),
      await through(`http://127.0.0.1:${closing}`),
      await through('http://me:SECRET@['),
    ]).toEqual([
      'refused with status 407 (through the proxy in HTTPS_PROXY)',
      'connection closed (through the proxy in HTTPS_PROXY)',
      'HTTPS_PROXY is not a URL such as http://proxy.example.com:3128',
    ]);
  });

  it.each([
    ['https://a.test', {}, 'HTTPS_PROXY'],
    ['http://a.test', {}, 'HTTP_PROXY'],
    ['https://a.test', { HTTPS_PROXY: '' }, undefined],
    ['https://a.test', { direct: 'all' }, undefined],
    ['http://localhost:9090', {}, undefined],
    ['http://127.0.1.1', {}, undefined],
    ['http://[::1]', {}, undefined],
    ['http://10.0.0.1', {}, 'HTTP_PROXY'],
    ['http://10.0.0.1', { direct: 'private' }, undefined],
    ['http://[fd00::1]', { direct: 'private' }, undefined],
    ['http://inside.test', { direct: 'private' }, undefined],
    ['http://outside.test', { direct: 'private' }, 'HTTP_PROXY'],
    ['http://unknown.test', { direct: 'private' }, 'HTTP_PROXY'],
    ['http://silent.test', { direct: 'private' }, 'HTTP_PROXY'],
    ['http://a.test', { NO_PROXY: '*' }, undefined],
    ['http://a.b.test', { NO_PROXY: 'c.test, .B.test' }, undefined],
    ['http://ab.test', { NO_PROXY: 'b.test' }, 'HTTP_PROXY'],
    ['https://a.test', { no_proxy: 'a.test:443' }, undefined],
    ['http://a.test', { no_proxy: 'a.test:443' }, 'HTTP_PROXY'],
    ['http://10.1.2.3', { NO_PROXY: '10.0.0.0/8' }, undefined],
    ['http://10.1.2.3', { NO_PROXY: '2.3,10.0.0.0/99,10.0.0.0/,::/0' }, 'HTTP_PROXY'],
    ['http://[fd00::1]:81', { NO_PROXY: '[fd00::1]:81' }, undefined],
  ])('to %s with %o uses %s', async (url, { direct, ...variables }, variable) => {
    const known = { 'inside.test': '192.168.1.2', 'outside.test': '203.0.113.1' };
    vi.spyOn(dns.promises, 'lookup').mockImplementation(async (host) => {
      if (host === 'silent.test') await new Promise(() => undefined);
      if (!(host in known)) throw new Error('ENOTFOUND');
      return [{ address: known[host] }];
    });
    const environment = { HTTP_PROXY: 'proxy:3128', HTTPS_PROXY: 'proxy:3128', ...variables };
    expect((await chooseProxy(new URL(url), { direct, deadlineMs: 20 }, environment))?.variable).toBe(variable);
  });
});
