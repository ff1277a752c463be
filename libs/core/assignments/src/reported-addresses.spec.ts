import type { Node } from '@skep/contracts';
import { aCluster, aNetwork, aNode, anId, type DeepPartial } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { computeNetworkModel } from '../testing/reference-model.ts';

const NETWORK = anId('network');

function modelWith(node: DeepPartial<Node>) {
  const store = new Store();
  const network = aNetwork({ id: NETWORK, ipv6: { subnet: 'fd00:1::/64', gateway: 'fd00:1::1' } });
  const actions = [
    { action: 'create', kind: 'cluster', object: aCluster() },
    { action: 'create', kind: 'network', object: network },
    { action: 'create', kind: 'node', object: aNode({ meshIndex: 1, status: { address: '192.168.0.1' }, ...node }) },
  ] as const;
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  return computeNetworkModel(store);
}

describe('what other nodes are told of a node', () => {
  it.each(['999.1.1.1', 'node-2.example', 'fd00::1'])('is nothing if its address is %s', (address) => {
    expect(modelWith({ status: { address } }).peers).toEqual([]);
  });

  it('leaves out an invalid IPv6 address and invalid keys', () => {
    const key = { slot: 0, publicKey: `${'A'.repeat(43)}=`, listenPort: 7790 };
    const keys = [key, { ...key, slot: 2 }, { ...key, publicKey: '(none)' }, { ...key, listenPort: 0 }];
    const status = { address: '192.168.0.1', ipv6Address: 'fe80::1%eth0' };

    const [peer] = modelWith({ status, description: { encryption: { keys, problem: '' } } }).peers;

    expect(peer).toMatchObject({ address: '192.168.0.1', encryption: { keys: [key] } });
    expect(peer).not.toHaveProperty('ipv6Address');
  });

  it("leaves out containers whose addresses are not the network's", () => {
    const good = { networkId: NETWORK, containerId: 'c', name: 'good', address: '10.64.0.9', aliases: [] };
    const containerAttachments = [
      { ...good, ipv6Address: 'fd00:1::9' },
      { ...good, name: 'outside', address: '172.17.0.2' },
      { ...good, name: 'empty', address: '' },
      { ...good, name: 'outside6', ipv6Address: 'fd00:2::9' },
    ];

    const containers = modelWith({ containerAttachments }).networks.get(NETWORK)?.containers;

    expect(containers?.map(({ names }) => names)).toEqual([['good', 'c']]);
  });
});
