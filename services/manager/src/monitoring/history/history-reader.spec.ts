import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedArchive, KeyRing, NodeFileSystem } from '@skep/adapter-log-store';
import { comparePositions } from '@skep/ports';
import { expect, it, onTestFinished, vi } from 'vitest';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { encodeJson, EVENTS, PIECE_BYTES } from './entry-codecs.ts';
import { encodeEventBlocks } from './event-entries.ts';
import { HistoryReader } from './history-reader.ts';
import { readPastAuditRecords } from './past-audit-records.ts';

const RECORDED = join(import.meta.dirname, '../../../testdata/archive-bc7ba48d');
/** Just after the recording. */
const NOW_MS = 1_798_352_742_000;
/** Format 1, which older releases wrote: an entry for each event, with whole objects. */
const encodeWholeEvents = (events) => events.map(({ change, ...place }) => ({ ...place, data: encodeJson(change) }));
const END = [1_000_000, 0];
const { signal } = new AbortController();

async function anArchive(entries, recording) {
  const directory = mkdtempSync(join(tmpdir(), 'skep-history-'));
  if (recording !== undefined) cpSync(recording, directory, { recursive: true });
  const archive = new EmbeddedArchive({
    fileSystem: new NodeFileSystem(),
    directory,
    dataKeys: async () => KeyRing.of(readFileSync(join(RECORDED, 'data.key'))),
    clock: { wallTimeMs: () => NOW_MS },
    logger: silentLogger(),
    ageMsMax: 1e9,
    sizeBytesMax: 1e8,
  });
  onTestFinished(() => archive.close().then(() => rmSync(directory, { recursive: true })));
  await archive.append([{ stream: EVENTS, entries }], signal);
  return archive;
}

const anEvent = (position, spec = '') => ({
  position,
  atMs: NOW_MS,
  change: { action: 'updated', kind: 'service', object: { id: 's', meta: { position }, spec } },
});
const read = async (sources, range) =>
  (await Array.fromAsync(new HistoryReader(sources, signal).events({ before: END, ...range }))).flat();

it('reads all that release bc7ba48d archived, and the blocks that follow it', async () => {
  const later = [anEvent([200, 0]), anEvent([200, 1])];
  const embedded = await anArchive([...encodeEventBlocks(later)], RECORDED);
  const entries = await embedded.read(EVENTS, { before: [200, 0], limit: 1_000 }, signal);
  expect(entries).toHaveLength(133);
  const recorded = entries.map(({ data, ...place }) => ({ ...place, change: JSON.parse(String(data).slice(1)) }));
  expect(await read({ embedded })).toEqual([...recorded, ...later]);
  expect(encodeWholeEvents(recorded)).toEqual(entries);
  // Redis has the same bytes as the archive from which they were copied.
  const asBlocks = await anArchive([...encodeEventBlocks(recorded.slice(50))]);
  expect(await read({ embedded: asBlocks })).toEqual(recorded.slice(50));
  expect(await read({ embedded: asBlocks, external: embedded })).toEqual([...recorded, ...later]);
  const query = { sinceAtMs: 0, accepts: () => true, limit: 1_000 };
  expect(await readPastAuditRecords(new HistoryReader({ embedded }, signal), query)).toHaveLength(43);
});

it('reads every range of two archives whose blocks differ and overlap, with each event once', async () => {
  const events = Array.from({ length: 12 }, (_, at) => anEvent([1 + Math.floor(at / 3), at % 3]));
  const blocks = (...spans) => spans.flatMap((span) => [...encodeEventBlocks(events.slice(...span))]);
  const sources = {
    external: await anArchive([...encodeWholeEvents(events.slice(0, 2)), ...blocks([2, 7], [7, 8])]),
    embedded: await anArchive(blocks([4, 6], [6, 10], [9, 12])),
  };
  const bounds = [[0, 0], ...events.map(({ position }) => position), END];
  for (const [at, after] of bounds.entries()) {
    for (const before of bounds.slice(at + 1)) {
      const expected = events.filter(
        ({ position }) => comparePositions(position, after) > 0 && comparePositions(position, before) < 0,
      );
      expect(await read(sources, { after, before })).toEqual(expected);
      expect(await read(sources, { after, before, newestFirst: true })).toEqual(expected.toReversed());
    }
  }
}, 60_000);

it.each([encodeWholeEvents, encodeEventBlocks])('reads only a page ahead of large events: %o', async (encode) => {
  const events = Array.from({ length: 30 }, (_, at) => anEvent([1 + at, 0], String(at % 10).repeat(400_000)));
  const [embedded, external] = [await anArchive([...encode(events)]), await anArchive([...encode(events.slice(1))])];
  const spies = [embedded, external].map((archive) => vi.spyOn(archive, 'read'));
  const positions = [];
  for await (const page of new HistoryReader({ embedded, external }, signal).events({ before: END })) {
    const entries = spies.flatMap(({ mock }) => mock.settledResults.flatMap(({ value }) => value));
    expect(entries.reduce((sum, { data }) => sum + data.length, 0)).toBeLessThan(2 * 2 * PIECE_BYTES);
    for (const spy of spies) spy.mockClear();
    positions.push(...page.map(({ position }) => position));
  }
  expect(positions).toEqual(events.map(({ position }) => position));
});
