import { toVolumeSnapshots } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { ADMIN, aWorld } from '../../../testing/stack-backup-world.ts';
import { planRestore } from '../../api/operator/backups/restore-plan.ts';

afterEach(() => vi.restoreAllMocks());

const after = (service, condition = 'started') => ({ dependsOn: { services: [{ service, condition }] } });

/** The service proxy depends on web, and that on data, whose volume has a backup. */
async function aSite() {
  const world = aWorld();
  world.addService('web', [], after('data'));
  world.addService('proxy', [], after('web'));
  await world.backUpOne().settle();
  world.write(2);
  const restore = () => {
    const snapshots = toVolumeSnapshots(world.repository.snapshots);
    const choice = { name: 'data', snapshot: snapshots[0], snapshots, targetNodeId: world.source.nodeId };
    const facts = { principal: ADMIN, id: 'restore', nowMs: world.clock.wallTimeMs() };
    world.store.seed(...planRestore(world.store.view, choice, facts).change.actions);
    return world;
  };
  const startsOf = (...names) => names.map((name) => world.store.view.tasksOfService(anId(name)).length);
  return { world, restore, startsOf };
}

it("keeps the dependents of a volume's service stopped while a restore or its undo swaps the data", async () => {
  const { world, restore, startsOf } = await aSite();
  const duringSwap = new Set();
  world.onStep = () => {
    if (world.operation.phase === 'installing') for (const task of world.running) duringSwap.add(task.serviceName);
  };
  await restore().settle();
  expect(world.operation.notes).toContainEqual(expect.stringContaining('web, proxy'));
  await world.undoOne().finish();
  expect([world.operation.state, ...duringSwap]).toEqual(['succeeded', 'wal']);
  expect(startsOf('data', 'web', 'proxy', 'wal')).toEqual([3, 3, 3, 1]);
});

it('takes the restore back if a dependent that served does not work with the data', async () => {
  const { world, restore } = await aSite();
  world.worksWith = (_data, _node, service) => service !== 'web' || world.source.volumes.get('data') === 'data 2';
  await restore().finish();
  expect(world.operation).toMatchObject({ state: 'failed', error: expect.stringContaining('web is not healthy') });
  expect([world.source.volumes.get('data'), world.running.length]).toEqual(['data 2', 4]);
});

it('keeps the restored data if a dependent could not have started on the former data either', async () => {
  const { world, restore } = await aSite();
  const web = world.store.view.get('service', anId('web'));
  const services = [...web.spec.dependsOn.services, { service: 'gone', condition: 'completed' }];
  world.put('service', { ...web, spec: { ...web.spec, dependsOn: { services } } });
  world.worksWith = (_data, _node, service) => service !== 'web';
  await restore().finish();
  expect([world.operation.state, world.source.volumes.get('data')]).toEqual(['succeeded', 'data 1']);
});
