import { createHash } from 'node:crypto';
import { STACK_LABEL } from '@skep/objects';
import { aCluster, anId, aSecret } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { aRoute, RoutingWorld } from '../testing/routing-world.ts';
import { NO_EXPOSURES } from './exposure.ts';
import { allocateMeshPorts } from './mesh-ports.ts';
import { toNetworkState } from './network-state.ts';
import { NetworkDigests } from './retained-network-state.ts';
import {
  applyCredentialsChange,
  applyRoutingChange,
  credentialsMessages,
  diffRouting,
  isSameRouting,
  NO_CREDENTIALS,
} from './routing-change.ts';
import { RoutingModel } from './routing-model.ts';

const ONLY_A = { constraints: ['node.hostname==a'] };
const NO_NETWORKS = { nodeId: anId('a'), vxlanPort: 1, meshIndex: 1, peers: [], networks: [], ports: [] };

function aWorld(settings = {}): RoutingWorld {
  const world = new RoutingWorld();
  world.settings(settings);
  world.service('web', [aRoute('web.test')]);
  world.task('t1', 'web', 'b');
  world.update();
  return world;
}

function putCertificate(world: RoutingWorld, id: string, keyPem: string): void {
  const issued = { source: 'acme', chainPem: 'chain', keyPem, notBeforeMs: 0, notAfterMs: 1 } as const;
  world.put({ kind: 'certificate', object: { id, meta: aCluster().meta, issued, error: '' } });
}

const backendsOf = (world: RoutingWorld) => world.routingOf('a')?.backends[0]?.tasks.map(({ taskId }) => taskId);

describe('the routing model', () => {
  it('tells nobody anything, and has no work, while the proxy is disabled', () => {
    const world = new RoutingWorld();
    world.service('web', [aRoute('web.test')]);
    world.task('t1', 'web', 'b');
    world.settings({ enabled: false });
    expect([world.model.isDirty, world.model.select(anId('a'))]).toEqual([false, {}]);
  });

  it("gives routes to proxy nodes, the path to the task's node, and nothing to a node without a worker", () => {
    const world = aWorld(ONLY_A);
    const [path] = world.routingOf('b').ports;
    expect(world.model.select(anId('b'))).toEqual({ routing: { ports: [path], routes: [], backends: [] } });
    expect(path).toMatchObject({ taskId: anId('t1'), port: 80, onHost: false });
    expect(world.routingOf('a').backends).toMatchObject([{ ports: [80], tasks: [{ meshPorts: [path.meshPort] }] }]);
    expect(aWorld().model.select(anId('bare'))).toEqual({});
  });

  it("marks a stack's present and later routes for maintenance", () => {
    const world = aWorld();
    const add = (name) => {
      world.service(name, [aRoute(`${name}.test`)], { [STACK_LABEL]: 'shop' });
      world.task(name, name, 'a');
      world.update();
    };
    const stacks = () => world.routingOf('a').routes.map(({ maintenanceStack }) => maintenanceStack);
    const taskCounts = (node) => world.routingOf(node).backends.map(({ tasks }) => tasks.length);
    const maintenance = { page: 'Soon', allowedAddresses: [] };
    add('api');
    world.put({ kind: 'maintenance', object: { id: 'shop', meta: aCluster().meta, maintenance } });
    expect(world.update()).toEqual(['a', 'b']);
    add('cart');
    expect(world.routingOf('a').proxy.maintenances).toEqual({ items: [{ stack: 'shop', maintenance }] });
    expect(stacks()).toEqual(['shop', 'shop', undefined]);
    expect({ a: taskCounts('a'), b: taskCounts('b') }).toEqual({ a: [1, 1, 1], b: [1, 1, 1] });
    world.apply({ action: 'remove', kind: 'maintenance', id: 'shop' });
    expect(world.update()).toEqual(['a', 'b']);
    expect([world.routingOf('a').proxy.maintenances, ...stacks()].filter(Boolean)).toEqual([]);
  });

  it('tells a proxy that it is leaving while its node is drained', () => {
    const world = aWorld();
    const leavingAt = (availability) => {
      world.node('a', { spec: { ...world.store.get('node', anId('a')).spec, availability } });
      return [world.update(), world.routingOf('a').proxy.leaving, world.routingOf('a').routes.length];
    };
    expect(leavingAt('drain')).toEqual([['a'], true, 1]);
    expect(leavingAt('pause')).toEqual([['a'], undefined, 1]);
  });

  it('lists as backends only running tasks that can be reached', () => {
    const world = aWorld();
    world.task('starting', 'web', 'b', { status: { state: 'starting' } });
    world.task('stopping', 'web', 'b', { desiredState: 'shutdown' });
    world.task('bridged', 'web', 'b', { spec: { networks: [{ target: 'bridge', aliases: [] }] } });
    world.update();
    expect(backendsOf(world)).toEqual([anId('t1')]);
    expect(world.routingOf('b').ports.map(({ taskId }) => taskId)).toEqual(['starting', 'stopping', 't1'].map(anId));
    world.node('b', {}, 'down');
    world.update();
    expect(backendsOf(world)).toEqual([]);
  });

  it('opens no path for a redirect', () => {
    const world = aWorld();
    world.service('web', [aRoute('web.test', { redirectTo: 'other.test' })]);
    world.update();
    expect([world.routingOf('b').ports, backendsOf(world)]).toEqual([[], []]);
  });

  it('sends only what has changed among 1,000 routes', () => {
    const world = aWorld(ONLY_A);
    for (let at = 0; at < 1_000; at += 1) world.service(`s${at}x`, [aRoute(`s${at}.test`)]);
    world.update();
    const before = world.model.select(anId('a'));
    world.task('t2', 'web', 'b');
    expect(world.update()).toEqual(['a', 'b']);
    const after = world.model.select(anId('a'));
    expect(JSON.stringify(diffRouting(before.routing, after.routing)).length).toBeLessThan(600);
    expect(after.credentials).toBe(before.credentials);
  });

  it('sends keys and password files to proxy nodes only, outside the state, and once', () => {
    const world = aWorld(ONLY_A);
    const secret = aSecret();
    world.put({ kind: 'secret', object: secret });
    world.service('web', [aRoute('web.test', { basicAuth: { source: secret.id, name: 'users' } })]);
    putCertificate(world, 'web.test', 'first-key');
    expect(world.update()).toEqual(['a']);
    const selection = world.model.select(anId('a'));
    expect(selection.credentials.passwordFiles).toEqual([{ secretId: secret.id, data: secret.spec.data }]);
    expect(JSON.stringify(toNetworkState({ ...NO_NETWORKS, ...selection }))).not.toContain('first-key');
    expect(world.model.select(anId('b')).credentials).toBeUndefined();
    putCertificate(world, 'other.test', 'second-key');
    world.update();
    const messages = credentialsMessages(selection.credentials, world.model.select(anId('a')).credentials);
    expect(messages).toMatchObject([{ updatedCertificates: [{ keyPem: 'second-key' }], updatedPasswordFiles: [] }]);
  });

  it("routes the dashboard to the managers that are not down, with the cluster's root", () => {
    const world = aWorld({ dashboard: aRoute('ui.test', { port: 2378 }) });
    const manager = { raftId: '1', address: '192.168.0.1:2377', leader: false };
    world.node('bare', { manager });
    world.node('b', { manager }, 'down');
    world.update();
    const { backends, rootsPem } = world.routingOf('a').proxy.dashboard;
    expect(backends).toEqual([{ nodeId: anId('bare'), address: '192.168.0.1' }]);
    expect(rootsPem.trim()).toBe(aCluster().rootCa.certificate.trim());
  });

  it('routes the dashboard to a manager that has no worker', () => {
    const world = aWorld({ dashboard: aRoute('ui.test', { port: 2378 }) });
    const manager = { raftId: '1', address: '192.168.0.9:2377', leader: false };
    world.node('m', { manager, status: { state: 'unknown', message: '', address: '', sinceAtMs: 0 } });
    world.update();
    expect(world.routingOf('a').proxy.dashboard.backends).toEqual([{ nodeId: anId('m'), address: '192.168.0.9' }]);
  });

  it('equals that of a new leader after any changes, and names every node whose part has changed', () => {
    const pick = fc.constantFrom;
    const routes = fc.subarray([aRoute('x.test'), aRoute('y.test', { port: 81, exact: true })]);
    const step = fc.oneof(
      pick({}, ONLY_A, { enabled: false }, { accessLog: true }).map((one) => (world) => world.settings(one)),
      fc.tuple(pick('web', 'api'), routes).map((one) => (world) => world.service(...one)),
      fc.tuple(pick('a', 'b'), pick('ready', 'down')).map(
        ([name, state]) =>
          (world) =>
            world.node(name, {}, state),
      ),
      fc
        .tuple(pick(['t1', 'web', 'b'], ['t2', 'web', 'a'], ['t3', 'api', 'a']), pick('starting', 'running', 'failed'))
        .map(
          ([ids, state]) =>
            (world) =>
              world.task(...ids, { status: { state } }),
        ),
      pick('k1', 'k2').map((key) => (world) => putCertificate(world, 'x.test', key)),
    );
    fc.assert(
      fc.property(fc.array(fc.array(step, { maxLength: 3 }), { maxLength: 12 }), (rounds) => {
        const world = aWorld();
        for (const steps of rounds) {
          const before = ['a', 'b'].map((name) => ({ name, ...world.model.select(anId(name)) }));
          for (const one of steps) one(world);
          const affected = world.update();
          const fresh = new RoutingModel();
          fresh.update(world.store, NO_EXPOSURES);
          for (const { name, routing, credentials } of before) {
            const after = world.model.select(anId(name));
            expect(after).toEqual(fresh.select(anId(name)));
            const isSame = isSameRouting(routing, after.routing) && credentials === after.credentials;
            expect(isSame || affected.includes(name)).toBe(true);
            if (after.routing === undefined) continue;
            expect(applyRoutingChange(routing, diffRouting(routing, after.routing))).toEqual(after.routing);
          }
        }
      }),
      { seed: 1 },
    );
  });
});

describe('a reconnecting proxy node', () => {
  it('is sent no routes unless they have changed', () => {
    const digests = new NetworkDigests((name, value) =>
      createHash('md5')
        .update(name + JSON.stringify(value))
        .digest(),
    );
    const world = aWorld();
    const selection = () => ({ ...NO_NETWORKS, routing: world.routingOf('a') });
    const held = digests.describe(structuredClone(selection()));
    const change = digests.changeFrom(held, selection());
    expect(change.routing).toMatchObject({ runsProxy: true, updatedRoutes: [], updatedBackends: [] });
    expect(digests.changeFrom(digests.describe(NO_NETWORKS), selection())).toBeUndefined();
    world.task('t2', 'web', 'b');
    world.update();
    expect(digests.changeFrom(held, selection())).toBeUndefined();
  });

  it('gets many certificates in several messages', () => {
    const certificates = ['a', 'b', 'c'].map((host) => ({ host, chainPem: 'x'.repeat(500_000), keyPem: '' }));
    const messages = credentialsMessages(NO_CREDENTIALS, { certificates, passwordFiles: [] });
    expect(messages).toHaveLength(2);
    expect(messages.reduce(applyCredentialsChange, NO_CREDENTIALS).certificates).toEqual(certificates);
  });
});

describe('mesh ports', () => {
  const wanted = Array.from({ length: 2_000 }, (_, at) => ({ taskId: anId(`t${at}x`), port: 80, onHost: false }));
  const alone = wanted.flatMap((one) => allocateMeshPorts([one], []));
  const [first, second] = [...Map.groupBy(alone, ({ meshPort }) => meshPort).values()].find(({ length }) => length > 1);

  it('are unique on a node', () => {
    expect(new Set(allocateMeshPorts(wanted, []).map(({ meshPort }) => meshPort)).size).toBe(wanted.length);
    expect(allocateMeshPorts([second], [first])[0].meshPort).not.toBe(first.meshPort);
  });

  it('do not pass from one task to another when a new leader finds a collision', () => {
    expect(allocateMeshPorts([first, second], []).map(({ meshPort }) => meshPort)).not.toContain(first.meshPort);
  });
});
