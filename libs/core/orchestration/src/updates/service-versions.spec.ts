import type { Service, ServiceSpec, UpdateState } from '@skep/contracts';
import { formerVersions, sameTaskSpec } from '@skep/objects';
import { aService } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  FORMER_VERSIONS_BYTES_MAX,
  FORMER_VERSIONS_MAX,
  historyOf,
  isSameVersion,
  rollbackTarget,
  withRollback,
  withSpec,
} from './service-versions.ts';

const image = (name: string) => (spec: ServiceSpec) => ({
  ...spec,
  task: { ...spec.task, container: { ...spec.task.container, image: name } },
});
const scale = (replicas: number) => (spec: ServiceSpec) => ({
  ...spec,
  mode: { kind: 'replicated', replicas } as const,
});
const label = (team: string) => (spec: ServiceSpec) => ({
  ...spec,
  annotations: { ...spec.annotations, labels: { team } },
});

/** A service after these spec changes, each with the final state of its update. */
function after(...steps: readonly (readonly [(spec: ServiceSpec) => ServiceSpec, UpdateState?])[]): Service {
  return steps.reduce<Service>((service, [change, state], index) => {
    const changed = withSpec(service, change(service.spec), { now: 100 * (index + 1) });
    return state === undefined ? changed : { ...changed, updateStatus: { state, startedAtMs: 1, message: '' } };
  }, aService());
}

const imageOf = (service: Service | { readonly spec: ServiceSpec } | undefined) => service?.spec.task.container.image;

describe('a changed spec', () => {
  it('creates a version, and keeps the previous one with its final update status', () => {
    const service = after([image('a:2'), 'completed'], [image('a:3')]);
    expect(service).toMatchObject({ specVersion: 3, history: { version: 3, sinceAtMs: 200 } });
    expect(historyOf(service).former).toMatchObject([
      { version: 2, sinceAtMs: 100, updateStatus: { state: 'completed' } },
      { version: 1, sinceAtMs: 1_000 },
    ]);
    expect(service).not.toHaveProperty('updateStatus');
  });

  it('that only scales creates no version, and does not end the current update', () => {
    const service = after([image('a:2'), 'canary'], [scale(5)]);
    expect(service).toMatchObject({ specVersion: 2, history: { version: 2 }, updateStatus: { state: 'canary' } });
  });

  it('that replaces no tasks creates a version, and does not end the current update', () => {
    const service = after([image('a:2'), 'paused'], [label('blue')]);
    expect(service).toMatchObject({ specVersion: 2, history: { version: 3 }, updateStatus: { state: 'paused' } });
  });
});

describe('the rollback target', () => {
  it.each<{ name: string; service: Service; want: string | undefined }>([
    { name: 'does not exist at first', service: after(), want: undefined },
    { name: 'is the one before', service: after([image('a:2'), 'completed'], [image('a:3')]), want: 'a:2' },
    {
      name: 'skips versions whose update did not complete',
      service: after([image('a:2'), 'completed'], [image('a:3'), 'paused'], [image('a:4'), 'updating'], [image('a:5')]),
      want: 'a:2',
    },
    {
      name: 'skips versions equal to the current one',
      service: after([image('a:2'), 'completed'], [image('a:3'), 'rollback-started'], [image('a:2')]),
      want: 'nginx:latest',
    },
    {
      name: 'skips a version that was replaced before its update had begun',
      service: after([image('a:2'), 'completed'], [image('a:3')], [label('blue')], [image('a:4')]),
      want: 'a:2',
    },
    { name: 'is not created by scaling', service: after([scale(3)], [scale(4)]), want: undefined },
  ])('$name', ({ service, want }) => {
    expect(imageOf(rollbackTarget(service))).toBe(want);
  });

  it('can be a version that lasted a while without needing an update', () => {
    const quiet = withSpec(aService(), image('a:2')(aService().spec), { now: 100 });
    const service = withSpec(quiet, image('a:3')(quiet.spec), { now: 60_000 });
    expect(imageOf(rollbackTarget(service))).toBe('a:2');
  });

  it('must have a different task spec when replacesTasks is set', () => {
    const service = after([image('a:2'), 'completed'], [label('blue')]);
    expect(rollbackTarget(service)?.version).toBe(2);
    expect(rollbackTarget(service, { replacesTasks: true })?.version).toBe(1);
  });
});

describe('a rollback', () => {
  it('creates a new version and keeps the current replica count', () => {
    const service = after([image('a:2'), 'updating'], [scale(7)]);
    const [target] = formerVersions(service);
    if (target === undefined) throw new Error('there must be one');
    const back = withRollback(service, target, { now: 900, message: 'why' });
    expect(back).toMatchObject({
      specVersion: 3,
      spec: { mode: { replicas: 7 }, task: { container: { image: 'nginx:latest' } } },
      history: { version: 3, rolledBackTo: 1, sinceAtMs: 900 },
      updateStatus: { state: 'rollback-started', startedAtMs: 900, message: 'why' },
    });
  });
});

describe('a job', () => {
  const spec: ServiceSpec = {
    ...aService().spec,
    mode: { kind: 'replicated-job', totalCompletions: 3, maxConcurrent: 1 },
    schedule: { cron: '0 3 * * *', timeZone: 'UTC', suspend: false },
  };
  const job = aService({ spec, jobStatus: { iteration: 4, runs: [] } });

  it('keeps its version when it is scaled or suspended', () => {
    const larger = { ...spec, mode: { kind: 'replicated-job', totalCompletions: 9, maxConcurrent: 2 } } as const;
    expect(isSameVersion(spec, larger)).toBe(true);
    expect(isSameVersion(spec, { ...spec, schedule: { cron: '0 3 * * *', timeZone: 'UTC', suspend: true } })).toBe(
      true,
    );
    expect(isSameVersion(spec, { ...spec, schedule: { cron: '0 4 * * *', timeZone: 'UTC', suspend: false } })).toBe(
      false,
    );
  });

  it('is rolled back without an update, and stays suspended', () => {
    const changed = withSpec(job, image('a:2')(spec), { now: 100 });
    const schedule = { cron: '0 3 * * *', timeZone: 'UTC', suspend: true };
    const suspended = withSpec(changed, { ...changed.spec, schedule }, { now: 200 });
    const [target] = formerVersions(suspended);
    if (target === undefined) throw new Error('there must be one');
    const back = withRollback(suspended, target, { now: 300, message: 'why' });
    expect(back).toMatchObject({ specVersion: 3, spec: { schedule }, jobStatus: { iteration: 4 } });
    expect(imageOf(back)).toBe('nginx:latest');
    expect(back).not.toHaveProperty('updateStatus');
  });
});

describe('the previous versions', () => {
  const aChange = fc.oneof(
    fc.nat(5).map((n) => image(`a:${n}`)),
    fc.nat(5).map(scale),
    fc.constantFrom('blue', 'red').map(label),
    fc.nat(400_000).map((length) => label('x'.repeat(length))),
  );

  it('are at most ten, bounded in size, without gaps among the newest, and include the current spec', () => {
    fc.assert(
      fc.property(fc.array(aChange, { maxLength: 30 }), (changes) => {
        let service = aService();
        for (const change of changes) {
          const before = service;
          service = withSpec(service, change(service.spec), { now: 5 });
          const { version, former } = historyOf(service);
          expect(service.spec).toEqual(change(before.spec));
          expect(former.length).toBeLessThanOrEqual(FORMER_VERSIONS_MAX);
          expect(JSON.stringify(former).length).toBeLessThanOrEqual(FORMER_VERSIONS_BYTES_MAX + 100);
          if (!isSameVersion(before.spec, service.spec)) {
            expect(formerVersions(service)[0]?.spec ?? before.spec).toEqual(before.spec);
          }
          expect(former.map((known) => known.version)).toEqual(former.map((_, index) => version - 1 - index));
          const keeps = sameTaskSpec(before.spec.task, service.spec.task);
          expect(service.specVersion - before.specVersion).toBe(keeps ? 0 : 1);
        }
      }),
      { numRuns: 60 },
    );
  });
});
