import { aCluster, aNode, aService, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { computeStatusChanges } from './status-collector.ts';

const ports = (open, closed) => ({ open, closed, listeners: [], lost: [] });

/** Returns a function that reports a routed task as running, and returns its stored status. */
function reporter(state) {
  const store = new Store();
  const apply = (change) => store.apply(store.versionIndex + 1, { ...change, atMs: 1 });
  const cluster = aCluster({ proxy: { enabled: true } });
  const node = aNode({ description: { proxy: { problem: '' } } });
  const service = aService({ spec: { routes: { items: [{ host: 'web.test', path: '' }] } } });
  const task = aTask({ nodeId: node.id, serviceId: service.id, status: { state } });
  const actions = Object.entries({ cluster, node, service, task }).map(([kind, object]) => ({
    action: 'create',
    kind,
    object,
  }));
  apply({ preconditions: [], actions });
  return (nowMs, routePorts) => {
    const status = { ...task.status, state: 'running', routePorts };
    computeStatusChanges(store, new Map([[task.id, { nodeId: node.id, status }]]), nowMs).forEach(apply);
    return store.get('task', task.id).status;
  };
}

describe("a task's stored ports", () => {
  it('are not open before the first probe, unless it ran before', () => {
    expect(reporter('starting')(1).routePorts).toEqual(ports([], []));
    expect(reporter('running')(1).routePorts).toBeUndefined();
  });

  it("have the leader's time, outlast a report without them, and remember having been open", () => {
    const report = reporter('starting');
    report(1);
    const opened = report(2, { ...ports([80], [81]), changedAtMs: 99 });
    expect(opened).toMatchObject({ appliedAtMs: 1, routePorts: { open: [80], changedAtMs: 2, awaitsProxies: true } });
    expect(report(3)).toBe(opened);
    expect(report(4, ports([80], [81]))).toBe(opened);
    report(5, ports([], [80, 81]));
    expect(report(6, ports([], [80, 81])).routePorts).toMatchObject({ lost: [80], changedAtMs: 5 });
  });
});
