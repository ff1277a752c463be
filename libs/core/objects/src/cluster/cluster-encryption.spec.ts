import { describe, expect, it } from 'vitest';
import { computeEncryptionStep, describeObstacles, findNodesBehind, findUnfitNodes } from './cluster-encryption.ts';
import { aNode } from '../testing/builders.ts';

function at(stage, { name = 'a', state = 'ready', problem = '', ...progress } = {}) {
  const encryption = { keys: [{ slot: 0, publicKey: name, listenPort: 7790 }], problem };
  const encryptionProgress = { stage, unreachedNodeIds: [], problem: '', ...progress };
  return aNode({ id: name, status: { state }, description: { hostname: name, encryption, encryptionProgress } });
}

const managerOnly = aNode({ status: { state: 'unknown', address: '' } });
const unreached = [at(1, { unreachedNodeIds: ['b'] }), at(1, { name: 'b' })];
const on = (stage) => ({ enabled: true, stage });
const off = (stage) => ({ enabled: false, stage });

describe('the next step of the switch', () => {
  it.each([
    ['goes on when all have confirmed', on(1), [at(1), at(1), managerOnly], on(2)],
    ['waits for a node at the stage before', on(2), [at(2), at(1)], on(2)],
    ['waits for a worker that has applied nothing', on(1), [at(undefined)], on(1)],
    ['waits for every handshake', on(1), unreached, on(1)],
    ['waits for a down node, whatever it last said', on(2), [at(2, { state: 'down' })], on(2)],
    ['waits for a node without WireGuard', on(1), [at(1, { problem: 'No wg.' })], on(1)],
    ['ends at the last stage', on(3), [at(3)], on(3)],
    ['goes back one stage at a time', off(3), [at(3)], off(2)],
    ['sends no clear text while a node refuses it', off(2), [at(2), at(3)], off(2)],
    ['goes back without down and unfit nodes', off(2), [at(3, { state: 'down' }), at(2, { problem: 'x' })], off(1)],
    ['withdraws an attempt that a node never began', off(1), [...unreached, at(0)], undefined],
  ])('%s', (_name, encryption, nodes, want) => {
    expect(computeEncryptionStep(encryption, nodes)).toEqual(want);
  });
});

describe('the obstacles', () => {
  it('name each node that cannot take part', () => {
    const nodes = [at(0), managerOnly, at(0, { name: 'b', state: 'down' }), at(0, { name: 'c', problem: 'No wg.' })];
    expect(findUnfitNodes(nodes).map(({ message }) => message.split('.')[0])).toEqual([
      'Node b is down',
      'Node c cannot use WireGuard',
    ]);
  });

  it('name the pair and the port of a missing handshake', () => {
    expect(describeObstacles(findNodesBehind(on(1), unreached))).toBe(
      'Node a has no WireGuard handshake with b. Open 7790/udp between them, in both directions.',
    );
  });

  it('include a node that still has its tunnels after the last step back', () => {
    expect(findNodesBehind(undefined, [at(0), at(1, { name: 'b' })])).toMatchObject([{ node: { id: 'b' } }]);
  });
});
