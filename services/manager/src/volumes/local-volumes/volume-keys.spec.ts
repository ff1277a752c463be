import { expect, it } from 'vitest';
import { server, StackWorld } from '../../../testing/stack-world.ts';
import { computeLocalVolumes } from '../../api/operator/local-volumes/volume-listing.ts';

it("lists a stack's volumes with their keys in its newest file", async () => {
  const world = new StackWorld();
  const keysAfter = async (image, key) => {
    const file = { volumes: { [key]: { name: 'custom' } } };
    await world.release(
      { db: server(image), web: server('web', 'other:/o') },
      { data: { name: 'custom' }, revision: { file } },
    );
    return computeLocalVolumes(world.store.view, new Map(), { role: 'admin', stacks: [] }).map(({ name, key }) => [
      name,
      key,
    ]);
  };
  expect(await keysAfter('pg:16', 'data')).toEqual([
    ['custom', 'data'],
    ['shop_other', 'other'],
  ]);
  expect(await keysAfter('pg:17', 'pgdata')).toContainEqual(['custom', 'pgdata']);
});
