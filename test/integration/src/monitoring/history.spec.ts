import { eventually } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, DEADLINE_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-history', { managers: 3, workers: 1 });
const SCRIPT = 'trap "echo bye; exit" TERM; echo one; echo two; while true; do sleep 0.1; done';
const ONE_TASK = ['one', 'two', 'bye'];
/** Lines come in time order. Two replicas start at once, so their first lines are compared in sorted order. */
const TWO_STARTS = ['one', 'one', 'two', 'two'];
const THREE_TASKS = [...TWO_STARTS, 'bye', 'bye', ...ONE_TASK];

const swarmctl = (...args) => fixture.cluster.mustSwarmctl(args);

async function create(name, replicas) {
  await swarmctl(
    'service',
    'create',
    '-d',
    '--name',
    name,
    '--replicas',
    String(replicas),
    'skep/web:1',
    'sh',
    '-c',
    SCRIPT,
  );
  return fixture.running(name, replicas);
}

function logsBecome(args, expected, manager = fixture.cluster.managers.find(({ isRunning }) => isRunning)) {
  return eventually(
    async () => {
      const { stdout, stderr } = await fixture.cluster.swarmctl(['service', 'logs', ...args], manager);
      const lines = stdout.split('\n').slice(0, -1);
      if (lines.length > TWO_STARTS.length) lines.unshift(...lines.splice(0, TWO_STARTS.length).sort());
      expect({ lines, stderr }).toEqual({ lines: expected, stderr: '' });
    },
    { timeoutMs: 45_000, what: `the logs of ${args.join(' ')}` },
  );
}

describe('history', () => {
  it('keeps the output of tasks that were replaced, scaled down or removed, each line once', async () => {
    const tasks = await create('web', 2);
    await swarmctl('service', 'scale', '-d', 'web=1');
    const [kept] = await fixture.running('web', 1);
    const gone = tasks.find(({ id }) => id !== kept.id);
    await logsBecome(['--raw', 'web'], [...TWO_STARTS, 'bye']);
    await swarmctl('service', 'update', '--force', 'web');
    await logsBecome(['--raw', kept.id], ONE_TASK);
    await swarmctl('service', 'rm', 'web');
    await logsBecome(['--raw', 'web'], THREE_TASKS);
    await logsBecome(['--raw', '--tail', '1', '--follow', 'web'], ['bye', 'bye', 'bye']);
    await logsBecome(['--since', '2100-01-01', 'web'], []);
    await logsBecome(['-n', '1', gone.id.slice(0, 12)], [`web.${gone.slot}.${gone.id.slice(0, 12)}@w1    | bye`]);
    expect(await fixture.cluster.swarmctl(['service', 'logs', 'never-there'])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('No service or task "never-there"'),
    });
  });

  it('keeps it through a key rotation, a restart and the loss of the leader', async () => {
    await create('late', 1);
    const leader = await fixture.leader();
    const followers = await fixture.followers();
    for (const follower of followers) {
      await fixture.cluster.mustSwarmctl(['cluster', 'rotate-data-key'], follower);
      await follower.kill();
      await follower.start();
      await eventually(() => fixture.nodes(follower), { timeoutMs: 45_000, what: 'the manager is back' });
    }
    await swarmctl('service', 'rm', 'late');
    await leader.kill();
    for (const follower of followers) {
      await logsBecome(['--raw', 'web'], THREE_TASKS, follower);
      await logsBecome(['--raw', 'late'], ONE_TASK, follower);
    }
  });

  it('replays events from before the restart, with their times', async () => {
    const request = {
      kinds: ['service'],
      ids: [],
      names: ['late'],
      labels: {},
      serviceId: '',
      nodeId: '',
      sinceAtMs: 1,
    };
    const seen = [];
    const signal = AbortSignal.timeout(DEADLINE_MS);
    for await (const { events, atMs } of fixture.control(await fixture.leader()).watch(request, { signal })) {
      seen.push(...events.map(({ action }) => ({ action, atMs })));
      if (seen.at(-1)?.action === 'removed') break;
    }
    expect(seen[0].action).toBe('created');
    expect(seen.at(-1).atMs).toBeGreaterThan(seen[0].atMs);
  });
});
