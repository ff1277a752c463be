import { aNode, aService, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { hostnameOfCopy } from './scratch-hostname.ts';

it.each([
  ['', [1, 2], 'kept-2'],
  ['', [], 'db-2'],
  ['fixed', [], 'fixed'],
  ['{{.Service.Name}}.{{.Task.Slot}}', [1, 2], 'db.2'],
])('names the copy of a service with hostname %j and tasks in slots %j as %s', (hostname, slots, expected) => {
  const mounts = [{ type: 'volume', source: 'data{{.Task.Slot}}', target: '/data', readOnly: false }];
  const service = aService({ spec: { annotations: { name: 'db' }, task: { container: { hostname, mounts } } } });
  const node = aNode({ description: { hostname: 'w1' } });
  const own = { serviceId: service.id, serviceName: 'db', spec: service.spec.task, status: { runningSinceMs: 1 } };
  const view = Store.of(1, [
    { kind: 'node', object: node },
    { kind: 'service', object: service },
    ...slots.map((slot) => ({
      kind: 'task',
      object: aTask({ ...own, id: `t${slot}`, slot, hostname: `kept-${slot}` }),
    })),
  ]);
  expect(hostnameOfCopy(view, service, { volumes: ['data2'], targetNodeId: node.id })).toBe(expected);
});
