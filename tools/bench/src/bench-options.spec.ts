import { describe, expect, it } from 'vitest';
import { parseBenchOptions } from './bench-options.ts';

describe('the options of a benchmark', () => {
  it('mean the whole of it when there are none', () => {
    expect(parseBenchOptions([])).toEqual({ rounds: 7, slowRounds: 3, seconds: 2, updates: 100, drains: 20 });
  });

  it('say how much of it is run', () => {
    expect(parseBenchOptions(['--updates', '5', '--drains', '1'])).toMatchObject({ updates: 5, drains: 1 });
  });

  it.each([
    [['--rounds', 'x'], 'Invalid value "x" for --rounds. Use an integer from 1 to 1000.'],
    [['--rounds', '0'], 'Invalid value "0" for --rounds. Use an integer from 1 to 1000.'],
    [['--drains', '1001'], 'Invalid value "1001" for --drains. Use an integer from 1 to 1000.'],
  ])('%s are refused', (words, message) => {
    expect(() => parseBenchOptions(words)).toThrow(message);
  });
});
