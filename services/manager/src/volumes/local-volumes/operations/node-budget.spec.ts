import { describe, expect, it } from 'vitest';
import { NodeBudget, sharesOf } from './node-budget.ts';

const GIB = 1024 ** 3;
const machine = (gibibytes, cores) => ({ memoryBytes: gibibytes * GIB, nanoCpus: cores * 1e9 });
const settled = () => new Promise(setImmediate);

/** Each piece of work runs until the test ends it. */
function aNode(resources = machine(1, 1)) {
  const budget = new NodeBudget(() => resources);
  const running = new Map();
  const work = (name) => new Promise((resolve, reject) => running.set(name, { resolve, reject }));
  const hold = (name, lane, { shares = 1, signal = new AbortController().signal, act = () => work(name) } = {}) =>
    budget.hold({ lane, shares }, signal, act);
  const end = (name, error) => {
    running.get(name)[error ? 'reject' : 'resolve'](error);
    running.delete(name);
  };
  return { hold, work, end, names: () => settled().then(() => [...running.keys()]) };
}

it.each([
  [0.9, 1, 2, 2],
  [2, 8, 4, 4],
  [24, 2, 2, 8],
  [64, 16, 16, 64],
])('gives %d GiB and %d cores %d shares, and urgent work %d', (gibibytes, cores, ordinary, urgent) => {
  expect(sharesOf(machine(gibibytes, cores))).toEqual({ ordinary, urgent });
});

describe('turns', () => {
  it('come in order, urgent ones first', async () => {
    const node = aNode();
    for (const name of ['a', 'b', 'c', 'd']) void node.hold(name, 'backup');
    for (const name of ['restore', 'upgrade']) void node.hold(name, 'urgent');
    expect(await node.names()).toEqual(['a', 'b', 'restore']);
    node.end('a');
    expect(await node.names()).toEqual(['b', 'restore']);
    node.end('restore');
    expect(await node.names()).toEqual(['b', 'upgrade']);
    node.end('upgrade');
    expect(await node.names()).toEqual(['b', 'c']);
  });

  it('are kept by slow verifications, which hold up no backup', async () => {
    const node = aNode();
    for (const name of ['v1', 'v2', 'v3']) void node.hold(name, 'verification', { shares: 2 });
    void node.hold('backup', 'backup');
    expect(await node.names()).toEqual(['v1', 'backup']);
  });

  it('are given up by a claim that is cancelled, or work that fails', async () => {
    const node = aNode();
    const cancelled = new AbortController();
    const failing = node.hold('a', 'backup');
    void node.hold('b', 'backup');
    const waiting = node.hold('c', 'backup', { signal: cancelled.signal });
    void node.hold('d', 'backup');
    await settled();
    cancelled.abort(new Error('cancelled'));
    node.end('a', new Error('failed'));
    await Promise.all([expect(waiting).rejects.toThrow('cancelled'), expect(failing).rejects.toThrow('failed')]);
    expect(await node.names()).toEqual(['b', 'd']);
  });
});

describe("a turn's items", () => {
  it('use free shares until another operation wants one', async () => {
    const node = aNode();
    void node.hold('a', 'backup', { act: (turn) => turn.each([1, 2, 3, 4], node.work) });
    expect(await node.names()).toEqual([1, 2]);
    void node.hold('b', 'backup');
    node.end(2);
    expect(await node.names()).toEqual([1, 'b']);
    node.end(1);
    expect(await node.names()).toEqual(['b', 3]);
  });

  it('use all that fits in memory if they are urgent', async () => {
    const node = aNode(machine(2, 1));
    void node.hold('a', 'backup', { act: (turn) => turn.each([1, 2, 3, 4, 5], node.work, true) });
    expect(await node.names()).toEqual([1, 2, 3, 4]);
  });

  it('stop after an error, which is thrown when the others have ended', async () => {
    const node = aNode();
    const held = node.hold('a', 'backup', { act: (turn) => turn.each([1, 2, 3], node.work) });
    await settled();
    node.end(1, new Error('failed'));
    expect(await Promise.race([held, node.names()])).toEqual([2]);
    node.end(2);
    await expect(held).rejects.toThrow('failed');
    expect(await node.names()).toEqual([]);
  });
});
