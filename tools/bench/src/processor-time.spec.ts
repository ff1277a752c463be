import { describe, expect, it } from 'vitest';
import { parseTimedMs } from './processor-time.ts';

describe('the time of a command', () => {
  it('is that of the program and of the kernel for it', () => {
    expect(parseTimedMs('warning: something\nprocessor 0.250 1.500\n')).toBe(1_750);
  });

  it('is missed when the command told none', () => {
    expect(() => parseTimedMs('bash: wrk: command not found\n')).toThrow('no CPU time in the output');
  });
});
