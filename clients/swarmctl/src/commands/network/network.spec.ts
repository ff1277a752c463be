import type { CreateNetworkRequest, DiagnoseNetworkResponse, UpdateClusterRequest } from '@skep/contracts';
import { aCluster, aNetwork, anId } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Outcome, runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager: FakeManager;
beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

function swarmctl(...words: readonly string[]): Promise<Outcome> {
  return runCommandLine(words, { environment: { SKEP_HOST: manager.address } });
}

const USE = {
  services: ['web'],
  tasks: 2,
  containers: [],
  addresses: 253,
  addressesUsed: 250,
  warnings: ['nearly full'],
};

/** Has the manager make every network it is asked for. Returns the requests as they come. */
function noteCreations(): readonly CreateNetworkRequest[] {
  const requests: CreateNetworkRequest[] = [];
  manager.operations = {
    ...manager.operations,
    createNetwork: async (request) => {
      requests.push(request);
      return { network: aNetwork({ id: anId('front') }) };
    },
  };
  return requests;
}

describe('network', () => {
  it('create sends what the flags say and prints the id', async () => {
    const requests = noteCreations();
    const addresses = ['--subnet', '10.70.0.0/24', '--gateway', '10.70.0.9', '--ip-range', '10.70.0.128/25'];
    const options = ['--opt', 'mtu=1400', '--label', 'team=shop', '--internal', '--attachable', '-d', 'overlay'];
    const { code: exitCode, out } = await swarmctl('network', 'create', ...addresses, ...options, 'front');
    expect([exitCode, out]).toEqual([0, `${anId('front')}\n`]);
    expect(requests.map(({ spec }) => spec)).toEqual([
      {
        annotations: { name: 'front', labels: { team: 'shop' } },
        subnet: '10.70.0.0/24',
        gateway: '10.70.0.9',
        ipRange: '10.70.0.128/25',
        internal: true,
        attachable: true,
        driverOptions: { mtu: '1400' },
      },
    ]);
  });

  it('create takes a subnet of each kind, and says what it does not take', async () => {
    const requests = noteCreations();
    const ipv6 = ['--subnet', 'fd00:70::/64'];
    const ipv4 = ['--subnet', '10.70.0.0/24'];
    expect((await swarmctl('network', 'create', '--ipv6', ...ipv6, 'one')).code).toBe(0);
    expect((await swarmctl('network', 'create', '--ipv6', ...ipv6, ...ipv4, 'both')).code).toBe(0);
    expect(requests.map(({ spec }) => [spec.subnet, spec.ipv6])).toEqual([
      [undefined, { subnet: 'fd00:70::/64' }],
      ['10.70.0.0/24', { subnet: 'fd00:70::/64' }],
    ]);
    expect((await swarmctl('network', 'create', ...ipv6, 'none')).err).toContain('Expected IPv6 to be enabled');
    expect((await swarmctl('network', 'create', ...ipv4, ...ipv4, 'none')).err).toContain('one IPv4 and one IPv6');
    expect(requests).toHaveLength(2);
  });

  it('ls and inspect show the network, who is in it and how full it is', async () => {
    manager.operations = {
      ...manager.operations,
      listNetworks: async () => ({ networks: [aNetwork()], nextPageToken: '' }),
    };
    manager.operations = { ...manager.operations, getNetwork: async () => ({ network: aNetwork(), use: USE }) };
    expect((await swarmctl('network', 'ls')).out).toMatch(/skep\s+10\.64\.0\.0\/20\s+-\s+4097/);
    const { out } = await swarmctl('network', 'inspect', '--pretty', 'skep');
    expect(out).toMatch(/Addresses: +250 of 253 allocated, 3 free/);
    expect(out).toMatch(/Warning: +nearly full/);
    const json = JSON.parse((await swarmctl('network', 'inspect', 'skep')).out) as unknown;
    expect(json).toMatchObject([{ use: { services: ['web'] } }]);
  });

  it('rm says who uses it, and removes the others', async () => {
    manager.operations = {
      ...manager.operations,
      removeNetwork: async ({ reference }) => {
        if (reference === 'used') throw new RpcError('failed-precondition', 'Network "used" is in use by service web.');
        return { networkId: reference };
      },
    };
    const { code: exitCode, out, err } = await swarmctl('network', 'rm', 'used', 'free');
    expect([exitCode, out]).toEqual([1, 'free\n']);
    expect(err).toContain('service web');
  });
});

describe('network rotate-keys', () => {
  it('names the nodes that change their keys, and fails when one does not', async () => {
    const nodes = [
      { nodeId: anId('one'), error: '' },
      { nodeId: anId('two'), error: 'a change of keys is under way' },
    ];
    manager.operations = {
      ...manager.operations,
      rotateNetworkKeys: async (request) => ({ nodes: request.nodes.length > 0 ? nodes.slice(0, 1) : nodes }),
    };
    expect(await swarmctl('network', 'rotate-keys', 'one')).toMatchObject({ code: 0 });
    const { code: exitCode, out, err } = await swarmctl('network', 'rotate-keys');
    expect([exitCode, err]).toEqual([1, expect.stringContaining('1 of 2 nodes did not rotate their keys') as unknown]);
    expect(out).toMatch(/rotating\n.*not rotated: a change of keys is under way/);
    expect(JSON.parse((await swarmctl('network', 'rotate-keys', 'one', '--format', 'json')).out)).toEqual([nodes[0]]);
  });
});

describe('doctor network', () => {
  const found = (severity: 'error' | 'warning'): DiagnoseNetworkResponse => ({
    nodes: [],
    paths: [],
    findings: [
      { code: 'clock-skew', severity, nodeId: 'n', peerNodeId: '', message: 'It is late.', remedy: 'Wind it.' },
    ],
  });

  it.each([
    { severity: 'error', code: 1 },
    { severity: 'warning', code: 0 },
  ] as const)('ends with $code when the worst it finds is: $severity', async ({ severity, code }) => {
    manager.operations = { ...manager.operations, diagnoseNetwork: async () => found(severity) };
    const { code: exitCode, out } = await swarmctl('doctor', 'network');
    expect(exitCode).toBe(code);
    expect(out).toContain(`${severity}: It is late. [clock-skew]\n  → Wind it.`);
    expect(JSON.parse((await swarmctl('doctor', 'network', '--format', 'json')).out)).toEqual(found(severity));
  });

  it('is part of bare "doctor", which asks for the system checks', async () => {
    const node = { address: '', answered: true, clockAheadMs: 0, rulesDigest: '', wantedRulesDigest: '' };
    const system = { engineVersion: '28.5.2', nftVersion: '1.1.7', kernelRelease: '6.12.0', diskUsedPercent: 41 };
    manager.operations = {
      ...manager.operations,
      diagnoseNetwork: async ({ systemChecks }) => ({
        nodes: [
          {
            ...node,
            nodeId: 'b',
            hostname: 'one',
            underlayMtuBytes: 1500,
            ...(systemChecks ? { system: { ...system, certificateExpiresAtMs: Date.UTC(2030, 0, 2) } } : {}),
          },
        ],
        paths: [],
        findings: [],
      }),
    };
    const { code, out } = await swarmctl('doctor', '--duration', '1s');
    expect(code).toBe(0);
    expect(out).toMatch(/^one +28\.5\.2 +1\.1\.7 +6\.12\.0 +41% +2030-01-02$/m);
    expect(out).not.toMatch(/^warning: /m);
    expect((await swarmctl('doctor', 'network')).out).not.toMatch(/ENGINE|warning/);
    expect((await swarmctl('doctor', 'netwrk')).code).toBe(2);
  });
});

describe('cluster update', () => {
  it('replaces the address pools and leaves all else', async () => {
    const addressPools = { subnets: 1, subnetsFree: 1, obstacles: [], warnings: [] };
    const requests: UpdateClusterRequest[] = [];
    manager.operations = { ...manager.operations, getCluster: async () => ({ cluster: aCluster(), addressPools }) };
    manager.operations = {
      ...manager.operations,
      updateCluster: async (request) => {
        requests.push(request);
        return { cluster: aCluster() };
      },
    };
    expect((await swarmctl('cluster', 'update', '--default-addr-pool', '10.96.0.0/12')).code).toBe(0);
    expect(requests[0]?.spec).toEqual({ ...aCluster().spec, addressPools: ['10.96.0.0/12'] });
    expect((await swarmctl('cluster', 'update', '--default-addr-pool', 'fd00:7::/48')).code).toBe(0);
    expect(requests[1]?.spec).toEqual({ ...aCluster().spec, ipv6AddressPools: ['fd00:7::/48'] });
    expect((await swarmctl('cluster', 'update')).code).toBe(2);
  });
});
