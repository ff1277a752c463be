import { computeChangeDenial } from '@skep/access';
import { mapMounts } from '@skep/objects';
import { updateOf } from '@skep/store';
import { expect, it } from 'vitest';
import { StackWorld } from '../../../../testing/stack-world.ts';

const PROJECT = { stack: 'shop', path: './data', filesId: '', isFile: false, overwriteId: '', foundOn: [] };
const SENT = { type: 'volume', source: '', readOnly: true, project: { ...PROJECT, filesId: 'a'.repeat(64) } };
const pinned = (isExplicit) => ({
  project: { ...PROJECT, pin: { volume: 'shop_data-1', path: '/srv/data', isExplicit } },
});

/** The service db runs with a plain bind mount. */
async function aStack() {
  const world = new StackWorld();
  for (const node of world.store.view.list('node')) {
    world.store.seed({
      action: 'update',
      kind: 'node',
      object: { ...node, description: { ...node.description, mountsProjects: true } },
    });
  }
  await world.release({ db: { image: 'db', volumes: ['/srv/data:/data'] } });
  const { id, spec: plain } = world.service('shop_db');
  const specWith = (fields) => mapMounts(plain, (mount) => ({ ...mount, ...fields }));
  async function update(fields) {
    const { versionIndex } = world.service('shop_db').meta;
    await world.control.updateService({ serviceId: id, versionIndex, spec: specWith(fields) });
    await world.pass(15);
    return world.service('shop_db').spec.task.container.mounts[0];
  }
  return { world, update, specWith };
}

it.each([
  [pinned(false), 1, []],
  [pinned(true), 2, ['shop_data-1']],
  [{ ...pinned(false), propagation: 'rslave' }, 2, ['shop_data-1']],
])('pins a running service only when asked, or when it restarts anyway: %#', async (fields, starts, pins) => {
  const { world, update } = await aStack();
  await update(fields);
  expect([world.started.length, world.store.view.list('pin').map(({ id }) => id)]).toEqual([starts, pins]);
});

it('lets no other client drop or replace sent files', async () => {
  const { update } = await aStack();
  await update(SENT);
  expect(await update({ ...SENT, project: undefined })).toMatchObject(SENT);
  await expect(update({})).rejects.toThrow("would get the node's /srv/data");
});

it("gives an operator the stack's sent files, and not another's", async () => {
  const { world, specWith } = await aStack();
  const denialOf = (stack) => {
    const spec = specWith({ ...SENT, project: { ...SENT.project, stack } });
    const change = updateOf('service', { ...world.service('shop_db'), spec });
    return computeChangeDenial(world.store.view, { name: 'ci', role: 'operator', stacks: ['shop'] }, change);
  };
  expect([denialOf('shop'), denialOf('blog')]).toEqual([undefined, expect.stringContaining('stack "blog"')]);
});

it('holds a second server of a pinned path that another client creates', async () => {
  const { world, update, specWith } = await aStack();
  await update(pinned(true));
  await world.control.createService({ spec: { ...specWith({}), annotations: { name: 'other', labels: {} } } });
  await world.pass(15);
  expect([world.status('shop_db').runningTasks, world.status('other').runningTasks]).toEqual([1, 0]);
});

it('places a task on the node that has its path', async () => {
  const { world, update } = await aStack();
  for (const { id } of world.store.view.list('node')) {
    await update({ target: `/${id}`, project: { ...PROJECT, foundOn: [id] } });
    expect(world.started.at(-1).nodeId).toBe(id);
  }
});
