// What the leader records about a node that is down: whether it may only be stalled, and when its tasks may move.
import { compareText } from '@skep/base';
import type { Node, NodeStatus } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** For this long, a silent node's tasks stay in load balancing if their service has no others. */
export const STALL_BENEFIT_MS = 60_000;
/** Nodes that go down within this time of each other are lost at once. */
const AT_ONCE_MS = 10_000;
/** When most nodes are lost at once, the tasks of the first are replaced after this time. */
export const FIRST_EVICTION_MS = 30_000;
/** The others follow at this interval, or faster if that would take longer than the limit. */
const EVICTION_INTERVAL_MS = 10_000;
const EVICTION_DELAY_MS_MAX = 300_000;
/** A node that is down for longer has had an outage, not a stall. */
const STALL_MS_MAX = 300_000;
const STALLS_KEPT = 10;

const HELD_SUFFIX = '; most nodes went down at once, so their tasks are replaced one node at a time';

export interface LostNode {
  readonly node: Node;
  readonly message: string;
}

export interface Losses {
  /** The nodes that are to be marked down now. */
  readonly lost: readonly LostNode[];
  /** How many others will follow unless they are heard from soon. */
  readonly fadingCount: number;
  readonly wallTimeMs: number;
}

export interface NewStatus {
  readonly node: Node;
  readonly status: NodeStatus;
}

/** Whether the node has had a worker, which has not announced its absence. */
export function isSilent({ status, description }: Node): boolean {
  return status.address !== '' && description?.plannedStop === undefined;
}

/**
 * The statuses of the nodes that go down now, and of down nodes whose status changes.
 *
 * When most nodes fall silent together, the fault is more likely the leader's or its network's than theirs. Their tasks
 * then move one node at a time, after a delay. The delay is lifted once no more than half are missing.
 */
export function computeDownStatuses(view: StoreView, { lost, fadingCount, wallTimeMs }: Losses): readonly NewStatus[] {
  const downAt = ({ node, message }: LostNode): NodeStatus => {
    return { ...node.status, state: 'down', message, sinceAtMs: wallTimeMs };
  };
  const nodes = view.list('node');
  const down = nodes.filter(({ status }) => status.state === 'down');
  if (lost.length === 0 && down.length === 0) return [];
  const ageMs = ({ status }: Node): number => wallTimeMs - status.sinceAtMs;
  const isHeld = (node: Node): boolean =>
    node.status.evictionDelayMs !== undefined && ageMs(node) < EVICTION_DELAY_MS_MAX;
  const recent = down.filter((node) => isSilent(node) && (isHeld(node) || ageMs(node) < AT_ONCE_MS));
  const silent = lost.filter(({ node }) => isSilent(node)).sort((a, b) => compareText(a.node.id, b.node.id));
  const missingCount = recent.length + silent.length + fadingCount;
  const upCount = nodes.reduce((sum, { status }) => sum + Number(status.state !== 'down' && status.address !== ''), 0);
  const isSuspect = missingCount > 1 && 2 * missingCount > upCount + recent.length;
  const intervalMs = Math.min(EVICTION_INTERVAL_MS, (EVICTION_DELAY_MS_MAX - FIRST_EVICTION_MS) / missingCount);
  const heldCount = recent.filter(isHeld).length;
  const announced = lost.filter(({ node }) => !isSilent(node)).map((one) => ({ ...one, status: downAt(one) }));
  const fresh = silent.map((one, at): NewStatus => {
    const status = { ...downAt(one), mayBeStalled: true };
    if (!isSuspect) return { ...one, status };
    const evictionDelayMs = Math.round(FIRST_EVICTION_MS + (heldCount + at) * intervalMs);
    return { ...one, status: { ...status, message: `${one.message}${HELD_SUFFIX}`, evictionDelayMs } };
  });
  // Workers reconnect at random times, so the last ones are not given up just because the first are back.
  const areReturning = nodes.some(
    ({ stalls }) => Math.abs(wallTimeMs - (stalls?.items.at(-1)?.endedAtMs ?? 0)) < AT_ONCE_MS,
  );
  const changed = down.flatMap((node): NewStatus[] => {
    const { status } = node;
    if (status.mayBeStalled === true && ageMs(node) >= STALL_BENEFIT_MS) {
      const { mayBeStalled: _, ...rest } = status;
      return [{ node, status: rest }];
    }
    if (status.evictionDelayMs === undefined || ((isSuspect || areReturning) && isHeld(node))) return [];
    const { evictionDelayMs: _, ...rest } = status;
    return [{ node, status: { ...rest, message: status.message.replace(HELD_SUFFIX, '') } }];
  });
  return [...announced, ...fresh, ...changed];
}

/** The node's stalls, including the one from which it returns now. Empty if it does not return from one. */
export function recordStall(node: Node, nowMs: number): Pick<Node, 'stalls'> {
  const downMs = Math.max(0, nowMs - node.status.sinceAtMs);
  if (node.status.state !== 'down' || !isSilent(node) || downMs > STALL_MS_MAX) return {};
  return { stalls: { items: [...(node.stalls?.items ?? []), { endedAtMs: nowMs, downMs }].slice(-STALLS_KEPT) } };
}
