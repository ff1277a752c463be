import { aNode, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { namesOfTask } from './naming.ts';
import { isSameHost, isEquivalentInModel } from './task-relevance.ts';

const node = aNode({ description: { hostname: 'w1' } });
const container = { containerId: '0123456789abcdef', pid: 0 };
const task = (over: Parameters<typeof aTask>[0] = {}) =>
  aTask({ id: 't1', serviceName: 'db', slot: 2, nodeId: node.id, desiredState: 'running', ...over });

describe('the names of a task', () => {
  it.each([
    ['fixed', ['db.2', 'fixed']],
    ['member-{{.Task.Slot}}', ['db.2', 'member-2']],
    ['{{.Node.Hostname}}-{{.Service.Name}}', ['db.2', 'w1-db']],
    ['{{.Task.Name}}', ['db.2', 'db.2.t1']],
    ['{{.Service.Labels.missing}}', ['db.2']],
  ])('with host name %s are %j', (hostname, names) => {
    const assigned = task({ spec: { container: { hostname } }, status: { state: 'assigned' } });
    expect(namesOfTask(assigned, node).names).toEqual(names);
  });

  it('include the host name that it keeps for its volume', () => {
    expect(namesOfTask(task({ hostname: 'db-2', status: { state: 'assigned' } }), node).names).toEqual([
      'db.2',
      'db-2',
    ]);
  });

  it('include the short id, and the task counts as started, before it is healthy', () => {
    const ready = task({ status: { state: 'ready', container } });
    const starting = task({ status: { state: 'starting', container } });
    expect(namesOfTask(ready, node)).toEqual({ serviceId: ready.serviceId, names: ['db.2'] });
    expect(namesOfTask(starting, node)).toMatchObject({ names: ['db.2', '0123456789ab'], started: true });
    expect(isEquivalentInModel(ready, starting)).toBe(false);
  });

  it('do not count it as started when its node is down', () => {
    const starting = task({ status: { state: 'starting', container } });
    expect(namesOfTask(starting, aNode({ status: { state: 'down' } })).started).toBeUndefined();
  });

  it("are computed again when the node's host name changes", () => {
    expect(isSameHost(node, aNode({ description: { hostname: 'w2' } }))).toBe(false);
  });
});
