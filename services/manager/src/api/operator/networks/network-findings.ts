import { describeConflict, type RouteConflict } from '@skep/allocation';
import type {
  DiagnoseNetworkResponse,
  FindingSeverity,
  NetworkFinding,
  NetworkPeer,
  NetworkProbeReport,
  Node,
  NodeDiagnosis,
  PathDiagnosis,
} from '@skep/contracts';
import { hostnameOf } from '@skep/objects';

/** What one node said, or why it said nothing. */
export interface NodeAnswered {
  readonly node: Node;
  /** The nodes it was asked to reach. */
  readonly targets: readonly NetworkPeer[];
  /** Why there is no report; empty when there is one. */
  readonly silence: string;
  readonly report?: NetworkProbeReport;
  /** By the leader's clock. */
  readonly askedAtMs: number;
  readonly answeredAtMs: number;
}

/** Certificates and log lines still make sense below this; a second is what a time service keeps with ease. */
const CLOCK_SKEW_WARNING_MS = 1_000;
/** A certificate issued now is not valid yet for a node this far behind. */
const CLOCK_SKEW_ERROR_MS = 60_000;

/**
 * Puts the reports of all nodes together: what each of them has, which ways work, what is wrong and what to do.
 * `conflicts` are routes of these nodes that overlap networks.
 */
export function computeFindings(
  answers: readonly NodeAnswered[],
  vxlanPort: number,
  conflicts: readonly RouteConflict[] = [],
): DiagnoseNetworkResponse {
  const paths = answers.flatMap((answer) => pathsFrom(answer, answers));
  const ofNodesAndPaths = [...answers.flatMap(nodeFindings), ...pathFindings(answers, paths, vxlanPort)];
  const findings = [
    ...withoutConsequences(ofNodesAndPaths),
    ...mtuFindings(answers),
    ...conflicts.map(conflictFinding),
  ];
  const rank: Readonly<Record<FindingSeverity, number>> = { error: 0, warning: 1 };
  return {
    nodes: answers.map(diagnosisOf),
    paths,
    findings: findings.sort((a, b) => rank[a.severity] - rank[b.severity]),
  };
}

/** Containers cannot reach each other where their nodes cannot: only the cause is reported. */
function withoutConsequences(findings: readonly NetworkFinding[]): NetworkFinding[] {
  const pairOf = ({ nodeId, peerNodeId }: NetworkFinding): string => [nodeId, peerNodeId].sort().join();
  const withCode = (...codes: string[]): NetworkFinding[] => findings.filter(({ code }) => codes.includes(code));
  const silent = new Set(withCode('node-silent').map(({ nodeId }) => nodeId));
  const broken = new Set(withCode('path-broken', 'tunnel-broken', 'checksum-offload').map(pairOf));
  return findings.filter(
    (one) => one.code !== 'container-path-broken' || !(silent.has(one.peerNodeId) || broken.has(pairOf(one))),
  );
}

function conflictFinding(conflict: RouteConflict): NetworkFinding {
  const { node, network } = conflict;
  const name = network.spec.annotations.name;
  const message = describeConflict(conflict);
  return {
    code: 'subnet-overlap',
    severity: 'warning',
    nodeId: node.id,
    peerNodeId: '',
    message: `${message.charAt(0).toUpperCase()}${message.slice(1)}: that node can reach only one of the two.`,
    remedy:
      `Create a network with another --subnet and move the services of "${name}" to it, or remove the route from ` +
      `${hostnameOf(node)}. For a new cluster: swarmctl init --address-pool.`,
  };
}

function diagnosisOf(answer: NodeAnswered): NodeDiagnosis {
  const { node, report } = answer;
  return {
    nodeId: node.id,
    hostname: node.description?.hostname ?? '',
    address: node.status.address,
    answered: report !== undefined,
    clockAheadMs: clockAheadMs(answer),
    rulesDigest: report?.rulesDigest ?? '',
    wantedRulesDigest: report?.wantedRulesDigest ?? '',
    underlayMtuBytes: report?.underlayMtuBytes ?? 0,
    ...(report?.system === undefined ? {} : { system: report.system }),
    ...(report?.optionalPrograms === undefined ? {} : { optionalPrograms: report.optionalPrograms }),
  };
}

/** As NTP has it: half of what is left of the round trip after the node's own time is the way there. */
function clockAheadMs({ report, askedAtMs, answeredAtMs }: NodeAnswered): number {
  if (report === undefined) return 0;
  return Math.round((report.heardAtMs - askedAtMs + (report.answeredAtMs - answeredAtMs)) / 2);
}

/** Only ways whose both ends have reported: of any other nothing is known but that an end is silent. */
function pathsFrom(answer: NodeAnswered, all: readonly NodeAnswered[]): PathDiagnosis[] {
  const { node, report } = answer;
  if (report === undefined) return [];
  return answer.targets.flatMap(({ nodeId }): PathDiagnosis[] => {
    const heard = all.find((other) => other.node.id === nodeId)?.report?.paths.find((path) => path.nodeId === node.id);
    const own = report.paths.find((path) => path.nodeId === nodeId);
    if (own === undefined || heard === undefined) return [];
    return [
      {
        fromNodeId: node.id,
        toNodeId: nodeId,
        smallPackets: heard.heardSmall > 0,
        largePackets: heard.heardLarge > 0,
        tcp: own.tcp,
        roundTripUs: own.roundTripUs,
      },
    ];
  });
}

function nodeFindings(answer: NodeAnswered): NetworkFinding[] {
  const { node, report } = answer;
  const about = { nodeId: node.id, peerNodeId: '' };
  if (report === undefined) {
    return [
      {
        ...about,
        code: 'node-silent',
        severity: 'error',
        message: `Node ${hostnameOf(node)} has not reported: ${answer.silence}`,
        remedy:
          'Check that its worker is running (systemctl status skep-worker) and can reach a manager on port 2377/tcp.',
      },
    ];
  }
  const findings = report.findings.map((finding) => {
    return { ...finding, nodeId: node.id, message: `Node ${hostnameOf(node)}: ${finding.message}` };
  });
  for (const { address, error } of report.managers) {
    if (error === '') continue;
    findings.push({
      ...about,
      code: 'manager-unreachable',
      managerAddress: address,
      severity: 'error',
      message: `Node ${hostnameOf(node)} cannot reach the manager at ${address}: ${error}.`,
      remedy: `Open ${address.split(':').at(-1) ?? '2377'}/tcp on that manager for this node, or check why it is down.`,
    });
  }
  if (report.rulesDigest !== report.wantedRulesDigest) {
    findings.push({
      ...about,
      code: 'rules-differ',
      severity: 'error',
      message:
        `Node ${hostnameOf(node)} has rule set ${report.rulesDigest}, ` +
        `but should have ${report.wantedRulesDigest}.`,
      remedy: 'The worker repairs this within a minute. If it recurs, find the program that removes nftables rules.',
    });
  }
  const aheadMs = clockAheadMs(answer);
  if (Math.abs(aheadMs) >= CLOCK_SKEW_WARNING_MS) {
    const way = aheadMs > 0 ? 'ahead of' : 'behind';
    findings.push({
      ...about,
      code: 'clock-skew',
      severity: Math.abs(aheadMs) >= CLOCK_SKEW_ERROR_MS ? 'error' : 'warning',
      message: `The clock of node ${hostnameOf(node)} is ${Math.abs(aheadMs)} ms ${way} the leader's.`,
      remedy: 'Run time synchronisation on every node (chrony or systemd-timesyncd).',
    });
  }
  return findings.some(({ severity }) => severity === 'error')
    ? findings
    : [...findings, ...faultFindings(node, report)];
}

/** A node that gets no tasks or has lost its address is an error, even if its own checks find no cause. */
function faultFindings(node: Node, report: NetworkProbeReport): NetworkFinding[] {
  if (report.system === undefined) return [];
  const faults = node.description?.faults?.items ?? [];
  const errors = faults.filter(({ kind, blocksTasks }) => blocksTasks || kind === 'address fault');
  return errors.map(({ message, blocksTasks }) => ({
    code: 'node-fault',
    severity: 'error',
    nodeId: node.id,
    peerNodeId: '',
    message: `Node ${hostnameOf(node)} cannot ${blocksTasks ? 'run tasks' : 'be reached'}: ${message}`,
    remedy: 'Fix the cause. The fault clears a few seconds later.',
  }));
}

function pathFindings(
  answers: readonly NodeAnswered[],
  paths: readonly PathDiagnosis[],
  vxlanPort: number,
): NetworkFinding[] {
  const byId = new Map(answers.map((answer) => [answer.node.id, answer]));
  return paths.flatMap((path): NetworkFinding[] => {
    const from = byId.get(path.fromNodeId);
    const to = byId.get(path.toNodeId);
    if (from === undefined || to === undefined) return [];
    const way =
      `from node ${hostnameOf(from.node)} (${from.node.status.address}) to ` +
      `${hostnameOf(to.node)} (${to.node.status.address})`;
    const about = { severity: 'error', nodeId: from.node.id, peerNodeId: to.node.id } as const;
    const hasBadSums = (to.report?.checksumErrors ?? 0) > 0;
    if (hasBadSums && !(path.smallPackets && path.largePackets && path.tcp)) {
      return [
        {
          ...about,
          code: 'checksum-offload',
          message: `Packets ${way} arrive with bad checksums: checksum offload is faulty for tunnelled packets.`,
          remedy:
            `On ${hostnameOf(from.node)}: ` +
            'ethtool -K <interface> tx-checksum-ip-generic off tx-udp_tnl-csum-segmentation off',
        },
      ];
    }
    if (!path.smallPackets) {
      return [
        {
          ...about,
          code: 'path-broken',
          message: `No tunnelled packets arrive ${way}.`,
          remedy:
            `Open ${vxlanPort}/udp on ${hostnameOf(to.node)} for ${from.node.status.address}, ` +
            'and in any firewall between them.',
        },
      ];
    }
    if (!path.largePackets) {
      return [
        {
          ...about,
          code: 'path-mtu',
          message: `Small packets arrive ${way}, but packets of the tunnel's full MTU are dropped on the path.`,
          remedy: "Set the MTU of the nodes' interfaces to the path MTU, or create networks with --opt mtu=BYTES.",
        },
      ];
    }
    if (path.tcp || !isWayBackOpen(path, paths)) return [];
    const error = from.report?.paths.find(({ nodeId }) => nodeId === to.node.id)?.tcpError ?? '';
    return [
      {
        ...about,
        code: 'path-tcp',
        message: `UDP packets arrive ${way}, but a TCP connection transfers no data: ${error}.`,
        remedy: `Look for a firewall on either node that drops forwarded or established connections on skep-ing0.`,
      },
    ];
  });
}

/** A connection needs both ways; one that is closed is a finding of its own, and this its consequence. */
function isWayBackOpen(path: PathDiagnosis, paths: readonly PathDiagnosis[]): boolean {
  const back = paths.find(({ fromNodeId, toNodeId }) => fromNodeId === path.toNodeId && toNodeId === path.fromNodeId);
  return back === undefined || (back.smallPackets && back.largePackets);
}

function mtuFindings(answers: readonly NodeAnswered[]): NetworkFinding[] {
  const sizes = new Map<number, string[]>();
  for (const { node, report } of answers) {
    if (report === undefined || report.underlayMtuBytes === 0) continue;
    const nodes = sizes.get(report.underlayMtuBytes) ?? [];
    nodes.push(hostnameOf(node));
    sizes.set(report.underlayMtuBytes, nodes);
  }
  if (sizes.size < 2) return [];
  const listed = [...sizes].sort(([a], [b]) => a - b).map(([size, nodes]) => `${size} on ${nodes.join(', ')}`);
  return [
    {
      code: 'mtu-differs',
      severity: 'warning',
      nodeId: '',
      peerNodeId: '',
      message: `The nodes' interfaces have different MTUs: ${listed.join('; ')}.`,
      remedy: 'Networks use the smallest MTU of their nodes. Give all nodes the same MTU to allow larger packets.',
    },
  ];
}
