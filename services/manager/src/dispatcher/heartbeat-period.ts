import { mustExist } from '@skep/base';
import type { Random } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** Heartbeats are spread by a tenth either way, so that nodes that registered together do not stay together. */
const JITTER = 0.1;
/** Of all nodes together. More would take a leader's time from what it is there for. */
const HEARTBEATS_PER_SECOND_MAX = 2_000;
/**
 * No period is stretched beyond this. A silent node is then down after 6 s by default, which leaves its tasks the time
 * to run elsewhere within 10 s; and the shortest limit for nodes that are cut off, 5 s, is still longer.
 */
const STRETCHED_PERIOD_MS_MAX = 3_000;
/** A silence of as many periods is more than jitter and a slow moment explain. */
const OVERDUE_PERIODS = 1.5;

/** Bounds of how long a worker waits for a silent leader. The upper one is the keepalive timeout of its connection. */
const PATIENCE_MS_MIN = 3_000;
const PATIENCE_MS_MAX = 20_000;

/**
 * How long beyond its heartbeat period a worker waits for a silent leader: about as long as the leader would wait for
 * the worker. One that `hasFencedTasks` has to find a new leader before their limits pass.
 */
export function patienceMs(view: StoreView, hasFencedTasks: boolean): number {
  if (hasFencedTasks) return PATIENCE_MS_MIN;
  const { nodeDownGraceMs } = mustExist(view.cluster(), 'the cluster object').spec;
  return Math.max(PATIENCE_MS_MIN, Math.min(nodeDownGraceMs - settingMs(view), PATIENCE_MS_MAX));
}

/**
 * By how much heartbeats are further apart than the cluster's setting says, because it has so many nodes. A node may be
 * silent for as much longer.
 */
export function heartbeatStretchMs(view: StoreView): number {
  const neededMs = Math.ceil((1_000 * view.count('node')) / HEARTBEATS_PER_SECOND_MAX);
  return Math.max(0, Math.min(neededMs, STRETCHED_PERIOD_MS_MAX) - settingMs(view));
}

/**
 * Until a node's next heartbeat. One that `hasFencedTasks` stops them when it goes without an answer, so it keeps the
 * period that their limits were chosen by.
 */
export function nextHeartbeatMs(view: StoreView, random: Pick<Random, 'nextInt'>, hasFencedTasks: boolean): number {
  const periodMs = settingMs(view) + (hasFencedTasks ? 0 : heartbeatStretchMs(view));
  const spreadMs = Math.max(1, Math.round(periodMs * JITTER));
  return periodMs + random.nextInt(-spreadMs, spreadMs + 1);
}

/**
 * From when the grace period counts for a node whose session closes at `nowMs`. One that had fallen silent does not get
 * it again: its connection is closed for that very silence, by pings that went unanswered.
 */
export function graceStartMs(view: StoreView, lastHeardAtMs: number, nowMs: number): number {
  const silentSinceMs = lastHeardAtMs + heartbeatStretchMs(view);
  return nowMs - silentSinceMs > OVERDUE_PERIODS * settingMs(view) ? silentSinceMs : nowMs;
}

function settingMs(view: StoreView): number {
  return mustExist(view.cluster(), 'the cluster object').spec.heartbeatPeriodMs;
}
