import { NO_CREDENTIALS } from '@skep/assignments';
import type { NetworkState, Routing } from '@skep/contracts';
import { toReservedRanges } from '@skep/objects';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findStateProblems } from '../model/network-state-check.ts';
import { planProxy } from './served-routes.ts';
import { DRAIN_CHECK_MS, ProxyDriver, RETRY_MS } from './proxy-driver.ts';
import { renderRoutesTable } from './render-routes-table.ts';
import type { RoutingInput } from './routing-input.ts';

const route = { host: 'web.test', path: '', stripPrefix: false, allowedAddresses: [] };
const ranges = toReservedRanges('10.200.0.0/14');

/** The tasks "own" and "host" run on this node, "ended" no longer does, and "far" runs on the peer. */
function anInput(overrides: Partial<Routing> = {}, version = 1): RoutingInput {
  const own = ['own', 'ended', 'host'];
  const tasks = [...own, 'far'].map((taskId, at) => {
    return { taskId, nodeId: taskId === 'far' ? 'n2' : 'n1', weight: at, meshPorts: [2_000 + at] };
  });
  const routing = {
    ports: own.map((taskId, at) => ({ taskId, port: 80, meshPort: 2_000 + at, onHost: taskId === 'host' })),
    proxy: { trustedProxies: [], accessLog: false },
    routes: [{ serviceId: 'web', serviceName: 'web', routes: [route] }],
    backends: [{ serviceId: 'web', ports: [80], tasks }],
    ...overrides,
  };
  const peers = [{ nodeId: 'n2', meshIndex: 258, address: '192.168.0.2' }];
  const state: NetworkState = { version, vxlanPort: 7789, meshIndex: 1, peers, networks: [], ports: [], routing };
  return { state, addresses: new Map([['own', '10.203.0.2']]) };
}

describe("a proxy's plan", () => {
  it('has local tasks at their own addresses, and remote ones behind the mesh', () => {
    expect(planProxy(anInput(), undefined).routes[0].backends).toEqual([
      { id: 'own', address: '10.203.0.2', port: 80, weight: 0 },
      { id: 'host', address: '127.0.0.1', port: 80, weight: 2 },
      { id: 'far', address: '127.198.1.2', port: 2_003, weight: 3 },
    ]);
  });

  it("reaches a local task on the route's former port", () => {
    const [backends] = anInput().state.routing.backends;
    const routes = [{ serviceId: 'web', serviceName: 'web', routes: [{ ...route, port: 81 }] }];
    const input = anInput({ routes, backends: [{ ...backends, ports: [81] }] });
    expect(planProxy(input, undefined).routes[0].backends[0]).toMatchObject({ id: 'own', port: 80 });
  });

  it('uses a task of weight 0 if no other is left', () => {
    const [backends] = anInput().state.routing.backends;
    const input = anInput({ backends: [{ ...backends, tasks: backends.tasks.slice(0, 2) }] });
    expect(planProxy(input, undefined).routes[0].backends).toMatchObject([{ id: 'own', weight: 1 }]);
  });

  it('sends the dashboard to the managers over TLS', () => {
    const backends = [{ nodeId: 'm1', address: '192.168.0.9' }];
    const dashboard = { route: { ...route, port: 2378 }, backends, rootsPem: 'root' };
    const plan = planProxy(anInput({ proxy: { trustedProxies: [], accessLog: false, dashboard } }), undefined);
    expect(plan.routes[1]).toMatchObject({
      backends: [{ address: '192.168.0.9', port: 2378 }],
      backendRootsPem: 'root',
    });
  });
});

describe('the table of routes', () => {
  it("leads only the proxies' source address to running tasks, in the cluster's range", () => {
    const table = renderRoutesTable(anInput(), ranges);
    expect(table).toContain('ip saddr != 10.202.255.253 accept');
    expect(table.match(/tcp dport \d+ dnat to .*/g)).toEqual([
      'tcp dport 2000 dnat to 10.203.0.2:80',
      'tcp dport 2002 dnat to 127.0.0.1:80',
    ]);
  });

  it('lets no process of another node than a proxy node dial tasks', () => {
    expect(renderRoutesTable(anInput(), ranges)).toContain('hook output');
    expect(renderRoutesTable(anInput({ proxy: undefined }), ranges)).not.toContain('hook output');
  });

  it('takes no port that is not a number', () => {
    const ports = [{ taskId: 'own', port: '80; flush ruleset', meshPort: 2_000, onHost: false }];
    expect(findStateProblems(anInput({ ports }).state)).toHaveLength(1);
  });
});

describe('the proxy driver', () => {
  async function begin() {
    const clock = new VirtualClock();
    const world = { input: anInput(), plans: [], acknowledged: [], draining: [], gate: Promise.resolve(), clock };
    const proxy = {
      problem: undefined,
      apply: async (plan) => {
        await world.gate;
        world.plans.push(plan);
      },
      drainingBackends: async () => new Set(world.draining),
    };
    const logger = { warn: () => {}, debug: () => {} };
    const driver = new ProxyDriver({ proxy, input: () => world.input, saved: () => world.saved, clock, logger });
    driver.onAcknowledge((one) => world.acknowledged.push(one));
    const stop = new AbortController();
    const running = driver.run(stop.signal);
    onTestFinished(async () => {
      stop.abort();
      await running;
    });
    await clock.settle();
    const take = async (input: RoutingInput): Promise<void> => {
      world.input = input;
      driver.wake();
      await clock.settle();
    };
    return Object.assign(world, { driver, take, proxy });
  }

  it('acknowledges a state that changes nothing without applying it', async () => {
    const world = await begin();
    await world.take(anInput({}, 2));
    expect([world.plans.length, world.acknowledged.map(({ version }) => version)]).toEqual([1, [1, 2]]);
  });

  it('reports a change of maintenance as unsaved until it is on the disk', async () => {
    const world = await begin();
    const after = (durationMs) => world.clock.advance(durationMs).then(() => world.acknowledged.at(-1));
    const items = [{ stack: 'shop', maintenance: { page: '', allowedAddresses: [] } }];
    await world.take(anInput({ proxy: { ...world.input.state.routing.proxy, maintenances: { items } } }, 2));
    expect(await after(60_000)).toMatchObject({ version: 2, maintenanceUnsaved: true });
    world.saved = world.input.state;
    expect(await after(DRAIN_CHECK_MS)).toEqual({ version: 2, drainingTaskIds: [] });
    await world.take(anInput({}, 3));
    expect(await after(DRAIN_CHECK_MS)).toMatchObject({ version: 3, maintenanceUnsaved: true });
  });

  it('leaves the keys on disk alone until the leader has sent some', async () => {
    const world = await begin();
    world.driver.takeCredentials({ ...NO_CREDENTIALS, passwordFiles: [{ secretId: 's', data: btoa('ann:hash') }] });
    await world.take(anInput({}, 2));
    expect(world.plans.map((plan) => plan.credentials?.passwordFiles.get('s'))).toEqual([undefined, 'ann:hash']);
  });

  it('acknowledges once the plan is applied, and again when the draining tasks have finished', async () => {
    const world = await begin();
    const gate = Promise.withResolvers<void>();
    Object.assign(world, { gate: gate.promise, draining: ['far'] });
    await world.take(anInput({ backends: [] }, 2));
    expect(world.acknowledged).toHaveLength(1);
    gate.resolve();
    await world.clock.settle();
    expect(world.acknowledged.at(-1)).toEqual({ version: 2, drainingTaskIds: ['far'] });
    world.draining = [];
    await world.clock.advance(DRAIN_CHECK_MS);
    expect(world.acknowledged.at(-1)).toEqual({ version: 2, drainingTaskIds: [] });
  });

  it('reports a failure instead of acknowledging, and tries again', async () => {
    const world = await begin();
    world.gate = Promise.reject(new Error('no memory'));
    await world.take(anInput({ backends: [] }, 2));
    expect([world.acknowledged.at(-1).version, world.driver.problem]).toEqual([
      1,
      expect.stringContaining('no memory'),
    ]);
    world.gate = Promise.resolve();
    await world.clock.advance(RETRY_MS);
    expect([world.plans.length, world.driver.problem]).toEqual([2, undefined]);
  });

  it('acknowledges nothing while the proxy serves an earlier plan, and despite any other problem', async () => {
    const world = await begin();
    Object.assign(world.proxy, { isBehind: true, problem: 'No space left.' });
    await world.take(anInput({ backends: [] }, 2));
    expect(world.acknowledged).toHaveLength(1);
    Object.assign(world.proxy, { isBehind: false, problem: 'One certificate is skipped.' });
    world.draining = ['far'];
    await world.clock.advance(RETRY_MS);
    expect(world.acknowledged.at(-1)).toEqual({ version: 2, drainingTaskIds: ['far'] });
  });

  it('keeps serving, as leaving, once the machine shuts down', async () => {
    const world = await begin();
    expect(world.driver.noteShutdown()).toBe(true);
    await world.clock.settle();
    expect(world.plans).toEqual([world.plans[0], { ...world.plans[0], isLeaving: true }]);
    await world.take(anInput({ backends: [] }, 2));
    expect(world.plans[2].isLeaving).toBe(true);
    await world.take(anInput({ proxy: undefined }, 3));
    expect(world.driver.noteShutdown()).toBe(false);
  });

  it('stops the proxy, and acknowledges nothing, on a node that is no proxy node', async () => {
    const world = await begin();
    await world.take(anInput({ proxy: undefined }, 2));
    expect([world.plans.slice(1), world.acknowledged.length]).toEqual([[undefined], 1]);
  });
});
