import { OPERATION_LABEL } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';

type Spec = NonNullable<NonNullable<Given['service']>['spec']>;

const ONE = { kind: 'replicated', replicas: 1 } as const;

function actionsFor(spec: Spec, task: GivenTask, nodes: Given['nodes'] = { n1: {}, n2: {} }) {
  const service = { spec: { mode: ONE, ...spec } };
  return planFor({ service, nodes, tasks: { a: { on: 'n1', spec: spec.task ?? {}, ...task } } });
}

function tasksIn(plan: ReturnType<typeof planFor>) {
  return plan.changes.flatMap(({ actions }) =>
    actions.flatMap((action) => (action.action !== 'remove' && action.kind === 'task' ? [action.object] : [])),
  );
}

describe('a slot whose restart attempts are used up', () => {
  const limited = { task: { restart: { maxAttempts: 2, delayMs: 1_000 } } };
  const restarts = { count: 2, inARow: 2 };

  it('stays empty after a failure, and its last task says why', () => {
    const plan = actionsFor(limited, { restarts, status: { state: 'failed', timestampMs: NOW } });
    expect(summarise(plan)).toEqual(['a: shutdown']);
    expect(tasksIn(plan)[0]?.holdReason).toMatch(/^max-attempts: .* 2 times.*service update --force/);
  });

  it('is refilled after a node reboot, which does not count as an attempt or cause backoff', () => {
    const plan = actionsFor(limited, { restarts, status: { state: 'failed', timestampMs: NOW, causedByNode: true } });
    expect(summarise(plan)).toEqual(['a: shutdown', 'slot 1: create ready in 1000']);
    expect(tasksIn(plan)[1]?.restarts).toEqual(restarts);
  });
});

describe('a service that is never restarted', () => {
  const once = { task: { restart: { condition: 'none' } } } as const;

  it('is not started a second time after an engine restart', () => {
    expect(summarise(actionsFor(once, { status: { state: 'failed', causedByNode: true } }))).toEqual(['a: shutdown']);
  });

  it.each([
    ['a server', { onNodeDown: { action: 'replace' } }, ['a: shutdown', 'slot 1: create running']],
    ["a restore's copy", { annotations: { labels: { [OPERATION_LABEL]: 'op' } } }, ['a: shutdown']],
  ])('comes back from a stop through its engine only as a server: %s', (_, spec, want) => {
    const status = { state: 'failed', causedByNode: true, container: { exitCode: 0 } };
    const service = { spec: { mode: ONE, ...once, ...spec } };
    const tasks = { a: { on: 'n1', spec: once.task, status } };
    expect(summarise(planFor({ service, nodes: { n1: {} }, tasks }))).toEqual(want);
  });

  it('gets a new task when its node gave up the last one before it ran', () => {
    const plan = actionsFor(once, { status: { state: 'rejected', causedByNode: true } });
    expect(summarise(plan)).toEqual(['a: shutdown', 'slot 1: create running']);
  });
});

describe('a planned stop', () => {
  it.each<[string, 'worker' | 'machine', Spec, string[]]>([
    ['of the worker leaves its tasks', 'worker', {}, []],
    ['of the machine moves them', 'machine', {}, ['a: shutdown', 'slot 1: create ready']],
    ['of the machine leaves those that wait for their node', 'machine', { onNodeDown: { action: 'keep' } }, []],
  ])('%s', (_name, plannedStop, spec, want) => {
    expect(summarise(actionsFor(spec, {}, { n1: { description: { plannedStop } }, n2: {} }))).toEqual(want);
  });

  it('of the machine stops the task of a global service, and creates no replacement there', () => {
    const nodes = { n1: { description: { plannedStop: 'machine' } } } as const;
    expect(summarise(actionsFor({ mode: { kind: 'global' } }, { slot: 0 }, nodes))).toEqual(['a: shutdown']);
  });
});
