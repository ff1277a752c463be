import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { Backend } from '../src/api/docker/backend.ts';
import { DockerServer } from '../src/api/docker/docker-server.ts';
import { aCall } from './control-fixture.ts';
import { fakePool } from './fake-pool.ts';
import { silentLogger } from './silent-logger.ts';

const USERS = {
  viewer: { role: 'viewer', stacks: [] },
  operator: { role: 'operator', stacks: [] },
  shop: { role: 'operator', stacks: ['shop'] },
  admin: { role: 'admin', stacks: [] },
};

type User = keyof typeof USERS;

/** The Docker API of a fake pool, with a user of each role. */
export function fakeEdge() {
  const world = fakePool();
  const { store, clock, cluster } = world;
  for (const [name, rights] of Object.entries(USERS)) {
    const spec = { annotations: { name, labels: {} }, ...rights };
    store.seed({ action: 'create', kind: 'user', object: { id: name, meta: {}, spec, certificateFingerprint: 'aa' } });
  }
  const server = new DockerServer(new Backend({ active: () => cluster, clock, logger: silentLogger() }));
  const ended = new AbortController();
  onTestFinished(() => ended.abort());

  /** `route` is "METHOD /path?query". Text and bytes are sent as they are, and any other body as JSON. */
  const begin = (user: User, route: string, body?: unknown, headers = {}) => {
    const [method, path] = route.split(' ');
    const caller = { kind: 'user', userId: user, fingerprint: 'aa', address: '192.0.2.7:5' } as const;
    const createConnection = () => server.dial(aCall({ caller, signal: AbortSignal.any([ended.signal]) }));
    const bytes = typeof body === 'string' || body instanceof Buffer ? body : JSON.stringify(body);
    return request({ method, path, headers, createConnection })
      .on('error', () => undefined)
      .end(bytes);
  };

  const send = async (...given: Parameters<typeof begin>) => {
    const [response] = (await once(begin(...given), 'response')) as [IncomingMessage];
    const body = await text(response).catch(() => 'cut');
    await clock.settle();
    return { status: response.statusCode, body };
  };

  /** The audit records since the last call, as "user action outcome". */
  const takeAudit = () => world.audited.splice(0).map(({ user, action, outcome }) => `${user} ${action} ${outcome}`);
  return { ...world, begin, send, takeAudit };
}
