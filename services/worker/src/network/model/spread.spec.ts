import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { renderSpread, type SpreadTarget } from './spread.ts';

const plain = { order: 'random', staysWithClient: false, clientAddress: 'ip saddr' } as const;
const sticky = { ...plain, staysWithClient: true } as const;

function targets(...weights: readonly number[]): SpreadTarget[] {
  return weights.map((weight, index) => ({ key: `task${index}`, weight, to: `10.0.9.${index + 1}` }));
}

/** The target of each hash bucket. */
function ownersOf(list: readonly SpreadTarget[]): string[] {
  const text = renderSpread(list, sticky);
  const elements = text.slice(text.indexOf('{') + 1, text.lastIndexOf('}')).split(',');
  return elements.flatMap((element) => {
    const [buckets = '', owner = ''] = element.split(' : ').map((part) => part.trim());
    const [first = 0, last = first] = buckets.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, () => owner);
  });
}

describe('connections are spread', () => {
  it.each([
    { name: 'evenly', list: targets(1, 1), want: 'numgen random mod 2 map { 0 : 10.0.9.1, 1 : 10.0.9.2 }' },
    {
      name: 'evenly by equal weights',
      list: targets(7, 7),
      want: 'numgen random mod 2 map { 0 : 10.0.9.1, 1 : 10.0.9.2 }',
    },
    { name: 'by weight', list: targets(3, 1), want: 'numgen random mod 4 map { 0-2 : 10.0.9.1, 3 : 10.0.9.2 }' },
    { name: 'past a weight of 0', list: targets(0, 2), want: 'numgen random mod 1 map { 0 : 10.0.9.2 }' },
    {
      name: 'evenly when only weights of 0 are left',
      list: targets(0),
      want: 'numgen random mod 1 map { 0 : 10.0.9.1 }',
    },
  ])('$name', ({ list, want }) => {
    expect(renderSpread(list, plain)).toBe(want);
  });

  it('round-robin on request', () => {
    expect(renderSpread(targets(1, 1), { ...plain, order: 'inc' })).toMatch(/^numgen inc mod 2 /);
  });
});

describe('session affinity', () => {
  const sizes = fc.integer({ min: 2, max: 12 });

  it('keeps a client on its replica when another replica is added or removed', () => {
    fc.assert(
      fc.property(sizes, fc.nat(), (size, which) => {
        const all = targets(...Array.from({ length: size }, () => 1));
        const gone = all[which % size];
        const before = ownersOf(all);
        const after = ownersOf(all.filter((target) => target !== gone));
        expect(before).toHaveLength(1024);
        before.forEach((owner, bucket) => {
          if (owner !== gone?.to) expect(after[bucket]).toBe(owner);
        });
      }),
      { numRuns: 20 },
    );
  });

  it('chooses the same replica on a node that knows only its local ones', () => {
    const all = targets(1, 2, 3, 1);
    const whole = ownersOf(all);
    const own = all.slice(1, 3);
    const part = ownersOf(own);
    whole.forEach((owner, bucket) => {
      if (own.some((target) => target.to === owner)) expect(part[bucket]).toBe(owner);
    });
  });

  it('gives each replica a share of the clients according to its weight', () => {
    const owners = ownersOf(targets(1, 1, 2));
    const share = (to: string): number => owners.filter((owner) => owner === to).length / owners.length;
    expect(share('10.0.9.1')).toBeCloseTo(0.25, 1);
    expect(share('10.0.9.3')).toBeCloseTo(0.5, 1);
  });
});
