import { type ChildProcess, spawn } from 'node:child_process';
import { type ClusterNode, eventually, releasedProgram } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-logs', { managers: 3, workers: 2 });
const followers: ChildProcess[] = [];

afterEach(() => {
  for (const child of followers.splice(0)) child.kill('SIGKILL');
});

/** The pause keeps the two outputs in order, which reach the engine over a pipe each. */
const COUNT =
  'i=0; while [ $i -lt 20 ]; do echo line $i; i=$((i+1)); done; sleep 0.5; echo trouble >&2; exec sleep 1000';
const TICK = 'i=0; while true; do echo tick $i; i=$((i+1)); sleep 0.1; done';

/** A service of a shell script, whose tasks all run. */
async function create(name: string, replicas: number, script: string): Promise<void> {
  const flags = ['--detach', '--name', name, '--replicas', String(replicas), '--stop-grace-period', '1s'];
  await fixture.cluster.mustSwarmctl(['service', 'create', ...flags, 'skep/web:1', 'sh', '-c', script]);
  await fixture.running(name, replicas);
}

async function remove(name: string): Promise<void> {
  await fixture.cluster.mustSwarmctl(['service', 'rm', name]);
}

function linesOf(text: string): string[] {
  return text.split('\n').filter((line) => line !== '');
}

/** `swarmctl service logs -f`, as it goes on. */
function follow(
  manager: ClusterNode,
  args: readonly string[],
): { out: string; err: string; code: number | null | undefined } {
  const state: ReturnType<typeof follow> = { out: '', err: '', code: undefined };
  const child = spawn(releasedProgram('swarmctl'), ['service', 'logs', '--follow', ...args], {
    env: { SKEP_HOST: `unix://${manager.socketPath}` },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  followers.push(child);
  child.stdout.on('data', (chunk: Buffer) => (state.out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (state.err += chunk.toString()));
  child.once('close', (code) => (state.code = code));
  return state;
}

describe('service logs', () => {
  it('shows what the tasks on two nodes have printed, from any manager', async () => {
    await create('counted', 2, COUNT);
    const tasks = await fixture.running('counted', 2);
    const names = await Promise.all(
      tasks.map(
        async (task) => `counted.${task.slot}.${task.id.slice(0, 12)}@${(await fixture.workerOf(task)).name}    | `,
      ),
    );
    expect(new Set(tasks.map((task) => task.nodeId)).size).toBe(2);
    const wanted = Array.from({ length: 20 }, (_, index) => `line ${index}`);
    for (const manager of fixture.cluster.managers) {
      const { code, stdout, stderr } = await eventually(
        async () => {
          const result = await fixture.cluster.swarmctl(['service', 'logs', 'counted'], manager);
          expect(linesOf(result.stderr)).toHaveLength(2);
          return result;
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the last lines are printed' },
      );
      expect(code).toBe(0);
      for (const name of names) {
        const own = linesOf(stdout).filter((line) => line.startsWith(name));
        expect(own.map((line) => line.slice(name.length))).toEqual(wanted);
        expect(stderr).toContain(`${name}trouble\n`);
      }
      expect(linesOf(stdout)).toHaveLength(40);
    }
  });

  it('shows the last lines, those of a time, of one task, with times, without names', async () => {
    const [task] = await fixture.running('counted', 2);
    const logs = (...args: string[]): Promise<string> => fixture.cluster.mustSwarmctl(['service', 'logs', ...args]);
    // The line on the error output is one of the last three. Each node sends its lines as it has them.
    const lastOfBoth = linesOf(await logs('--tail', '3', '--raw', 'counted')).sort();
    expect(lastOfBoth).toEqual(['line 18', 'line 18', 'line 19', 'line 19']);
    expect(linesOf(await logs('--raw', '-n', '2', task?.id ?? ''))).toEqual(['line 19']);
    expect(linesOf(await logs('--since', '1h', '--raw', 'counted'))).toHaveLength(40);
    expect(await logs('--since', '2100-01-01', 'counted')).toBe('');
    for (const line of linesOf(await logs('-t', '--no-task-ids', '--tail', '5', 'counted'))) {
      expect(line).toMatch(/^\d{4}-\d\d-\d\dT[\d:.]+Z counted\.[12]@w[12] {4}\| line \d+$/);
    }
    expect((await fixture.cluster.swarmctl(['service', 'logs', 'nothing'])).stderr).toContain('No service or task');
    await remove('counted');
  });

  it.each([
    {
      name: 'piped',
      flags: ['--log-driver', 'json-file', '--log-opt', 'labels=tier'],
      end: '\n',
      shown: 'tier=front ',
    },
    {
      name: 'terminal',
      flags: ['--log-driver', 'json-file', '--log-opt', 'labels=tier', '--tty'],
      end: '\r\n',
      shown: 'tier=front ',
    },
    { name: 'local', flags: ['--log-driver', 'local', '--tty'], end: '\r\n', shown: '' },
  ])('shows a line of 1.2 MB unchanged, and details on request: $name', async ({ name, flags, end, shown }) => {
    const script = String.raw`head -c 1200000 /dev/zero | tr '\0' x; printf '\n\033[1mlast'`;
    const details = ['--container-label', 'tier=front'];
    const args = ['--detach', '--name', name, '--restart-condition', 'none', ...details, ...flags];
    await fixture.cluster.mustSwarmctl(['service', 'create', ...args, 'skep/web:1', 'sh', '-c', script]);
    await eventually(async () => expect((await fixture.tasks(name))[0]?.status.state).toBe('complete'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the task ends',
    });
    const logs = async (...more: string[]) =>
      (await fixture.cluster.mustSwarmctl(['service', 'logs', '--raw', ...more, name])).replace(
        /x+/g,
        (run) => `<${run.length}>`,
      );
    expect(await logs()).toBe(`<1200000>${end}\u001b[1mlast`);
    expect((await logs('--details')).trimEnd()).toBe(`${shown}<1200000>${end}${shown}\u001b[1mlast`);
    await remove(name);
  });

  it('shows what tasks printed that have ended', async () => {
    const flags = ['--detach', '--name', 'ended', '--restart-condition', 'none'];
    await fixture.cluster.mustSwarmctl(['service', 'create', ...flags, 'skep/web:1', 'sh', '-c', 'echo that was all']);
    await eventually(async () => expect((await fixture.tasks('ended'))[0]?.status.state).toBe('complete'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the task ends',
    });
    expect(await fixture.cluster.mustSwarmctl(['service', 'logs', '--raw', 'ended'])).toBe('that was all\n');
    await remove('ended');
  });
});

describe('service logs --follow', () => {
  it('goes on, with tasks that start later from their beginning, until the service is gone', async () => {
    await create('ticking', 1, TICK);
    const [manager] = await fixture.followers();
    if (manager === undefined) throw new Error('no follower');
    const following = follow(manager, ['--tail', '1', '--no-task-ids', 'ticking']);
    await eventually(() => expect(linesOf(following.out).length).toBeGreaterThan(10), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'ten lines',
    });
    await fixture.cluster.mustSwarmctl(['service', 'scale', '--detach', 'ticking=2']);
    await eventually(() => expect(following.out).toMatch(/ticking\.2@w[12] +\| tick 20$/m), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'lines of the second task',
    });
    for (const slot of [1, 2]) {
      const numbers = linesOf(following.out)
        .filter((line) => line.startsWith(`ticking.${slot}@`))
        .map((line) => Number(/tick (\d+)$/.exec(line)?.[1]));
      // Nothing twice and nothing left out; of the second task from its first line on.
      const first = slot === 2 ? 0 : (numbers[0] ?? 0);
      expect(numbers).toEqual(numbers.map((_, index) => first + index));
    }
    await remove('ticking');
    await eventually(() => expect(following.code).toBe(0), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'it ends' });
    expect(following.err).toBe('');
  });

  it('has a worker that was restarted go on where its lines ended', async () => {
    await create('resumed', 1, TICK);
    const [task] = await fixture.running('resumed', 1);
    if (task === undefined) throw new Error('no task');
    const worker = await fixture.workerOf(task);
    const following = follow(await fixture.leader(), ['--raw', 'resumed']);
    await eventually(() => expect(linesOf(following.out).length).toBeGreaterThan(5), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'five lines',
    });
    await worker.kill();
    await worker.start();
    const before = linesOf(following.out).length;
    await eventually(() => expect(linesOf(following.out).length).toBeGreaterThan(before + 20), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'lines after the restart',
    });
    const seen = linesOf(following.out).slice(0, before + 20);
    expect(seen).toEqual(seen.map((_, index) => `tick ${index}`));
    await remove('resumed');
  });

  it('ends with a sentence when the leader is lost', async () => {
    await create('orphaned', 1, TICK);
    const [other] = await fixture.followers();
    if (other === undefined) throw new Error('no follower');
    const following = follow(other, ['--raw', 'orphaned']);
    await eventually(() => expect(following.out).toContain('tick 5'), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'lines' });
    const leader = await fixture.leader();
    await leader.kill();
    await eventually(() => expect(following.code).toBe(1), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'it ends' });
    expect(following.err).toMatch(/leader.*\. Try again\.\n$/);
    const again = follow(other, ['--raw', 'orphaned']);
    await eventually(() => expect(again.out).toContain('tick 5'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'lines again',
    });
    await leader.start();
    // The socket of the process that was killed is still there, so that it is there says nothing.
    await eventually(() => fixture.status(leader), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the manager is back' });
    await remove('orphaned');
  });
});

describe('service logs of a node that is down', () => {
  it('shows what the others have, and says which node is missing', async () => {
    await create('halved', 2, COUNT);
    const worker = fixture.cluster.node('w2');
    await worker.kill();
    await eventually(
      async () => {
        const node = (await fixture.nodes()).find((candidate) => candidate.description?.hostname === 'w2');
        expect(node?.status.state).toBe('down');
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the node is down' },
    );
    const { code, stdout, stderr } = await fixture.cluster.swarmctl(['service', 'logs', 'halved']);
    expect(code).toBe(0);
    expect(stderr).toContain('warning: node w2 is down\n');
    expect(linesOf(stdout).length).toBeGreaterThanOrEqual(20);
    expect(stdout).toMatch(/@w1 {4}\| line 19$/m);
    expect(stdout).not.toContain('@w2');
    await worker.start();
    await remove('halved');
  });
});
