import { emptyPlacement, STACK_LABEL } from '@skep/objects';
import { expect, it } from 'vitest';
import { DeployWorld, member } from '../../../../testing/deploy-world.ts';

const reserving = (gibibytes, priority) => ({
  resources: { reservations: { nanoCpus: 0, memoryBytes: gibibytes * 1024 ** 3, pids: 0 } },
  placement: { ...emptyPlacement(), constraints: ['node.hostname == wa'], priority },
});

/** An update of the stack "blog" has yet to replace its tasks. */
async function duringUpdate(task = {}) {
  const world = new DeployWorld();
  const annotations = { name: 'blog', labels: { [STACK_LABEL]: 'blog' } };
  const blog = (image) => member('blog', image, { annotations, mode: { kind: 'replicated', replicas: 2 } }, task);
  await world.control.createService({ spec: blog('blog:1') });
  await world.run();
  const { id, meta } = world.service('blog');
  await world.control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec: blog('blog:2') });
  return world;
}

const actionsOf = ({ services }) =>
  services.map(({ name, tasks }) => [name, ...tasks.map(({ deed }) => deed)].join(' '));

it("leaves another stack's running update out of a plan", async () => {
  const world = await duringUpdate();
  expect(actionsOf(await world.plan([member('web', 'web:1')]))).toEqual(['web create']);
});

it('lists the tasks of that stack that the deploy would displace', async () => {
  const world = await duringUpdate(reserving(1, 0));
  const plan = await world.plan([member('web', 'web:1', {}, reserving(7, 5))]);
  expect(actionsOf(plan)).toEqual(['blog wait', 'web create']);
});
