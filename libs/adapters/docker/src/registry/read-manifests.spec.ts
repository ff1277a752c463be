// @module-tag openssl
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { headTag, readManifests } from './read-manifests.ts';
import { endpointsOf } from './registry-endpoints.ts';

const INDEX = '{"manifests":[]}';
const DIGEST = `sha256:${createHash('sha256').update(INDEX).digest('hex')}`;
const FOUND = [{ digest: DIGEST, text: INDEX }];
const BASIC = `Basic ${btoa('lab:word')}`;
const INSECURE = { RegistryConfig: { InsecureRegistryCIDRs: ['127.0.0.0/8'] } };

let directory;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/skep-certs-`);
  return () => rmSync(directory, { recursive: true });
});

async function serve(handler, server = http.createServer()) {
  await once(server.on('request', handler).listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${server.address().port}`;
}

/** Demands a client certificate, and puts both certificates into the engine's folder. */
async function serveTls(handler) {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -';
  const args = `req -x509 ${key} -subj /CN=test -addext subjectAltName=IP:127.0.0.1`.split(' ');
  const pem = execFileSync('openssl', args, { stdio: 'pipe' });
  const host = await serve(handler, https.createServer({ key: pem, cert: pem, ca: pem, requestCert: true }));
  mkdirSync(`${directory}/${host}`);
  for (const name of ['ca.crt', 'client.cert', 'client.key']) writeFileSync(`${directory}/${host}/${name}`, pem);
  return host;
}

function readFrom(
  endpoints,
  { login = { username: 'lab', password: 'word' }, signal = new AbortController().signal } = {},
) {
  return readManifests(endpoints, {
    repository: 'db',
    digests: [DIGEST],
    registryAuth: btoa(JSON.stringify(login)),
    signal,
  });
}

const read = (host, info = INSECURE, options = {}) => readFrom(endpointsOf(host, info, directory), options);
const open = (_, response) => response.end(INDEX);
const locked =
  (challenge, accepted, next = open) =>
  (request, response) =>
    request.headers.authorization === accepted
      ? next(request, response)
      : response.writeHead(401, { 'www-authenticate': challenge }).end();

it.each([
  [{}, 'GET /token?service=lab&scope=repository:db:pull'],
  [{ username: 'lab', password: 'word' }, `GET /token?service=lab&scope=repository:db:pull ${BASIC}`],
  [
    { identitytoken: 'id' },
    'POST /token service=lab&scope=repository:db:pull&grant_type=refresh_token&refresh_token=id&client_id=skep',
  ],
])('gets a token with the login %j', async (login, expected) => {
  let asked;
  const realm = await serve(async (request, response) => {
    asked = `${request.method} ${request.url} ${request.headers.authorization ?? ''}${await text(request)}`;
    response.end(request.method === 'GET' ? '{"token":"t"}' : '{"access_token":"t"}');
  });
  const host = await serve(locked(`Bearer realm="http://${realm}/token",service="lab"`, 'Bearer t'));
  expect(await read(host, INSECURE, { login })).toEqual(FOUND);
  expect(decodeURIComponent(asked).trim()).toBe(expected);
});

it('logs in, and follows a redirect without the login', async () => {
  const location = `http://${await serve(locked('', undefined))}/`;
  const host = await serve(
    locked('Basic realm="lab"', BASIC, (_, response) => response.writeHead(307, { location }).end()),
  );
  expect(await read(host)).toEqual(FOUND);
});

it("uses the engine's certificates, and trusts no others", async () => {
  const host = await serveTls(open);
  expect(await read(host, {})).toEqual(FOUND);
  rmSync(`${directory}/${host}/ca.crt`);
  await expect(read(host, {})).rejects.toThrow('self-signed');
});

it('uses plain HTTP only for a registry that the engine calls insecure', async () => {
  const plain = await serve(open);
  expect(await read(plain, { RegistryConfig: { IndexConfigs: { [plain]: { Secure: false } } } })).toEqual(FOUND);
  await expect(read(plain, {})).rejects.toThrow('cannot read a manifest');
  await expect(read(await serveTls(locked(`Bearer realm="http://${plain}"`, '')), {})).rejects.toThrow('not HTTPS');
});

it("asks Docker Hub's mirrors first, without credentials", async () => {
  const Mirrors = [`http://${await serve(locked('Basic', BASIC))}/`, `http://${await serve(open)}/`];
  const [first, second, hub] = await Array.fromAsync(
    endpointsOf('docker.io', { RegistryConfig: { Mirrors } }, directory),
  );
  expect(hub).toMatchObject({ url: 'https://registry-1.docker.io', isInsecure: false });
  await expect(readFrom([first])).rejects.toThrow('HTTP 401');
  expect(await readFrom([first, second])).toEqual(FOUND);
});

it("goes through the engine's proxy", async () => {
  const host = await serve((_, response) => response.writeHead(403).end());
  const [, plain] = await Array.fromAsync(endpointsOf(host, { ...INSECURE, HttpProxy: await serve(open) }, directory));
  expect(await readFrom([{ ...plain, proxyEnv: { ...plain.proxyEnv, NO_PROXY: '' } }])).toEqual(FOUND);
});

it.each([
  ['does not match', (response) => response.end('{}')],
  ['exceeds', (response) => response.end(Buffer.alloc(5 * 1024 * 1024))],
  ['HTTP 404', (response) => response.writeHead(404).end()],
  ['HTTP 302', (response) => response.writeHead(302, { location: '/again' }).end()],
  ['aborted', (response, deadline) => response.write('{', () => deadline.abort())],
])('fails with "%s"', async (message, answer) => {
  const deadline = new AbortController();
  const host = await serve((_, response) => answer(response, deadline));
  await expect(read(host, INSECURE, deadline)).rejects.toThrow(message);
});

const head = (host) => {
  const registryAuth = btoa(JSON.stringify({ username: 'lab', password: 'word' }));
  const request = { repository: 'db', registryAuth, signal: new AbortController().signal };
  return headTag(endpointsOf(host, INSECURE, directory), request, '17');
};

it("asks for a tag's digest with HEAD alone", async () => {
  const seen = [];
  const answer = (_, response) => response.writeHead(200, { 'docker-content-digest': DIGEST }).end();
  const host = await serve((request, response) => {
    seen.push(`${request.method} ${request.url}`);
    locked('Basic realm="lab"', BASIC, answer)(request, response);
  });
  expect([await head(host), seen]).toEqual([DIGEST, Array(2).fill('HEAD /v2/db/manifests/17')]);
  expect(await head(await serve(open))).toBeUndefined();
});

it.each([
  [{ 'retry-after': '120' }, 120_000],
  [{ 'retry-after': 'Fri, 01 Jan 2100 00:00:00 GMT' }, 24 * 3_600_000],
  [{}, 3_600_000],
])('takes the pause of a 429 with the headers %j', async (headers, retryAfterMs) => {
  const host = await serve((_, response) => response.writeHead(429, headers).end());
  await expect(head(host)).rejects.toMatchObject({ retryAfterMs });
});
