import { describe, expect, it } from 'vitest';
import { Budget } from './limits.ts';
import { startOf } from './refusal.ts';
import { Interpolator, lookupIn } from './variables.ts';

function expand(text: string) {
  const interpolator = new Interpolator(lookupIn({ TAG: '2', EMPTY: '', A_B1: 'x', PRICE: '$TAG' }), new Budget());
  return { result: interpolator.expand(text, startOf('f')), unset: [...interpolator.warnings.keys()] };
}

describe('variables', () => {
  it.each([
    ['web:$TAG', 'web:2'],
    ['${A_B1}-${TAG}.', 'x-2.'],
    ['${NONE:-latest}', 'latest'],
    ['${EMPTY:-latest}', 'latest'],
    ['${EMPTY-latest}', ''],
    ['${ONE:-${TWO:-${THREE:-z}}} $TAG', 'z 2'],
    ['${TAG:+set}${NONE:+set}', 'set'],
    ['${EMPTY+a}${EMPTY:+b}${EMPTY?c}', 'a'],
    ['${TAG:-${NONE:?unused}}', '2'],
    ['$$TAG costs $$5', '$TAG costs $5'],
    ['costs $5, ^/shop$', 'costs $5, ^/shop$'],
    ['$PRICE', '$TAG'],
    ['${NONE:-{{.Node.Hostname}}}', '{{.Node.Hostname}}'],
    ['${TAG:-{{.Node.Hostname}}}', '2'],
    ['${NONE:-a{b}c', 'a{bc'],
  ])('expand %j to %j', (text, result) => {
    expect(expand(text)).toEqual({ result, unset: [] });
  });

  it('are reported once if they are not set', () => {
    expect(expand('a${NONE}b$NONE$constructor')).toEqual({ result: 'ab', unset: ['NONE', 'constructor'] });
  });

  it.each([
    ['${NONE:?say which}', 'required variable NONE is not set (say which).'],
    ['${EMPTY:?}', 'required variable EMPTY is empty.'],
    ['${TAG', 'invalid variable "${TAG"'],
    ['${TAG:-a', 'invalid variable "${TAG:-a"'],
    ['${1}', 'invalid variable "${1}"'],
    ['${TAG/a/b}', 'invalid variable "${TAG/a/b}"'],
    [`${'${N:-'.repeat(500)}${'}'.repeat(500)}`, 'limit of 100 levels'],
  ])('are refused in case %#', (text, problem) => {
    expect(() => expand(text)).toThrow(problem);
  });
});
