import { AssertionError, messageOf } from '@skep/base';
import type { RoutePorts } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
import type { PortProbes, ProbeOutcome, ProbeTarget } from '../network/routing/port-probe.ts';
import { WakeSignal } from '../base/wake-signal.ts';
import type { TaskRunner } from './task-runner.ts';

const OPEN_PERIOD_MS = 10_000;
/** A failing port is tried again after a tenth of the time for which it has failed, within these limits. */
const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 2_000;
/** How long every probe of an open port must fail before it counts as closed. A reload or a burst is shorter. */
const CLOSED_AFTER_MS = { refused: 10_000, silent: 60_000 } as const;
/** Bounds on the pause between listings of a task's sockets. It grows too, since each costs milliseconds. */
const LIST_MIN_MS = 1_000;
const LIST_MAX_MS = 30_000;
const TASKS_AT_A_TIME = 32;
/** Docker's embedded DNS server listens in every container. */
const ENGINE_DNS_PREFIX = '127.0.0.11:';

export interface PortProberDependencies {
  readonly probes: PortProbes;
  readonly taskOf: (taskId: string) => Pick<TaskRunner, 'status' | 'notePorts'> | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface PortRecord {
  readonly outcome: ProbeOutcome;
  /** Since when every probe has succeeded, or every probe has failed. */
  readonly sinceMs: number;
  readonly dueAtMs: number;
}

interface Watch {
  readonly target: ProbeTarget;
  readonly records: Map<number, PortRecord>;
  dueAtMs: number;
  listAtMs: number;
}

/**
 * Finds out which routed ports of the node's running tasks accept connections. The result is part of the task's status,
 * which is saved, so a restarted worker continues from it.
 */
export class PortProber {
  private readonly parts: PortProberDependencies;
  private readonly changed: WakeSignal;
  private watches = new Map<string, Watch>();

  constructor(parts: PortProberDependencies) {
    this.parts = parts;
    this.changed = new WakeSignal(parts.clock);
  }

  /** Call this when a task has begun to run, or the routed ports may have changed. */
  wake(): void {
    this.changed.raise();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.parts;
    while (!signal.aborted) {
      this.followTargets();
      const nowMs = clock.monotonicMs();
      const queue = [...this.watches].sort(([, a], [, b]) => a.dueAtMs - b.dueAtMs).slice(0, TASKS_AT_A_TIME);
      const due = queue.filter(([, { dueAtMs }]) => dueAtMs <= nowMs);
      await Promise.all(due.map(([taskId, watch]) => this.check(taskId, watch, signal)));
      const nextAtMs = Math.min(nowMs + RETRY_MAX_MS, ...queue.map(([, { dueAtMs }]) => dueAtMs));
      if (due.length === 0) await this.changed.wait(Math.max(RETRY_MIN_MS, nextAtMs - nowMs), signal);
    }
  }

  private followTargets(): void {
    const { probes, taskOf } = this.parts;
    const before = this.watches;
    this.watches = new Map();
    for (const [taskId, target] of probes.targets()) {
      if (taskOf(taskId)?.status.state !== 'running') continue;
      const known = before.get(taskId);
      const isSame = known !== undefined && deepEqual(known.target, target);
      this.watches.set(taskId, isSame ? known : { target, records: new Map(), dueAtMs: 0, listAtMs: 0 });
    }
  }

  private async check(taskId: string, watch: Watch, signal: AbortSignal): Promise<void> {
    try {
      const records = await Promise.all(watch.target.ports.map((port) => this.probe(watch, port)));
      watch.dueAtMs = Math.min(...records.map(({ dueAtMs }) => dueAtMs));
      await this.report(taskId, watch, signal);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      watch.dueAtMs = this.parts.clock.monotonicMs() + RETRY_MAX_MS;
      if (!signal.aborted) this.parts.logger.warn('port-probe-failed', { taskId, error: messageOf(error) });
    }
  }

  private async probe({ target, records }: Watch, port: number): Promise<PortRecord> {
    const { probes, clock } = this.parts;
    const last = records.get(port);
    if (last !== undefined && last.dueAtMs > clock.monotonicMs()) return last;
    const outcome = await probes.connect(target.address, port);
    const nowMs = clock.monotonicMs();
    const isAccepted = outcome === 'accepted';
    const sinceMs = last !== undefined && (last.outcome === 'accepted') === isAccepted ? last.sinceMs : nowMs;
    const waitMs = isAccepted ? OPEN_PERIOD_MS : tenthOf(nowMs - sinceMs, RETRY_MIN_MS, RETRY_MAX_MS);
    const record = { outcome, sinceMs, dueAtMs: nowMs + waitMs };
    records.set(port, record);
    return record;
  }

  private async report(taskId: string, watch: Watch, signal: AbortSignal): Promise<void> {
    const { probes, taskOf, clock } = this.parts;
    const status = taskOf(taskId)?.status;
    const nowMs = clock.monotonicMs();
    const verdict = computeVerdict(watch.records, status?.routePorts, nowMs);
    if (status?.container === undefined || verdict === undefined) return;
    let listeners = status.routePorts?.listeners ?? [];
    // The sockets of the host's network are mostly those of other programs.
    if (verdict.closed.length === 0 || watch.target.onHost) listeners = [];
    else if (watch.listAtMs <= nowMs) {
      listeners = (await probes.listeners(status.container.pid)).filter((one) => !one.startsWith(ENGINE_DNS_PREFIX));
      const changedAtMs = Math.max(...[...watch.records.values()].map(({ sinceMs }) => sinceMs));
      watch.listAtMs = nowMs + tenthOf(nowMs - changedAtMs, LIST_MIN_MS, LIST_MAX_MS);
    }
    const ports = { ...verdict, listeners, lost: [] };
    if (deepEqual(ports, status.routePorts)) return;
    await probes.openPaths(signal);
    taskOf(taskId)?.notePorts(ports);
  }
}

/**
 * Sorts ports into open and closed. Undefined if the task has no earlier report and a port has only briefly been
 * silent, because the task may have been serving since before its worker was upgraded.
 */
function computeVerdict(
  records: ReadonlyMap<number, PortRecord>,
  before: RoutePorts | undefined,
  nowMs: number,
): Pick<RoutePorts, 'open' | 'closed'> | undefined {
  const open: number[] = [];
  const closed: number[] = [];
  for (const [port, { outcome, sinceMs }] of [...records].sort(([a], [b]) => a - b)) {
    const isBrief = outcome !== 'accepted' && nowMs - sinceMs < CLOSED_AFTER_MS[outcome];
    if (before === undefined && outcome === 'silent' && isBrief) return undefined;
    if (outcome === 'accepted' || (isBrief && before?.open.includes(port) === true)) open.push(port);
    else closed.push(port);
  }
  return { open, closed };
}

function tenthOf(durationMs: number, minMs: number, maxMs: number): number {
  return Math.min(maxMs, Math.max(minMs, Math.round(durationMs / 10)));
}
