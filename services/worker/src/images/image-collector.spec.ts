import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { emptyContainerSpec } from '@skep/objects';
import { EngineError } from '@skep/ports';
import { FakeEngine, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type CollectionOrder, ImageCollector, isSameReference } from './image-collector.ts';
import { ImageRecord } from './image-record.ts';

const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => logger };
const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

/** An engine with four images that the worker pulled one after another, and two that are somebody else's. */
async function aWorld(order: Partial<CollectionOrder['collection']>, references: readonly string[] = []) {
  const folder = await mkdtemp(join(tmpdir(), 'skep-images-'));
  const engine = new FakeEngine();
  const clock = new VirtualClock();
  const record = new ImageRecord(join(folder, 'images.json'));
  engine.images.clear();
  for (const image of ['other:1', 'other:2']) engine.images.add(image);
  ['a:1', 'b:1', 'c:1', 'd:1'].forEach((reference, index) => {
    engine.images.add(reference);
    record.notePulled({ reference, id: `id of ${reference}`, usedAtMs: index });
  });
  engine.imageSizeBytes = 10;
  const removed: number[] = [];
  const [former, asked, cache] = [[], [], { prune: async () => 0 }];
  let wanted: CollectionOrder | undefined = {
    collection: { highPercent: 50, lowPercent: 35, minimumAgeMs: 0, ...order },
    references: new Set(references),
    former,
  };
  const collector = new ImageCollector({
    engine,
    findImage: async ({ image, registryAuth }) => {
      asked.push(image);
      if (registryAuth !== 'valid') throw new Error('unauthorized');
    },
    pruneBuildCache: () => cache.prune(),
    record,
    order: () => wanted,
    observer: { noteDiskUsage: () => {}, noteImageRemoved: (sizeBytes) => removed.push(sizeBytes) },
    clock,
    logger,
  });
  const stop = new AbortController();
  const forgetOrder = (): void => {
    wanted = undefined;
  };
  const round = async (): Promise<readonly string[]> => {
    const running = collector.run(stop.signal);
    await clock.advance(120_000);
    stop.abort();
    await running;
    return [...engine.images];
  };
  const need = (wantedReferences: readonly string[]): void => {
    if (wanted !== undefined) wanted = { ...wanted, references: new Set(wantedReferences) };
  };
  let running: Promise<void> | undefined;
  const after = async (durationMs: number): Promise<readonly string[]> => {
    running ??= collector.run(stop.signal);
    await clock.advance(durationMs);
    return [...engine.images];
  };
  const end = async (): Promise<void> => {
    stop.abort();
    await running;
  };
  disposals.push(end);
  disposals.push(async () => await rm(folder, { recursive: true }));
  return {
    former,
    asked,
    cache,
    engine,
    record,
    removed,
    round,
    after,
    end,
    need,
    forgetOrder,
    path: join(folder, 'images.json'),
  };
}

describe('a disk that is too full', () => {
  it('loses the images that were unused for longest, until it is below the low mark', async () => {
    const world = await aWorld({});
    expect(await world.round()).toEqual(['other:1', 'other:2', 'd:1']);
    expect(world.removed).toEqual([10, 10, 10]);
    const saved = JSON.parse(await readFile(world.path, 'utf8')) as { images: { reference: string }[] };
    expect(saved.images.map(({ reference }) => reference)).toEqual(['d:1']);
  });

  it('keeps what tasks or a rollback need, and what was used a moment ago', async () => {
    const world = await aWorld({ minimumAgeMs: 3_600_000 }, ['a:1']);
    world.record.notePulled({ reference: 'c:1', id: 'id of c:1', usedAtMs: new VirtualClock().wallTimeMs() });
    expect(await world.round()).toEqual(['other:1', 'other:2', 'a:1', 'c:1']);
  });

  it('loses an image within seconds once its last task lets go of it, though nobody says so', async () => {
    const world = await aWorld({ lowPercent: 1 }, ['a:1', 'b:1', 'c:1', 'd:1']);
    expect(await world.after(10_000)).toHaveLength(6);
    world.need(['a:1', 'b:1', 'c:1']);
    // The record is written to a real disk in between, which takes real time.
    await vi.waitFor(async () => expect(await world.after(5_000)).not.toContain('d:1'), 60_000);
  });

  it('loses unneeded images, then build cache, then what a rollback can pull again', async () => {
    const { former, cache, engine, round } = await aWorld({ lowPercent: 1 }, ['d:1']);
    former.push({ image: 'a:1', credentials: { registryAuth: 'valid' } }, { image: 'b:1' });
    cache.prune = async () => {
      engine.journal.push('prune');
      throw new EngineError('failed', 'no builder', 'terminal');
    };
    await round();
    expect(engine.journal).toEqual(['remove-image c:1', 'prune', 'remove-image a:1']);
  });

  it('asks a registry that refuses again only with other credentials', async () => {
    const { former, asked, record, after } = await aWorld({}, ['b:1', 'c:1', 'd:1']);
    record.save = async () => {};
    former.push({ image: 'a:1' });
    expect([await after(600_000), asked]).toEqual([expect.arrayContaining(['a:1']), ['a:1']]);
    former[0].credentials = { registryAuth: 'valid' };
    expect(await after(5_000)).not.toContain('a:1');
  });

  it("keeps what anybody's container uses", async () => {
    const world = await aWorld({});
    const spec = emptyContainerSpec('b:1');
    await world.engine.createContainer({ name: 'x', spec, labels: {}, env: [], networks: [], hostPorts: [] });
    expect(await world.round()).toContain('b:1');
  });

  it('keeps an image that another one has taken the name of', async () => {
    const world = await aWorld({ lowPercent: 1 });
    world.record.notePulled({ reference: 'b:1', id: 'what it was before', usedAtMs: 0 });
    expect(await world.round()).toEqual(['other:1', 'other:2', 'b:1']);
  });

  it('loses nothing before the managers have said what to keep', async () => {
    const world = await aWorld({});
    world.forgetOrder();
    expect((await world.round()).length).toBe(6);
  });
});

describe('a disk with room', () => {
  it.each([{ highPercent: 70 }, { highPercent: 100 }])('loses nothing at %j', async (marks) => {
    expect((await (await aWorld(marks)).round()).length).toBe(6);
  });
});

describe('the record of pulled images', () => {
  it('has the latest pull when the worker stops, even if the engine reports no disk usage', async () => {
    const { engine, record, after, end, path } = await aWorld({});
    engine.failNext('diskUsage', new EngineError('failed', 'no such directory', 'terminal'));
    await after(1_000);
    record.notePulled({ reference: 'e:1', id: 'id of e:1', usedAtMs: 9 });
    await end();
    const next = new ImageRecord(path);
    await next.load();
    expect(next.all.map(({ reference }) => reference)).toEqual(['a:1', 'b:1', 'c:1', 'd:1', 'e:1']);
  });

  it('outlives the process, and starts anew when it is unreadable', async () => {
    const { record, path } = await aWorld({});
    await record.save();
    const next = new ImageRecord(path);
    await next.load();
    expect(next.all).toEqual(record.all);
    const none = new ImageRecord(`${path}.none`);
    await none.load();
    expect(none.all).toEqual([]);
  });
});

describe('references', () => {
  const [one, two] = ['1', '2'].map((digit) => `sha256:${digit.repeat(64)}`);
  it.each([
    ['web:1', 'web:1', true],
    [`r:5000/web@${one}`, `r:5000/web:1@${one}`, true],
    [`r:5000/web@${one}`, `r:5000/web@${one}`, true],
    ['web:latest', 'web', true],
    [`web@${one}`, `docker.io/library/web:1@${one}`, true],
    ['r:5000/web:1', 'r:5000/library/web:1', false],
    ['web:2', 'web:1', false],
    [`web@${two}`, `web:1@${one}`, false],
  ])('%s stands for %s: %j', (known, pulled, want) => {
    expect(isSameReference(known, pulled)).toBe(want);
  });
});
