import { expect, it } from 'vitest';
import { MemoryLog } from './memory-log.ts';

it('keeps no larger buffer alive than its entries need', () => {
  const data = Buffer.alloc(64 * 1024, 'abc').subarray(1, 5);
  const log = new MemoryLog({ entries: [{ term: 1, index: 1, kind: 'normal', data }] });
  const [held] = log.entries(1, 2, Number.POSITIVE_INFINITY);
  expect([held.data.toString(), held.data.buffer.byteLength]).toEqual(['bcab', 4]);
});
