import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { RemoteEngine } from '../client/node-engine.ts';
import { buildImage } from './build-image.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

const login = (password) => ({ auth: Buffer.from(`ada:${password}`).toString('base64') });

async function askForCredentials(socket, host) {
  const client = connectHttp2('http://session', { createConnection: () => socket }).on('error', () => undefined);
  const message = encodeMessage('CredentialsRequest', { host });
  const call = client.request({ ':method': 'POST', ':path': '/moby.filesync.v1.Auth/Credentials' });
  call.end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
  return { ...decodeMessage('Credentials', (await buffer(call)).subarray(5)) };
}

/** Builds on an engine that needs a private base image. Returns what the engine learned, and what was printed. */
async function buildOn({ hasBuildKit = true, environment = {}, ...more }) {
  const context = mkdtempSync(`${tmpdir()}/skep-build-`);
  writeFileSync(`${context}/Dockerfile`, 'FROM registry.test/base\n');
  const auths = { 'registry.test': login('right'), 'other.test': login('unrelated') };
  writeFileSync(`${context}/config.json`, JSON.stringify({ auths }));
  const seen = { printed: [] };
  let session;
  const answer = async (request, response) => {
    await buffer(request);
    if (new URL(request.url, 'http://engine').searchParams.get('version') === '2') {
      seen.asked = await askForCredentials(session, 'registry.test');
      const step = { digest: 'd', name: 'RUN make', started: {} };
      const trace = encodeMessage('Trace', { steps: [step, step], outputs: [{ data: Buffer.from('done\n') }] });
      response.write(`${JSON.stringify({ id: 'moby.buildkit.trace', aux: Buffer.from(trace).toString('base64') })}\n`);
    } else seen.sent = JSON.parse(Buffer.from(request.headers['x-registry-config'], 'base64url').toString());
    response.end('{"aux":{"ID":"sha256:1"}}\n');
  };
  const server = createServer((request, response) => void answer(request, response));
  server.on('upgrade', (_, socket) => {
    session = socket;
    if (hasBuildKit) socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n');
    else socket.end('HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
    session?.destroy();
    rmSync(context, { recursive: true });
  });
  const api = new RemoteEngine(async () => connect(server.address().port, '127.0.0.1'));
  const build = {
    context,
    args: {},
    labels: {},
    cacheFrom: [],
    extraHosts: [],
    platforms: [],
    secrets: [],
    ssh: [],
    additionalContexts: [],
    ...more,
  };
  const print = (line) => seen.printed.push(line);
  const options = { names: ['app'], builds: [build], environment: { DOCKER_CONFIG: context, ...environment }, print };
  return { imageId: await buildImage(api, build, options), ...seen };
}

it('gives BuildKit the credentials that it asks for, and prints each step once', async () => {
  expect(await buildOn({})).toEqual({
    imageId: 'sha256:1',
    asked: { username: 'ada', secret: 'right' },
    printed: ['RUN make', 'done'],
  });
});

it.each([
  ['the engine has no BuildKit', { hasBuildKit: false }],
  ['the user turns BuildKit off', { environment: { DOCKER_BUILDKIT: '0' } }],
  ['the build joins a network', { network: 'backend' }],
])("uses the classic builder with only the base image's credentials if %s", async (_, given) => {
  expect((await buildOn(given)).sent).toEqual({
    'registry.test': { username: 'ada', password: 'right', serveraddress: 'registry.test' },
  });
});
