import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { emptyContainerSpec } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
import { EngineError } from '@skep/ports';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { DockerEngine } from './docker-engine.ts';
import { EngineApi } from './api/engine-api.ts';
import { pullImage } from './images/image-pull.ts';
import { toNetworkBody } from './networks/network-body.ts';

// What a real engine does is tested against a real one, in test/integration. Here: what one can't be made to do on
// demand.

type Answer = (request: IncomingMessage, response: ServerResponse) => void;

const clock: Clock = {
  monotonicMs: () => 0,
  wallTimeMs: () => 1_700_000_000_000,
  sleep: async () => {},
};

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

async function engineThat(answer: Answer, version = { ApiVersion: '1.41', MinAPIVersion: '1.12' }) {
  const folder = await mkdtemp(join(tmpdir(), 'skep-engine-'));
  const socketPath = join(folder, 'docker.sock');
  const server: Server = createServer((request, response) => {
    response.setHeader('Api-Version', version.ApiVersion);
    if (request.url === '/version') response.end(JSON.stringify(version));
    else answer(request, response);
  });
  await new Promise<void>((resolve) => server.listen(socketPath, resolve));
  const warn = vi.fn();
  const logger: Logger = { debug: () => {}, info: () => {}, warn, error: () => {}, child: () => logger };
  const engine = new DockerEngine({ socketPath, clock, logger });
  disposals.push(async () => {
    engine.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    await rm(folder, { recursive: true });
  });
  return { engine, server, warn };
}

function reply(status: number, body: unknown): Answer {
  return (_request, response) => {
    response.statusCode = status;
    response.end(typeof body === 'string' ? body : JSON.stringify(body));
  };
}

async function failureOf(act: Promise<unknown>): Promise<EngineError> {
  const error = await act.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (!(error instanceof EngineError)) throw new Error(`wanted an EngineError, got ${String(error)}`);
  return error;
}

const signal = new AbortController().signal;

describe('a network that the engine is not to filter', () => {
  const gateway = {
    name: 'gw',
    bridge: 'gw0',
    subnet: '10.199.0.0/20',
    gateway: '10.199.0.1',
    internal: false,
    isUnfiltered: true,
    mtuBytes: 1500,
    labels: { ours: 'gateway' },
    options: {},
  };
  const mode = 'com.docker.network.bridge.gateway_mode_ipv4';

  it.each([
    { api: '1.47', backend: undefined, exists: false, modes: [undefined] },
    { api: '1.48', backend: 'iptables', exists: false, modes: ['nat-unprotected'] },
    { api: '1.52', backend: 'iptables+firewalld', exists: true, modes: [] },
    { api: '1.52', backend: 'nftables', exists: true, modes: ['nat-unprotected'] },
  ])('on API $api with $backend, existing without a mode: $exists, is created with $modes', async (given) => {
    let network = given.exists ? toNetworkBody(gateway) : undefined;
    const created: { Options: Record<string, string> }[] = [];
    const answer: Answer = (request, response) => {
      if (request.url?.endsWith('/info')) reply(200, { FirewallBackend: { Driver: given.backend } })(request, response);
      else if (request.method === 'GET') reply(network ? 200 : 404, network ?? {})(request, response);
      else if (request.method === 'DELETE') {
        network = undefined;
        reply(204, '')(request, response);
      } else {
        void json(request).then((body) => {
          created.push(body as (typeof created)[number]);
          reply(201, {})(request, response);
        });
      }
    };
    const { engine } = await engineThat(answer, { ApiVersion: given.api, MinAPIVersion: '1.24' });
    await engine.ensureNetwork(gateway, signal);
    expect(created.map(({ Options }) => Options[mode])).toEqual(given.modes);
  });
});

it('lists an endpoint without a container only on request', async () => {
  const { engine } = await engineThat(reply(200, { Name: 'gw', Containers: { c0ffee: {}, 'ep-5eed': {} } }));
  expect(await engine.networkContainers('gw', signal)).toEqual(['c0ffee']);
  expect(await engine.networkContainers('gw', signal, { withJoining: true })).toEqual(['c0ffee', 'ep-5eed']);
});

describe('an engine that misbehaves', () => {
  it('is unavailable, and worth another try, when its socket is not there', async () => {
    const engine = new DockerEngine({ socketPath: '/nowhere/docker.sock', clock });
    const error = await failureOf(engine.describe(signal));
    expect([error.code, error.retry]).toEqual(['unavailable', 'temporary']);
    expect(error.message).toContain('/nowhere/docker.sock');
  });

  it('is refused when it is too old, naming both versions', async () => {
    const { engine } = await engineThat(reply(200, {}), { ApiVersion: '1.40', MinAPIVersion: '1.12' });
    const error = await failureOf(engine.describe(signal));
    expect([error.code, error.retry]).toEqual(['invalid', 'terminal']);
    expect(error.message).toContain('1.40, and Skep needs one of 1.41 to 1.55. Upgrade Docker Engine');
  });

  it("keeps Docker's own words in the error", async () => {
    const message = 'driver failed programming external connectivity: port is already allocated';
    const { engine } = await engineThat(reply(500, { message }));
    const error = await failureOf(engine.startContainer('c1', signal));
    expect([error.code, error.retry, error.message]).toEqual([
      'failed',
      'terminal',
      `cannot start container c1: ${message}`,
    ]);
  });

  it('does not blame a container for a start that fails while it shuts down', async () => {
    const { engine, server } = await engineThat((request, response) => {
      server.close();
      reply(500, { message: 'grpc: the client connection is closing' })(request, response);
    });
    const error = await failureOf(engine.startContainer('c1', signal));
    expect([error.code, error.retry]).toEqual(['unavailable', 'temporary']);
  });

  it('says nothing of a container that it can not look at: worth another try', async () => {
    const { engine } = await engineThat(reply(500, { message: 'layer not found' }));
    const error = await failureOf(engine.inspectContainer('c1', signal));
    expect([error.code, error.retry, error.message]).toEqual([
      'failed',
      'temporary',
      'cannot inspect container c1: layer not found',
    ]);
  });

  it('is tried once more when it had closed the connection we kept', async () => {
    let requests = 0;
    const { engine } = await engineThat((request, response) => {
      requests += 1;
      if (requests === 2) request.socket.destroy();
      else response.end('{}');
    });
    await engine.findImage('a', signal);
    expect(await engine.findImage('b', signal)).toBe('');
    expect(requests).toBe(3);
  });

  it('lets go of a call when the signal aborts', async () => {
    const stop = new AbortController();
    const { engine } = await engineThat(() => stop.abort());
    const error = await failureOf(engine.inspectContainer('c1', stop.signal));
    expect([error.code, error.message]).toEqual(['unavailable', 'GET /v1.41/containers/c1/json was cancelled']);
  });

  it('has connections left after any number of event streams that it refused', async () => {
    const stop = new AbortController();
    let requests = 0;
    const { engine } = await engineThat((_request, response) => {
      requests += 1;
      // More than there are connections for streams.
      if (requests > 300) stop.abort();
      response.statusCode = 503;
      response.end('{"message":"shutting down"}');
    });
    for await (const event of engine.events('label', stop.signal)) throw new Error(JSON.stringify(event));
    expect(requests).toBeGreaterThan(300);
  });

  it('reports the error that a pull hides in its progress', async () => {
    const progress = '{"status":"Pulling from team/web"}\r\n{"errorDetail":{},"error":"manifest unknown"}\r\n';
    const { engine } = await engineThat(reply(200, progress));
    const error = await failureOf(engine.pullImage('team/web', '', signal));
    expect([error.code, error.message]).toEqual(['image-not-found', 'cannot pull image "team/web": manifest unknown']);
  });

  it.each([
    [500, 'Head "https://r.example.com/v2/web/manifests/1": no basic auth credentials', true],
    [404, 'pull access denied for team/web, repository does not exist', true],
    [500, 'mkdir /var/lib/docker/tmp: permission denied', false],
  ])('names the flag for credentials if the registry wants some: %i %s', async (status, message, isNamed) => {
    const { engine } = await engineThat(reply(status, { message }));
    const error = await failureOf(engine.pullImage('team/web', '', signal));
    expect(error.message.includes('--with-registry-auth')).toBe(isNamed);
  });

  it.each([
    [500, { message: 'Get "https://r.example.com/v2/": dial tcp: connection refused' }, 'pull-failed'],
    [500, { message: 'Get "https://r.example.com/v2/": unauthorized: authentication required' }, 'image-not-found'],
    [404, { message: 'pull access denied for web' }, 'image-not-found'],
    [200, '{"status":"Pulling"}\n{"error":"unexpected EOF"}', 'pull-failed'],
    [200, '{"errorDetail":{"message":"unexpected EOF"}}\n', 'pull-failed'],
    [200, '{"error":"toomanyrequests: slow down"}\n', 'pull-failed'],
    [200, '{"error":"no matching manifest for linux/arm64"}\n', 'image-not-found'],
  ])('tells a pull that may be tried again from one that may not: %i %j', async (status, body, code) => {
    const { engine } = await engineThat(reply(status, body));
    const error = await failureOf(engine.pullImage('r.example.com/web:1', '', signal));
    expect([error.code, error.retry]).toEqual([code, code === 'pull-failed' ? 'temporary' : 'terminal']);
  });

  it('is asked how far a pull has come: bytes that came and bytes unpacked, of all layers', async () => {
    const at = (id: string, status: string, current: number): string =>
      `${JSON.stringify({ id, status, progressDetail: { current, total: 100 } })}\n`;
    const lines = [
      '{"id":"a","status":"Pulling fs layer","progressDetail":{}}\n',
      at('a', 'Downloading', 40),
      at('b', 'Downloading', 7),
      at('a', 'Downloading', 100),
      '{"id":"a","status":"Download complete","progressDetail":{}}\n',
      at('a', 'Extracting', 30),
    ];
    const { engine } = await engineThat((_request, response) => {
      for (const line of lines) response.write(line);
      response.end();
    });
    const told: number[] = [];
    await engine.pullImage('web:1', '', signal, (bytes) => told.push(bytes));
    expect(told).toEqual([0, 40, 47, 107, 107, 137]);
  });

  it.each([
    ['in the middle of a pull that stands still, however often it repeats itself', true],
    ['at the beginning of a pull, when its registry does not answer', false],
  ])('is given up %s', async (_title, hasAnswered) => {
    const folder = await mkdtemp(join(tmpdir(), 'skep-engine-'));
    const line = '{"id":"layer","status":"Downloading"}\n';
    const asked = Promise.withResolvers<ServerResponse>();
    const server = createServer((request, response) => {
      if (request.url === '/version') response.end('{"ApiVersion":"1.41"}');
      else asked.resolve(response);
    });
    await new Promise<void>((resolve) => server.listen(join(folder, 'docker.sock'), resolve));
    const api = new EngineApi(join(folder, 'docker.sock'));
    disposals.push(async () => {
      vi.useRealTimers();
      api.close();
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      await rm(folder, { recursive: true });
    });
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const progressed = Promise.withResolvers<number>();
    const options = { image: 'web:1', registryAuth: '', signal, stallMs: 50, onProgress: progressed.resolve };
    const failure = failureOf(pullImage(api, { ...options, activity: { moves: 0 } }));
    const response = await asked.promise;
    if (hasAnswered) {
      response.write(line);
      await progressed.promise;
    }
    for (let elapsedMs = 0; elapsedMs < 50; elapsedMs += 5) {
      if (hasAnswered) await new Promise((resolve) => response.write(line, () => setImmediate(resolve)));
      vi.advanceTimersByTime(5);
    }
    const error = await failure;
    expect([error.code, error.retry]).toEqual(['pull-failed', 'temporary']);
    expect(error.message).toBe('cannot pull image "web:1": it made no progress for 0.05 s');
  });

  it('is waited for when the removal of a container is under way', async () => {
    let attempts = 0;
    const { engine } = await engineThat((request, response) => {
      attempts += 1;
      reply(attempts < 3 ? 409 : 404, {})(request, response);
    });
    await engine.removeContainer('c1', signal);
    expect(attempts).toBe(3);
  });

  it('has its warnings about a new container logged', async () => {
    const warning = 'Memory swappiness discarded.';
    const { engine, warn } = await engineThat((request, response) => {
      reply(request.method === 'POST' ? 201 : 200, { Id: 'c1', Warnings: [warning] })(request, response);
    });
    const rest = { labels: {}, env: [], networks: [], hostPorts: [] };
    await engine.createContainer({ name: 'web.1.t', spec: emptyContainerSpec('web:1'), ...rest }, signal);
    expect(warn.mock.calls).toEqual([['engine-warning', { container: 'web.1.t', warning }]]);
  });

  it('is asked for its version again when it was upgraded without a request failing', async () => {
    const version = { ApiVersion: '1.41', MinAPIVersion: '1.12' };
    const { engine } = await engineThat((request, response) => {
      reply(200, { Id: request.url })(request, response);
    }, version);
    expect(await engine.findImage('a', signal)).toBe('/v1.41/images/a/json');
    Object.assign(version, { ApiVersion: '1.56', MinAPIVersion: '1.44' });
    expect((await failureOf(engine.findImage('a', signal))).retry).toBe('temporary');
    expect(await engine.findImage('a', signal)).toBe('/v1.55/images/a/json');
  });

  it('does not cost a container the alias that its id happens to begin with', async () => {
    const Id = 'db'.padEnd(64, '0');
    const NetworkSettings = { Networks: { front: { Aliases: ['db', Id.slice(0, 12)] } } };
    const { engine } = await engineThat(reply(200, { Id, NetworkSettings }));
    expect((await engine.inspectContainer(Id, signal))?.aliases).toEqual({ front: ['db'] });
  });

  it('is followed again after it dropped the event stream', async () => {
    const stop = new AbortController();
    let connections = 0;
    const { engine } = await engineThat((_request, response) => {
      connections += 1;
      const timeNano = 1_700_000_000_000_000_000n + BigInt(connections);
      response.write(`{"Action":"die","Actor":{"ID":"c${connections}"},"timeNano":${timeNano}}\n`, () => {
        if (connections === 1) response.destroy();
      });
    });
    const seen: string[] = [];
    for await (const event of engine.events('com.docker.swarm.task', stop.signal)) {
      seen.push('containerId' in event ? event.containerId : event.action);
      if (seen.length === 4) stop.abort();
    }
    expect(seen).toEqual(['c1', 'interrupted', 'resynchronise', 'c2']);
  });
});

describe("the size limit of a container's log", () => {
  const LIMIT = { 'max-size': '20m', 'max-file': '5' };

  /** An engine that merges its default log options as Docker does. */
  async function engineLogging(defaults) {
    const containers = new Map();
    let createCount = 0;
    const answer = async (request, response) => {
      const [, , kind, id] = new URL(request.url ?? '', 'http://engine').pathname.split('/');
      if (kind === 'info') return reply(200, { LoggingDriver: defaults.Type })(request, response);
      if (kind === 'events') return void response.end();
      if (request.method === 'DELETE') return reply(containers.delete(id) ? 204 : 404, '')(request, response);
      if (request.method === 'GET')
        return reply(200, { HostConfig: { LogConfig: containers.get(id) } })(request, response);
      const { Type = defaults.Type, Config = {} } = (await json(request)).HostConfig.LogConfig ?? {};
      createCount += 1;
      containers.set(`c${createCount}`, {
        Type,
        Config: { ...(Type === defaults.Type && defaults.Config), ...Config },
      });
      reply(201, { Id: `c${createCount}` })(request, response);
    };
    const { engine } = await engineThat((request, response) => void answer(request, response));
    const rest = { name: 'web', spec: emptyContainerSpec('web:1'), labels: {}, env: [], networks: [], hostPorts: [] };
    const create = async (logDriver?) => containers.get(await engine.createContainer({ ...rest, logDriver }, signal));
    return { engine, create, containers, createCount: () => createCount };
  }

  it.each([
    { engine: ['json-file', {}], want: ['json-file', LIMIT], creations: 3 },
    { engine: ['json-file', { tag: 't' }], want: ['json-file', { ...LIMIT, tag: 't' }], creations: 3 },
    { engine: ['json-file', { 'max-size': '1g' }], want: ['json-file', { 'max-size': '1g' }], creations: 2 },
    { engine: ['local', {}], want: ['local', {}], creations: 2 },
    { engine: ['local', { 'max-size': '1g' }], own: ['json-file', {}], want: ['json-file', LIMIT], creations: 2 },
    { engine: ['json-file', {}], own: ['syslog', {}], want: ['syslog', {}], creations: 2 },
    {
      engine: ['json-file', {}],
      own: ['json-file', { 'max-size': '1m' }],
      want: ['json-file', { 'max-size': '1m' }],
      creations: 2,
    },
    {
      engine: ['json-file', {}],
      own: ['json-file', { 'max-file': '2' }],
      want: ['json-file', { ...LIMIT, 'max-file': '2' }],
      creations: 3,
    },
  ])('is $want with the default $engine and its own $own', async ({ engine, own, want, creations }) => {
    const { create, containers, createCount } = await engineLogging({ Type: engine[0], Config: engine[1] });
    const logDriver = own && { name: own[0], options: own[1] };
    const config = { Type: want[0], Config: want[1] };
    expect([await create(logDriver), await create(logDriver)]).toEqual([config, config]);
    expect([containers.size, createCount()]).toEqual([2, creations]);
  });

  it('is learnt from one of ten containers that are created at once', async () => {
    const { create, createCount } = await engineLogging({ Type: 'json-file', Config: {} });
    const configs = await Promise.all(Array.from({ length: 10 }, () => create()));
    expect(configs).toEqual(Array(10).fill({ Type: 'json-file', Config: LIMIT }));
    expect(createCount()).toBe(11);
  });

  it('follows an engine that restarted with a limit of its own', async () => {
    const defaults = { Type: 'json-file', Config: {} };
    const { engine, create } = await engineLogging(defaults);
    await create();
    defaults.Config = { 'max-size': '1g' };
    const stop = new AbortController();
    await engine.events('label', stop.signal)[Symbol.asyncIterator]().next();
    stop.abort();
    expect((await create()).Config).toEqual({ 'max-size': '1g' });
  });
});

describe('a log that is followed across a rotation', () => {
  /** Each message is NANOSECONDS after following began, a space, and its text. */
  async function follow(messages: string[], ApiVersion = '1.41') {
    const stamped = messages.map((message) => {
      const [nanos, text] = message.split(' ');
      const seconds = new Date(clock.wallTimeMs() + Math.floor(Number(nanos) / 1e9) * 1_000).toISOString().slice(0, 20);
      const payload = Buffer.from(`${seconds}${String(Math.abs(Number(nanos)) % 1e9).padStart(9, '0')}Z ${text}`);
      return Buffer.concat([Buffer.from([1, 0, 0, 0, 0, 0, 0, payload.length]), payload]);
    });
    const { engine } = await engineThat(
      (request, response) => void response.end(request.url?.includes('/logs') ? Buffer.concat(stamped) : '{}'),
      { ApiVersion, MinAPIVersion: '1.12' },
    );
    const pieces = await Array.fromAsync(engine.logs('c', { follow: true }, signal));
    return Buffer.concat(pieces.map(({ data }) => data))
      .toString()
      .replaceAll('\n', '');
  }

  it.each([
    { what: 'repeated lines', messages: ['1 a\n', '2 b\n', '3 c\n', '2 b\n', '3 c\n', '4 d\n'] },
    { what: 'one repeated line', messages: ['1 a\n', '2 b\n', '2 b\n', '3 c\n', '4 d\n'] },
    {
      what: 'a repetition that ends inside a long line',
      messages: ['1 a\n', '2 b', '2 c', '1 a\n', '2 b', '2 c', '2 d\n'],
    },
    { what: 'a clock that is set back', messages: ['1 a\n', '9000000000 b\n', '2 c\n', '3 d\n'] },
    { what: 'a clock that was set back earlier', messages: ['-1000000000 a\n', '-9000000000 b\n', '2 c\n', '3 d\n'] },
  ])('has each line once on Engine 20.10, with $what', async ({ messages }) => {
    expect(await follow(messages)).toBe('abcd');
  });

  it('is passed on as it is from a later engine', async () => {
    expect(await follow(['2 a\n', '1 b\n'], '1.42')).toBe('ab');
  });
});
