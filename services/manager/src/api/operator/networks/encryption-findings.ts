import type {
  ClusterEncryption,
  DiagnoseNetworkResponse,
  NetworkFinding,
  Node,
  PathDiagnosis,
  PathProbe,
} from '@skep/contracts';
import { containsIp, ENCRYPTION_STAGE, hostnameOf, isIpv4, parseIpRange } from '@skep/objects';
import type { NodeAnswered } from './network-findings.ts';

/** The private (RFC 1918), shared (RFC 6598), loopback and link-local ranges. */
const PRIVATE_RANGES = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
].flatMap((range) => parseIpRange(range) ?? []);

/** How long a handshake's keys last. */
const SESSION_MS = 180_000;

/** The most nodes that the warning about public addresses names. */
const NAMED_NODES_MAX = 5;

/** What the findings need to know of the cluster. */
export interface EncryptionContext {
  readonly encryption: ClusterEncryption | undefined;
  readonly vxlanPort: number;
  /** All nodes, also those that were not asked. */
  readonly nodes: readonly Node[];
}

/**
 * With encryption, adds each path's handshake, and explains broken paths by WireGuard's ports instead of VXLAN's.
 * Without it, warns of public addresses.
 */
export function withEncryptionFindings(
  diagnosis: DiagnoseNetworkResponse,
  answers: readonly NodeAnswered[],
  { encryption, vxlanPort, nodes }: EncryptionContext,
): DiagnoseNetworkResponse {
  if (encryption === undefined) return { ...diagnosis, findings: [...diagnosis.findings, ...exposureFindings(nodes)] };
  const byId = new Map(answers.map((answer) => [answer.node.id, answer]));
  const pairOf = (a: string, b: string): string => [a, b].sort().join();
  const handshakeAgeOf = (from: string, to: string): number | undefined =>
    byId.get(from)?.report?.tunnels?.handshakes.find(({ nodeId }) => nodeId === to)?.ageMs;
  // A node's own firewall can drop the probes inside a tunnel that works.
  const isTunnelUp = ({ nodeId, peerNodeId }: NetworkFinding): boolean => {
    const ends = [nodeId, peerNodeId];
    const isBetween = (path: PathDiagnosis): boolean => ends.includes(path.fromNodeId) && ends.includes(path.toNodeId);
    const between = diagnosis.paths.filter(isBetween);
    const isInUse = encryption.stage >= ENCRYPTION_STAGE.sending && between.length > 0;
    const hasFirewall = diagnosis.findings.some((one) => one.code === 'firewall' && ends.includes(one.nodeId));
    if (isInUse && between.every(({ smallPackets }) => smallPackets)) return true;
    return hasFirewall && (handshakeAgeOf(nodeId, peerNodeId) ?? Infinity) < SESSION_MS;
  };
  const broken = diagnosis.findings.filter((one) => one.code === 'tunnel-broken' && !isTunnelUp(one));
  const silent = new Set(broken.map((one) => pairOf(one.nodeId, one.peerNodeId)));
  const closed = diagnosis.paths.flatMap(({ fromNodeId, toNodeId }): NetworkFinding[] => {
    const [from, to] = [byId.get(fromNodeId), byId.get(toNodeId)];
    if (from === undefined || to === undefined) return [];
    const ofPorts = tunnelFindings(from, to, silent.has(pairOf(fromNodeId, toNodeId)), vxlanPort);
    return [...ofPorts, ...blockedFindings(from, to, encryption, vxlanPort)];
  });
  const others = diagnosis.findings.flatMap((finding): NetworkFinding[] => {
    if (finding.code === 'tunnel-broken') return [];
    if (finding.code !== 'path-broken' || encryption.stage < ENCRYPTION_STAGE.sending) return [finding];
    const ends = [finding.nodeId, finding.peerNodeId];
    // A node without WireGuard reports that itself.
    const lacksKey = ends.some((id) => Boolean(byId.get(id)?.node.description?.encryption?.problem));
    if (lacksKey || silent.has(pairOf(finding.nodeId, finding.peerNodeId))) return [];
    return [{ ...finding, remedy: remedyInsideTunnels(vxlanPort) }];
  });
  const paths = diagnosis.paths.map((path): PathDiagnosis => {
    return { ...path, handshakeAgeMs: handshakeAgeOf(path.fromNodeId, path.toNodeId) ?? -1 };
  });
  return { ...diagnosis, paths, findings: [...closed, ...others] };
}

/** `isSilent`: the tunnel in use gets no replies. That does not tell which direction is closed. */
function tunnelFindings(from: NodeAnswered, to: NodeAnswered, isSilent: boolean, vxlanPort: number): NetworkFinding[] {
  const way = `from node ${placeOf(from.node)} to ${placeOf(to.node)}`;
  const about = {
    severity: 'error',
    nodeId: from.node.id,
    peerNodeId: to.node.id,
    remedy: `Open ${vxlanPort + 1}/udp and ${vxlanPort + 2}/udp on both nodes, and in any firewall between them.`,
  } as const;
  const findings: NetworkFinding[] = [];
  if (isSilent) {
    const ports = to.node.description?.encryption?.keys.map(({ listenPort }) => `${listenPort}/udp`) ?? [];
    const message = `The WireGuard tunnel ${way} on port ${ports.join(' and ')} gets no replies.`;
    findings.push({ ...about, code: 'tunnel-broken', message });
  }
  const { sparePort, heardNodeIds = [] } = to.report?.tunnels ?? {};
  // A node that does not report on tunnels has sent no probes.
  if (sparePort !== undefined && from.report?.tunnels !== undefined && !heardNodeIds.includes(from.node.id)) {
    const message = `No packets arrive ${way} on port ${sparePort}/udp, which WireGuard needs for its next key.`;
    findings.push({ ...about, code: 'tunnel-port-closed', message });
  }
  return findings;
}

/** For the path to which the next step of a switch moves traffic. Both nodes must have taken part in that probe. */
function blockedFindings(
  from: NodeAnswered,
  to: NodeAnswered,
  { enabled, stage }: ClusterEncryption,
  vxlanPort: number,
): NetworkFinding[] {
  const heard = (by: NodeAnswered, { node }: NodeAnswered): PathProbe | undefined =>
    by.report?.paths.find(({ nodeId }) => nodeId === node.id);
  const arrived = heard(to, from);
  if (heard(from, to)?.heardOnAlternate === undefined || arrived?.heardOnAlternate !== 0) return [];
  const about = { severity: 'error', nodeId: from.node.id, peerNodeId: to.node.id } as const;
  const way = `from node ${placeOf(from.node)} to ${placeOf(to.node)}`;
  if (enabled && stage === ENCRYPTION_STAGE.tunnels) {
    const message = `No full-size test packets arrive inside the tunnel ${way}.`;
    const remedy = `${remedyInsideTunnels(vxlanPort)} If it does, check the MTU with "swarmctl doctor network".`;
    return [{ ...about, code: 'tunnel-blocked', message, remedy }];
  }
  // Nothing is lost by leaving a tunnel that carries nothing.
  if (enabled || stage !== ENCRYPTION_STAGE.sending || arrived.heardSmall === 0) return [];
  const message = `No test packets arrive outside the tunnel ${way}.`;
  const remedy = `Open ${vxlanPort}/udp on both nodes, and in any firewall between them.`;
  return [{ ...about, code: 'clear-path-blocked', message, remedy }];
}

function remedyInsideTunnels(vxlanPort: number): string {
  return `On both nodes, let ${vxlanPort}/udp pass on the WireGuard devices skw*.`;
}

function exposureFindings(nodes: readonly Node[]): NetworkFinding[] {
  const peers = nodes.filter(({ status }) => isIpv4(status.address));
  const exposed = peers.filter(({ status }) => !PRIVATE_RANGES.some((range) => containsIp(range, status.address)));
  if (peers.length < 2 || exposed.length === 0) return [];
  const more = exposed.length > NAMED_NODES_MAX ? `, and ${exposed.length - NAMED_NODES_MAX} more` : '';
  const names = `${exposed.slice(0, NAMED_NODES_MAX).map(placeOf).join(', ')}${more}`;
  return [
    {
      code: 'not-encrypted',
      severity: 'warning',
      nodeId: '',
      peerNodeId: '',
      message: `Containers' traffic between nodes is not encrypted, and these nodes have public addresses: ${names}.`,
      remedy: 'Run "swarmctl cluster update --encrypt".',
    },
  ];
}

function placeOf(node: Node): string {
  return `${hostnameOf(node)} (${node.status.address})`;
}
