import { aNode } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { withEncryptionFindings } from './encryption-findings.ts';

const nodeAt = (id, address) =>
  aNode({
    id,
    status: { address },
    description: { hostname: id, encryption: { keys: [{ listenPort: 7790 }], problem: '' } },
  });

describe('a diagnosis without encryption', () => {
  it.each([
    [['10.0.0.1', '172.31.0.1', '192.168.0.1', '100.64.0.1'], []],
    [['203.0.113.1', ''], []],
    [['10.0.0.1', '172.32.0.1'], [expect.stringMatching(/public addresses: n1 \(172.32.0.1\)\.$/)]],
  ])('warns of public addresses among %j', (addresses, want) => {
    const nodes = addresses.map((address, index) => nodeAt(`n${index}`, address));
    const { findings } = withEncryptionFindings({ nodes: [], paths: [], findings: [] }, [], { vxlanPort: 7789, nodes });
    expect(findings.map(({ message }) => message)).toEqual(want);
  });
});

describe('a diagnosis with encryption', () => {
  const nodes = [nodeAt('a', '203.0.113.1'), nodeAt('b', '203.0.113.2')];

  function diagnose(codes, tunnelsOfB = {}, heard = [], encryption = { enabled: true, stage: 3 }) {
    const tunnels = [
      { sparePort: 7791, heardNodeIds: ['b'], handshakes: [{ nodeId: 'b', ageMs: 5 }] },
      { sparePort: 7791, heardNodeIds: ['a'], handshakes: [], ...tunnelsOfB },
    ];
    const answers = nodes.map((node, index) => ({
      node,
      report: { tunnels: tunnels[index], paths: [{ nodeId: nodes[1 - index].id, ...heard[index] }] },
    }));
    const paths = [
      { fromNodeId: 'a', toNodeId: 'b' },
      { fromNodeId: 'b', toNodeId: 'a' },
    ];
    const findings = codes.map((code) => ({ code, nodeId: 'a', peerNodeId: 'b', remedy: 'Open 7789/udp.' }));
    const context = { encryption, vxlanPort: 7789, nodes };
    return withEncryptionFindings({ nodes: [], paths, findings }, answers, context);
  }

  it('shows the handshakes of a healthy pair, and no finding', () => {
    expect(diagnose([])).toMatchObject({ paths: [{ handshakeAgeMs: 5 }, { handshakeAgeMs: -1 }], findings: [] });
  });

  const [ENTERING, LEAVING] = [
    { enabled: true, stage: 1 },
    { enabled: false, stage: 2 },
  ];

  it.each([
    ['an open tunnel', ENTERING, [3, 3], 3, []],
    ['a blocked tunnel', ENTERING, [3, 0], 0, ['tunnel-blocked a b']],
    ['a node that sent no test packets', ENTERING, [undefined, 0], 3, []],
    ['a closed port for clear text', LEAVING, [3, 0], 3, ['clear-path-blocked a b']],
    ['that port, when the tunnel is broken too', LEAVING, [3, 0], 0, []],
    ['that port, while encryption is turned on', { enabled: true, stage: 2 }, [3, 0], 3, []],
  ])('judges the next path for %s', (_, encryption, counts, heardSmall, want) => {
    const heard = counts.map((heardOnAlternate) => ({ heardOnAlternate, heardSmall }));
    const { findings } = diagnose([], {}, heard, encryption);
    expect(findings.map(({ code, nodeId, peerNodeId }) => `${code} ${nodeId} ${peerNodeId}`)).toEqual(want);
  });

  it("explains a broken path by WireGuard's port", () => {
    expect(diagnose(['tunnel-broken', 'path-broken']).findings.map(({ message }) => message)).toEqual([
      'The WireGuard tunnel from node a (203.0.113.1) to b (203.0.113.2) on port 7790/udp gets no replies.',
      'The WireGuard tunnel from node b (203.0.113.2) to a (203.0.113.1) on port 7790/udp gets no replies.',
    ]);
  });

  it('looks inside a working tunnel for the cause of a broken path', () => {
    expect(diagnose(['path-broken']).findings).toMatchObject([{ remedy: expect.stringContaining('devices skw*') }]);
  });

  it("blames a node's firewall, and not the ports, if the tunnel has a handshake", () => {
    const { findings } = diagnose(['tunnel-broken', 'path-broken', 'firewall']);
    expect(findings.map(({ code }) => code)).toEqual(['path-broken', 'firewall']);
  });

  it('reports a spare port that heard nothing, unless nothing listened on it', () => {
    expect(diagnose([], { heardNodeIds: [] }).findings).toMatchObject([{ code: 'tunnel-port-closed', nodeId: 'a' }]);
    expect(diagnose([], { heardNodeIds: [], sparePort: undefined }).findings).toEqual([]);
  });
});
