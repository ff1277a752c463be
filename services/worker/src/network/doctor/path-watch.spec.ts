import { DEFAULT_RESERVED_RANGES } from '@skep/objects';
import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished } from 'vitest';
import { PathWatch } from './path-watch.ts';

/** A node that forwards a published port to the peers p0, p1 and so on. */
function watching(peerCount) {
  const peers = Array.from({ length: peerCount }, (_, index) => {
    return { nodeId: `p${index}`, meshIndex: index + 2, address: '10.0.0.2' };
  });
  const clock = new VirtualClock();
  const world = {
    state: { meshIndex: 1, vxlanPort: 7789, peers, networks: [], ports: [{ backends: peers }] },
    isSilent: (_nodeId) => false,
    hasSession: true,
    stallMs: 0,
    changeCount: 0,
    roundSizes: [],
  };
  const watch = new PathWatch({
    nodeId: 'own',
    ranges: DEFAULT_RESERVED_RANGES,
    state: () => world.state,
    encryption: { destinations: undefined },
    hasSession: () => world.hasSession,
    probe: async ({ destinations, durationMs }, signal) => {
      world.roundSizes.push(destinations.size);
      await clock.sleep(durationMs + world.stallMs, signal);
      return [...destinations.keys()].filter((name) => world.isSilent(name.split('/')[0]));
    },
    onChange: () => (world.changeCount += 1),
    clock,
    logger: { info: () => undefined },
  });
  const over = new AbortController();
  const running = watch.run(over.signal);
  onTestFinished(async () => {
    over.abort();
    await running;
  });
  const silentAfter = async (seconds, changes = {}) => {
    Object.assign(world, changes);
    await clock.advance(seconds * 1_000);
    return watch.silent.map(({ nodeId }) => nodeId);
  };
  return { world, silentAfter };
}

const ALL = { isSilent: () => true };
const NONE = { isSilent: () => false };

it('reports a path after three silent rounds, and clears it with the first answer', async () => {
  const { world, silentAfter } = watching(3);
  expect(await silentAfter(15, { isSilent: (id) => id === 'p1' })).toEqual([]);
  expect(await silentAfter(1)).toEqual(['p1']);
  expect(await silentAfter(60)).toEqual(['p1']);
  expect(await silentAfter(7, NONE)).toEqual([]);
  expect(world.changeCount).toBe(2);
});

it('does not add up separate short outages', async () => {
  const { world, silentAfter } = watching(1);
  for (const changes of [ALL, NONE, ALL, NONE]) await silentAfter(14, changes);
  expect(world.changeCount).toBe(0);
});

it.each([[{ hasSession: false }], [{ stallMs: 8_000 }]])(
  'begins no report and keeps an old one with %j',
  async (ill) => {
    const { silentAfter } = watching(2);
    expect(await silentAfter(21, { isSilent: (id) => id === 'p0' })).toEqual(['p0']);
    expect(await silentAfter(120, { ...ALL, ...ill })).toEqual(['p0']);
    expect(await silentAfter(30, NONE)).toEqual([]);
  },
);

it('forgets a path that no longer carries traffic', async () => {
  const { world, silentAfter } = watching(1);
  expect(await silentAfter(21, ALL)).toEqual(['p0']);
  expect(await silentAfter(14, { state: { ...world.state, ports: [] } })).toEqual([]);
});

it('reaches the last of 200 peers with rounds of 16 and the suspect', async () => {
  const { world, silentAfter } = watching(200);
  expect(await silentAfter(105, { isSilent: (id) => id === 'p199' })).toEqual(['p199']);
  expect(Math.max(...world.roundSizes)).toBe(17);
});

it('keeps its rounds and its report bounded and steady when no peer answers', async () => {
  const { world, silentAfter } = watching(200);
  expect(await silentAfter(300, ALL)).toHaveLength(32);
  expect([Math.max(...world.roundSizes), world.changeCount]).toEqual([48, 2]);
});
