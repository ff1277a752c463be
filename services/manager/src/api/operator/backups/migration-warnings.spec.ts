import { anId, aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { VolumeWorld } from '../../../../testing/volume-world.ts';
import { migrationWarnings } from './migration-warnings.ts';

const ONCE = { restart: { condition: 'none' } };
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
    { state: 'succeeded', endedAtMs: 10 },
    { state: 'succeeded', endedAtMs: 90, skipped: true },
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
  const warnings = migrationWarnings(aShop(), [{ id, stack: 'shop' }], takenAtMs);
  expect(warnings.map((text) => /"swarmctl job run (\w+)"/.exec(text)[1])).toEqual(names);
});

it('an undo to restored data names the migrations that this has missed', () => {
  const warnings = migrationWarnings(aShop(), [{ id: 'rows', stack: 'shop' }], 99, [{ fromMs: 15, untilMs: 25 }]);
  expect(warnings).toEqual([expect.stringContaining('job run migrate')]);
});

it('says when the same version has already run on the data', () => {
  const world = new VolumeWorld();
  const view = aShop(world);
  const warning = () => migrationWarnings(view, [{ id: 'rows', stack: 'shop' }], 25)[0];
  expect(warning()).not.toContain('The same version also ran');
  const { id: serviceId, spec } = view.byName('service', 'seed');
  world.put('task', aTask({ serviceId, spec: spec.task, status: { state: 'complete', timestampMs: 22 } }));
  expect(warning()).toContain('The same version also ran');
});
