import type { NodeInquiry, Volume, VolumeDeed } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { aNode, anId, aTask, aVolume, VirtualClock } from '@skep/testing';
import { afterEach, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { VolumeController } from './volume-controller.ts';

const PLUGIN_VOLUME = { handle: 'h', capacityBytes: 0, context: {}, accessibleTopologies: [] };

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

/** A leader with one node, whose plugin notes what it is asked, and fails where a test says so. */
class World {
  readonly clock = new VirtualClock();
  readonly store = new MemoryReplicatedStore(this.clock);
  readonly asked: string[] = [];
  readonly outcomes: string[] = [];
  private failing: VolumeDeed | undefined;
  private readonly stop = new AbortController();

  constructor(volume: Volume, failing?: VolumeDeed) {
    this.failing = failing;
    const items = [{ name: volume.spec.driver, pluginNodeId: 'p1', isController: true }];
    const node = aNode({ id: anId('n1'), description: { volumePlugins: { items } } });
    this.store.seed(
      { action: 'create', kind: 'node', object: node },
      { action: 'create', kind: 'volume', object: volume },
    );
    const controller = new VolumeController({
      failures: NO_FAILURES,
      store: this.store,
      ask: (_nodeId, inquiry) => this.answer(inquiry),
      observer: { observeVolumeStep: (deed, outcome) => this.outcomes.push(`${deed} ${outcome}`) },
      clock: this.clock,
      logger: silentLogger(),
    });
    const running = controller.run(this.stop.signal);
    stops.push(async () => {
      this.stop.abort();
      await running;
    });
  }

  get volume(): Volume | undefined {
    return this.store.view.list('volume')[0];
  }

  /** From now on nothing fails. */
  mend(): void {
    this.failing = undefined;
  }

  /** A task that has the volume, or has ended with it. */
  task(state: 'running' | 'complete'): void {
    const volumes = { items: [{ target: '/data', volumeId: this.volume?.id ?? '', readOnly: false }] };
    const object = aTask({ id: anId('task'), nodeId: anId('n1'), status: { state }, volumes });
    const action = this.store.view.get('task', object.id) === undefined ? 'create' : 'update';
    this.store.seed({ action, kind: 'task', object });
  }

  private async answer(inquiry: NodeInquiry): ReturnType<ConstructorParameters<typeof VolumeController>[0]['ask']> {
    if (inquiry.kind !== 'volume-order') throw new Error(inquiry.kind);
    const { deed, pluginNodeId } = inquiry;
    this.asked.push(`${deed} ${pluginNodeId}`.trim());
    if (deed === this.failing) throw new RpcError('unavailable', 'the node is away');
    const made = deed === 'create' ? { pluginVolume: PLUGIN_VOLUME } : {};
    return { error: '', volumeOrder: { ...made, attachmentContext: { by: deed } } };
  }
}

it('makes a volume, brings it to its tasks, takes it back, and deletes it', async () => {
  const world = new World(aVolume({ pluginVolume: undefined, creating: false }));
  await world.clock.advance(100);
  expect(world.volume).toMatchObject({ pluginVolume: PLUGIN_VOLUME, problem: '' });
  world.task('running');
  await world.clock.advance(100);
  expect(world.volume?.attachments).toMatchObject([
    { nodeId: anId('n1'), state: 'attached', context: { by: 'attach' } },
  ]);
  world.task('complete');
  await world.clock.advance(100);
  expect(world.volume?.attachments).toEqual([]);
  world.store.seed({ action: 'update', kind: 'volume', object: { ...(world.volume ?? aVolume()), removing: true } });
  await world.clock.advance(100);
  expect(world.volume).toBeUndefined();
  expect(world.asked).toEqual(['create', 'attach p1', 'unmount', 'detach p1', 'delete']);
  expect(world.outcomes).toHaveLength(5);
});

it('tries a failed call again after longer and longer waits, and says why meanwhile', async () => {
  const world = new World(aVolume({ pluginVolume: undefined }), 'create');
  await world.clock.advance(1_000);
  // At 0, 100, 300 and 700 ms.
  expect(world.asked).toHaveLength(4);
  expect(world.volume?.problem).toBe('cannot create it: the node is away');
  await world.clock.advance(60 * 60_000);
  const count = world.asked.length;
  await world.clock.advance(10 * 60_000);
  expect(world.asked.length - count).toBe(1);
  world.mend();
  await world.clock.advance(10 * 60_000);
  expect(world.volume).toMatchObject({ pluginVolume: PLUGIN_VOLUME, problem: '' });
});

it('keeps what others changed while a plugin worked', async () => {
  const world = new World(aVolume({ pluginVolume: undefined }));
  world.store.interfere(() => {
    const volume = world.volume ?? aVolume();
    const spec = { ...volume.spec, availability: 'pause' } as const;
    world.store.seed({ action: 'update', kind: 'volume', object: { ...volume, spec } });
  });
  await world.clock.advance(100);
  expect(world.volume).toMatchObject({ spec: { availability: 'pause' }, pluginVolume: PLUGIN_VOLUME });
  expect(world.asked).toEqual(['create']);
});
