import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { formerNeighbour } from './gateways.ts';

describe('what a node remembers of who had an address on the gateway', () => {
  const stateOf = (internal: boolean): Parameters<typeof formerNeighbour>[1] => {
    return { version: 1, meshIndex: 1, vxlanPort: 4789, networks: [aNodeNetwork({ internal })], peers: [], ports: [] };
  };
  const addresses = { 'skep-front': '10.0.9.11', skep_gw: '10.199.0.7' };

  it('is forgotten for a new container, where some have hardware addresses of their own', () => {
    expect(formerNeighbour(addresses, stateOf(true))).toEqual(['neighbour flush to 10.199.0.7 dev skep-gw0']);
    expect(formerNeighbour({ skep_gw6: '10.199.16.7' }, stateOf(true))).toEqual([
      'neighbour flush to 10.199.16.7 dev skep-gw6',
    ]);
  });

  it('is right where none has, and where a container is not on the gateway', () => {
    expect(formerNeighbour(addresses, stateOf(false))).toEqual([]);
    expect(formerNeighbour(addresses, undefined)).toEqual([]);
    expect(formerNeighbour({ 'skep-front': '10.0.9.11' }, stateOf(true))).toEqual([]);
  });
});
