import { describe, expect, it } from 'vitest';
import { parseProcessorTimes } from './quiet.ts';

describe('the times of all processors', () => {
  it('count waiting for a disk as idle, and guests once', () => {
    const text = 'cpu  100 10 50 700 40 5 15 80 60 9\ncpu0 1 2 3 4 5 6 7 8 9 10\n';
    expect(parseProcessorTimes(text)).toEqual({ idle: 740, total: 1_000 });
  });

  it('are not taken from anything else', () => {
    expect(() => parseProcessorTimes('intr 5\n')).toThrow('expected "cpu"');
  });
});
