import { formatStamp, parseStamp, replacedCopyOf } from '@skep/objects';
import { withDoubt } from '@skep/scheduling';
import { describe, expect, it } from 'vitest';
import { VolumeWorld } from '../../../../testing/volume-world.ts';
import { SILENT_NODE_WAIT_MS } from './copy-controller.ts';

const CURRENT = { identity: 'a', generation: 100 };
const RETIRED = { ...CURRENT, retiredAtMs: 200 };
const LATER = { identity: 'a', generation: 200 };

/** A restored state that has "data" on the source. The stamps are what the two nodes have now. */
async function restoredWith({ source, target, down, removed }) {
  const world = new VolumeWorld();
  for (const [node, stamp] of [
    [world.source, source],
    [world.target, target],
  ]) {
    if (stamp === undefined) continue;
    node.volumes.set('data', 'rows');
    node.stamps.set('data', formatStamp(stamp));
  }
  if (removed !== undefined) world[removed].volumes.delete('data');
  if (down !== undefined) world[down].isUp = false;
  world.put('pin', withDoubt(world.pins[0], 150));
  world.changeLeader();
  await world.clock.advance(SILENT_NODE_WAIT_MS + 5_000);
  return world;
}

describe('after a restore of the state, a pin', () => {
  it.each([
    ['stays if no copy has a stamp', {}, 'source'],
    ['stays beside an older copy', { source: LATER, target: RETIRED }, 'source'],
    ['stays if only a silent node could know better', { source: CURRENT, down: 'target' }, 'source'],
    ['follows a later move', { source: RETIRED, target: LATER }, 'target'],
    ['follows a move whose old copy was removed', { target: LATER, removed: 'source' }, 'target'],
  ])('%s', async (_, copies, node) => {
    const world = await restoredWith(copies);
    expect([world.pins[0].nodeId, world.pins[0].doubt]).toEqual([world[node].nodeId, undefined]);
    await world.stop();
  });

  it.each([
    ['two copies claim to be current', { source: CURRENT, target: LATER }, 'a newer one on node target'],
    ['its node is lost and another has a copy', { target: LATER, down: 'source' }, 'a newer one on node target'],
  ])('waits for a user if %s', async (_, copies, conflict) => {
    const world = await restoredWith(copies);
    expect(world.pins[0].doubt.conflict).toContain(conflict);
    await world.stop();
  });

  it('learns which copy a later restore has replaced', async () => {
    const world = await restoredWith({ source: { ...RETIRED, replacedBy: 'op' }, target: LATER });
    expect(replacedCopyOf(world.pins[0])).toMatchObject({ nodeId: world.source.nodeId, replacedBy: 'op' });
    await world.stop();
  });

  it('waits for the node that has its successor', async () => {
    const world = await restoredWith({ source: RETIRED, target: LATER, down: 'target' });
    expect(world.pins[0].doubt.conflict).toContain('was replaced');
    world.target.isUp = true;
    await world.clock.advance(60_000);
    expect([world.pins[0].nodeId, world.pins[0].doubt]).toEqual([world.target.nodeId, undefined]);
    await world.stop();
  });
});

it('removes a staging volume that appears after its operation has cleaned up, and no other', async () => {
  const world = new VolumeWorld();
  const ended = (id, needsCleanup) => ({ id, state: 'failed', targetNodeId: world.target.nodeId, needsCleanup });
  world.changeLeader();
  world.put('pin', { ...world.pins[0], history: { items: [ended('cleaned', false), ended('cleaning', true)] } });
  await world.clock.advance(90_000);
  for (const id of ['cleaned', 'cleaning', 'unknown']) world.target.volumes.set(`skep-staging-${id}-0`, '');
  await world.clock.advance(60_000);
  expect([...world.target.volumes.keys()]).toEqual(['skep-staging-cleaning-0', 'skep-staging-unknown-0']);
  await world.stop();
});

it('reads back a stamp, and takes nothing else for one', () => {
  expect(parseStamp(formatStamp(RETIRED))).toEqual(RETIRED);
  const damaged = [
    '',
    'null',
    '{"identity":"a"}',
    '{"identity":"a,good","generation":1}',
    formatStamp(CURRENT).slice(0, -3),
  ];
  expect(damaged.map(parseStamp)).toEqual(damaged.map(() => undefined));
});
