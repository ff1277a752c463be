import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { formerNeighbour } from './gateways.ts';

describe("the neighbour entry for a new container's gateway address", () => {
  const stateOf = (internal: boolean): Parameters<typeof formerNeighbour>[1] => {
    return { version: 1, meshIndex: 1, vxlanPort: 4789, networks: [aNodeNetwork({ internal })], peers: [], ports: [] };
  };
  const addresses = { 'skep-front': '10.0.9.11', skep_gw: '10.199.0.7' };

  it('is flushed when the node has internal networks', () => {
    expect(formerNeighbour(addresses, stateOf(true))).toEqual(['neighbour flush to 10.199.0.7 dev skep-gw0']);
    expect(formerNeighbour({ skep_gw6: '10.199.16.7' }, stateOf(true))).toEqual([
      'neighbour flush to 10.199.16.7 dev skep-gw6',
    ]);
  });

  it('is kept without internal networks, or when the container is not on the gateway', () => {
    expect(formerNeighbour(addresses, stateOf(false))).toEqual([]);
    expect(formerNeighbour(addresses, undefined)).toEqual([]);
    expect(formerNeighbour({ 'skep-front': '10.0.9.11' }, stateOf(true))).toEqual([]);
  });
});
