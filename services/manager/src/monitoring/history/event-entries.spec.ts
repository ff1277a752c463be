import { anId, aService, aTask } from '@skep/objects/testing';
import { checkParser, malformedBytes, malformedValue } from '@skep/testing/malformed';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { PIECE_BYTES } from './entry-codecs.ts';
import { encodeJson } from './entry-codecs.ts';
import { encodeEventBlocks, parseEvents } from './event-entries.ts';

const eventsOf = (changes) => changes.map((change, at) => ({ position: [7, at], atMs: 1_000 + at, change }));
const created = (kind, object) => ({ action: 'created', kind, object });
const blocksOf = (events) => [...encodeEventBlocks(events)];

describe('a block of events', () => {
  it('gives back every event, whatever its objects have in common', () => {
    const key = fc.constantFrom('a', 'b', '__proto__', 'constructor');
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom(null, 0, 1, '', 'é\n', false),
        fc.array(tie('value'), { maxLength: 3 }),
        fc.dictionary(key, tie('value')),
      ),
    }));
    const object = fc.record({ id: key, serviceId: key, specVersion: fc.nat(1), spec: value });
    const change = fc.record(
      { action: fc.constant('updated'), kind: fc.constantFrom('task', 'service'), object, previous: object },
      { requiredKeys: ['action', 'kind', 'object'] },
    );
    // Sorted, because the order of keys is not kept.
    const textOf = (events) =>
      JSON.stringify(events, (_, part) =>
        part === null || typeof part !== 'object' || Array.isArray(part)
          ? part
          : Object.fromEntries(Object.entries(part).sort(([one], [other]) => one.localeCompare(other))),
      );
    fc.assert(
      fc.property(fc.array(change, { maxLength: 20 }), (changes) => {
        const events = eventsOf(changes);
        expect(textOf(blocksOf(events).flatMap(parseEvents))).toBe(textOf(events));
      }),
    );
  });

  it("has a service version's spec once, and only the differences of an update", () => {
    const filling = 'x'.repeat(1_000);
    const tasks = ['a', 'b', 'c'].map((id) => aTask({ id: anId(id), spec: { container: { env: [`A=${filling}`] } } }));
    const services = ['1', '2', '3'].map((write) =>
      aService({ spec: { annotations: { labels: { write, filling } } } }),
    );
    const events = eventsOf([
      ...tasks.map((task) => created('task', task)),
      ...services.map((object) => ({ action: 'updated', kind: 'service', object, previous: services[0] })),
    ]);
    const [block] = blocksOf(events);
    expect(String(block.data).split(filling)).toHaveLength(3);
    expect(block).toMatchObject({ position: [7, 5], atMs: 1_005 });
    expect(parseEvents(block)).toEqual(events);
  });

  it('ends at a size, a count and an age, and needs no earlier block', () => {
    const large = (at) => created('service', { id: `s${at % 3}`, spec: 'x'.repeat(PIECE_BYTES / 2) });
    const small = created('service', { id: 's' });
    for (const [events, lengths] of [
      [eventsOf([0, 1, 2, 3].map(large)), [2, 2]],
      [eventsOf(Array(5_000).fill(small)), [4_096, 904]],
      [eventsOf([small, small, small]).map((event, at) => ({ ...event, atMs: at * 40_000 })), [2, 1]],
    ]) {
      const parsed = blocksOf(events).map(parseEvents);
      expect(parsed.map(({ length }) => length)).toEqual(lengths);
      expect(parsed[1]).toEqual(events.slice(lengths[0]));
    }
  });

  it('is skipped when it is malformed', async () => {
    const events = eventsOf([aTask(), aTask({ id: anId('other') })].map((task) => created('task', task)));
    const [block] = blocksOf(events);
    const parse = (data) => parseEvents({ ...block, data });
    expect(parse(block.data.subarray(0, -1))).toEqual([{ position: [7, 1], atMs: 1_001, isGap: false }]);
    await checkParser(malformedBytes(block.data, encodeJson(events[0].change)), parse);
    await checkParser(malformedValue(JSON.parse(String(block.data).slice(1))), (rows) =>
      parse(Buffer.from(`\u0002${JSON.stringify(rows)}`)),
    );
  });
});
