import type { JobRun, Service } from '@skep/contracts';
import { aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Outcome, runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager: FakeManager;

beforeEach(async () => {
  manager = await FakeManager.start();
});

afterEach(async () => {
  await manager.stop();
});

function swarmctl(...args: string[]): Promise<Outcome> {
  return runCommandLine(args, { environment: { SKEP_HOST: manager.address } });
}

const run: JobRun = {
  iteration: 3,
  cause: 'schedule',
  specVersion: 1,
  scheduledAtMs: 30_000,
  startedAtMs: 31_000,
  endedAtMs: 36_200,
  state: 'succeeded',
  message: 'all tasks completed',
  completedTasks: 2,
  desiredTasks: 2,
};
const failed: JobRun = {
  ...run,
  iteration: 4,
  cause: 'request',
  state: 'failed',
  message: 'task x',
  completedTasks: 1,
};

function put(overrides: DeepPartial<Service>): Service {
  const spec = {
    annotations: { name: 'import' },
    mode: { kind: 'replicated-job', totalCompletions: 2, maxConcurrent: 1 },
    ...overrides.spec,
  } as const;
  const service = aService({ id: anId('import'), ...overrides, spec });
  manager.services.set(service.id, service);
  return service;
}

const schedule = { cron: '0 3 * * *', timeZone: 'Europe/Berlin', suspend: true };

describe('job', () => {
  it('ls shows when jobs run and what came of it, and no service', async () => {
    put({ spec: { schedule }, jobStatus: { iteration: 3, runs: [run] } });
    manager.services.set(anId('web'), aService({ id: anId('web') }));
    const { code, out } = await swarmctl('job', 'ls');
    expect(code).toBe(0);
    expect(out).toMatch(/NAME +MODE +SCHEDULE +LAST RUN +NEXT RUN +STATE +COMPLETED/);
    expect(out).toMatch(
      /import +replicated-job +0 3 \* \* \* \(Europe\/Berlin\) +30 seconds ago +suspended +succeeded/,
    );
    expect(out).not.toContain('web');
    const json = JSON.parse((await swarmctl('job', 'ls', '--format', 'json')).out) as unknown;
    expect(json).toMatchObject([{ spec: { annotations: { name: 'import' } }, jobStatus: { iteration: 3 } }]);
  });

  it('history lists runs, the latest first', async () => {
    put({ jobStatus: { iteration: 4, runs: [run, { ...failed }] } });
    const { out } = await swarmctl('job', 'history', 'import');
    const [, first, second] = out.split('\n');
    expect(first).toMatch(/^4 +request .* 5s +failed +1\/2 +task x$/);
    expect(second).toMatch(/^3 +schedule +1970-01-01T00:00:30Z +1970-01-01T00:00:31Z +5s +succeeded +2\/2/);
    expect((await swarmctl('job', 'history', '-q', 'import')).out).toBe('4\n3\n');
  });

  it('history no longer calls an outcome unknown once the node has reported it', async () => {
    const id = anId('late');
    const job = put({ jobStatus: { iteration: 4, runs: [{ ...failed, message: `task ${id}: outcome unknown` }] } });
    const status = { state: 'failed', error: 'it had completed' };
    manager.tasks.push(aTask({ id, serviceId: job.id, completedLate: true, status }));
    expect((await swarmctl('job', 'history', 'import')).out).toMatch(/failed .*: it had completed\n$/);
  });

  it.each([
    ['succeeded', 0, 'run 3 succeeded, 2 of 2 tasks completed'],
    ['failed', 3, 'Job import has not completed: run 3 failed: all tasks completed'],
    ['replaced', 3, 'run 3 was stopped'],
  ] as const)('run starts a run and waits for it; %s ends with %i', async (state, exitCode, said) => {
    const service = put({ jobStatus: { iteration: 3, runs: [{ ...run, state }] } });
    manager.operations = { runJob: async () => ({ service, iteration: 3 }) };
    const { code, out, err } = await swarmctl('job', 'run', 'import');
    expect({ code, out }).toEqual({ code: exitCode, out: 'import run 3\n' });
    expect(err).toContain(said);
  });

  it('suspend and resume write the schedule, and nothing else', async () => {
    const before = put({ spec: { schedule: { ...schedule, suspend: false } } });
    expect(await swarmctl('job', 'suspend', 'import')).toMatchObject({ code: 0, out: 'import\n' });
    expect(manager.service('import').spec.schedule).toMatchObject({ cron: '0 3 * * *', suspend: true });
    expect(await swarmctl('job', 'resume', 'import')).toMatchObject({ code: 0 });
    expect(manager.service('import').spec.schedule?.suspend).toBe(false);
    expect(manager.service('import').spec.mode).toEqual(before.spec.mode);
  });

  it.each([
    [
      ['suspend', 'import'],
      'Cannot suspend job import: it has no schedule. Add one with "swarmctl service update --schedule".',
    ],
    [['resume', 'web'], 'Cannot resume service web: its mode is replicated. Specify a job'],
    [['history', 'web'], 'Cannot list the runs of service web'],
  ])('%j says what is wrong, and ends with 1', async (args, message) => {
    put({});
    manager.services.set(anId('web'), aService({ id: anId('web') }));
    const { code, err } = await swarmctl('job', ...args);
    expect(code).toBe(1);
    expect(err).toContain(message);
  });
});

describe('an active run', () => {
  function start(state, nodeId, jobIteration = 3) {
    const job = put({ jobStatus: { iteration: 3, runs: [{ ...run, state: 'running', endedAtMs: undefined }] } });
    manager.nodes.push(aNode({ id: anId('lost'), status: { state: 'down' } }));
    const parts = { serviceId: job.id, nodeId, jobIteration, desiredState: 'running', status: { state } };
    if (state !== undefined) manager.tasks.push(aTask(parts));
  }

  it.each([
    ['has no task yet', 'waiting', []],
    ['has a pending task', 'waiting', ['pending', '']],
    ['has its task on a lost node', 'waiting', ['running', anId('lost')]],
    ['is behind a task of an earlier run', 'waiting', ['running', anId('worker1'), 2]],
    ['has a task before its first health check', 'running', ['starting', anId('worker1')]],
    ['has a running task', 'running', ['running', anId('worker1')]],
  ])('that %s is shown as %s', async (_, shown, task) => {
    start(...task);
    expect((await swarmctl('job', 'ls')).out).toContain(` ${shown} `);
    expect((await swarmctl('job', 'history', 'import')).out).toContain(` ${shown} `);
    expect((await swarmctl('service', 'inspect', '--pretty', 'import')).out).toContain(`ago, ${shown}`);
  });

  it('is called waiting by "why"', async () => {
    start();
    expect((await swarmctl('why', 'import')).out).toContain('latest run waiting');
  });

  it.each([['ls'], ['history', 'import']])('keeps its stored state in JSON and templates: %s', async (...args) => {
    start('pending', '');
    expect((await swarmctl('job', ...args, '--format', 'json')).out).toMatch(/"state": ?"running"/);
    expect((await swarmctl('job', ...args, '--format', '{{.State}}')).out).toBe('running\n');
  });
});

describe('a job in other commands', () => {
  it('has completions in place of replicas, and its schedule when it is inspected', async () => {
    put({ spec: { schedule }, jobStatus: { iteration: 3, runs: [run] } });
    const { out } = await swarmctl('service', 'inspect', '--pretty', 'import');
    expect(out).toMatch(/Schedule: +0 3 \* \* \* \(Europe\/Berlin\)/);
    expect(out).toMatch(/Latest run: +3, by schedule, started 30 seconds ago, succeeded: all tasks completed/);
    expect(out).toMatch(/Concurrency: +forbid/);
    expect(out).not.toContain('Rollback');
  });

  it('is not waited for when it runs by a schedule', async () => {
    const args = [
      '--name',
      'tick',
      '--mode',
      'replicated-job',
      '--schedule',
      '0 3 * * *',
      '--no-resolve-image',
      'tick:1',
    ];
    const { code, err } = await swarmctl('service', 'create', ...args);
    expect(code).toBe(0);
    expect(err).toContain('tick: scheduled');
  });
});
