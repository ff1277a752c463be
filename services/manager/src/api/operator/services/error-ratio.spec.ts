import { emptyServiceSpec } from '@skep/objects';
import { expect, it } from 'vitest';
import { StackWorld } from '../../../../testing/stack-world.ts';

const file = (ratio) => ({ web: { image: 'web:1', deploy: { update_config: { 'x-max_error_ratio': ratio } } } });

it('keeps max_error_ratio for a client that drops it, until a file leaves it out', async () => {
  const world = new StackWorld();
  await world.release(file(0));
  const { id: serviceId, meta, spec } = world.service('shop_web');
  const { maxErrorRatio: _, ...update } = spec.update;
  await world.control.updateService({ serviceId, versionIndex: meta.versionIndex, spec: { ...spec, update } });
  expect(world.service('shop_web').spec.update.maxErrorRatio).toBe(0);
  await world.release({ web: { image: 'web:1' } });
  expect(world.service('shop_web').spec.update).toEqual(update);
  await world.release(file(0.5));
  expect(world.revisions).toHaveLength(2);
});

it('refuses a max_error_ratio that is no ratio', async () => {
  const world = new StackWorld();
  const spec = { ...emptyServiceSpec('web', 'web:1'), update: { maxErrorRatio: 5 } };
  await expect(world.control.createService({ spec })).rejects.toThrow(/maxErrorRatio.*from 0 to 1/);
});
