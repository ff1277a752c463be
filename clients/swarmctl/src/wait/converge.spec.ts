import type { Task, UpdateState } from '@skep/contracts';
import { aTask } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

let manager: FakeManager;
const run = (line: string, input = '') =>
  runCommandLine(line.split(' '), { input, environment: { SKEP_HOST: manager.address } });

beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

/** By the captured terminal's clock, these tasks have only just started. */
const justStarted = () => ({ status: { state: 'running', timestampMs: 61_000, appliedAtMs: 61_000 } }) as const;
const failed = (task: Task): Task => ({ ...task, status: { ...task.status, state: 'failed', error: 'exit 1' } });

function setUpdate(state: UpdateState): void {
  const service = manager.service('web');
  manager.services.set(service.id, { ...service, updateStatus: { state, startedAtMs: 5, message: '' } });
}

/** Runs a command, and calls `act` once when its progress shows `text`. */
function runAndAct(line: string, text: string, act: () => void) {
  let hasActed = false;
  return runCommandLine(line.split(' '), {
    environment: { SKEP_HOST: manager.address },
    onOutput: ({ err }) => {
      if (hasActed || !err.includes(text)) return;
      hasActed = true;
      act();
    },
  });
}

describe('the monitor period', () => {
  it('is waited out, and does not count against --timeout', async () => {
    manager.taskOf = justStarted;
    // Ten minutes pass with each verdict, and no time otherwise.
    let nowMs = 0;
    const now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    onTestFinished(() => now.mockRestore());
    manager.onJudge = () => void (nowMs += 600_000);
    const { code } = await run('service create --name web --update-monitor 30m --timeout 200ms nginx');
    expect(code).toBe(0);
    expect(nowMs).toBeGreaterThanOrEqual(1_800_000);
  });

  it.each(['service scale web=2', 'service update --image nginx:2 web'])(
    'ends "%s" with 3 when a task fails in it',
    async (line) => {
      await run('service create -d --name web --update-monitor 1h --restart-condition none nginx');
      manager.taskOf = justStarted;
      const { code, err } = await runAndAct(line, 'verifying that tasks are stable for 1h', () => {
        manager.tasks = manager.tasks.map(failed);
      });
      expect(code).toBe(3);
      expect(err).toMatch(/failed, and its restart condition is none.*exit 1/);
    },
  );

  it('is not repeated for tasks that have outlasted it', async () => {
    await run('service create -d --name web --replicas 2 --update-monitor 50s nginx');
    expect(await run('service scale -q web=1')).toMatchObject({ code: 0, err: '' });
  });
});

describe('an update', () => {
  it('has not converged while the managers still monitor it', async () => {
    await run('service create -d --name web nginx');
    const line = 'service update --timeout 100ms --image nginx:2 web';
    const { code, err } = await runAndAct(line, 'overall progress', () => setUpdate('updating'));
    expect(code).toBe(3);
    expect(err).not.toContain('web: converged');
  });

  it('fails when another one replaces its image meanwhile', async () => {
    await run('service create -d --name web nginx');
    const { spec } = manager.service('web');
    const { code, err } = await runAndAct('service update --image nginx:2 web', 'overall progress', () => {
      manager.put(spec, manager.service('web'));
    });
    expect(code).toBe(3);
    expect(err).toContain('another update changed its image to nginx:latest');
  });

  it('that is paused fails again when it is repeated, but does not fail scaling', async () => {
    const file = 'name: web\nimage: nginx:2';
    await run('apply -df -', file);
    setUpdate('paused');
    expect((await run('apply -f -', file)).code).toBe(3);
    const repeated = await run('service update --image nginx:2 web');
    expect(repeated).toMatchObject({
      code: 3,
      err: expect.stringMatching(/converged: its update was paused; .* It is paused: no more tasks/),
    });
    const scaled = await run('service scale web=1');
    expect(scaled.code).toBe(0);
    expect(scaled.err).toContain('its update is still paused');
  });

  it('shows replicas that it has not replaced yet as the previous version', async () => {
    await run('service create -d --name web nginx');
    const { spec, specVersion } = manager.tasks[0] ?? aTask();
    manager.taskOf = () => ({ spec, specVersion, status: { state: 'running' } });
    const { err } = await run('service update --timeout 100ms --image nginx:2 web');
    expect(err).toContain('1/1: running (previous version)\n');
  });

  it('shows in service ls until it is finished', async () => {
    await run('service create -d --name web nginx');
    setUpdate('canary');
    expect((await run('service ls')).out).toMatch(/PORTS +UPDATE\n.* canary\n$/);
    setUpdate('completed');
    expect((await run('service ls')).out).not.toContain('UPDATE');
    expect((await run('service ls --format {{.Replicas}}:{{.Update}}')).out).toBe('1/1:\n');
  });
});
