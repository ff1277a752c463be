// The top-level x-backup and "x-backup: false" in deploys and rollbacks.
import { describe, expect, it } from 'vitest';
import { server, StackWorld } from '../../../../testing/stack-world.ts';
import { policyOf } from '../../../volumes/backups/policies/volume-policies.ts';

const daily = { backup: { schedule: '@daily' } };
const both = { db: server(), web: server('web', 'other:/other') };
const scheduleOf = (world, volume) => policyOf(world.store.view, volume)?.policy.stack?.schedule.cron;

async function worldWith(services, options) {
  const world = new StackWorld();
  await world.release(services, options);
  return world;
}

describe("a stack's backup policy", () => {
  it('starts no task, is stored with the pins, and warns when it ends', async () => {
    const job = server('job', 'other:/other', { deploy: { mode: 'replicated-job' } });
    const world = await worldWith({ db: server(), job });
    const count = world.started.length;
    await world.release({ db: server(), job }, { ...daily, data: { 'x-backup': false } });
    expect(world.started).toHaveLength(count);
    expect(world.store.view.get('pin', 'shop_data').backupPolicy.policy).toMatchObject({
      excluded: true,
      stack: { schedule: { cron: '@daily' } },
    });
    expect(await world.release({ db: server(), job })).toEqual([
      expect.stringContaining('"shop_other" loses the stack\'s backup schedule'),
    ]);
  });

  it("warns of another stack's volume instead of failing, unless that is excluded", async () => {
    const world = await worldWith({ db: server() });
    const tool = server('tool', 'data:/data', { deploy: { labels: { 'com.skep.share-volumes': 'true' } } });
    const warningsWith = async (more) =>
      (
        await world.release({ tool }, { ...daily, stack: 'copy', data: { name: 'shop_data', external: true, ...more } })
      ).filter((text) => text.includes('left out'));
    expect(await warningsWith({})).toEqual([expect.stringContaining('belongs to stack "shop"')]);
    expect(await warningsWith({ 'x-backup': false })).toEqual([]);
    expect(world.policy()).toBeUndefined();
  });

  it.each([
    [{}, daily, '@daily'],
    [{ backup: { schedule: '@weekly' } }, daily, '@daily'],
    [daily, {}, undefined],
  ])('stays in a rollback to %j from %j, also for a volume that returns', async (first, second, cron) => {
    const world = await worldWith(both, first);
    await world.release({ db: server('pg:17') }, { ...second, prune: true });
    expect(await world.rollBack()).toContainEqual(expect.stringContaining('policy of the stack is not rolled back'));
    expect([scheduleOf(world, 'shop_data'), scheduleOf(world, 'shop_other')]).toEqual([cron, cron]);
  });

  it.each([{}, { 'x-pin': false }])('keeps the exclusion of the volume %j in a rollback', async (data) => {
    const world = await worldWith({ db: server() }, { data });
    await world.release({ db: server('pg:17') }, { data: { ...data, 'x-backup': false } });
    await world.rollBack();
    expect(world.service('shop_db').spec.backups.items).toMatchObject([{ excluded: true }]);
  });

  it('is validated, and does not replace tasks for the pin of a host path', async () => {
    const world = await worldWith({ db: server('pg', '/srv/db:/data') });
    const { id, meta, spec } = world.service('shop_db');
    const { container } = spec.task;
    const pin = { volume: 'shop_srv', path: '/srv/db', isExplicit: false };
    const project = { stack: 'shop', path: '/srv/db', filesId: '', isFile: false, overwriteId: '', foundOn: [], pin };
    const task = { ...spec.task, container: { ...container, mounts: [{ ...container.mounts[0], project }] } };
    const [policy] = world.request(both, daily).desired.services[0].spec.backups.items;
    const update = (stack) =>
      world.control.updateService({
        serviceId: id,
        versionIndex: meta.versionIndex,
        spec: { ...spec, task, backups: { items: [{ ...policy, volume: '/srv/db', stack }] } },
      });
    await expect(update({ ...policy.stack, verifySchedule: { cron: 'x', timeZone: '' } })).rejects.toThrow(
      'stack.verifySchedule.cron',
    );
    await update(policy.stack);
    expect(world.service('shop_db').spec).toEqual(spec);
  });
});
