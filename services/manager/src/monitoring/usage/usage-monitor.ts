import { isInScope, type Principal, stackOf } from '@skep/access';
import type { WatchUsageRequest, WatchUsageResponse } from '@skep/contracts';
import { type Clock, RpcError, type Runnable } from '@skep/ports';
import { resolveNode, resolveService } from '../../state/references.ts';
import { IDLE_PERIOD_MS, LIVE_PERIOD_MS, type UsageBoard } from '../../orchestration/autoscaling/usage-board.ts';
import { timeSliced } from '../../state/reconcile/time-slice.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { SeriesArchive } from '../series/series-archive.ts';
import type { SeriesRow } from '../series/series-frames.ts';
import { toTrafficRows } from '../series/traffic-history.ts';
import type { TrafficBoard } from '../traffic/traffic-board.ts';
import { sendFrame, type Watcher } from './send-frame.ts';
import { fromUsageValues, toUsageValues } from './usage-history.ts';
import { computeUsageFrame, type UsageFrame, type UsageSelection } from './usage-rows.ts';

/** Workers report one second after they are asked to speed up. */
const FIRST_SAMPLES_MS = 1_400;
const NO_HISTORY =
  'There is no history for this selection. It is kept for whole services, and for whole nodes, which a user with ' +
  'stacks cannot see.';

export interface UsageMonitorDependencies {
  readonly store: Pick<ReplicatedStore, 'view'>;
  readonly clock: Clock;
  readonly usages: UsageBoard;
  readonly traffic: Pick<TrafficBoard, 'takeIncrements'>;
  readonly series: Pick<SeriesArchive, 'record' | 'lastHour'>;
  readonly selfNodeId: string;
}

type UsageWatcher = Watcher<WatchUsageResponse>;

/** Serves the usage of tasks to watchers, and archives it with the traffic. Exists only while this manager leads. */
export class UsageMonitor implements Runnable {
  readonly name = 'usage-monitor';
  private readonly parts: UsageMonitorDependencies;
  private readonly ended = new AbortController();
  private watcherCount = 0;

  constructor(parts: UsageMonitorDependencies) {
    this.parts = parts;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, usages } = this.parts;
    try {
      await clock.sleep(IDLE_PERIOD_MS, signal);
      while (!signal.aborted) {
        // Not when the last watcher leaves: a page that reloads would send new directives to every node twice.
        if (this.watcherCount === 0) usages.setPeriod(IDLE_PERIOD_MS);
        usages.dropStale();
        await this.record(signal);
        await clock.sleep(IDLE_PERIOD_MS, signal);
      }
    } finally {
      this.ended.abort();
    }
  }

  /** Sends frames until the watcher leaves. Throws unavailable when this manager stops leading. */
  async watch(request: WatchUsageRequest, watcher: UsageWatcher): Promise<void> {
    const { clock, usages } = this.parts;
    const signal = AbortSignal.any([watcher.signal, this.ended.signal]);
    const selection = this.select(request, watcher.principal);
    this.watcherCount += 1;
    try {
      usages.setPeriod(LIVE_PERIOD_MS);
      const lacksHistory = request.history === true && !(await this.replay(selection, { ...watcher, signal }));
      await clock.sleep(Math.max(0, FIRST_SAMPLES_MS - usages.periodAgeMs), signal);
      while (!signal.aborted) {
        const dueMs = clock.monotonicMs() + LIVE_PERIOD_MS;
        const frame = await this.frameOf(selection, signal);
        if (frame === undefined) break;
        const warnings = lacksHistory ? [...frame.warnings, NO_HISTORY] : frame.warnings;
        await sendFrame(watcher.out, { atMs: clock.wallTimeMs(), rows: frame.rows, warnings });
        await clock.sleep(Math.max(0, dueMs - clock.monotonicMs()), signal);
      }
    } catch (error) {
      // A read of the archive rejects when it is aborted.
      if (!signal.aborted) throw error;
    } finally {
      this.watcherCount -= 1;
    }
    if (!watcher.signal.aborted) throw new RpcError('unavailable', 'This manager is no longer the leader. Try again.');
  }

  private select({ grouping, services, nodes }: WatchUsageRequest, principal: Principal): UsageSelection {
    const { store, usages, selfNodeId } = this.parts;
    const serviceIds = new Set(services.map((reference) => resolveService(store.view, reference).id));
    const nodeIds = new Set(nodes.map((reference) => resolveNode(store.view, reference, selfNodeId).id));
    return {
      grouping,
      ...(serviceIds.size === 0 ? {} : { serviceIds }),
      ...(nodeIds.size === 0 ? {} : { nodeIds }),
      isVisible: (id) => principal.stacks.length === 0 || isInScope(principal, this.stackOfService(id)),
      // A machine's usage includes that of every stack.
      ...(principal.stacks.length === 0 ? { machineOf: (id) => usages.machineOf(id) } : {}),
    };
  }

  /** False if the history cannot answer the selection. */
  private async replay(selection: UsageSelection, { principal, signal, out }: UsageWatcher): Promise<boolean> {
    const { grouping, serviceIds, nodeIds } = selection;
    const [ids, otherIds] = grouping === 'service' ? [serviceIds, nodeIds] : [nodeIds, serviceIds];
    if (grouping === 'task' || otherIds !== undefined) return false;
    if (grouping === 'node' && principal.stacks.length > 0) return false;
    for await (const frame of this.parts.series.lastHour(signal)) {
      if (signal.aborted) break;
      const rows = frame[grouping]
        .filter(([id, stack]) => ids?.has(id) !== false && isInScope(principal, stack || undefined))
        .map(([id, , values]) => fromUsageValues(grouping, id, values));
      if (rows.length > 0) await sendFrame(out, { atMs: frame.atMs, rows, past: true, warnings: [] });
    }
    return true;
  }

  private async record(signal: AbortSignal): Promise<void> {
    const { clock, traffic, series } = this.parts;
    const frame = {
      atMs: clock.wallTimeMs(),
      traffic: toTrafficRows(traffic.takeIncrements()),
      service: await this.rowsToRecord('service', signal),
      node: await this.rowsToRecord('node', signal),
    };
    if (frame.traffic.length + frame.node.length > 0) await series.record(frame, signal);
  }

  private async rowsToRecord(grouping: 'service' | 'node', signal: AbortSignal): Promise<readonly SeriesRow[]> {
    const { usages } = this.parts;
    if (!usages.hasLatest) return [];
    const everything: UsageSelection = { grouping, isVisible: () => true, machineOf: (id) => usages.machineOf(id) };
    const frame = await this.frameOf(everything, signal);
    return frame?.rows.map((row) => [row.id, this.stackOfService(row.id) ?? '', toUsageValues(row)]) ?? [];
  }

  private frameOf(selection: UsageSelection, signal: AbortSignal): Promise<UsageFrame | undefined> {
    const { store, usages, clock } = this.parts;
    return timeSliced(computeUsageFrame(store.view, selection, usages.latestSamples()), { clock, signal });
  }

  private stackOfService(id: string): string | undefined {
    const { view } = this.parts.store;
    const object = view.get('service', id);
    return object && stackOf(view, { kind: 'service', object });
  }
}
