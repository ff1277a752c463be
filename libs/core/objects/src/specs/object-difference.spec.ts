import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { applyChanges, applyDifference, changesOf, differenceOf, roughChangesOf } from './object-difference.ts';

const tree = fc
  .dictionary(
    fc.oneof(fc.constantFrom('a', 'b', '__proto__', 'toString'), fc.string({ maxLength: 3 })),
    fc.jsonValue({ maxDepth: 3 }),
    { maxKeys: 4, noNullPrototype: true },
  )
  .map((value) => JSON.parse(JSON.stringify(value)) as object);

describe('the difference of two objects', () => {
  it('makes the second of the first', () => {
    fc.assert(
      fc.property(tree, tree, (from, to) => {
        expect(applyDifference(from, differenceOf(from, to))).toEqual(to);
        expect(applyChanges(from, changesOf(from, to))).toEqual(to);
        expect(applyChanges(from, roughChangesOf(from, to))).toEqual(to);
      }),
      { numRuns: 1000 },
    );
  });

  it('is empty when they are equal, and changes neither', () => {
    fc.assert(
      fc.property(tree, tree, (from, to) => {
        const before = structuredClone([from, to]);
        expect(differenceOf(from, structuredClone(from))).toEqual([]);
        applyDifference(from, differenceOf(from, to));
        expect([from, to]).toEqual(before);
      }),
    );
  });

  it('names the smallest part that differs, and a list as a whole', () => {
    const from = { name: 'web', labels: { a: '1', b: '2' }, args: ['x', 'y'], mode: { kind: 'global' } };
    const to = { name: 'web', labels: { a: '1', c: '3' }, args: ['x'], mode: { kind: 'replicated', replicas: 2 } };
    expect(differenceOf(from, to)).toEqual([
      { path: ['labels', 'b'] },
      { path: ['labels', 'c'], value: '"3"' },
      { path: ['args'], value: '["x"]' },
      { path: ['mode', 'kind'], value: '"replicated"' },
      { path: ['mode', 'replicas'], value: '2' },
    ]);
  });

  it('says a flat part as a whole that is mostly new, in the log', () => {
    const status = { state: 'assigned', message: 'assigned to a node', error: '' };
    const from = { nodeId: '', status, spec: { image: 'x'.repeat(100), a: 1, b: 1 } };
    const to = {
      nodeId: 'n1',
      status: { state: 'running', message: 'started', error: '' },
      spec: { image: 'x'.repeat(100), a: 2, b: 2 },
    };
    expect(roughChangesOf(from, to)).toEqual([
      { path: ['nodeId'], value: 'n1' },
      { path: ['status'], value: to.status },
      { path: ['spec', 'a'], value: 2 },
      { path: ['spec', 'b'], value: 2 },
    ]);
  });
});
