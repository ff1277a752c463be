import type { Service } from '@skep/contracts';
import { aService, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

const call = aCall();
const schedule = { cron: '0 3 * * *', timeZone: 'UTC', suspend: true };
const mode = { kind: 'replicated-job', totalCompletions: 2, maxConcurrent: 1 } as const;
const run = {
  iteration: 4,
  cause: 'schedule',
  specVersion: 1,
  startedAtMs: 500,
  state: 'running',
  message: '',
  completedTasks: 0,
  desiredTasks: 0,
} as const;

function withJob(overrides: DeepPartial<Service>) {
  const fixture = controlFixture();
  const service = aService({ spec: { mode }, ...overrides });
  fixture.store.seed({ action: 'create', kind: 'service', object: service });
  return { ...fixture, service };
}

describe('runJob', () => {
  it('adds a run beside what the schedule wants, even when that is suspended', async () => {
    const { handlers, store } = withJob({ spec: { mode, schedule } });
    const { service, iteration } = await handlers.runJob({ reference: 'web' }, call);
    expect(iteration).toBe(1);
    expect(service.jobStatus?.runs).toMatchObject([{ iteration: 1, cause: 'request', state: 'running' }]);
    expect(store.view.get('service', service.id)).toEqual(service);
  });

  it('asks again when it lost a race', async () => {
    const { handlers, store, service } = withJob({});
    store.interfere(() => store.seed({ action: 'update', kind: 'service', object: { ...service, specVersion: 2 } }));
    const { iteration } = await handlers.runJob({ reference: 'web' }, call);
    expect(iteration).toBe(1);
  });

  it.each<[string, DeepPartial<Service>, string]>([
    ['a service that is no job', { spec: { mode: { kind: 'global' } } }, 'neither a job nor a one-shot service'],
    ['a job that is running and forbids another', { jobStatus: { iteration: 4, runs: [run] } }, 'run 4 is in progress'],
  ])('refuses %s', async (_name, overrides, message) => {
    const { handlers, store } = withJob(overrides);
    const before = store.view.versionIndex;
    const failure = await failureOf(handlers.runJob({ reference: 'web' }, call));
    expect(failure).toEqual({ code: 'failed-precondition', message: expect.stringContaining(message) as unknown });
    expect(store.view.versionIndex).toBe(before);
  });
});

describe('the status of a job', () => {
  it('counts completions, and says when it runs next', async () => {
    const { handlers, store, service } = withJob({ spec: { mode, schedule: { ...schedule, suspend: false } } });
    const before = await handlers.getService({ reference: 'web' }, call);
    expect(before.status).toMatchObject({ runningTasks: 0, desiredTasks: 0, completedTasks: 0 });
    expect(before.status.nextRunAtMs).toBe(3 * 60 * 60 * 1_000);
    store.seed({ action: 'update', kind: 'service', object: { ...service, jobStatus: { iteration: 4, runs: [run] } } });
    const after = await handlers.getService({ reference: 'web' }, call);
    expect(after.status).toMatchObject({ desiredTasks: 2, completedTasks: 0 });
  });
});
