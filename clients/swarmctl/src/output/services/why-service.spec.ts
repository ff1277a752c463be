import { anId, aNode, aService, aTask } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';
import { nodeRows } from '../cluster/node-rows.ts';
import { lastFailureOf, silentRuns } from './why-service.ts';

const full = { kind: 'disk full', message: 'The disk is full.', blocksTasks: true };
const network = { kind: 'network fault', message: 'No network "a".', blocksTasks: false };

describe('why SERVICE', () => {
  let manager: FakeManager;
  beforeEach(async () => {
    manager = await FakeManager.start();
  });
  afterEach(() => manager.stop());
  const swarmctl = (...args: string[]) => runCommandLine(args, { environment: { SKEP_HOST: manager.address } });

  it('mentions 5xx answers, escapes their paths, and names the revision of an older crash', async () => {
    const serviceId = (await swarmctl('service', 'create', '-dq', '--name', 'web', 'shop:6')).out.trim();
    manager.services.set(serviceId, {
      ...manager.services.get(serviceId),
      specVersion: 3,
      failingRoutes: { names: ['shop.test'], sinceAtMs: 0, requestCount: 177, failedCount: 170, precededBy: '' },
      updateStatus: { state: 'paused', startedAtMs: 0, message: 'paused', failedPaths: { items: ['/\u001b[2J'] } },
    });
    const task = aTask({ serviceId, desiredState: 'shutdown', status: { state: 'failed', error: 'exit' } });
    manager.tasks.splice(0, Infinity, task);
    const answer = {
      task,
      summary: '',
      nodeCount: 1,
      reasons: [],
      nodes: [],
      strategy: 'spread',
      revision: 4,
    } as const;
    manager.operations = { explainTask: async () => answer };
    const { out } = await swarmctl('why', 'web');
    expect(out).toContain('web mostly answers 5xx on shop.test. 170 of 177 requests failed');
    expect(out).toContain('Failed paths: "/\\u001b[2J"');
    expect(out).toContain('Last failure: web.1 (revision 4, not the current one), ');
  });

  it('counts kills for lack of memory, with the remedy', async () => {
    const serviceId = (await swarmctl('service', 'create', '-dq', '--name', 'web', 'shop:6')).out.trim();
    const spec = { resources: { limits: { memoryBytes: 2 ** 24, nanoCpus: 0, pids: 0 } } };
    const status = { state: 'running', memoryKills: { count: 7, timesMs: [1] } };
    manager.tasks.splice(0, Infinity, aTask({ serviceId, spec, status }));
    expect((await swarmctl('why', 'web')).out).toMatch(
      /Out of memory, last .* ago: .* 7 processes .* Raise the memory limit/,
    );
  });

  it('says what tasks wait for, what failed last, and what is wrong with their nodes', async () => {
    const serviceId = (await swarmctl('service', 'create', '-dq', '--name', 'web', 'nginx')).out.trim();
    const node = aNode({ id: anId('sick'), description: { hostname: 'w7', faults: { items: [network] } } });
    const own = { serviceId, nodeId: node.id, slot: 7 };
    const task = aTask({ ...own, id: anId('t1'), status: { state: 'preparing', error: 'no network' } });
    const status = { state: 'failed', error: 'task: non-zero exit (3)' } as const;
    manager.nodes.push(node);
    manager.tasks.splice(0, Infinity, task, aTask({ ...own, id: anId('t0'), desiredState: 'shutdown', status }));
    const answer = { task, summary: 'it is on w7', nodeCount: 1, reasons: [], nodes: [], strategy: 'spread' } as const;
    manager.operations = { explainTask: async () => answer };
    const { code, out } = await swarmctl('why', 'web');
    expect(code).toBe(0);
    expect(out).toMatch(/^web: \d of 1 tasks running\.\nweb\.7 \(preparing\): It is on w7\.\n/);
    expect(out).toMatch(/ {2}Error: no network\nLast failure: web\.7, .*exit \(3\)\nNode w7: No network "a"\.\n$/);
    const json: unknown = JSON.parse((await swarmctl('why', 'web', '--format', 'json')).out);
    expect(json).toMatchObject({ name: 'web', waitingCount: 1, faults: [{ ...network, hostname: 'w7' }] });
    expect((await swarmctl('why', task.id)).out).toContain('Error: no network\nNode w7: No network "a".\n');
  });

  it('names the nodes that refuse a task, and shows the log of the last failure', async () => {
    const serviceId = (await swarmctl('service', 'create', '-dq', '--name', 'web', 'nginx')).out.trim();
    const task = aTask({ serviceId, id: anId('t1'), nodeId: '', status: { state: 'pending' } });
    const status = { state: 'failed', error: 'exit 3', container: { containerId: 'c' } };
    manager.tasks = [task, aTask({ serviceId, id: anId('t0'), desiredState: 'shutdown', status })];
    manager.nodes.push(aNode({ id: anId('small'), description: { hostname: 'w7' } }));
    const reasons = [{ code: 'memory', nodeCount: 3, text: 'too little memory', nodeIds: [anId('small')] }];
    const answer = {
      task,
      summary: 'no suitable node (3 nodes)',
      nodeCount: 3,
      reasons,
      nodes: [],
      strategy: 'spread',
    };
    manager.operations = { explainTask: async () => answer };
    const line = { serviceId, taskId: '', nodeId: '', timestampMs: 1, stream: 'stderr', data: Buffer.from('boom\n') };
    manager.logResponses = [{ lines: [line], warning: '' }];
    const { out } = await swarmctl('why', 'web');
    expect(out).toContain('(3 nodes).\n  w7 and 2 more: too little memory\n');
    expect(out).toMatch(/exit 3\nLast log lines of web\.1:\n {2}\| boom\n$/);
    expect(manager.logRequests).toMatchObject([{ tasks: [anId('t0')], tail: 10 }]);
  });

  it('says which slots have used up their attempts, until they have another task', async () => {
    const serviceId = (await swarmctl('service', 'create', '-dq', '--name', 'web', 'nginx')).out.trim();
    const holdReason = 'max-attempts: the task was restarted 2 times';
    const ended = aTask({
      id: anId('t0'),
      serviceId,
      desiredState: 'shutdown',
      status: { state: 'failed' },
      holdReason,
    });
    manager.tasks.splice(0, Infinity, ended);
    expect((await swarmctl('why', 'web')).out).toContain(`web.1 (failed): ${holdReason}.\n`);
    manager.tasks.push(aTask({ id: anId('t1'), serviceId, replacesTaskId: ended.id, status: { state: 'running' } }));
    expect((await swarmctl('why', 'web')).out).not.toContain('max-attempts');
  });
});

describe('the status of a node', () => {
  it.each([
    ['ready', [network, full], 2_000, 'Disk full'],
    ['ready', [network], 2_000, 'Ready (network fault)'],
    ['down', [full], 2_000, 'Down'],
    ['down', [], 500, 'Down (certificate expired)'],
  ] as const)('that is %s with %j and a certificate until %d is "%s"', (state, items, untilMs, expected) => {
    const description = { faults: { items: [...items] }, certificateExpiresAtMs: untilMs };
    expect(nodeRows([aNode({ status: { state }, description })], '', 1_000)[0]?.[2]).toBe(expected);
  });
});

describe('the last failure', () => {
  const service = aService({ updateStatus: { state: 'rollback-completed', completedAtMs: 20 } });
  const { task: spec } = service.spec;
  const broken = { ...spec, container: { ...spec.container, image: 'broken' } };
  const failed = (fields) => ({ ...aTask({ slot: 1, status: { state: 'failed', timestampMs: 10 } }), spec, ...fields });
  const ran = (slot) => aTask({ slot, status: { state: 'running', runningSinceMs: 15 } });

  it.each([
    ['of a rolled-back version', [failed({ spec: broken })], false],
    ['after which its slot has run', [failed(), ran(1)], false],
    ['after which only another slot has run', [failed(), ran(2)], true],
  ])('%s is shown beside waiting tasks only if it may be their cause', (_, tasks, isShown) => {
    expect(lastFailureOf(service, tasks, true)).toBe(isShown ? tasks[0] : undefined);
    expect(lastFailureOf(service, tasks, false)).toBe(tasks[0]);
  });

  it('explains a rollback that is under way', () => {
    const rolling = { ...service, updateStatus: { state: 'rollback-started' } };
    expect(lastFailureOf(rolling, [failed({ spec: broken })], true)).toBeDefined();
  });
});

it.each([
  ['down', undefined, 1],
  ['down', true, 0],
  ['ready', undefined, 0],
])('warns of an unknown outcome on a node that is %s, with a late completion of %s', (state, completedLate, count) => {
  const node = aNode({ status: { state } });
  const task = aTask({ nodeId: node.id, holdReason: 'outcome-unknown: it is not retried', completedLate });
  expect(silentRuns([task], [node])).toHaveLength(count);
});

it.each([
  ['running', true, 1],
  ['running', false, 0],
  ['complete', true, 0],
])('warns of a %s task on a down node if its service counts as completed: %s', (state, isCompleted, count) => {
  const node = aNode({ status: { state: 'down' } });
  expect(silentRuns([aTask({ nodeId: node.id, status: { state } })], [node], isCompleted)).toHaveLength(count);
});
