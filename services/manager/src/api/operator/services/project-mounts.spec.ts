import { computeChangeDenial } from '@skep/access';
import { mapMounts } from '@skep/objects';
import { updateOf } from '@skep/store';
import { expect, it } from 'vitest';
import { aNode } from '@skep/objects/testing';
import { StackWorld } from '../../../../testing/stack-world.ts';
import { backupProblems } from '../../../monitoring/problems/data-problems.ts';

const PROJECT = { stack: 'shop', path: './data', filesId: '', isFile: false, overwriteId: '', foundOn: [] };
const SENT = { type: 'volume', source: '', readOnly: true, project: { ...PROJECT, filesId: 'a'.repeat(64) } };
const pinned = (isExplicit) => ({
  project: { ...PROJECT, pin: { volume: 'shop_data-1', path: '/srv/data', isExplicit } },
});

/** The service db runs with a plain bind mount. */
async function aStack() {
  const world = new StackWorld();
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

it.each([
  [{}, ['/srv/data']],
  [{ labels: { 'com.skep.pin': 'false' } }, undefined],
])("remembers a bind mount's data when its service is removed and deployed with %j", async (deploy, paths) => {
  const { world } = await aStack();
  const taskOf = () => world.store.view.tasksOfService(world.service('shop_db').id)[0];
  const first = taskOf();
  await world.control.removeService({ reference: first.serviceId });
  await world.pass(15);
  await world.release({ db: { image: 'db', volumes: ['/srv/data/:/data'], deploy } });
  expect(taskOf().hostData).toEqual(
    paths && { nodeId: first.nodeId, hostname: expect.any(String), paths, isLocal: false },
  );
});

it('pins a file when it is written, and reports a second written copy', async () => {
  const { world, update } = await aStack();
  await update({ type: 'volume', source: 'shop_file', project: { ...PROJECT, pinsOnWrite: true } });
  const { view } = world.store;
  expect(view.list('pin')).toEqual([]);
  const node = view.get('node', view.list('task').find(({ status }) => status.state === 'running').nodeId);
  const volumes = { names: ['shop_file'] };
  const description = { ...node.description, volumes, writtenVolumes: volumes };
  world.store.seed({ action: 'update', kind: 'node', object: { ...node, description } });
  await world.pass(15);
  expect([view.get('pin', 'shop_file').nodeId, backupProblems(view, 0)]).toEqual([node.id, []]);
  world.store.seed({
    action: 'create',
    kind: 'node',
    object: aNode({ id: 'other', description: { ...description, hostname: 'far' } }),
  });
  expect(backupProblems(view, 0)).toMatchObject([{ title: expect.stringContaining('also changed on node far') }]);
});
