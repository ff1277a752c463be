import { isInScope, type Principal, stackOf } from '@skep/access';
import type { WatchUsageRequest, WatchUsageResponse } from '@skep/contracts';
import { type Clock, RpcError, type Runnable } from '@skep/ports';
import { resolveNode, resolveService } from '../../state/references.ts';
import { IDLE_PERIOD_MS, LIVE_PERIOD_MS, type UsageBoard } from '../../orchestration/autoscaling/usage-board.ts';
import { timeSliced } from '../../state/reconcile/time-slice.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { sendFrame, type Watcher } from './send-frame.ts';
import { UsageHistory } from './usage-history.ts';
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
  readonly selfNodeId: string;
}

type UsageWatcher = Watcher<WatchUsageResponse>;

/** Serves the usage of tasks to watchers, and keeps its history. Exists only while this manager leads. */
export class UsageMonitor implements Runnable {
  readonly name = 'usage-monitor';
  private readonly parts: UsageMonitorDependencies;
  private readonly histories = { service: new UsageHistory('service'), node: new UsageHistory('node') };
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
        if (usages.hasLatest) await this.record(signal);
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
    const includes = (id: string, stack?: string): boolean => ids?.has(id) !== false && isInScope(principal, stack);
    for (const frame of this.histories[grouping].replay(this.parts.clock.wallTimeMs(), includes)) {
      if (signal.aborted) break;
      if (frame.rows.length > 0) await sendFrame(out, { ...frame, past: true, warnings: [] });
    }
    return true;
  }

  private async record(signal: AbortSignal): Promise<void> {
    const atMs = this.parts.clock.wallTimeMs();
    const everything: Omit<UsageSelection, 'grouping'> = {
      isVisible: () => true,
      machineOf: (id) => this.parts.usages.machineOf(id),
    };
    for (const grouping of ['service', 'node'] as const) {
      const frame = await this.frameOf({ grouping, ...everything }, signal);
      if (frame !== undefined) this.histories[grouping].record(atMs, frame.rows, (id) => this.stackOfService(id));
    }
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
