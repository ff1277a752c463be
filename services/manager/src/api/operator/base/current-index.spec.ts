import { aNode, aTask, anId } from '@skep/objects/testing';
import { HISTORY_EVENTS_MAX } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { controlFixture } from '../../../../testing/control-fixture.ts';
import { CurrentIndex } from './current-index.ts';

const nodeId = anId('busy');

function fixture() {
  const { store, clock } = controlFixture();
  store.seed({ action: 'create', kind: 'node', object: aNode({ id: nodeId }) });
  let made = 0;
  const addTasks = (count: number) => {
    for (let left = count; left > 0; left -= 1) {
      made += 1;
      const object = aTask({ id: anId(`t${made}x`), nodeId, desiredState: 'running', status: { state: 'running' } });
      store.seed({ action: 'create', kind: 'task', object });
    }
  };
  return { store, clock, addTasks, current: new CurrentIndex({ store, clock }) };
}

describe('the placement index for requests', () => {
  it('follows changes instead of being built again', async () => {
    const { store, addTasks, current } = fixture();
    await current.prepare();
    const first = current.at(store.view);
    addTasks(3);
    await current.prepare();
    addTasks(1);
    expect(current.at(store.view)).toBe(first);
    expect(first.candidate(nodeId)?.usage.taskCount).toBe(4);
  });

  it('is built again, in slices, after more changes than the store remembers', async () => {
    const { store, clock, addTasks, current } = fixture();
    await current.prepare();
    addTasks(HISTORY_EVENTS_MAX + 1);
    expect(() => current.at(store.view)).toThrow('too busy');
    clock.monotonicMs = () => (clock.nowMs += 20);
    setImmediate(() => addTasks(1));
    await current.prepare();
    expect(current.at(store.view).candidate(nodeId)?.usage.taskCount).toBe(HISTORY_EVENTS_MAX + 2);
  });
});
