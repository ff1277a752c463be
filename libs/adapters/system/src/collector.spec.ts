import { cachedDataVersionTag } from 'node:v8';
import { describe, expect, it } from 'vitest';
import { whileFillingHeap } from './collector.ts';

const GIB = 1024 ** 3;

// V8 does not tell its flags, but this number is made from all that differ from its defaults.
const flags = cachedDataVersionTag;

describe('whileFillingHeap', () => {
  const before = flags();

  it("changes the collector's settings for the time, and leaves this V8's defaults behind", async () => {
    expect(await whileFillingHeap(GIB, async () => flags())).not.toBe(before);
    expect(flags()).toBe(before);
  });

  it('leaves them behind when filling fails', async () => {
    await expect(whileFillingHeap(GIB, () => Promise.reject(new Error('cut off')))).rejects.toThrow('cut off');
    expect(flags()).toBe(before);
  });

  it('keeps its settings until the last of two is done', async () => {
    await whileFillingHeap(GIB, async () => {
      await whileFillingHeap(GIB, async () => {});
      expect(flags()).not.toBe(before);
    });
  });

  it('changes nothing for a few objects', async () => {
    expect(await whileFillingHeap(1024, async () => flags())).toBe(before);
  });
});
