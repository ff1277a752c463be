import { describe, expect, it } from 'vitest';
import { interpolate } from './interpolation.ts';

const ENVIRONMENT = { TAG: '2', EMPTY: '', A_B1: 'x' };

function fill(text: string): { readonly result: string; readonly unset: readonly string[] } {
  const unset: string[] = [];
  const parsed = interpolate(text, ENVIRONMENT, (name) => unset.push(name));
  return { result: parsed.kind === 'value' ? parsed.value : `expected ${parsed.expected}`, unset };
}

describe('variables in a Compose file', () => {
  it.each([
    ['web:$TAG', 'web:2'],
    ['${A_B1}-${TAG}.', 'x-2.'],
    ['${NONE:-latest}', 'latest'],
    ['${EMPTY:-latest}', 'latest'],
    ['${EMPTY-latest}', ''],
    ['${NONE:-${TAG}}', '2'],
    ['${TAG:+set}${NONE:+set}', 'set'],
    ['$$TAG costs $$5', '$TAG costs $5'],
    ['{{.Task.Slot}}', '{{.Task.Slot}}'],
    ['${NONE:?say which}', 'expected NONE to be set in the environment (say which)'],
    ['costs $5', 'expected ${NAME}, or $$ for a dollar sign'],
  ])('makes %j into %j', (text, want) => {
    expect(fill(text)).toEqual({ result: want, unset: [] });
  });

  it('tells which are not set', () => {
    expect(fill('a${NONE}b')).toEqual({ result: 'ab', unset: ['NONE'] });
  });
});
