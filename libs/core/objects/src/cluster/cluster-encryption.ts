import { compareText } from '@skep/base';
import type { Cluster, ClusterEncryption, NetworkFinding, Node } from '@skep/contracts';
import { hostnameOf } from '../nodes/node-names.ts';

/**
 * The stages of the switch that encrypts all traffic between nodes. Nodes at neighbouring stages can exchange traffic,
 * so the leader moves by one stage at a time, in either direction. See decision 0037.
 */
export const ENCRYPTION_STAGE = {
  off: 0,
  /** Every pair of nodes has a tunnel. Traffic does not use it yet. */
  tunnels: 1,
  /** Nodes send only through the tunnels, and still accept clear text. */
  sending: 2,
  /** Nodes drop clear text in both directions. */
  enforced: 3,
} as const;

/** The most nodes that one message names. */
const NAMED_NODES_MAX = 10;

/** A node that keeps the switch from starting or from going on. */
export interface EncryptionObstacle {
  readonly node: Node;
  /** Sentences that name the node, with the remedy. */
  readonly message: string;
}

/** The nodes that are known in advance not to be able to take part. */
export function findUnfitNodes(nodes: readonly Node[]): EncryptionObstacle[] {
  return obstaclesOf(nodes, whyUnfit);
}

/**
 * The nodes that have not confirmed the current stage. Turning on needs every node, because the containers of a down
 * node may still send clear text. Turning off does not wait for a node that is down, which follows when it returns.
 */
export function findNodesBehind(
  encryption: ClusterEncryption | undefined,
  nodes: readonly Node[],
): EncryptionObstacle[] {
  const stage = encryption?.stage ?? ENCRYPTION_STAGE.off;
  return obstaclesOf(nodes, (node) => {
    const progress = node.description?.encryptionProgress;
    if (encryption?.enabled !== true) {
      const isDone = isAway(node) || progress === undefined || (progress.stage ?? Number.POSITIVE_INFINITY) <= stage;
      return isDone ? undefined : UNCONFIRMED;
    }
    const why = whyUnfit(node) ?? (progress?.stage === stage ? undefined : UNCONFIRMED);
    return why ?? (stage === ENCRYPTION_STAGE.tunnels ? whyUnreached(node, nodes) : undefined);
  });
}

/** The setting after the leader's next step: the same object if there is none, and undefined once it is off. */
export function computeEncryptionStep(
  encryption: ClusterEncryption,
  nodes: readonly Node[],
): ClusterEncryption | undefined {
  const { enabled, stage } = encryption;
  if ((enabled && stage === ENCRYPTION_STAGE.enforced) || findNodesBehind(encryption, nodes).length > 0) {
    return encryption;
  }
  if (enabled) return { enabled, stage: stage + 1 };
  return stage > ENCRYPTION_STAGE.tunnels ? { enabled, stage: stage - 1 } : undefined;
}

/**
 * Whether a switch that the leader has given up must stay at its first stage. A node whose worker is away may still
 * send only through the tunnels, and removing them would cut off its containers.
 */
export function keepsTunnels({ encryption, encryptionFailure }: Cluster, nodes: readonly Node[]): boolean {
  const isWithdrawn = encryptionFailure !== undefined && encryption?.stage === ENCRYPTION_STAGE.tunnels;
  return isWithdrawn && findAwayNodes(nodes).length > 0;
}

/** Whether a probe has found that one node's traffic does not reach another. */
export function isBrokenPath({ code }: NetworkFinding): boolean {
  return code === 'path-broken' || code === 'tunnel-broken';
}

/** The obstacles' messages as one text. */
export function describeObstacles(obstacles: readonly EncryptionObstacle[]): string {
  const more = obstacles.length - NAMED_NODES_MAX;
  const lines = obstacles.slice(0, NAMED_NODES_MAX).map(({ message }) => message);
  return [...lines, ...(more > 0 ? [`There are ${more} more such nodes.`] : [])].join(' ');
}

/** The nodes that have run a worker, and have no connection to the leader now. */
export function findAwayNodes(nodes: readonly Node[]): Node[] {
  return nodes.filter((node) => hasWorker(node) && isAway(node));
}

const UNCONFIRMED = 'has not confirmed the current step. Check it with "swarmctl doctor".';

function obstaclesOf(nodes: readonly Node[], why: (node: Node) => string | undefined): EncryptionObstacle[] {
  return nodes.filter(hasWorker).flatMap((node) => {
    const reason = why(node);
    return reason === undefined ? [] : [{ node, message: `Node ${hostnameOf(node)} ${reason}` }];
  });
}

/** False for a manager on which no worker has ever run. */
export function hasWorker({ usableSinceAtMs, status }: Node): boolean {
  return usableSinceAtMs !== undefined || status.address !== '';
}

function isAway({ status }: Node): boolean {
  return status.state === 'down' || status.state === 'disconnected';
}

function whyUnfit(node: Node): string | undefined {
  const { encryption, encryptionProgress: progress } = node.description ?? {};
  if (isAway(node)) return `is ${node.status.state}. Bring it back, or remove it with "swarmctl node rm".`;
  const problem = encryption?.problem || progress?.problem;
  return problem ? `cannot use WireGuard. ${problem} The worker checks again within 30 seconds.` : undefined;
}

function whyUnreached({ description }: Node, nodes: readonly Node[]): string | undefined {
  const ids = description?.encryptionProgress?.unreachedNodeIds ?? [];
  const peers = nodes.filter(({ id }) => ids.includes(id));
  if (peers.length === 0) return undefined;
  const keys = [description, ...peers.map((peer) => peer.description)].flatMap((one) => one?.encryption?.keys ?? []);
  const ports = [...new Set(keys.map(({ listenPort }) => `${listenPort}/udp`))].sort(compareText).join(' and ');
  const names = peers.map(hostnameOf).join(', ');
  return `has no WireGuard handshake with ${names}. Open ${ports} between them, in both directions.`;
}
