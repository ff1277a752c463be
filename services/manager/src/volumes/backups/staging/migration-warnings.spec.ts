import { anId, aService, aTask } from '@skep/objects/testing';
import { lastRunsOf, runsInBackup } from '@skep/orchestration';
import { expect, it } from 'vitest';
import { VolumeWorld } from '../../../../testing/volume-world.ts';
import { migrationWarnings } from './migration-warnings.ts';

const ONCE = { restart: { condition: 'none' } };
const ROWS = [{ id: 'rows', stack: 'shop' }];
const namesIn = (warnings) => warnings.map((text) => /"swarmctl job run (\w+)"/.exec(text)[1]);
const after = (service) => ({ dependsOn: { services: [{ service }] } });
const mounting = (source) => ({ container: { mounts: [{ type: 'volume', source, target: '/data' }] } });

function aShop(world = new VolumeWorld()) {
  const add = (name, spec, { stack = 'shop', timestampMs, ...others } = {}) => {
    const annotations = { name, labels: { 'com.docker.stack.namespace': stack } };
    world.put('service', aService({ id: anId(name), spec: { annotations, ...spec }, ...others }));
    if (timestampMs === undefined) return;
    world.put('task', aTask({ id: anId(name), serviceId: anId(name), status: { state: 'complete', timestampMs } }));
  };
  add('db', { task: mounting('rows') });
  add('web', { task: mounting('uploads') }, { timestampMs: 90 });
  add('seed', { task: ONCE, ...after('migrate') }, { timestampMs: 30 });
  add('migrate', { task: ONCE, ...after('db') }, { timestampMs: 20 });
  add('foreign', { task: ONCE }, { timestampMs: 90, stack: 'blog' });
  const runs = [
    { iteration: 1, state: 'succeeded', endedAtMs: 10 },
    { iteration: 2, state: 'succeeded', endedAtMs: 90, skipped: true },
  ];
  add('job', { mode: { kind: 'replicated-job' } }, { jobStatus: { iteration: 2, runs } });
  return world.store.view;
}

it.each([
  ['rows', 5, ['job', 'migrate', 'seed']],
  ['rows', 25, ['seed']],
  ['rows', 35, []],
  ['uploads', 5, ['job']],
  ['unused', 5, []],
])('a restore of %s from time %i says to run %j', (id, takenAtMs, names) => {
  const view = aShop();
  const warnings = migrationWarnings(view, [{ id, stack: 'shop' }], lastRunsOf(view, 'shop', takenAtMs));
  expect(namesIn(warnings)).toEqual(names);
});

it.each([
  ['its own record', {}, []],
  ['its date if an older release took it', { runs: undefined }, ['seed']],
  ['its date if another cluster took it', { clusterId: 'other' }, ['seed']],
  ['its date if it is of another stack', { stack: 'blog' }, ['seed']],
])('judges a backup by %s', (_, facts, names) => {
  const view = aShop();
  const own = { clusterId: view.cluster().id, stack: 'shop', takenAtMs: 25, runs: { items: lastRunsOf(view, 'shop') } };
  expect(namesIn(migrationWarnings(view, ROWS, runsInBackup(view, 'shop', { ...own, ...facts })))).toEqual(names);
});

it('names a later run whose number a restored cluster has given out again', () => {
  const view = aShop();
  const included = lastRunsOf(view, 'shop').map((run) => ({ ...run, endedAtMs: Math.min(run.endedAtMs, 25) }));
  expect(namesIn(migrationWarnings(view, ROWS, included))).toEqual(['seed']);
});

it('says when the same version has already run on the data', () => {
  const world = new VolumeWorld();
  const view = aShop(world);
  const warning = () => migrationWarnings(view, ROWS, lastRunsOf(view, 'shop', 25))[0];
  expect(warning()).not.toContain('Its present version ran');
  const { id: serviceId, spec } = view.byName('service', 'seed');
  world.put('task', aTask({ serviceId, spec: spec.task, status: { state: 'complete', timestampMs: 22 } }));
  expect(warning()).toContain('Its present version ran');
});

it('does not plainly advise another run of a job that has been rolled back', () => {
  const [job, migrate] = migrationWarnings(aShop(), ROWS, []);
  expect(job).toContain('rolled back since. Only if');
  expect(migrate).toContain('If that is a migration');
});
