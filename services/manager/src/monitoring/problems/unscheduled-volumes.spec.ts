import { anId, aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { aCall, controlFixture, OPEN_GUARD, operatorApiOf } from '../../../testing/control-fixture.ts';

it.each([
  [[], 3],
  [['shop'], 2],
  [['wiki'], undefined],
])('counts the written volumes without a schedule in the stacks %j', async (stacks, count) => {
  const { store, dependencies } = controlFixture();
  const mounted = ['plain', 'manual', 'scheduled', 'read', 'released', 'blog', 'stacked', 'excluded'];
  const mounts = mounted.map((source) => ({
    type: 'volume',
    source,
    target: `/${source}`,
    readOnly: source === 'read',
  }));
  const items = [{ volume: 'manual' }, { volume: 'scheduled', schedule: { cron: '0 3 * * *', timeZone: '' } }];
  items.push({ volume: 'stacked', stack: { schedule: items[1].schedule } }, { volume: 'excluded', excluded: true });
  store.seed(
    {
      action: 'create',
      kind: 'service',
      object: aService({ spec: { task: { container: { mounts } }, backups: { items } } }),
    },
    ...[...mounted, 'unused'].map((id) => ({
      action: 'create',
      kind: 'pin',
      object: { id, nodeId: id === 'released' ? '' : anId('w1'), stack: id === 'blog' ? 'blog' : 'shop' },
    })),
  );
  const guard = { ...OPEN_GUARD, principalOf: () => ({ name: 'vera', role: 'viewer', stacks }) };
  const call = aCall({ caller: { kind: 'user', userId: anId('u') } });
  const answer = await operatorApiOf(dependencies, { guard }).Problems.listProblems({}, call);
  expect(answer.unscheduledVolumeCount).toBe(count);
});
