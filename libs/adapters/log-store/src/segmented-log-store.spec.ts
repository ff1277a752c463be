import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '@skep/base';
import { LogStoreError, type RecoveredLog } from '@skep/ports';
import { EMPTY_HARD_STATE, type Entry, type SnapshotMeta } from '@skep/raft';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { LogStoreOptions } from './log-store-options.ts';
import { SegmentedLogStore } from './segmented-log-store.ts';
import { SimulatedDisk } from './testing/simulated-disk.ts';

const DATA_KEY = new Uint8Array(32).fill(7);
const DIRECTORY = '/raft';

function entry(index: number, term: number, text = `entry ${index} of ${term}`): Entry {
  return { index, term, kind: 'normal', data: new TextEncoder().encode(text) };
}

function entries(from: number, to: number, term: number): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, position) => entry(from + position, term));
}

function meta(index: number, term: number): SnapshotMeta {
  return { index, term, confState: { voters: ['a'], learners: [] } };
}

async function* stream(...parts: string[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield new TextEncoder().encode(part);
}

async function textOf(snapshot: { read(): AsyncIterable<Uint8Array> }): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const part of snapshot.read()) parts.push(part);
  return Buffer.concat(parts).toString();
}

/** What a restart finds, in a form that reads well when it differs. */
async function shown(log: RecoveredLog): Promise<unknown> {
  return {
    hardState: log.hardState,
    entries: log.entries.map(({ index, term, data }) => `${index}@${term} ${Buffer.from(data).toString()}`),
    snapshot: log.snapshot && { ...log.snapshot.meta, data: await textOf(log.snapshot) },
  };
}

function shownEntries(list: readonly Entry[]): string[] {
  return list.map(({ index, term, data }) => `${index}@${term} ${Buffer.from(data).toString()}`);
}

describe('SegmentedLogStore on a simulated disk', () => {
  let disk: SimulatedDisk;
  beforeEach(() => {
    disk = new SimulatedDisk(new SeededRandom(1));
  });
  const store = (options: Partial<LogStoreOptions> = {}) =>
    new SegmentedLogStore({
      directory: DIRECTORY,
      dataKey: DATA_KEY,
      segmentBytes: 4096,
      fileSystem: disk,
      ...options,
    });
  const reopened = async (options: Partial<LogStoreOptions> = {}) => {
    disk.restart();
    const log = store(options);
    return { log, found: await log.recover() };
  };
  const lastSegment = () =>
    disk
      .paths()
      .filter((path) => path.endsWith('.segment'))
      .at(-1) as string;

  it('starts empty in a directory that was never used', async () => {
    const found = await store().recover();
    expect(found).toEqual({ hardState: EMPTY_HARD_STATE, entries: [], repairs: [] });
  });

  it('finds after a crash everything that was acknowledged, over many segments', async () => {
    const log = store();
    await log.recover();
    for (let index = 1; index <= 200; index++) {
      const hardState = { term: 1, vote: 'a', commit: index - 1 };
      await log.append({ entries: [entry(index, 1)], hardState, mustSync: true });
    }
    expect(disk.paths().length).toBeGreaterThan(4);
    const { found } = await reopened();
    expect(await shown(found)).toEqual({
      hardState: { term: 1, vote: 'a', commit: 199 },
      entries: shownEntries(entries(1, 200, 1)),
      snapshot: undefined,
    });
  });

  it('replaces a suffix that is appended again', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: entries(1, 5, 1), mustSync: true });
    await log.append({ entries: entries(3, 4, 2), mustSync: true });
    const { found } = await reopened();
    expect(shownEntries(found.entries)).toEqual(shownEntries([...entries(1, 2, 1), ...entries(3, 4, 2)]));
  });

  it('writes what arrives in one turn as one group with one sync', async () => {
    const log = store({ segmentBytes: 1024 * 1024 });
    await log.recover();
    disk.crashAfter(3);
    const all = entries(1, 100, 1).map((one) => log.append({ entries: [one], mustSync: true }));
    await Promise.all(all);
    expect(disk.crashed).toBe(false);
  });

  it('keeps an entry larger than a record and a segment', async () => {
    const log = store();
    await log.recover();
    const large = entry(1, 1, 'x'.repeat(3 * 1024 * 1024));
    await log.append({ entries: [large, entry(2, 1)], mustSync: true });
    const { found } = await reopened();
    expect(found.entries.map((one) => one.data.length)).toEqual([large.data.length, entry(2, 1).data.length]);
  });

  it('keeps the newest snapshot and one older, and starts behind it', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: entries(1, 100, 1), hardState: { term: 1, vote: '', commit: 90 }, mustSync: true });
    for (const index of [30, 60, 90]) await log.saveSnapshot(meta(index, 1), stream('state at ', `${index}`));
    const segmentsBefore = disk.paths().filter((path) => path.endsWith('.segment')).length;
    await log.append({ entries: entries(101, 102, 1), mustSync: true });
    await log.compact(90);
    expect(disk.paths().filter((path) => path.endsWith('.snapshot')).length).toBe(2);
    const { log: again, found } = await reopened();
    expect(found.snapshot && (await textOf(found.snapshot))).toBe('state at 90');
    expect(shownEntries(found.entries)).toEqual(shownEntries(entries(91, 102, 1)));
    await again.append({ entries: entries(103, 203, 1), mustSync: true });
    await again.saveSnapshot(meta(150, 1), stream('state at 150'));
    await again.compact(150);
    expect(disk.paths().filter((path) => path.endsWith('.segment')).length).toBeLessThanOrEqual(segmentsBefore + 2);
    expect((await reopened()).found.entries[0]?.index).toBe(151);
  });

  it('streams the newest snapshot back', async () => {
    const log = store();
    await log.recover();
    expect(await log.openSnapshot()).toBeUndefined();
    await log.append({ entries: entries(1, 3, 1), mustSync: true });
    const large = 'y'.repeat(700_000);
    await log.saveSnapshot(meta(3, 1), stream('begin', large));
    const snapshot = await log.openSnapshot();
    expect(snapshot?.sizeBytes).toBe(5 + large.length);
    const parts: Uint8Array[] = [];
    for await (const part of snapshot?.read() ?? []) parts.push(part);
    expect(Buffer.concat(parts).toString()).toBe(`begin${large}`);
  });

  it('begins anew behind an installed snapshot', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: entries(1, 50, 1), hardState: { term: 1, vote: 'a', commit: 20 }, mustSync: true });
    const staged = await log.stageSnapshot(meta(80, 3), stream('theirs'));
    await log.append({ entries: [entry(51, 1)], mustSync: true });
    await log.installSnapshot(staged, { term: 3, vote: '', commit: 80 });
    await log.append({ entries: [entry(81, 3)], mustSync: true });
    const { found } = await reopened();
    expect(await shown(found)).toEqual({
      hardState: { term: 3, vote: '', commit: 80 },
      entries: shownEntries([entry(81, 3)]),
      snapshot: { ...meta(80, 3), data: 'theirs' },
    });
  });

  it('goes on after a snapshot whose sender broke off', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: [entry(1, 1)], mustSync: true });
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(10);
      throw new Error('the stream broke');
    }
    await expect(log.stageSnapshot(meta(80, 3), broken())).rejects.toThrow('the stream broke');
    await log.append({ entries: [entry(2, 1)], mustSync: true });
    expect((await reopened()).found.entries.length).toBe(2);
  });

  it('never loads a snapshot that arrived and was not installed', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: [entry(1, 1)], mustSync: true });
    await log.stageSnapshot(meta(80, 3), stream('theirs'));
    await log.abandon();
    const again = store();
    const found = await again.recover();
    expect(found.snapshot).toBeUndefined();
    expect(found.repairs).toEqual([expect.stringMatching(/^removed .*received.snapshot.unfinished/)]);
    const staged = await again.stageSnapshot(meta(90, 3), stream('newer'));
    await staged.discard();
    await again.close();
    expect(disk.paths().filter((path) => path.includes('snapshot'))).toEqual([]);
  });

  it('stops for good when a sync fails, though the disk would take the next one', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: [entry(1, 1)], mustSync: true });
    disk.inject({ operation: 'sync', code: 'EIO', after: 0 });
    await expect(log.append({ entries: [entry(2, 1)], mustSync: true })).rejects.toMatchObject({ code: 'failed' });
    await expect(log.append({ entries: [entry(2, 1)], mustSync: true })).rejects.toMatchObject({ code: 'failed' });
    await expect(log.saveSnapshot(meta(1, 1), stream('x'))).rejects.toMatchObject({ code: 'failed' });
    await log.close();
    expect((await reopened()).found.entries[0]).toMatchObject({ index: 1 });
  });

  it('stops for good when the disk is full, and starts again from what was acknowledged', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: [entry(1, 1)], mustSync: true });
    disk.inject({ operation: 'write', code: 'ENOSPC', after: 0 });
    const refused = log.append({ entries: [entry(2, 1)], mustSync: true });
    await expect(refused).rejects.toThrow(/ENOSPC/);
    await expect(log.compact(0)).rejects.toMatchObject({ code: 'failed' });
    await log.close();
    const { log: again, found } = await reopened();
    expect(found.entries[0]).toMatchObject({ index: 1 });
    await again.append({ entries: [entry(found.entries.length + 1, 1)], mustSync: true });
  });

  it('cuts a torn record at the end and says so', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: [entry(1, 1)], mustSync: true });
    await log.append({ entries: [entry(2, 1, 'z'.repeat(2000))], mustSync: true });
    await log.abandon();
    disk.damage(lastSegment(), (bytes) => {
      const end = bytes.findLastIndex((byte) => byte !== 0);
      return bytes.fill(0, Math.floor(end / 512) * 512);
    });
    const { log: again, found } = await reopened();
    expect(shownEntries(found.entries)).toEqual(shownEntries([entry(1, 1)]));
    expect(found.repairs).toEqual([expect.stringMatching(/^cut .*segment at offset \d+: a torn write follows$/)]);
    await again.append({ entries: [entry(2, 2)], mustSync: true });
    const third = await reopened();
    expect(third.found.repairs).toEqual([]);
    expect(shownEntries(third.found.entries)).toEqual(shownEntries([entry(1, 1), entry(2, 2)]));
  });

  const damages: { name: string; at: (bytes: Buffer) => number }[] = [
    { name: 'the header', at: () => 20 },
    { name: 'the first record', at: () => 64 + 30 },
    { name: 'a record in the middle', at: (bytes) => Math.floor(bytes.findLastIndex((byte) => byte !== 0) / 2) },
    { name: 'the newest record', at: (bytes) => bytes.findLastIndex((byte) => byte !== 0) - 1 },
  ];
  it.each(damages)('refuses a bit that flipped in $name', async ({ at }) => {
    const log = store({ segmentBytes: 1024 * 1024 });
    await log.recover();
    for (const one of entries(1, 20, 1)) await log.append({ entries: [one], mustSync: true });
    await log.abandon();
    const path = lastSegment();
    disk.damage(path, (bytes) => {
      const offset = at(bytes);
      bytes[offset] = (bytes[offset] as number) ^ 4;
      return bytes;
    });
    const damaged = reopened();
    await expect(damaged).rejects.toBeInstanceOf(LogStoreError);
    await expect(damaged).rejects.toMatchObject({ code: 'corrupt', message: expect.stringContaining(path) as string });
    await expect(damaged).rejects.toThrow(/offset \d+/);
  });

  it('refuses a torn record in a segment that is not the last', async () => {
    const log = store();
    await log.recover();
    for (const one of entries(1, 100, 1)) await log.append({ entries: [one], mustSync: true });
    await log.abandon();
    const first = disk.paths().filter((path) => path.endsWith('.segment'))[0] as string;
    disk.damage(first, (bytes) => bytes.fill(0, 512, 1024));
    await expect(reopened()).rejects.toMatchObject({ code: 'corrupt' });
  });

  it('refuses a snapshot in which a bit flipped', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: entries(1, 3, 1), mustSync: true });
    await log.saveSnapshot(meta(3, 1), stream('state'));
    await log.abandon();
    const path = disk.paths().find((one) => one.endsWith('.snapshot')) as string;
    disk.damage(path, (bytes) => {
      const offset = bytes.length - 40;
      bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
      return bytes;
    });
    await expect(reopened()).rejects.toMatchObject({
      code: 'corrupt',
      message: expect.stringContaining(path) as string,
    });
  });

  it('says so when the data key is another one', async () => {
    const log = store();
    await log.recover();
    await log.close();
    const opened = reopened({ dataKey: new Uint8Array(32).fill(8) });
    await expect(opened).rejects.toThrow(/encrypted with a different data key/);
  });

  it('refuses a second process while the first holds the directory', async () => {
    const log = store();
    await log.recover();
    const second = store();
    await expect(second.recover()).rejects.toMatchObject({ code: 'locked' });
    await second.close();
    await log.close();
    await store().recover();
  });
});

describe('SegmentedLogStore on real files', () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'skep-log-store-'));
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));
  const store = () =>
    new SegmentedLogStore({ directory: join(directory, 'state', 'raft'), dataKey: DATA_KEY, segmentBytes: 64 * 1024 });

  it('finds what was written, after a clean end and after an abandoned one', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: entries(1, 500, 1), hardState: { term: 1, vote: 'a', commit: 400 }, mustSync: true });
    await log.saveSnapshot(meta(400, 1), stream('state'));
    await log.compact(400);
    await log.close();
    const again = store();
    expect((await again.recover()).entries.length).toBe(100);
    await again.append({ entries: entries(501, 510, 1), mustSync: true });
    await again.abandon();
    const third = store();
    expect((await third.recover()).entries.length).toBe(110);
    await third.close();
  });

  it('holds the directory against a second store until it is closed', async () => {
    const log = store();
    await log.recover();
    const second = store();
    await expect(second.recover()).rejects.toMatchObject({ code: 'locked' });
    await second.close();
    await log.close();
    const third = store();
    await third.recover();
    await third.close();
  });

  it('leaves no plain text on the disk', async () => {
    const log = store();
    await log.recover();
    await log.append({ entries: [entry(1, 1, 'a very secret word')], mustSync: true });
    await log.saveSnapshot(meta(1, 1), stream('a very secret word'));
    await log.close();
    for (const name of ['log-0000000000000001.segment', 'snapshot-0000000000000001-0000000000000001.snapshot']) {
      const bytes = await readFile(join(directory, 'state', 'raft', name));
      expect(bytes.length).toBeGreaterThan(64);
      expect(bytes.includes('secret')).toBe(false);
    }
  });
});
