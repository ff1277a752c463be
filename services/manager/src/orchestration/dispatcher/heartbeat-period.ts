import { mustExist } from '@skep/base';
import type { Random } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** Heartbeat periods vary by 10% either way, so that nodes that registered together do not stay synchronised. */
const JITTER = 0.1;
/** The target limit for all nodes together. More would take too much of the leader's time. */
const HEARTBEATS_PER_SECOND_MAX = 2_000;
/**
 * The longest stretched period. With it, a silent node is down after 6 s by default, so its tasks can run elsewhere
 * within 10 s. It is also below the shortest fence timeout, which is 5 s.
 */
const STRETCHED_PERIOD_MS_MAX = 3_000;
/** A heartbeat is overdue after this many periods, which jitter and brief delays do not explain. */
const OVERDUE_PERIODS = 1.5;

/** Bounds of how long a worker waits for a silent leader. The upper one is the keepalive timeout of its connection. */
const PATIENCE_MS_MIN = 3_000;
const PATIENCE_MS_MAX = 20_000;

/**
 * How long beyond its heartbeat period a worker waits for a silent leader: about as long as the leader would wait for
 * the worker. A worker with fenced tasks waits less, as it must find a new leader before their fence timeouts.
 */
export function patienceMs(view: StoreView, hasFencedTasks: boolean): number {
  if (hasFencedTasks) return PATIENCE_MS_MIN;
  const { nodeDownGraceMs } = mustExist(view.cluster(), 'the cluster object').spec;
  return Math.max(PATIENCE_MS_MIN, Math.min(nodeDownGraceMs - settingMs(view), PATIENCE_MS_MAX));
}

/**
 * How much the heartbeat period is lengthened beyond the cluster's setting because of the number of nodes. The grace
 * period for a silent node is extended by the same amount.
 */
export function heartbeatStretchMs(view: StoreView): number {
  const neededMs = Math.ceil((1_000 * view.count('node')) / HEARTBEATS_PER_SECOND_MAX);
  return Math.max(0, Math.min(neededMs, STRETCHED_PERIOD_MS_MAX) - settingMs(view));
}

/** The heartbeat period of a node without fenced tasks. */
export function heartbeatPeriodMs(view: StoreView): number {
  return settingMs(view) + heartbeatStretchMs(view);
}

/**
 * The time until a node's next heartbeat. The period is not stretched for a node with fenced tasks, because it stops
 * them when heartbeats go unanswered, and their timeouts were chosen for the configured period.
 */
export function nextHeartbeatMs(view: StoreView, random: Pick<Random, 'nextInt'>, hasFencedTasks: boolean): number {
  const periodMs = settingMs(view) + (hasFencedTasks ? 0 : heartbeatStretchMs(view));
  const spreadMs = Math.max(1, Math.round(periodMs * JITTER));
  return periodMs + random.nextInt(-spreadMs, spreadMs + 1);
}

/**
 * When the grace period starts for a node whose session closes at `nowMs`. A node that was already silent does not get
 * a new one, because that same silence closed its connection, through unanswered keepalive pings.
 */
export function graceStartMs(view: StoreView, lastHeardAtMs: number, nowMs: number): number {
  const silentSinceMs = lastHeardAtMs + heartbeatStretchMs(view);
  return nowMs - silentSinceMs > OVERDUE_PERIODS * settingMs(view) ? silentSinceMs : nowMs;
}

function settingMs(view: StoreView): number {
  return mustExist(view.cluster(), 'the cluster object').spec.heartbeatPeriodMs;
}
