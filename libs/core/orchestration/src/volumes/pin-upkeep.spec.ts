import { aCluster, aNode, anId, aService } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { forgetPins, reconcilePins } from './pin-upkeep.ts';

const PLAIN = { noCopy: false, labels: {}, driver: 'local', driverOptions: {}, subpath: '' };
const NFS = { ...PLAIN, driverOptions: { type: 'nfs' } };
const PIN = { id: 'data', meta: aNode().meta, nodeId: anId('a'), unused: false, hostname: 'a', created: true };
const mounts = [{ type: 'volume', source: 'data', target: '/d', readOnly: false, tmpfsSizeBytes: 0 }];
const SERVICE = { kind: 'service', object: aService({ spec: { task: { container: { mounts } } } }) };
const STALE_COPY = { kind: 'node', object: aNode({ description: { volumes: { names: ['data'] } } }) };

function storeWith(pin, others) {
  return Store.of(1, [{ kind: 'cluster', object: aCluster() }, { kind: 'pin', object: pin }, ...others]);
}

function outcome(changes) {
  const [action] = changes.flatMap(({ actions }) => actions);
  return action?.object ?? action?.action ?? 'unchanged';
}

describe('a pin whose volume is not on its engine', () => {
  it.each([
    ['is marked while a service mounts it', PIN, [SERVICE], { ...PIN, missing: true }],
    ['stays marked after the service has gone', { ...PIN, missing: true }, [], 'unchanged'],
    ['is removed if no service mounts it', PIN, [], 'remove'],
    [
      'is released if a stale copy could be mistaken for the volume',
      PIN,
      [STALE_COPY],
      expect.objectContaining({ nodeId: '' }),
    ],
    ['is removed if the volume was never created', { ...PIN, created: undefined }, [SERVICE], 'remove'],
    ['stays if the volume can be recreated from its options', { ...PIN, definition: NFS }, [SERVICE], 'unchanged'],
    ['stays during an operation', { ...PIN, operation: { kind: 'restore' } }, [], 'unchanged'],
  ])('%s', (_title, pin, others, expected) => {
    expect(outcome(reconcilePins(storeWith(pin, others), [pin], new Map(), 1e6))).toEqual(expected);
  });
});

describe('a pin whose volume is on its engine', () => {
  const present = new Map([['data', NFS]]);

  it("records the volume's options, and is no longer marked missing", () => {
    const pin = { ...PIN, missing: true };
    expect(outcome(reconcilePins(storeWith(pin, []), [pin], present, 1e6))).toEqual({ ...PIN, definition: NFS });
  });
});

describe('a pin of a removed node', () => {
  it.each([
    ['stays', PIN, 'unchanged'],
    ['is removed if nothing has used its volume', { ...PIN, unused: true }, 'remove'],
  ])('%s', (_title, pin, expected) => {
    expect(outcome(forgetPins(storeWith(pin, []), anId('a')))).toBe(expected);
  });
});
