import type { JobRun, LogLine } from '@skep/contracts';
import { anId } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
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
  const words = ['run', '--no-resolve-image', ...args];
  return runCommandLine(words, { ...options, environment: { SKEP_HOST: manager.address } });
}

/** Ends the job's run as soon as it is there. */
async function endRun(name: string, state: JobRun['state'], message = 'task x: no such image'): Promise<void> {
  await expect.poll(() => manager.services.has(anId(name))).toBe(true);
  const service = manager.service(name);
  const run = {
    iteration: 1,
    cause: 'spec',
    specVersion: 1,
    startedAtMs: 1_000,
    message,
  } as const;
  const counts = { completedTasks: state === 'succeeded' ? 1 : 0, desiredTasks: 1 };
  manager.announce({ ...service, jobStatus: { iteration: 1, runs: [{ ...run, ...counts, state }] } });
}

function aLine(timestampMs: number, text: string, stream: LogLine['stream'] = 'stdout'): LogLine {
  const data = new TextEncoder().encode(`${text}\n`);
  return { serviceId: anId('once'), taskId: anId('t'), nodeId: anId('worker1'), timestampMs, stream, data };
}

describe('run', () => {
  it('leaves the flags of lasting services out of its help, and warns of them', async () => {
    const { out } = await swarmctl(['--help']);
    expect(out).toContain('--restart-condition');
    expect(out).not.toMatch(/autoscal|canary|rollback/i);
    const given = await swarmctl(['--detach', '--rebalance', 'off', 'tool:1']);
    expect(given).toMatchObject({ code: 0, err: expect.stringContaining('--rebalance does not apply') });
  });

  it.each([
    ['succeeded', 0, 0],
    ['failed', 7, 7],
  ] as const)(
    'prints each line once, ends as the container did when it %s, and leaves nothing',
    async (state, exit, code) => {
      manager.logResponses = [{ lines: [aLine(1, 'out'), aLine(1, 'out'), aLine(2, 'err', 'stderr')], warning: '' }];
      manager.taskOf = () => ({
        desiredState: state === 'failed' ? 'shutdown' : 'complete',
        status: {
          state: state === 'failed' ? 'failed' : 'complete',
          container: { containerId: 'c', pid: 0, exitCode: exit },
        },
      });
      const running = swarmctl(['--name', 'once', 'tool:1', 'check', '--all']);
      await endRun('once', state);
      expect(await running).toEqual({ code, out: 'out\nout\n', err: 'err\n' });
      expect(manager.services.size).toBe(0);
    },
  );

  it('notices an end that comes just before its watch begins', async () => {
    // No look is taken only because time has passed.
    const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => new AbortController().signal);
    onTestFinished(() => timeout.mockRestore());
    manager.operations.watch = async (_request, { signal }, out) => {
      const left = new Promise((resolve) => signal.addEventListener('abort', resolve));
      await endRun('once', 'succeeded');
      await out.write({ events: [], versionIndex: 1 });
      await left;
    };
    expect(await swarmctl(['--name', 'once', 'tool:1'])).toMatchObject({ code: 0 });
  });

  it('makes a job of one task that is not tried again, of what follows the image', async () => {
    const { code, out } = await swarmctl(['-d', '--name', 'once', 'tool:1', 'check', '--all']);
    expect({ code, out }).toEqual({ code: 0, out: 'once\n' });
    const { mode, task, removeAfterMs } = manager.service('once').spec;
    expect(removeAfterMs).toBe(3_600_000);
    expect(mode).toEqual({ kind: 'replicated-job', totalCompletions: 1, maxConcurrent: 1 });
    expect(task.container.args).toEqual(['check', '--all']);
    expect(task.restart?.condition).toBe('none');
  });

  it('keeps what it was told to keep', async () => {
    const running = swarmctl(['--keep', '--name', 'once', 'tool:1']);
    await endRun('once', 'succeeded');
    expect((await running).code).toBe(0);
    expect(manager.services.size).toBe(1);
  });

  it('says how long after its end a detached one is removed, if ever', async () => {
    await swarmctl(['-d', '--remove-after', '5m', '--name', 'soon', 'tool:1']);
    await swarmctl(['-d', '--keep', '--name', 'never', 'tool:1']);
    const specs = ['soon', 'never'].map((name) => manager.service(name).spec.removeAfterMs);
    expect(specs).toEqual([300_000, undefined]);
    const { code, err } = await swarmctl(['--remove-after', '5m', 'tool:1']);
    expect(code).toBe(2);
    expect(err).toContain('--remove-after requires --detach and conflicts with --keep.');
  });

  it('says why no container ever ran', async () => {
    manager.taskOf = () => ({ desiredState: 'shutdown', status: { state: 'rejected', error: 'no such image' } });
    const running = swarmctl(['--name', 'once', 'tool:1']);
    await endRun('once', 'failed');
    const { code, err } = await running;
    expect(code).toBe(1);
    expect(err).toContain('The container did not run to completion: task x: no such image.');
  });

  const RERUN = 'To repeat it, run "swarmctl job run once"';
  const UNKNOWN = 'outcome unknown: node w1 was removed. Make sure that it has stopped, and check its work';
  const INTERRUPTED = 'interrupted: its node was drained. Check its work';

  it.each([
    [[], UNKNOWN, `${UNKNOWN}. ${RERUN}`],
    [[], INTERRUPTED, `${INTERRUPTED} before the next deploy, which may start it again. ${RERUN}`],
    [['--keep'], `${UNKNOWN}. ${RERUN}`, `${UNKNOWN}. ${RERUN}`],
  ])('offers "job run" only for a service that it keeps: %j, %s', async (flags, said, error) => {
    manager.taskOf = () => ({ desiredState: 'shutdown', status: { state: 'failed', error } });
    const running = swarmctl([...flags, '--name', 'once', 'tool:1']);
    await endRun('once', 'failed', error);
    expect(await running).toMatchObject({ code: 1, err: expect.stringContaining(`completion: ${said}.\n`) });
  });

  it.each([
    [{ error: `${INTERRUPTED} before the next deploy, which may start it again. ${RERUN}` }, INTERRUPTED],
    [{ error: 'task: non-zero exit (143)', causedByNode: true }, 'it was stopped outside Skep'],
  ])('says why its container was stopped, and keeps the exit code: %j', async (status, said) => {
    const container = { containerId: 'c', pid: 0, exitCode: 143 };
    manager.taskOf = () => ({ desiredState: 'shutdown', status: { state: 'failed', container, ...status } });
    const running = swarmctl(['--name', 'once', 'tool:1']);
    await endRun('once', 'failed');
    const { code, err } = await running;
    expect([code, err]).toEqual([143, expect.stringContaining(`did not run to completion: ${said}`)]);
    expect(err).not.toContain('job run');
  });

  it.each([
    [[], { 'com.skep.attached-run': 'true' }],
    [['--keep'], {}],
    [['--detach'], {}],
  ])('marks only a service that it removes itself: %j', async (flags, labels) => {
    const running = swarmctl([...flags, '--name', 'once', 'tool:1']);
    await expect.poll(() => manager.services.size).toBe(1);
    const { spec } = manager.service('once');
    await endRun('once', 'succeeded');
    await running;
    expect(spec.annotations.labels).toEqual(labels);
  });

  it('says what it waits for, and stops it all on Ctrl-C', async () => {
    manager.taskOf = () => ({ status: { state: 'pending', error: 'no suitable node (1 node is drained)' } });
    const stop = new AbortController();
    const running = swarmctl(['--name', 'once', 'tool:1'], { interrupted: stop.signal });
    await expect.poll(() => manager.services.size).toBe(1);
    await expect.poll(() => manager.logRequests.length).toBe(1);
    stop.abort();
    expect(await running).toMatchObject({ code: 130 });
    expect(manager.services.size).toBe(0);
  });
});
