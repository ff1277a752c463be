import type { Task, TaskState } from '@skep/contracts';
import { aConfig, anId, aSecret, aTask } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { affectsAssignments } from './assignment-set.ts';
import { computeNodeFiles, nodeFilesMessages } from './node-files.ts';

const [SECRET, CONFIG] = [anId('secret'), anId('config')];
const reference = { name: '', target: '', uid: 0, gid: 0 };
const files = { secrets: [{ ...reference, source: SECRET }], configs: [{ ...reference, source: CONFIG }] };

function taskIn(state: TaskState, desiredState: TaskState = 'running'): Task {
  return aTask({ nodeId: anId('n1'), status: { state }, desiredState, spec: { container: { files } } });
}

function idsOn(nodeId: string, ...tasks: readonly Task[]): readonly string[] {
  const store = new Store();
  const actions: readonly StoreAction[] = [
    { action: 'create', kind: 'secret', object: aSecret() },
    { action: 'create', kind: 'secret', object: aSecret({ id: anId('x'), spec: { annotations: { name: 'x' } } }) },
    { action: 'create', kind: 'config', object: aConfig() },
    ...tasks.map((object) => ({ action: 'create', kind: 'task', object }) as const),
  ];
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  return computeNodeFiles(store, nodeId).map(({ id }) => id);
}

describe('a node', () => {
  it.each<{ name: string; task: Task; holds: boolean }>([
    { name: 'a task that is not assigned yet', task: taskIn('pending'), holds: false },
    { name: 'a task to prepare', task: taskIn('assigned', 'ready'), holds: true },
    { name: 'a task that waits to start', task: taskIn('ready', 'ready'), holds: true },
    { name: 'a task that starts', task: taskIn('starting'), holds: true },
    { name: 'a task that runs', task: taskIn('running'), holds: false },
    { name: 'a task that has failed', task: taskIn('failed'), holds: false },
    { name: 'a task that is to go before it has started', task: taskIn('preparing', 'shutdown'), holds: false },
  ])('with $name holds what it uses: $holds', ({ task, holds }) => {
    expect(idsOn(anId('n1'), task)).toEqual(holds ? [CONFIG, SECRET] : []);
    expect(idsOn(anId('n2'), task)).toEqual([]);
  });

  it('is looked at again when its task has started', () => {
    expect(affectsAssignments(taskIn('starting'), taskIn('running'))).toBe(true);
    const plain = (state: TaskState): Task => aTask({ nodeId: anId('n1'), status: { state } });
    expect(affectsAssignments(plain('starting'), plain('running'))).toBe(false);
  });
});

describe('what a node is told', () => {
  const content = (id: string, length = 4) => ({ id, data: 'A'.repeat(length) });

  it('is nothing when it holds what it should', () => {
    expect(nodeFilesMessages(new Set(), [])).toEqual([]);
    expect(nodeFilesMessages(new Set(['a']), [content('a')])).toEqual([]);
  });

  it('is what it lacks, and all that it may keep', () => {
    expect(nodeFilesMessages(new Set(['a', 'gone']), [content('a'), content('b')])).toEqual([
      { fileIds: ['a', 'b'], contents: [content('b')] },
    ]);
    expect(nodeFilesMessages(new Set(['a', 'gone']), [content('a')])).toEqual([{ fileIds: ['a'], contents: [] }]);
  });

  it('comes in messages that are not too long', () => {
    const large = 600 * 1024;
    const wanted = [
      content('a', large),
      content('b'),
      content('c', large),
      content('d', 2 * 1024 * 1024),
      content('e'),
    ];
    const told = nodeFilesMessages(new Set(), wanted).map(({ contents }) => contents.map(({ id }) => id));
    expect(told).toEqual([['a', 'b'], ['c'], ['d'], ['e']]);
  });

  it('is told when one took the place of another', () => {
    expect(nodeFilesMessages(new Set(['old']), [content('new')])).toEqual([
      { fileIds: ['new'], contents: [content('new')] },
    ]);
  });
});
