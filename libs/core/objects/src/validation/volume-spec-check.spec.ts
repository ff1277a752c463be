import type { VolumeSpec } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { aVolume } from '../testing/builders.ts';
import { groupOfMount, validateVolumeSpec } from './volume-spec-check.ts';

const { spec } = aVolume();

describe("a volume's spec", () => {
  it('is good', () => {
    expect(validateVolumeSpec(spec)).toEqual([]);
    expect(validateVolumeSpec({ ...spec, requiredBytes: 5, limitBytes: 5, group: 'fast' })).toEqual([]);
  });

  it.each<[string, Partial<VolumeSpec>]>([
    ['annotations.name', { annotations: { name: 'a b', labels: {} } }],
    ['driver', { driver: '' }],
    ['driver', { driver: 'csi/x' }],
    ['group', { group: 'a:b' }],
    ['requiredBytes', { requiredBytes: -1 }],
    ['limitBytes', { requiredBytes: 10, limitBytes: 9 }],
    ['secrets', { secrets: { items: { password: '' } } }],
    ['requiredTopologies[0]', { requiredTopologies: [{ segments: {} }] }],
  ])('names what is wrong with %s', (path, change) => {
    expect(validateVolumeSpec({ ...spec, ...change }).map((problem) => problem.path)).toEqual([path]);
  });
});

it('tells a group from a name', () => {
  expect([groupOfMount('group:fast'), groupOfMount('fast')]).toEqual(['fast', undefined]);
});
