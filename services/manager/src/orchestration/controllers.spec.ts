import { atOnce, mustExist } from '@skep/base';
import type { NodeState } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { aNode, aService, aTask, anId } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { createDecisions } from './controllers.ts';

const [NODE, WEB, TASK] = [anId('n1'), anId('web'), anId('task')];

/** The keys that a decision is given for what the last action brings about. */
function keysFor(decisionName: string, ...actions: readonly StoreAction[]): readonly string[] {
  const store = new Store();
  const decision = createDecisions(() => '').find(({ name }) => name === decisionName);
  let keys: readonly string[] = [];
  for (const [at, action] of actions.entries()) {
    const outcome = store.apply(at + 1, { preconditions: [], actions: [action], atMs: at });
    if (outcome.kind !== 'applied') throw new Error(JSON.stringify(outcome));
    keys = outcome.commit.events.flatMap((event) => decision?.keysOf(event, store) ?? []);
  }
  return keys;
}

describe('the keeper of orphans', () => {
  const node = (action: 'create' | 'update', state: NodeState): StoreAction => {
    return { action, kind: 'node', object: aNode({ id: NODE, status: { state } }) };
  };

  it('looks at a node that goes down or is removed, and at none that comes', () => {
    expect(keysFor('orphan-keeper', node('create', 'unknown'), node('update', 'ready'))).toEqual([]);
    expect(keysFor('orphan-keeper', node('create', 'ready'), node('update', 'down'))).toEqual([NODE]);
    expect(keysFor('orphan-keeper', node('create', 'down'), { action: 'remove', kind: 'node', id: NODE })).toEqual([
      NODE,
    ]);
  });

  it('looks at a node that is down when a task that it was to keep is to stop after all', () => {
    const task = (action: 'create' | 'update', desiredState: 'running' | 'shutdown'): StoreAction => {
      return { action, kind: 'task', object: aTask({ id: TASK, nodeId: NODE, desiredState }) };
    };
    const order = [task('create', 'running'), task('update', 'shutdown')];
    expect(keysFor('orphan-keeper', node('create', 'down'), ...order)).toEqual([NODE]);
    expect(keysFor('orphan-keeper', node('create', 'ready'), ...order)).toEqual([]);
  });

  it('begins a term with all that have left tasks behind', () => {
    const store = new Store();
    const objects: readonly StoreAction[] = [
      node('create', 'down'),
      { action: 'create', kind: 'node', object: aNode({ id: anId('n2'), status: { state: 'ready' } }) },
      { action: 'create', kind: 'service', object: aService({ id: WEB }) },
      { action: 'create', kind: 'task', object: aTask({ id: TASK, serviceId: WEB, nodeId: NODE }) },
      { action: 'create', kind: 'task', object: aTask({ id: anId('a'), serviceId: anId('gone'), nodeId: anId('n2') }) },
      { action: 'create', kind: 'task', object: aTask({ id: anId('b'), serviceId: WEB, nodeId: anId('n3') }) },
    ];
    store.apply(1, { preconditions: [], actions: objects, atMs: 1 });
    const keeper = createDecisions(() => '').find(({ name }) => name === 'orphan-keeper');
    const keys = atOnce(mustExist(keeper?.initialSync?.(store), 'the survey'));
    expect(keys.toSorted()).toEqual([NODE, anId('gone'), anId('n3')].toSorted());
  });
});

describe('the orchestrator', () => {
  const AGENT = anId('agent');

  it.each<{ from: NodeState; to: NodeState; keys: readonly string[] }>([
    { from: 'ready', to: 'unknown', keys: [AGENT] },
    { from: 'disconnected', to: 'ready', keys: [AGENT] },
    { from: 'unknown', to: 'down', keys: [WEB, AGENT] },
    { from: 'down', to: 'ready', keys: [WEB, AGENT] },
  ])('looks at the services that it matters to when a node goes from $from to $to', ({ from, to, keys }) => {
    const node = aNode({ id: NODE, status: { state: from } });
    const actions: readonly StoreAction[] = [
      { action: 'create', kind: 'service', object: aService({ id: AGENT, spec: { mode: { kind: 'global' } } }) },
      { action: 'create', kind: 'task', object: aTask({ serviceId: WEB, nodeId: NODE }) },
      { action: 'create', kind: 'node', object: node },
      { action: 'update', kind: 'node', object: { ...node, status: { ...node.status, state: to } } },
    ];
    expect(keysFor('orchestrator', ...actions)).toEqual(keys);
  });
});

describe('the scheduler', () => {
  const web = (action: 'create' | 'update', priority: number): StoreAction => {
    const placement = { ...emptyPlacement(), priority };
    return { action, kind: 'service', object: aService({ id: WEB, spec: { task: { placement } } }) };
  };

  it('looks at waiting tasks when a service comes to weigh less than it did', () => {
    expect(keysFor('scheduler', web('create', 5), web('update', 0))).toContain('waiting-tasks');
    expect(keysFor('scheduler', web('create', 0), web('update', 5))).not.toContain('waiting-tasks');
  });
});
