import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { watchOf } from '@skep/objects';
import path from 'node:path';
import { RpcChannel, RpcServer } from '@skep/adapter-grpc';
import type { ControlMethods, WatchResponse } from '@skep/contracts';
import { aNode, anId, aService, aTask } from '@skep/objects/testing';
import type { Logger } from '@skep/ports';
import { HISTORY_EVENTS_MAX } from '@skep/store';
import { afterEach, describe, expect, it } from 'vitest';
import { controlFixture, failureOf } from '../../../testing/control-fixture.ts';
import { authoriseWithoutStore } from './access.ts';

const PATIENCE = { deadlineMs: 60_000 };
const cleanups: (() => void | Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** The handlers behind a real socket, since only there every answer must fit the contract. */
async function served() {
  const fixture = controlFixture();
  fixture.clock.nowMs = Date.now();
  const folder = await mkdtemp(path.join(tmpdir(), 'skep-control-'));
  cleanups.push(() => rm(folder, { recursive: true }));
  const errors: unknown[] = [];
  const logger: Logger = {
    debug: () => undefined,
    info: () => undefined,
    warn: () => undefined,
    error: (_event, fields) => errors.push(fields),
    child: () => logger,
  };
  const server = new RpcServer({ logger });
  server.addService<ControlMethods>('Control', fixture.handlers, authoriseWithoutStore('Control'));
  const socket = path.join(folder, 'manager.sock');
  await server.listenUnix(socket);
  cleanups.push(() => server.stop(0));
  const channel = new RpcChannel({ address: `unix://${socket}` });
  cleanups.push(() => channel.close());
  return { ...fixture, server, errors, client: channel.client<ControlMethods>('Control') };
}

describe('the Control API over gRPC', () => {
  it('gives back what was created, updated and removed', async () => {
    const { client, store, errors } = await served();
    const { service } = await client.createService({ spec: aService().spec }, PATIENCE);
    expect(service).toEqual(store.view.get('service', service.id));
    const spec = { ...service.spec, mode: { kind: 'replicated' as const, replicas: 0 } };
    const request = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec };
    const { service: scaled } = await client.updateService(request, PATIENCE);
    expect(scaled.spec.mode).toEqual({ kind: 'replicated', replicas: 0 });
    // What came over the wire is the same spec again: nothing to do.
    const again = { serviceId: scaled.id, versionIndex: scaled.meta.versionIndex, spec: scaled.spec };
    expect((await client.updateService(again, PATIENCE)).service).toEqual(scaled);
    expect(await client.removeService({ reference: 'web' }, PATIENCE)).toEqual({ serviceId: service.id });
    expect((await failureOf(client.getService({ reference: 'web' }, PATIENCE))).code).toBe('not-found');
    expect(errors).toEqual([]);
  });

  it('answers every other method with what fits the contract', async () => {
    const { client, errors } = await served();
    const page = { pageSize: 0, pageToken: '' };
    expect((await client.listServices({ references: [], labels: {}, ...page }, PATIENCE)).services).toEqual([]);
    expect((await client.listNodes(page, PATIENCE)).nodes).toHaveLength(1);
    expect((await client.listNetworks(page, PATIENCE)).networks).toHaveLength(1);
    expect((await client.listTasks({ services: [], nodes: [], desiredStates: [], ...page }, PATIENCE)).tasks).toEqual(
      [],
    );
    expect((await client.getNetwork({ reference: 'skep' }, PATIENCE)).network.id).toBe(anId('network'));
    expect((await client.getCluster({}, PATIENCE)).cluster.rootCa.privateKey).toBe('');
    expect((await client.getJoinTokens({}, PATIENCE)).managerAddresses).toHaveLength(2);
    expect((await client.rotateJoinToken({ role: 'worker' }, PATIENCE)).tokens.worker).toContain('SWMTKN-1-');
    expect((await client.getManagerStatus({}, PATIENCE)).role).toBe('leader');
    const update = { nodeId: anId('self'), versionIndex: 1, spec: { ...aNode().spec, labels: { a: 'b' } } };
    expect((await client.updateNode(update, PATIENCE)).node.spec.labels).toEqual({ a: 'b' });
    expect((await client.getNode({ reference: 'self' }, PATIENCE)).node.manager?.leader).toBe(true);
    expect(errors).toEqual([]);
  });

  it('lists large objects, in as many pages as that takes', async () => {
    const { client, store } = await served();
    const ids = ['a', 'b', 'c', 'd'].map((name) => anId(name));
    for (const id of ids) {
      const annotations = { name: id, labels: { note: 'x'.repeat(690_000) } };
      store.seed({ action: 'create', kind: 'service', object: aService({ id, spec: { annotations } }) });
    }
    const seen: string[] = [];
    let pageToken: string | undefined = '';
    while (pageToken !== undefined) {
      const request = { references: [], labels: {}, pageSize: 0, pageToken };
      const { services, nextPageToken } = await client.listServices(request, PATIENCE);
      seen.push(...services.map(({ id }) => id));
      pageToken = nextPageToken === '' ? undefined : nextPageToken;
    }
    expect(seen).toEqual(ids);
  });

  it('streams changes until the server stops', async () => {
    const { client, store, server } = await served();
    const seen: number[] = [];
    const watched = (async () => {
      for await (const response of client.watch(watchOf({ kinds: ['service'] }), {})) {
        seen.push(response.events.length);
        if (seen.length === 1) store.seed({ action: 'create', kind: 'service', object: aService() });
        else void server.stop(1_000);
      }
    })();
    expect((await failureOf(watched)).code).toBe('unavailable');
    expect(seen).toEqual([0, 1]);
    expect(store.subscriberCount).toBe(0);
  });

  it('tells a transaction that is too large for one answer in several', async () => {
    const { client, store } = await served();
    const labels = { note: 'x'.repeat(1_000_000) };
    const ids = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => anId(name));
    for (const id of ids) {
      store.seed({ action: 'create', kind: 'task', object: aTask({ id, spec: { container: { labels } } }) });
    }
    const { versionIndex } = store.seed(...ids.map((id) => ({ action: 'remove', kind: 'task', id }) as const));
    const told: WatchResponse[] = [];
    for await (const response of client.watch(watchOf({ sinceVersion: versionIndex - 1 }), {})) {
      told.push(response);
      if (response.versionIndex === versionIndex && response.continues !== true) break;
    }
    const [, ...parts] = told;
    expect(parts.map(({ continues }) => continues)).toEqual([true, undefined]);
    expect(parts.flatMap(({ events }) => events.map(({ object }) => object.object.id))).toEqual(ids);
    expect(new Set(parts.map((part) => part.versionIndex))).toEqual(new Set([versionIndex]));
  });

  it('cuts off a watcher that stops reading, which finds out why when it reads again', async () => {
    const { client, store } = await served();
    const watch = client.watch(watchOf({}), {})[Symbol.asyncIterator]();
    await watch.next();
    for (let round = 0; store.subscriberCount > 0; round += 1) {
      expect(round * 200).toBeLessThan(2 * HISTORY_EVENTS_MAX);
      const tasks = Array.from({ length: 200 }, (_, at) => aTask({ id: anId(`t${round}x${at}x`) }));
      store.seed(...tasks.map((object) => ({ action: 'create', kind: 'task', object }) as const));
      await setImmediate();
    }
    const rest = (async () => {
      while ((await watch.next()).done !== true);
    })();
    const failure = await failureOf(rest);
    expect(failure.code).toBe('out-of-range');
    expect(failure.message).toContain('fell behind');
  });
});
