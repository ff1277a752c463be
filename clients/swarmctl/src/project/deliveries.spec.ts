import { expect, it } from 'vitest';
import { reviseDeliveries } from './deliveries.ts';
import { MountPlan } from './mount-plan.ts';

it.each([
  ['', [], '"--overwrite ./keys"'],
  ['shop_keys', [{ name: 'shop_keys', copies: [{ confirmed: false }] }], 'restore the volume shop_keys'],
  ['removed_keys', [{ name: 'removed_keys', state: 'node-removed', copies: [] }], 'restore the volume removed_keys'],
])('does not replace the files of "%s" while no node can list them', async (source, volumes, remedy) => {
  const mountOf = (digit) => ({ type: 'volume', source, project: { path: './keys', filesId: digit.repeat(64) } });
  const running = new Map([['web', { task: { container: { mounts: [mountOf('1')] } } }]]);
  if (source === 'removed_keys') running.clear();
  const plan = new MountPlan({ folders: { project: '/shop', home: '/' }, running, volumes });
  plan.deliveries.push({ mount: mountOf('2'), set: { entries: [] }, services: ['web'], forced: [] });
  const stacks = { spreadFiles: async () => ({ nodeIds: [] }) };
  await reviseDeliveries({ stacks }, plan, { kindOf: () => 'folder', trackedIn: async () => undefined });
  expect(plan.problems).toEqual([{ kind: 'refused', message: expect.stringContaining(remedy) }]);
});
