import type { DependencyCondition, Service, Task } from '@skep/contracts';
import { aCluster, aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { summarise } from '../../testing/plan-summary.ts';
import { computeService } from '../compute-service.ts';

const NOW = 1_000_000;
const WEB = anId('web');
const DB = anId('db');

interface Situation {
  readonly condition?: DependencyCondition;
  /** Undefined: there is no such service. */
  readonly db?: DeepPartial<Service> | undefined;
  readonly dbTasks?: readonly DeepPartial<Task>[];
  readonly web?: DeepPartial<Service>;
  readonly webTasks?: readonly DeepPartial<Task>[];
}

function storeOf({ condition = 'healthy', db, dbTasks = [], web = {}, webTasks = [] }: Situation): Store {
  const store = new Store();
  let index = 0;
  const create = (action: StoreAction): void => {
    index += 1;
    store.apply(index, { preconditions: [], actions: [action], atMs: NOW - 50_000 + index });
  };
  const { spec, ...rest } = web;
  const dependsOn = { services: [{ service: 'db', condition }] };
  create({ action: 'create', kind: 'cluster', object: aCluster() });
  create({ action: 'create', kind: 'node', object: aNode({ id: anId('n1') }) });
  create({ action: 'create', kind: 'service', object: aService({ id: WEB, spec: { ...spec, dependsOn }, ...rest }) });
  if (db !== undefined) {
    const object = aService({ id: DB, ...db, spec: { annotations: { name: 'db' }, ...db.spec } });
    create({ action: 'create', kind: 'service', object });
  }
  dbTasks.forEach((task, at) => {
    const object = aTask({ id: anId(`d${at + 1}`), serviceId: DB, nodeId: anId('n1'), slot: at + 1, ...task });
    create({ action: 'create', kind: 'task', object });
  });
  webTasks.forEach((task, at) => {
    const object = aTask({ id: anId(`w${at + 1}`), serviceId: WEB, nodeId: anId('n1'), ...task });
    create({ action: 'create', kind: 'task', object });
  });
  return store;
}

function planOf(context: Situation) {
  let count = 0;
  return computeService(storeOf(context), WEB, NOW, () => anId(`made${(count += 1)}`));
}

/** The hold reason of web's first task. Undefined if it may start. */
function holdOf(context: Situation): string | undefined {
  const [action] = planOf(context).changes[0]?.actions ?? [];
  if (action?.action !== 'create' || action.kind !== 'task') throw new Error('a task must be made');
  expect(action.object.desiredState).toBe(action.object.holdReason === undefined ? 'running' : 'ready');
  return action.object.holdReason;
}

const running = { status: { state: 'running' } } as const;
const updating = { updateStatus: { state: 'updating', startedAtMs: 1, message: '' } } as const;

describe('the first task of a service that depends on another', () => {
  it.each<{ name: string; context: Situation; want?: string }>([
    { name: 'waits for one that is not there', context: {}, want: 'waiting for service db, which does not exist' },
    { name: 'waits for one without tasks', context: { db: {} }, want: 'waiting for service db to be healthy' },
    {
      name: 'waits while it starts',
      context: { db: {}, dbTasks: [{ status: { state: 'starting' } }] },
      want: 'waiting for service db to be healthy',
    },
    { name: 'starts once it is healthy', context: { db: {}, dbTasks: [running] } },
    {
      name: 'starts while it is starting if the condition is started',
      context: { condition: 'started', db: {}, dbTasks: [{ status: { state: 'starting' } }] },
    },
    {
      name: 'waits while it is updated',
      context: { db: updating, dbTasks: [running] },
      want: 'waiting for service db to be healthy',
    },
    {
      name: 'waits while its update is paused, though a task of the new spec runs for a moment',
      context: { db: { updateStatus: { ...updating.updateStatus, state: 'paused' } }, dbTasks: [running] },
      want: 'waiting for service db to be healthy, whose update is paused',
    },
    {
      name: 'waits while its canaries await promotion',
      context: {
        condition: 'started',
        db: { updateStatus: { ...updating.updateStatus, state: 'canary' } },
        dbTasks: [running],
      },
      want: 'waiting for service db to start, whose update is waiting for promotion',
    },
    {
      name: 'waits while only its previous spec runs',
      context: { db: { specVersion: 2, spec: { task: { container: { image: 'db:2' } } } }, dbTasks: [running] },
      want: 'waiting for service db to be healthy',
    },
    {
      name: 'waits for all of its tasks to complete',
      context: {
        condition: 'completed',
        db: { spec: { mode: { kind: 'replicated', replicas: 2 } } },
        dbTasks: [{ status: { state: 'complete' } }, running],
      },
      want: 'waiting for service db to complete',
    },
    {
      name: 'starts once all of its tasks have completed',
      context: {
        condition: 'completed',
        db: { spec: { mode: { kind: 'replicated', replicas: 2 } } },
        dbTasks: [{ status: { state: 'complete' } }, { status: { state: 'complete' } }],
      },
    },
    {
      name: 'waits when the last attempt has failed',
      context: {
        condition: 'completed',
        db: {},
        dbTasks: [{ status: { state: 'complete' } }, { slot: 1, status: { state: 'failed' } }],
      },
      want: 'waiting for service db to complete',
    },
    {
      name: 'starts once a job has succeeded',
      context: {
        condition: 'completed',
        db: {
          spec: { mode: { kind: 'replicated-job' } },
          jobStatus: {
            iteration: 1,
            runs: [
              {
                iteration: 1,
                cause: 'spec',
                specVersion: 1,
                startedAtMs: 1,
                endedAtMs: 2,
                state: 'succeeded',
                message: '',
                completedTasks: 1,
                desiredTasks: 1,
              },
            ],
          },
        },
      },
    },
  ])('$name', ({ context, want }) => {
    expect(holdOf(context)).toBe(want === undefined ? undefined : `dependency: ${want}`);
  });
});

describe('a task that waits for another service', () => {
  const held: DeepPartial<Task> = {
    desiredState: 'ready',
    status: { state: 'ready' },
    holdReason: 'dependency: waiting for service db, which does not exist',
  };

  it('updates its hold reason, then starts and clears it when the dependency is met', () => {
    expect(planOf({ webTasks: [held] }).changes).toEqual([]);
    expect(planOf({ db: {}, webTasks: [held] }).changes).toMatchObject([
      {
        actions: [
          { object: { desiredState: 'ready', holdReason: 'dependency: waiting for service db to be healthy' } },
        ],
      },
    ]);
    const [action] = planOf({ db: {}, dbTasks: [running], webTasks: [held] }).changes[0]?.actions ?? [];
    expect(action).toMatchObject({ object: { desiredState: 'running' } });
    expect(action).not.toHaveProperty('object.holdReason');
  });

  it('keeps waiting when it is replaced on another node', () => {
    const store = storeOf({ db: {}, webTasks: [{ ...held, nodeId: 'gone' }] });
    const plan = computeService(store, WEB, NOW, () => anId('made'));
    expect(summarise(plan)).toEqual(['w1: shutdown', 'slot 1: create ready']);
    expect(plan.changes[0]?.actions[1]).toMatchObject({
      object: { holdReason: 'dependency: waiting for service db to be healthy' },
    });
  });

  it('does not wait once its service has started, so scaling up is not blocked', () => {
    const web = { spec: { mode: { kind: 'replicated', replicas: 3 } } } as const;
    const plan = planOf({ db: updating, dbTasks: [running], web, webTasks: [running, { ...held, slot: 2 }] });
    expect(summarise(plan)).toEqual(['w2: running', 'slot 3: create running']);
  });

  it('does not wait if it is a restart', () => {
    const failed = { status: { state: 'failed', timestampMs: NOW - 9_000 } } as const;
    expect(summarise(planOf({ webTasks: [failed] }))).toEqual(['w1: shutdown', 'slot 1: create running']);
  });
});

describe('an update of a service that depends on another', () => {
  const web = { specVersion: 2, spec: { task: { forceUpdate: 1 } } } as const;
  const stages = (message: string, holdReason?: string) =>
    ({ ...web, updateStatus: { state: 'updating', startedAtMs: NOW - 1_000, message, holdReason } }) as const;
  const messageOf = (context: Situation): unknown => {
    const [action] = planOf(context).changes[0]?.actions ?? [];
    return action?.action === 'update' && action.kind === 'service' ? action.object.updateStatus?.message : undefined;
  };

  it('reports what it waits for, and replaces no tasks meanwhile', () => {
    const waits = 'dependency: waiting for service db to be healthy';
    expect(messageOf({ db: {}, web, webTasks: [running] })).toBe(waits);
    expect(planOf({ db: {}, web: stages(waits, waits), webTasks: [running] }).changes).toEqual([]);
    expect(messageOf({ db: {}, web: stages('update in progress'), webTasks: [running] })).toBe(waits);
  });

  it('continues once the dependency is met', () => {
    const hold = 'dependency: waiting for service db to be healthy';
    const waits = stages(hold, hold);
    expect(messageOf({ db: {}, dbTasks: [running], web: waits, webTasks: [running] })).toBe('update in progress');
    const plan = planOf({ db: {}, dbTasks: [running], web: stages('update in progress'), webTasks: [running] });
    expect(summarise(plan)).toEqual(['w1: shutdown', 'slot 1: create ready']);
  });

  it('does not wait if it is a rollback', () => {
    const back = {
      ...web,
      updateStatus: { state: 'rollback-started', startedAtMs: NOW - 1_000, message: '' },
    } as const;
    expect(summarise(planOf({ web: back, webTasks: [running] }))).toEqual(['w1: shutdown', 'slot 1: create ready']);
  });
});
