import type { Service, Task } from '@skep/contracts';
import { anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { isStepOfFirstStart } from './first-start.ts';

interface Case {
  readonly name: string;
  readonly before?: DeepPartial<Task>;
  readonly after: DeepPartial<Task>;
  readonly service?: DeepPartial<Service>;
  readonly want: boolean;
}

const running = { desiredState: 'running', status: { state: 'running' } } as const;
const updating = { state: 'updating', startedAtMs: 1, message: '' } as const;

it.each<Case>([
  { name: 'a first task runs', before: { desiredState: 'running' }, after: running, want: true },
  { name: 'a first task is created', after: { desiredState: 'running' }, want: true },
  { name: 'a task is created that waits', after: { desiredState: 'ready' }, want: false },
  {
    name: 'a prepared task is promoted',
    before: { desiredState: 'ready' },
    after: { desiredState: 'running' },
    want: false,
  },
  { name: 'a task ends', before: running, after: { ...running, status: { state: 'failed' } }, want: false },
  { name: 'a task is told to stop', before: running, after: { ...running, desiredState: 'shutdown' }, want: false },
  {
    name: 'a successor runs',
    before: { desiredState: 'running', replacesTaskId: anId('old') },
    after: { ...running, replacesTaskId: anId('old') },
    want: false,
  },
  {
    name: 'a task runs while its service is updated',
    before: { desiredState: 'running' },
    after: running,
    service: { updateStatus: updating },
    want: false,
  },
])('$name: $want', ({ before, after, service, want }) => {
  const store = new Store();
  const id = anId('task');
  const serviceId = anId('web');
  const atMs = 1;
  const objectOf = (task: DeepPartial<Task>): Task => aTask({ id, serviceId, ...task });
  store.apply(1, {
    preconditions: [],
    actions: [{ action: 'create', kind: 'service', object: aService({ id: serviceId, ...service }) }],
    atMs,
  });
  const object = objectOf(before ?? after);
  const created = store.apply(2, { preconditions: [], actions: [{ action: 'create', kind: 'task', object }], atMs });
  const last =
    before === undefined
      ? created
      : store.apply(3, {
          preconditions: [],
          actions: [{ action: 'update', kind: 'task', object: objectOf(after) }],
          atMs,
        });
  if (last.kind !== 'applied') throw new Error(JSON.stringify(last));
  expect(last.commit.events.map((event) => isStepOfFirstStart(event, store))).toEqual([want]);
});
