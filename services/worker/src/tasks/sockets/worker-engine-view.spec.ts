import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { Agent, createServer as createHttpServer, request } from 'node:http';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { json, text } from 'node:stream/consumers';
import { anId } from '@skep/objects/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { serveWorkerView } from './worker-engine-view.ts';

const ANSWERS = {
  '/v1.44/info': { Name: 'machine', NCPU: 2, Swarm: { NodeID: '' } },
  '/networks/front': { Scope: 'local', Labels: { 'com.skep.network.id': anId('front') } },
  '/networks/skep_gw': { Scope: 'local', Labels: { 'com.skep.network.id': 'gateway' } },
  '/networks/own': { Scope: 'local', Labels: null },
};

async function fixture() {
  const directory = mkdtempSync(`${tmpdir()}/skep-view-`);
  const [engineSocketPath, socketPath] = [`${directory}/engine`, `${directory}/view`];
  const engine = createHttpServer((asked, response) => {
    if (asked.url === '/networks/broken') return void response.end('{');
    void text(asked).then((body) => {
      const known = ANSWERS[asked.url];
      response.writeHead(known ? 200 : 404).end(JSON.stringify(known ?? { url: asked.url, length: body.length }));
    });
  }).on('upgrade', (_request, socket, rest) => {
    socket.write(`HTTP/1.1 101 UPGRADED\r\n\r\n${rest.toString()}`);
    socket.pipe(socket);
  });
  const options = {
    engineSocketPath,
    node: { id: anId('node'), hostname: 'worker-1', address: '192.0.2.7' },
    networkName: (id) => (id === anId('front') ? 'front' : undefined),
  };
  const view = createServer({ allowHalfOpen: true }, (client) => {
    void serveWorkerView(client, connect({ path: engineSocketPath, allowHalfOpen: true }), options);
  });
  await Promise.all([once(engine.listen(engineSocketPath), 'listening'), once(view.listen(socketPath), 'listening')]);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => {
    agent.destroy();
    for (const server of [engine, view]) server.close();
    rmSync(directory, { recursive: true });
  });
  const ask = async (path: string, body?: string) => {
    const [response] = await once(
      request({ socketPath, agent, path, method: body ? 'POST' : 'GET' }).end(body),
      'response',
    );
    return { status: response.statusCode, ...(await json(response)) };
  };
  return { ask, socketPath };
}

describe('the engine as a task on a worker sees it', () => {
  it('is a member without control, also for a client that keeps its connection', async () => {
    const { ask } = await fixture();
    await ask('/_ping');
    expect(await ask('/v1.44/info')).toMatchObject({
      Name: 'worker-1',
      NCPU: 2,
      Swarm: { NodeID: anId('node'), NodeAddr: '192.0.2.7', LocalNodeState: 'active', ControlAvailable: false },
    });
  });

  it.each([
    ['front', { Scope: 'swarm' }],
    [anId('front'), { Scope: 'swarm' }],
    ['skep_gw', { Scope: 'local' }],
    ['own', { Scope: 'local' }],
    ['absent', { status: 404, url: '/networks/absent' }],
    ['broken', { status: 502 }],
  ])('describes the network %s with %j', async (name, answer) => {
    expect(await (await fixture()).ask(`/networks/${name}`)).toMatchObject(answer);
  });

  it("passes a body on, to the engine's name of a cluster network", async () => {
    const { ask } = await fixture();
    const answer = await ask(`/v1.44/networks/${anId('front')}/connect?a=1`, 'x'.repeat(3_000_000));
    expect(answer).toMatchObject({ url: '/v1.44/networks/front/connect?a=1', length: 3_000_000 });
  });

  it('passes a hijacked connection on, until both sides have ended', async () => {
    const client = connect((await fixture()).socketPath);
    client.end('POST /exec/1/start HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\ninput');
    expect(await text(client)).toBe('HTTP/1.1 101 UPGRADED\r\n\r\ninput');
  });

  it('leaves it to the engine to refuse what is no request', async () => {
    const client = connect((await fixture()).socketPath);
    client.write('nonsense\n\n');
    expect(await text(client)).toMatch(/^HTTP\/1.1 400/);
  });
});
