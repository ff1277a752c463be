import type { NetworkPeer, NetworkState, NodeNetwork } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { NetworkDigests } from './retained-network-state.ts';
import { applyNetworkChange } from './network-change.ts';
import { type NetworkSelection, toNetworkState } from './network-state.ts';

/** Good enough to tell a few values apart. */
const digests = new NetworkDigests((message, value) => {
  const digest = new Uint8Array(16);
  let sum = 7;
  for (const [at, character] of [...`${message}${JSON.stringify(value)}`].entries()) {
    sum = (sum * 31 + character.charCodeAt(0)) % 65_521;
    digest[at % 16] = (digest[at % 16] ?? 0) ^ (sum & 255);
  }
  return digest;
});

const peer = (nodeId: string, address: string): NetworkPeer => ({ nodeId, meshIndex: 1, address });
const network = (networkId: string, name: string): NodeNetwork => aNodeNetwork({ networkId, name });
const port = { protocol: 'tcp', publishedPort: 80, targetPort: 80, serviceId: 'web', backends: [] } as const;
const parts: NetworkSelection = {
  nodeId: 'n1',
  vxlanPort: 7789,
  meshIndex: 1,
  peers: [peer('n1', '10.0.0.1'), peer('n2', '10.0.0.2'), peer('n3', '10.0.0.3')],
  networks: [network('a', 'a'), network('b', 'b'), network('c', 'c')],
  ports: [port],
};

/** What a worker that holds `held` makes of the answer to it; undefined when it is told everything. */
function follow(held: NetworkState): { readonly state: NetworkState; readonly sent: readonly string[] } | undefined {
  const change = digests.changeFrom(digests.describe(held), parts);
  if (change === undefined) return undefined;
  const state = applyNetworkChange({ ...held, version: 0 }, { ...change, appliesTo: 0, version: 1 });
  return { state, sent: change.networks.map(({ networkId }) => networkId) };
}

describe('a node that comes back with a network state', () => {
  const present: NetworkState = { ...toNetworkState(parts), version: 1 };

  it('is told the stage of encryption, which no digest covers', () => {
    expect(digests.changeFrom(digests.describe(present), { ...parts, encryptionStage: 3 }).encryptionStage).toBe(3);
    expect(follow({ ...present, encryptionStage: 3 }).state).toEqual(present);
  });

  it('is sent nothing that it holds', () => {
    expect(follow({ ...present, version: 34 })).toEqual({ state: present, sent: [] });
  });

  it('is sent the networks that it lacks, and told of those that it need not know', () => {
    const networks = [network('a', 'a'), network('b', 'another name'), network('x', 'x')];
    expect(follow({ ...present, networks })).toEqual({ state: present, sent: ['b', 'c'] });
  });

  it.each<[string, Partial<NetworkState>]>([
    ['a peer has gone', { peers: [...present.peers, peer('n4', '10.0.0.4')] }],
    ['a peer has moved', { peers: [peer('n2', '10.0.0.2'), peer('n3', '10.0.0.9')] }],
    ['a port has changed', { ports: [{ ...port, targetPort: 81 }] }],
  ])('is told everything when %s', (_, held) => {
    expect(follow({ ...present, ...held })).toBeUndefined();
  });
});
