import type { Node, NodeState, NodeStatus } from '@skep/contracts';
import { type Change, type StoreView, updateOf } from '@skep/store';
import { computeDownStatuses, isSilent, type LostNode } from './down-nodes.ts';
import { computeEvacuationExpiry } from './evacuation-end.ts';
import { heartbeatPeriodMs, heartbeatStretchMs } from './heartbeat-period.ts';

/**
 * What this leader has observed of the nodes. Durations use monotonic time, so that a clock change cannot mark a node
 * down. Wall time is used only for stored timestamps.
 */
export interface LivenessObservations {
  readonly sessions: ReadonlyMap<string, { readonly lastHeardAtMs: number }>;
  /** Nodes that are alive but have no session yet, because their registration is pending. */
  readonly waiting: ReadonlySet<string>;
  /** Since when each of the other nodes has been absent, as recorded by the last check or at the end of its session. */
  readonly missedSinceMs: ReadonlyMap<string, number>;
  readonly nowMs: number;
  readonly wallTimeMs: number;
}

/** A change of leader must not mass-evict nodes that are only looking for the new one. */
const NEW_LEADER_GRACE_FACTOR = 2;

/** How long a node keeps its tasks after its worker has announced that it stops. */
const PLANNED_STOP_GRACE_MS = 120_000;
/** A worker that only restarts is back within this time. */
const RESTART_MS_MAX = 10_000;

export interface LivenessPlan {
  readonly changes: readonly Change[];
  /** Nodes whose session must be closed because they were silent for the grace period. */
  readonly expired: readonly string[];
  /** How long the next check can wait, unless a session ends. No node gets near its limit meanwhile. */
  readonly calmMs: number;
  /** The value to pass to the next check. */
  readonly missedSinceMs: Map<string, number>;
}

/**
 * Which nodes' states are to change now. Registration (to `ready`) is not decided here: it happens when a session
 * opens.
 *
 *   ready ──session gone──► disconnected ──grace──► down
 *   ready ──new leader────► unknown ──twice the grace──► down
 *   ready ──silent for the grace──► down
 *
 * After a planned stop of the worker, a node without a session has at least PLANNED_STOP_GRACE_MS. The plan also
 * ends evacuations that have expired.
 */
export function computeLiveness(view: StoreView, observations: LivenessObservations, graceMs: number): LivenessPlan {
  const { sessions, waiting, nowMs, wallTimeMs } = observations;
  const changes: Change[] = [];
  const lost: LostNode[] = [];
  /** Nodes that are not down yet, but halfway there. */
  let fadingCount = 0;
  let silentMsMax = 0;
  let isSettled = waiting.size === 0;
  const expired: string[] = [];
  const missedSinceMs = new Map<string, number>();
  const silenceMaxMs = graceMs + heartbeatStretchMs(view);
  const periodMs = heartbeatPeriodMs(view);
  for (const node of view.list('node')) {
    if (waiting.has(node.id)) continue;
    const session = sessions.get(node.id);
    if (session !== undefined) {
      const silentMs = nowMs - session.lastHeardAtMs;
      silentMsMax = Math.max(silentMsMax, silentMs);
      if (silentMs >= silenceMaxMs) {
        expired.push(node.id);
        lost.push({ node, message: 'no heartbeat' });
      } else if (silentMs >= (silenceMaxMs + periodMs) / 2) fadingCount += 1;
      continue;
    }
    const sinceMs = observations.missedSinceMs.get(node.id) ?? nowMs;
    missedSinceMs.set(node.id, sinceMs);
    isSettled &&= node.status.state === 'down' && node.status.evictionDelayMs === undefined;
    const next = stateWithoutSession(node, graceMs, nowMs - sinceMs);
    if (next?.state === 'down') lost.push({ node, message: next.message });
    else if (next !== undefined) changes.push(changeState(node, next.state, next.message, wallTimeMs));
    else if (staysStopped(node, nowMs - sinceMs)) {
      if (node.status.mayBeStalled !== true) changes.push(withStatus(node, { ...node.status, mayBeStalled: true }));
    } else if (isSilent(node) && node.status.state !== 'down' && nowMs - sinceMs >= graceMs / 2) fadingCount += 1;
  }
  const ofDownNodes = computeDownStatuses(view, { lost, fadingCount, wallTimeMs });
  return {
    changes: [
      ...changes,
      ...ofDownNodes.map(({ node, status }) => withStatus(node, status)),
      ...computeEvacuationExpiry(view, wallTimeMs),
    ],
    expired,
    calmMs: isSettled ? Math.max(0, (silenceMaxMs - silentMsMax) / 3) : 0,
    missedSinceMs,
  };
}

/**
 * Whether a worker has been stopped for longer than a restart takes. Without it, containers resolve no names and
 * nothing acts on their health, so others should serve.
 */
function staysStopped({ status, description }: Node, missedMs: number): boolean {
  if (description?.plannedStop !== 'worker' || status.state === 'down') return false;
  return missedMs >= RESTART_MS_MAX;
}

const STOP_MESSAGES = { worker: 'the worker was stopped', machine: 'the machine was shut down' } as const;

function stateWithoutSession(
  { status, description }: Node,
  graceMs: number,
  missedMs: number,
): { state: NodeState; message: string } | undefined {
  const plannedStop = description?.plannedStop;
  const announced = plannedStop === undefined ? undefined : STOP_MESSAGES[plannedStop];
  if (status.state !== 'ready' && plannedStop === 'worker' && missedMs < PLANNED_STOP_GRACE_MS) return undefined;
  switch (status.state) {
    case 'ready':
      return { state: 'disconnected', message: announced ?? 'connection closed' };
    case 'disconnected':
      return missedMs >= graceMs ? { state: 'down', message: announced ?? 'did not reconnect' } : undefined;
    case 'unknown':
      // A node that has never registered has no address; it waits for its worker, however long.
      if (status.address === '') return undefined;
      return missedMs >= graceMs * NEW_LEADER_GRACE_FACTOR
        ? { state: 'down', message: 'no heartbeat since the leader changed' }
        : undefined;
    case 'down':
      return undefined;
  }
}

/**
 * A new leader's first changes: it has no sessions yet, so it marks nodes `unknown` instead of treating them as absent.
 * A node that was already `unknown` gets a new grace period, as it may have been looking for the previous leader.
 */
export function computeTakeover(view: StoreView, nowMs: number): readonly Change[] {
  return view
    .list('node')
    .filter(({ status }) => status.state !== 'down' && status.address !== '')
    .map((node) => changeState(node, 'unknown', 'the leader changed', nowMs));
}

function changeState(node: Node, state: NodeState, message: string, nowMs: number): Change {
  return withStatus(node, { ...node.status, state, message, sinceAtMs: nowMs });
}

export function withStatus(node: Node, status: NodeStatus): Change {
  return updateOf('node', { ...node, status });
}
