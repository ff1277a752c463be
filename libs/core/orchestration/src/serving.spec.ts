import { aTask } from '@skep/objects/testing';
import { RouteReadiness } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { ServiceWorld } from '../testing/service-world.ts';
import { closedPortsOf, describeClosedPorts, servingSinceMs } from './serving.ts';
import { judgeService } from './verdicts/judge-service.ts';

const START_MS = 12_000;
const routesTo = (port, more) => ({ items: [{ host: 'web.test', path: '', port, allowedAddresses: [], ...more }] });
const portOf = (task) => Number(task.spec.container.image.split(':')[1]);

/** A service with two replicas. The image "web:N" opens port N after START_MS. */
class Site extends ServiceWorld {
  fewestBackends = 0;
  /** While a proxy is behind, the tasks that it knows. */
  known = undefined;

  constructor(order) {
    super(1, 3);
    this.setCluster({ proxy: { enabled: true } });
    const update = { order, progressDeadlineMs: 60_000 };
    const spec = { mode: { kind: 'replicated', replicas: 2 }, task: { container: { image: 'web:80' } } };
    this.id = this.addService({
      spec: { ...spec, update, rollback: update, routes: routesTo(80), disruption: { maxUnavailable: 1 } },
    });
    this.run(80);
    this.fewestBackends = 2;
  }

  setCluster(fields) {
    this.apply([{ action: 'update', kind: 'cluster', object: { ...this.store.cluster(), ...fields } }]);
  }

  release(appPort, routePort, ticks = 400) {
    this.updateService(this.id, (spec) => ({
      ...spec,
      routes: routesTo(routePort),
      task: { ...spec.task, container: { ...spec.task.container, image: `web:${appPort}` } },
    }));
    this.run(ticks);
  }

  tick() {
    super.tick();
    const readiness = new RouteReadiness(this.store, this.service(this.id));
    for (const task of this.running(this.id)) {
      const changedAtMs = task.status.runningSinceMs + START_MS;
      const open = readiness.portsOf(task).filter((port) => port === portOf(task) && changedAtMs <= this.now);
      const closed = readiness.portsOf(task).filter((port) => !open.includes(port));
      const routePorts = {
        open,
        closed,
        lost: [],
        listeners: [`0.0.0.0:${portOf(task)}`],
        ...(open.length > 0 && { changedAtMs }),
        ...(open.length > 0 && this.known?.has(task.id) === false && { awaitsProxies: true }),
      };
      this.apply([{ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, routePorts } } }]);
    }
    const backends = this.running(this.id).filter((task) => readiness.servedShare(task) === 1);
    this.fewestBackends = Math.min(this.fewestBackends, backends.length);
  }

  get outcome() {
    return [this.service(this.id).updateStatus?.state, this.running(this.id).map(portOf), this.fewestBackends];
  }
}

describe.each([
  ['start-first', 2],
  ['stop-first', 1],
])('a routed service with the order %s', (order, kept) => {
  it('changes both ports, and monitors from when the last one has opened', () => {
    const site = new Site(order);
    site.release(81, 81);
    expect(site.outcome).toEqual(['completed', [81, 81], kept]);
    const openedAtMs = Math.max(...site.running(site.id).map(servingSinceMs));
    expect(site.service(site.id).updateStatus.completedAtMs).toBe(openedAtMs + 5_000);
  });

  it.each([
    ['started', 2],
    ['opened its port', 30],
  ])('restarts an old replica with its own version while the new one has not %s', (_, ticks) => {
    const site = new Site(order);
    site.release(81, 80, ticks);
    const old = site.running(site.id).filter((task) => portOf(task) === 80);
    const slots = site
      .tasks(site.id)
      .filter((task) => portOf(task) === 81)
      .map(({ slot }) => slot);
    const task = old.find(({ slot }) => !slots.includes(slot));
    site.apply([{ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, state: 'failed' } } }]);
    site.run(30);
    expect(site.outcome[0]).toBe('updating');
    expect(
      site
        .running(site.id)
        .filter(({ slot }) => slot === task.slot)
        .map(portOf),
    ).toEqual([80]);
  });

  describe('with a proxy that is behind', () => {
    function behind() {
      const site = new Site(order);
      const [node] = site.store.list('node');
      const status = { ...node.status, proxyBehind: true };
      site.apply([{ action: 'update', kind: 'node', object: { ...node, status } }]);
      site.known = new Set(site.running(site.id).map(({ id }) => id));
      return site;
    }
    const knownCount = (site) => site.running(site.id).filter(({ id }) => site.known.has(id)).length;

    it('keeps a task that the proxy knows through two updates, which pause at their deadline', () => {
      const site = behind();
      site.release(81, 81, 100);
      expect(judgeService(site.store, site.service(site.id), site.now)).toMatchObject({
        verdict: 'progressing',
        message: expect.stringMatching(/the proxy on .+ is behind/),
      });
      site.release(82, 82);
      expect(site.service(site.id).updateStatus).toMatchObject({
        state: 'paused',
        message: expect.stringMatching(/no progress .* the proxy on .+ is behind/),
      });
      expect(knownCount(site)).toBe(kept);
    });

    it('goes on when the proxy has caught up', () => {
      const site = behind();
      site.release(81, 81, 100);
      site.known = undefined;
      site.run(400);
      expect(site.outcome).toEqual(['completed', [81, 81], kept]);
    });

    it('keeps a task that the proxy knows when it is scaled down', () => {
      const site = behind();
      site.release(81, 81);
      site.updateService(site.id, (spec) => ({ ...spec, mode: { kind: 'replicated', replicas: 1 } }));
      site.run(20);
      expect(knownCount(site)).toBe(1);
    });
  });

  describe.each([80, 82])('whose new version does not open port %i', (routePort) => {
    function stuck() {
      const site = new Site(order);
      site.release(81, routePort);
      return site;
    }

    it('pauses, names the ports, and kills nothing', () => {
      const site = stuck();
      expect(site.service(site.id).updateStatus.message).toContain(
        `port ${routePort} of its route accepts no connection; the task listens on 0.0.0.0:81`,
      );
      expect(site.tasks(site.id).filter((task) => portOf(task) === 81)).toMatchObject([{ desiredState: 'running' }]);
    });

    it('serves through the rollback', () => {
      const site = stuck();
      site.rollBack(site.id, 0);
      site.run(400);
      expect(site.outcome).toEqual(['rollback-completed', [80, 80], kept]);
    });

    it('serves through another wrong release and the corrected one', () => {
      const site = stuck();
      site.release(83, 84);
      site.release(85, 85);
      expect(site.outcome).toEqual(['completed', [85, 85], kept]);
    });

    it('keeps a serving replica when it is scaled down', () => {
      const site = stuck();
      site.updateService(site.id, (spec) => ({ ...spec, mode: { kind: 'replicated', replicas: 1 } }));
      site.run(20);
      expect(site.fewestBackends).toBe(1);
    });
  });

  it('waits for the port when its nodes are drained', () => {
    const site = new Site(order);
    const drained = site.running(site.id).map(({ nodeId }) => nodeId);
    const drain = { availability: 'drain', drainDeadlineMs: 600_000 };
    for (const id of drained)
      site.setNode(id, (node) => ({ ...node, drainStartedAtMs: site.now, spec: { ...node.spec, ...drain } }));
    site.run(200);
    expect(site.outcome).toEqual([undefined, [80, 80], kept]);
    expect(site.running(site.id).filter(({ nodeId }) => drained.includes(nodeId))).toEqual([]);
  });
});

describe.each([
  ['is under way', 30],
  ['is paused', 400],
])('a start-first release on the wrong port that %s', (_, ticks) => {
  const endings = {
    exit: (site, task) =>
      site.apply([
        { action: 'update', kind: 'task', object: { ...task, status: { ...task.status, state: 'failed' } } },
      ]),
    drain: (site, task) =>
      site.setNode(task.nodeId, (node) => ({ ...node, spec: { ...node.spec, availability: 'drain' } })),
  };

  it.each([
    ['exit', [80]],
    ['exit', [80, 81]],
    ['drain', [80]],
    ['drain', [80, 81]],
  ])('brings the old version back after the %s of %j, and can be corrected', (ending, ports) => {
    const site = new Site('start-first');
    site.release(81, 80, ticks);
    const { slot } = site.running(site.id).find((task) => portOf(task) === 81);
    const ended = site.running(site.id).filter((task) => task.slot === slot && ports.includes(portOf(task)));
    for (const task of ended) endings[ending](site, task);
    site.run(80);
    expect(site.running(site.id).filter((task) => portOf(task) === 80)).toHaveLength(2);
    site.release(82, 82);
    expect(site.outcome.slice(0, 2)).toEqual(['completed', [82, 82]]);
  });
});

describe('a corrected release', () => {
  it('first replaces the replica that serves nothing, whatever its slot', () => {
    const site = new Site('stop-first');
    const second = site.running(site.id).find(({ slot }) => slot === 2);
    site.apply([{ action: 'update', kind: 'task', object: { ...second, desiredState: 'shutdown' } }]);
    site.release(81, 80);
    expect(site.running(site.id).filter((task) => portOf(task) === 81)).toMatchObject([{ slot: 2 }]);
    site.release(82, 82);
    expect(site.outcome).toEqual(['completed', [82, 82], 1]);
  });
});

describe('closed ports', () => {
  const closedIn = (site, task = site.running(site.id)[0]) => closedPortsOf(site.store, site.service(site.id), task);

  it.each([
    ['the proxy is disabled', (site) => site.setCluster({ proxy: { enabled: false } })],
    [
      'the route redirects',
      (site) => site.updateService(site.id, (spec) => ({ ...spec, routes: routesTo(81, { redirectTo: 'a.test' }) })),
    ],
  ])("include a route's wrong port, unless %s", (_name, change) => {
    const site = new Site('stop-first');
    site.release(80, 81);
    expect([closedIn(site), site.outcome]).toEqual([[81], [undefined, [80, 80], 2]]);
    change(site);
    expect(closedIn(site)).toEqual([]);
  });

  it('include those without a report', () => {
    const site = new Site('stop-first');
    expect(closedIn(site, aTask({ nodeId: site.running(site.id)[0].nodeId }))).toEqual([80]);
  });

  it.each([
    [['127.0.0.1:80'], '127.0.0.1:80. Make the application listen on 0.0.0.0:80'],
    [['[::]:81'], "[::]:81. Make the application listen on 0.0.0.0:80, or change the route's port"],
    [[], "no port. Check the application's logs"],
  ])('come with a remedy for the listeners %j', (listeners, end) => {
    const task = aTask({ status: { routePorts: { open: [], closed: [80], lost: [], listeners } } });
    expect(describeClosedPorts([80], task)).toBe(
      `port 80 of its route accepts no connection; the task listens on ${end}`,
    );
  });
});
