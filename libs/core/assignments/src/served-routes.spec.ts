import { differenceOf } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aRoute, RoutingWorld } from '../testing/routing-world.ts';
import { NO_EXPOSURES } from './exposure.ts';
import { RoutingModel } from './routing-model.ts';

const WEB = aRoute('web.test');

class World extends RoutingWorld {
  constructor(routes = [WEB]) {
    super();
    this.settings();
    this.service('web', routes);
    this.probed('t1', 'web', { open: [80] });
    this.update();
  }

  probed(name, service, ports, specVersion = 1) {
    const routePorts = { open: [], closed: [], lost: [], listeners: [], ...ports };
    this.task(name, service, 'b', { specVersion, status: { state: 'running', routePorts } });
  }

  change(name, fields) {
    this.put({ kind: 'service', object: { ...this.store.get('service', anId(name)), ...fields } });
  }

  /** Tasks are created at the time 0. */
  changePort(port, specVersion, sinceAtMs = 1) {
    const before = this.store.get('service', anId('web')).spec;
    const spec = { ...before, routes: { items: [{ ...WEB, port }] } };
    const former = [{ version: 1, specVersion: 1, sinceAtMs: -9, changes: differenceOf(spec, before) }];
    this.change('web', { spec, specVersion, history: { version: 2, sinceAtMs, former } });
  }

  /** Where each route's requests arrive. A new leader must agree. */
  served() {
    this.update();
    const fresh = new RoutingModel();
    fresh.update(this.store, NO_EXPOSURES);
    expect(fresh.select(anId('a')).routing).toEqual(this.routingOf('a'));
    const { routes, backends } = this.routingOf('a');
    return routes.flatMap((group) => {
      const { tasks } = backends.find(({ serviceId }) => serviceId === group.serviceId);
      const paths = tasks.map(({ meshPorts }) =>
        this.routingOf('b').ports.find(({ meshPort }) => meshPort === meshPorts[0]),
      );
      return group.routes.map(({ host }) =>
        [host, ...paths.map(({ taskId, port }) => `${taskId.slice(0, 2)}:${port}`)].join(' '),
      );
    });
  }
}

describe("a route's backends", () => {
  it("include a stalled node's task until another has opened the port, or the node is known to be lost", () => {
    const world = new World();
    const backends = () => {
      world.update();
      return world.routingOf('a').backends[0].tasks.map(({ taskId }) => taskId.slice(0, 2));
    };
    const replacement = (open) =>
      world.task('t2', 'web', 'a', {
        status: { state: 'running', routePorts: { open, closed: [], lost: [], listeners: [] } },
      });
    const status = { state: 'down', address: '192.168.0.1', message: '', sinceAtMs: 0 };
    world.node('b', { status: { ...status, mayBeStalled: true } });
    replacement([]);
    expect(backends()).toEqual(['t1']);
    replacement([80]);
    expect(backends()).toEqual(['t2']);
    replacement([]);
    world.node('b', { status });
    expect(backends()).toEqual([]);
  });

  it('are the tasks that have its port open, or are not probed', () => {
    const world = new World([WEB, aRoute('api.test', { port: 81 })]);
    world.probed('t2', 'web', {});
    world.task('t3', 'web', 'b');
    expect(world.served()).toEqual(['web.test t1:80 t3:80', 'api.test t3:81']);
    world.probed('t2', 'web', { open: [81] });
    expect(world.served()).toEqual(['web.test t1:80 t3:80', 'api.test t2:81 t3:81']);
    world.service('web', []);
    expect(world.served()).toEqual([]);
  });

  it('stay on the former port until the new one opens, and never return to it', () => {
    const world = new World();
    world.changePort(81, 1);
    expect(world.served()).toEqual(['web.test t1:80']);
    world.probed('t1', 'web', { open: [80, 81] });
    expect(world.served()).toEqual(['web.test t1:81']);
    world.probed('t1', 'web', { open: [80], lost: [81] });
    expect(world.served()).toEqual(['web.test']);
  });

  it('include a later task on the former port only if it has the old spec', () => {
    const world = new World();
    world.changePort(81, 2, -1);
    world.probed('t2', 'web', { open: [80] }, 2);
    world.probed('t3', 'web', { open: [81] }, 2);
    expect(world.served()).toEqual(['web.test t1:80 t3:81']);
  });
});

describe("a retiring service's route", () => {
  function handedOver() {
    const world = new World([WEB, aRoute('only.test')]);
    world.change('web', { retiring: true });
    world.service('next', [WEB]);
    world.probed('t2', 'next', {});
    expect(world.served()).toEqual(['web.test t1:80', 'only.test t1:80']);
    world.probed('t2', 'next', { open: [80] });
    expect(world.served()).toEqual(['web.test t2:80', 'only.test t1:80']);
    return world;
  }

  it.each([
    ['web', 't1', ['web.test t2:80']],
    ['next', 't2', ['web.test t1:80', 'only.test t1:80']],
  ])('outlasts the removal of %s, whose path stays until its task ends', (name, task, served) => {
    const world = handedOver();
    world.apply({ action: 'remove', kind: 'service', id: anId(name) });
    expect([world.served(), world.routingOf('b').ports.length]).toEqual([served, 2]);
    world.task(task, name, 'b', { status: { state: 'shutdown' } });
    expect([world.served(), world.routingOf('b').ports.length]).toEqual([served, 1]);
  });

  it('returns in a rollback', () => {
    const world = handedOver();
    world.change('next', { retiring: true });
    expect(world.served()).toEqual(['web.test t2:80', 'only.test t1:80']);
    world.service('web', [WEB]);
    expect(world.served()).toEqual(['web.test t1:80']);
  });
});
