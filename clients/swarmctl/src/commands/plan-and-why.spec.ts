import { aCluster, anId, aTask } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type CommandOptions, type Outcome, runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

let manager: FakeManager;

beforeEach(async () => {
  manager = await FakeManager.start();
});

afterEach(async () => {
  await manager.stop();
});

function swarmctl(args: readonly string[], options: CommandOptions = {}): Promise<Outcome> {
  return runCommandLine(args, {
    ...options,
    environment: { SKEP_HOST: manager.address, ...options.environment },
  });
}

describe('plan', () => {
  const plan = {
    versionIndex: 4711,
    waitingTasks: 1,
    incomplete: false,
    networks: [],
    volumes: [],
    nodes: [],
    secrets: [],
    configs: [],
    services: [
      {
        serviceId: anId('web'),
        name: 'web',
        deed: 'update',
        fields: [{ path: 'task.container.image', before: 'nginx:1', after: 'nginx:2' }],
        fileKeys: { items: [{ path: 'image', before: 'nginx:1', after: 'nginx:2' }] },
        tasks: [
          {
            deed: 'update',
            slot: 1,
            fromNodeId: anId('node1'),
            toNodeId: anId('node1'),
            taskId: anId('t1'),
            reason: 'new image',
          },
          {
            deed: 'move',
            slot: 2,
            fromNodeId: anId('node1'),
            toNodeId: anId('node2'),
            taskId: anId('t2'),
            reason: 'drained',
          },
          { deed: 'wait', slot: 3, fromNodeId: '', toNodeId: '', taskId: '', reason: 'no suitable node' },
        ],
        taskCount: 3,
      },
    ],
  } as const;

  it('draws what would change, and ends with 1 when anything would', async () => {
    let asked: unknown;
    manager.operations = {
      planChanges: async (request) => {
        asked = request;
        return plan;
      },
    };
    const input = 'name: web\nimage: nginx:2\n';
    const { code, out, err } = await swarmctl(['plan', '-f', '-', '--drain', 'node-1', '--check-index', '4711'], {
      input,
    });
    expect({ code, err }).toEqual({ code: 1, err: '' });
    expect(out).toContain('~ service web: updated\n    ~ image: nginx:1 → nginx:2\n  ~ web.1');
    expect(out).toMatch(/\n {2}> web\.2 .* → .* moved +drained\n {2}! web\.3 +unschedulable +no suitable node\n/);
    expect(out).toContain('Tasks: 1 updated, 1 moved, 1 unschedulable (index 4711).');
    expect(asked).toMatchObject({
      checkIndex: 4711,
      changes: [{ kind: 'node-availability', reference: 'node-1', availability: 'drain' }, { kind: 'service' }],
    });
    const json = await swarmctl(['plan', '--scale', 'web=3', '--format', 'json']);
    expect(json.code).toBe(1);
    expect(JSON.parse(json.out)).toEqual(plan);
  });

  it('comes first when the cluster is to be rebalanced, which then needs a yes', async () => {
    const asked: unknown[] = [];
    manager.operations = {
      planChanges: async ({ changes }) => {
        asked.push(...changes);
        return plan;
      },
      rebalanceCluster: async () => {
        asked.push('rebalance');
        return { cluster: aCluster() };
      },
    };
    expect(await swarmctl(['cluster', 'rebalance'])).toMatchObject({
      code: 2,
      out: expect.stringContaining('> web.2') as unknown,
      err: expect.stringContaining('--yes') as unknown,
    });
    expect(asked).toEqual([{ kind: 'rebalancing' }]);
    expect(await swarmctl(['cluster', 'rebalance', '--yes'])).toMatchObject({ code: 0 });
    expect(asked.slice(1)).toEqual([{ kind: 'rebalancing' }, 'rebalance']);
    expect((await swarmctl(['plan', '--rebalance'])).code).toBe(1);
    expect(asked.at(-1)).toEqual({ kind: 'rebalancing' });
    manager.operations = { planChanges: async () => ({ ...plan, services: [] }) };
    expect(await swarmctl(['cluster', 'rebalance'])).toMatchObject({ code: 0, err: '' });
  });

  it('counts networks, volumes and nodes as changes too', async () => {
    const fields = [{ path: 'availability', before: 'active', after: 'drain' }];
    const nodes = [{ id: anId('node1'), name: 'node-1', deed: 'update', fields }] as const;
    const networks = [{ id: '', name: 'front', deed: 'create', fields: [] }] as const;
    const volumes = [{ id: '', name: 'data', deed: 'create', fields: [] }] as const;
    manager.operations = { planChanges: async () => ({ ...plan, services: [], nodes, networks, volumes }) };
    expect(await swarmctl(['plan', '--drain', 'node-1'])).toEqual({
      code: 1,
      out:
        '+ network front: created\n\n+ volume data: created\n\n~ node node-1: updated\n' +
        '    ~ availability: active → drain\n\n' +
        'Tasks: none affected (index 4711).\n',
      err: '',
    });
  });

  it('ends with 2 when it was cut off before anything would have changed', async () => {
    manager.operations = { planChanges: async () => ({ ...plan, services: [], incomplete: true }) };
    expect(await swarmctl(['plan', '--remove', 'web'])).toMatchObject({
      code: 2,
      out: '',
      err: expect.stringContaining('reached its time limit') as unknown,
    });
    expect((await swarmctl(['plan', '--remove', 'web', '--format', 'json'])).code).toBe(2);
  });

  it('ends with 0 when nothing would change, and with 2 for every failure', async () => {
    manager.operations = { planChanges: async () => ({ ...plan, services: [], waitingTasks: 0 }) };
    expect(await swarmctl(['plan', '--remove', 'web'])).toEqual({
      code: 0,
      out: 'Nothing would change (index 4711).\n',
      err: '',
    });
    expect(await swarmctl(['plan'])).toMatchObject({
      code: 2,
      out: '',
      err: expect.stringContaining('nothing to plan') as unknown,
    });
    expect(await swarmctl(['plan', '--scale', 'web'])).toMatchObject({ code: 2 });
    expect(await swarmctl(['plan', '--remove', 'web', '--check-index', 'x'])).toMatchObject({ code: 2 });
    manager.operations = {};
    expect(await swarmctl(['plan', '--remove', 'web'])).toMatchObject({ code: 2, out: '' });
  });
});

describe('why', () => {
  it('explains a task, by its id or by its place', async () => {
    const { out } = await swarmctl(['service', 'create', '-dq', '--name', 'web', 'nginx']);
    const task = aTask({ id: anId('t1'), serviceId: out.trim(), slot: 7, status: { state: 'pending' } });
    manager.tasks.push(task);
    const reasons = [{ code: 'memory', nodeCount: 1, text: 'insufficient memory', nodeIds: [anId('node1')] }];
    const node = { nodeId: anId('node1'), fits: false, code: 'memory', reason: 'insufficient memory', failures: 0 };
    const nodes = [{ ...node, affinity: 5, copies: 1, tasks: 3, reservedPermille: 125 }];
    const answer = { task, summary: 'no suitable node', nodeCount: 1, reasons, nodes, strategy: 'spread' } as const;
    manager.operations = {
      explainTask: async ({ reference }) => {
        if (reference !== task.id) throw new RpcError('not-found', `There is no task "${reference}".`);
        return answer;
      },
    };
    const byPlace = await swarmctl(['why', 'web.7']);
    expect(byPlace).toMatchObject({ code: 0, err: '' });
    expect(byPlace.out).toContain('web.7 (pending): No suitable node.\n');
    expect(byPlace.out).toMatch(/NODES +REFUSED BECAUSE +EXAMPLES\n1 +insufficient memory +/);
    expect(byPlace.out).toMatch(/ no +0 +5 +1 +3 +12\.5% +insufficient memory\n/);
    expect(JSON.parse((await swarmctl(['why', task.id, '--format', 'json'])).out)).toEqual(answer);
    expect(await swarmctl(['why', 'web.8'])).toMatchObject({ code: 1, out: '' });
  });
});
