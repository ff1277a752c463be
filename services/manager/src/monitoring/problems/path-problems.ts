import { compareText } from '@skep/base';
import type { Node, Problem, SilentPath } from '@skep/contracts';
import { deepEqual, hostnameOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { toProblem } from './problem.ts';

/** The most pairs that are named. Further ones almost certainly have the same cause. */
const NAMED_PAIRS_MAX = 5;

/** Two nodes that cannot reach each other, ordered by name. */
interface BrokenPair {
  readonly nodes: readonly [Node, Node];
  readonly udpPorts: readonly number[];
}

/** The cluster's one problem about nodes that share traffic and cannot reach each other. */
export function pathProblems(view: StoreView): readonly Problem[] {
  const pairs = view
    .list('node')
    .flatMap((one) => pairsFrom(view, one))
    .sort((a, b) => compareNodes(a.nodes[0], b.nodes[0]) || compareNodes(a.nodes[1], b.nodes[1]));
  const first = pairs[0]?.nodes;
  if (first === undefined) return [];
  const who = pairs.length === 1 ? `Nodes ${first.map(hostnameOf).join(' and ')}` : `${pairs.length} pairs of nodes`;
  const remedies = pairs.slice(0, NAMED_PAIRS_MAX).map(toRemedy);
  const rest = pairs.length > NAMED_PAIRS_MAX ? `; and ${pairs.length - NAMED_PAIRS_MAX} more` : '';
  return [
    toProblem({
      kind: 'node-fault',
      key: 'paths',
      severity: 'error',
      subject: 'cluster',
      title: `${who} cannot reach each other`,
      reason: `Traffic between them is lost. In both directions, open ${remedies.join('; ')}${rest}.`,
      command: `swarmctl doctor network ${first.map(({ id }) => `--node ${id.slice(0, 12)}`).join(' ')}`,
    }),
  ];
}

/**
 * The broken pairs that `node` begins. A probe needs both directions, so both ends of a broken path report it. A report
 * from one end alone means that the other is down, stalled or starting.
 */
function pairsFrom(view: StoreView, node: Node): readonly BrokenPair[] {
  return [...Map.groupBy(silentPathsOf(node), ({ nodeId }) => nodeId)].flatMap(([peerId, paths]): BrokenPair[] => {
    const peer = view.get('node', peerId);
    if (peer === undefined || compareNodes(node, peer) >= 0) return [];
    const returning = silentPathsOf(peer).filter(({ nodeId }) => nodeId === node.id);
    const broken = paths.filter(({ udpPorts, sends }) =>
      returning.some((back) => deepEqual(back.udpPorts, udpPorts) && (sends || back.sends)),
    );
    return broken.length === 0 ? [] : [{ nodes: [node, peer], udpPorts: broken.flatMap(({ udpPorts }) => udpPorts) }];
  });
}

/** The report of a node that has yet to reach a new leader still counts, so that an election ends no problem. */
function silentPathsOf({ status, description }: Node): readonly SilentPath[] {
  return status.state === 'down' || status.state === 'disconnected' ? [] : (description?.silentPaths?.items ?? []);
}

function compareNodes(a: Node, b: Node): number {
  return compareText(hostnameOf(a), hostnameOf(b)) || compareText(a.id, b.id);
}

function toRemedy({ nodes, udpPorts }: BrokenPair): string {
  const ends = nodes.map((node) => `${hostnameOf(node)} (${node.status.address})`);
  return `${udpPorts.map((port) => `${port}/udp`).join(', ')} between ${ends.join(' and ')}`;
}
