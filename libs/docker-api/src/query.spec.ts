import { expect, it } from 'vitest';
import { servedVersion, splitVersion } from './api-version.ts';
import { formatFilters, matchesLabels, parseFilters, parseFlag } from './query.ts';

it.each(['{"name":["a","b"]}', '{"name":{"a":true,"b":true},"id":[],"label":null}'])('reads the filters %s', (text) => {
  const filters = parseFilters(text);
  expect([...filters]).toEqual([['name', ['a', 'b']]]);
  expect(parseFilters(formatFilters(filters))).toEqual(filters);
});

it.each(['{', '[]', '{"name":"a"}', '{"name":[1]}', '{"bogus":["a"]}'])('refuses the filters %s', (text) => {
  expect(() => parseFilters(text, ['name'])).toThrow(/^invalid filter/);
});

it('matches labels by key, or by key and value', () => {
  const labels = { a: '', b: 'x=y' };
  expect(matchesLabels(labels, ['a', 'a=', 'b=x=y'])).toBe(true);
  expect([['b=x'], ['a', 'c'], ['constructor']].map((filter) => matchesLabels(labels, filter))).not.toContain(true);
});

it('reads flags as the engine does', () => {
  expect([null, '', '0', 'False', 'no', 'none'].map(parseFlag)).not.toContain(true);
  expect(['1', 'True', 'yes'].map(parseFlag)).not.toContain(false);
});

it('serves versions 1.24 to 1.55, and the newest without a prefix', () => {
  const served = (url: string) => servedVersion(splitVersion(url).version);
  expect(['/v1.24/info', '/v1.55/info', '/version', '/volumes/v1.2/x'].map(served)).toEqual([24, 55, 55, 55]);
  expect(() => served('/v1.56/info')).toThrow('client version 1.56 is too new. Maximum supported API version is 1.55');
  expect(() => served('/v1.23/info')).toThrow('client version 1.23 is too old');
});
