import type { NetworkProbeReport, PathProbe } from '@skep/contracts';
import { aNetwork, aNode, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { computeFindings, type NodeAnswered } from './network-findings.ts';

const well: Omit<PathProbe, 'nodeId'> = {
  heardSmall: 3,
  heardLarge: 3,
  answeredSmall: 3,
  answeredLarge: 3,
  roundTripUs: 200,
  tcp: true,
  tcpError: '',
};

function answered(
  name: string,
  other: string,
  path: Partial<PathProbe> = {},
  over: Partial<NetworkProbeReport> = {},
): NodeAnswered {
  const report: NetworkProbeReport = {
    heardAtMs: 10_000,
    answeredAtMs: 13_000,
    paths: [{ ...well, nodeId: anId(other), ...path }],
    managers: [{ address: '10.0.0.1:2377', error: '' }],
    findings: [],
    rulesDigest: 'aa',
    wantedRulesDigest: 'aa',
    underlayMtuBytes: 1500,
    checksumErrors: 0,
    ...over,
  };
  const node = aNode({ id: anId(name), description: { hostname: name } });
  const targets = [{ nodeId: anId(other), meshIndex: 1, address: '10.0.0.1' }];
  return { node, targets, silence: '', report, askedAtMs: 9_990, answeredAtMs: 13_010 };
}

const codesOf = (...answers: NodeAnswered[]): string[] =>
  computeFindings(answers, 7789).findings.map(({ code }) => code);

describe('the findings of a diagnosis', () => {
  it('name containers that cannot reach each other, unless their nodes cannot either', () => {
    const about = { nodeId: '', peerNodeId: anId('b'), message: '', remedy: '' };
    const a = answered('a', 'b', {}, { findings: [{ ...about, code: 'container-path-broken', severity: 'error' }] });
    expect(codesOf(a, answered('b', 'a'))).toEqual(['container-path-broken']);
    expect(codesOf(a, answered('b', 'a', { heardSmall: 0 }))).toEqual(['path-broken']);
    const { report: _, ...silent } = answered('b', 'a');
    expect(codesOf(a, silent)).toEqual(['node-silent']);
  });

  it('name a network that overlaps a route of a node, and what to do', () => {
    const node = aNode({ id: anId('n1'), description: { hostname: 'w1' } });
    const route = { destination: '10.64.0.0/16', device: 'eth1' };
    const conflict = { network: aNetwork(), node, route, subnet: '10.64.0.0/20' };
    const [finding] = computeFindings([], 7789, [conflict]).findings;
    expect(finding).toMatchObject({ code: 'subnet-overlap', severity: 'warning', nodeId: anId('n1') });
    expect(finding?.message).toContain('Network "skep" (10.64.0.0/20) overlaps the route 10.64.0.0/16 of node w1');
    expect(finding?.remedy).toContain('remove the route from w1');
  });

  it('are none when every way works both ways', () => {
    const { findings, paths } = computeFindings([answered('n1', 'n2'), answered('n2', 'n1')], 7789);
    expect(findings).toEqual([]);
    expect(paths.map((path) => path.smallPackets && path.largePackets && path.tcp)).toEqual([true, true]);
  });

  it('name the one direction that is closed', () => {
    const lost = { tcp: false };
    const answers = [answered('n1', 'n2', lost), answered('n2', 'n1', { ...lost, heardSmall: 0 })];
    const [finding, ...others] = computeFindings(answers, 7789).findings;
    expect(others).toEqual([]);
    expect(finding).toMatchObject({ code: 'path-broken', nodeId: anId('n1'), peerNodeId: anId('n2') });
    expect(finding?.remedy).toContain('7789/udp on n2');
  });

  it.each<[string, NodeAnswered[], string[]]>([
    ['large packets that get lost', [answered('n1', 'n2'), answered('n2', 'n1', { heardLarge: 0 })], ['path-mtu']],
    ['TCP that carries nothing', [answered('n1', 'n2', { tcp: false }), answered('n2', 'n1')], ['path-tcp']],
    [
      'bad checksums',
      [answered('n1', 'n2', { tcp: false }), answered('n2', 'n1', {}, { checksumErrors: 7 })],
      ['checksum-offload'],
    ],
    ['rules that differ', [answered('n1', 'n2', {}, { rulesDigest: 'bb' }), answered('n2', 'n1')], ['rules-differ']],
    ['a clock that is off', [answered('n1', 'n2', {}, { heardAtMs: 15_000, answeredAtMs: 18_000 })], ['clock-skew']],
    [
      'packets of two sizes',
      [answered('n1', 'n2', {}, { underlayMtuBytes: 9000 }), answered('n2', 'n1')],
      ['mtu-differs'],
    ],
    [
      'a manager out of reach',
      [answered('n1', 'n2', {}, { managers: [{ address: '10.0.0.1:2377', error: 'refused' }] })],
      ['manager-unreachable'],
    ],
  ])('tell of %s', (_name, answers, codes) => {
    expect(codesOf(...answers)).toEqual(codes);
  });

  it('name the node that found something about itself', () => {
    const own = { code: 'name-server', severity: 'error', nodeId: '', peerNodeId: '', remedy: 'Stop it.' } as const;
    const finding = { ...own, message: 'Port 53/udp is held.' };
    const answers = [answered('n1', 'n2'), answered('n2', 'n1', {}, { findings: [finding] })];
    const want = { ...finding, nodeId: anId('n2'), message: 'Node n2: Port 53/udp is held.' };
    expect(computeFindings(answers, 7789).findings).toEqual([want]);
  });

  it('say of a silent node no more than that it is silent', () => {
    const silent: NodeAnswered = {
      node: aNode({ id: anId('n2') }),
      targets: [],
      silence: 'it has no session',
      askedAtMs: 0,
      answeredAtMs: 0,
    };
    expect(codesOf(answered('n1', 'n2', { tcp: false }), silent)).toEqual(['node-silent']);
  });
});

it.each([
  [true, ['node-fault']],
  [false, []],
])('reports a fault with blocksTasks %s that no check has found as %j', (blocksTasks, codes) => {
  const system = {
    engineVersion: '',
    nftVersion: '',
    kernelRelease: '',
    diskUsedPercent: 0,
    certificateExpiresAtMs: 0,
  };
  const faults = { items: [{ kind: 'disk fault', message: 'It is read-only.', blocksTasks }] };
  expect(codesOf({ ...answered('a', 'b', {}, { system }), node: aNode({ description: { faults } }) })).toEqual(codes);
});
