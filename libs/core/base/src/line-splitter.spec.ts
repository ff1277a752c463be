import { describe, expect, it } from 'vitest';
import { LineSplitter } from './line-splitter.ts';

describe('LineSplitter', () => {
  const bytes = Buffer.from('één\n\n€ two\nrest');

  it.each([1, 2, 5, bytes.length])('returns the same lines from chunks of %i bytes', (size) => {
    const splitter = new LineSplitter();
    const lines = [];
    for (let at = 0; at < bytes.length; at += size) lines.push(...splitter.push(bytes.subarray(at, at + size)));
    expect({ lines, rest: splitter.rest }).toEqual({ lines: ['één', '', '€ two'], rest: 'rest' });
  });
});
