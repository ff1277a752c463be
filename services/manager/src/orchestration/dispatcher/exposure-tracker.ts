import { nextTurn } from '@skep/adapter-system';
import {
  type Carriers,
  ExposureController,
  type Exposures,
  type ExposureStep,
  isWithheld,
  type ProxyProgress,
  type TaskChange,
} from '@skep/assignments';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { CommitEvent, EventOf } from '@skep/store';
import type { ReplicatedStore } from '../../state/replicated-store.ts';

/** The minimum interval between passes. Thousands of nodes acknowledge one by one, and each pass checks them all. */
const PASS_PERIOD_MS = 5;
/** The largest fraction of the leader's time that passes may take, even when they are urgent. */
const PASS_TIME_SHARE = 0.1;
/**
 * The interval between passes grows by this much per replica in transition, up to a limit. Thousands of replicas wait
 * for rounds of network updates that take longer than that, so more frequent passes would find little.
 */
const PASS_PERIOD_MS_PER_REPLICA = 0.05;
const CROWDED_PASS_PERIOD_MS_MAX = 200;
/** The sleep when no step is pending. Events wake the loop earlier. */
const IDLE_MS = 60_000;

export interface ExposureTrackerOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The network generation that each node is known to have applied. */
  readonly carriers: () => Carriers;
  readonly proxies: () => readonly ProxyProgress[];
  /** Called with the steps taken, and the nodes whose assignments must be recomputed. */
  readonly onChange: (steps: readonly ExposureStep[], nodeIds: ReadonlySet<string>) => void;
}

/**
 * Tracks replicas as they are added to and removed from virtual IPs and published ports, and withholds a task's stop
 * until nodes no longer send it traffic. `@skep/assignments` decides the steps. This class drives them from commits,
 * acknowledgements and timers.
 */
export class ExposureTracker implements Runnable {
  readonly name = 'exposure-tracker';
  private readonly options: ExposureTrackerOptions;
  private woken = new AbortController();
  /** A commit changed a replica's exposure, so the next pass skips the minimum interval. */
  private isUrgent = false;
  private lastPassAtMs = Number.NEGATIVE_INFINITY;
  private readonly controller = new ExposureController();

  constructor(options: ExposureTrackerOptions) {
    this.options = options;
  }

  get exposures(): Exposures {
    return this.controller;
  }

  get withheldStops(): ReadonlySet<string> {
    return this.controller.withheldStops;
  }

  /** Initialises the state from the store, on a new leader. */
  begin(): void {
    const { store, clock } = this.options;
    this.publish(this.controller.begin(store.view, clock.wallTimeMs(), clock.monotonicMs()));
  }

  /** Handles a commit. Call it synchronously when the commit is applied, before a session can send a stop order. */
  note(commit: CommitEvent): void {
    const { store, clock } = this.options;
    for (const event of commit.events) {
      if (event.kind === 'service' && event.action === 'removed')
        this.controller.followRemoval(store.view, event.object);
    }
    const changes = commit.events.flatMap((event) => (event.kind === 'task' ? [versionsOf(event)] : []));
    const steps = this.controller.follow(store.view, changes, clock.monotonicMs());
    if (steps.length === 0) return;
    this.publish(steps);
    this.isUrgent = true;
    this.wake();
  }

  /** Wakes the loop after a node has acknowledged, connected or disconnected. */
  wake(): void {
    // Pass a reason, because `abort()` would otherwise create an error with a stack trace each time.
    if (this.controller.byTask.size > 0 && !this.woken.signal.aborted) this.woken.abort('woken');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.options;
    while (!signal.aborted) {
      this.woken = new AbortController();
      this.isUrgent = false;
      this.lastPassAtMs = clock.monotonicMs();
      this.advance();
      const tookMs = clock.monotonicMs() - this.lastPassAtMs;
      const dueMs = this.controller.nextStepMs;
      const waitMs = dueMs === undefined ? IDLE_MS : Math.max(0, dueMs - clock.monotonicMs());
      await clock.sleep(waitMs, AbortSignal.any([signal, this.woken.signal]));
      // Batch whatever else arrives in this turn of the event loop.
      await nextTurn();
      const crowdedMs = Math.min(
        Math.floor(this.controller.byTask.size * PASS_PERIOD_MS_PER_REPLICA),
        CROWDED_PASS_PERIOD_MS_MAX,
      );
      const periodMs = Math.max(
        this.isUrgent ? 0 : PASS_PERIOD_MS,
        crowdedMs,
        tookMs < 1 ? 0 : tookMs / PASS_TIME_SHARE,
      );
      const restMs = this.lastPassAtMs + periodMs - clock.monotonicMs();
      if (restMs > 0) await clock.sleep(restMs, signal);
    }
  }

  /** Takes all steps that are due, repeating because one step can make the next due. */
  private advance(): void {
    const { carriers, proxies, clock, logger } = this.options;
    for (;;) {
      const { steps, overdue } = this.controller.advance(carriers(), clock.monotonicMs(), proxies);
      for (const { taskId, nodeIds, stage } of overdue) {
        logger.warn(stage === 'draining' ? 'drain-timed-out' : 'network-not-acknowledged', { taskId, nodeIds });
      }
      if (steps.length === 0) return;
      this.publish(steps);
    }
  }

  private publish(steps: readonly ExposureStep[]): void {
    const nodeIds = new Set<string>();
    for (const { taskId, before, after } of steps) {
      if (after === undefined || isWithheld(before) === isWithheld(after)) continue;
      nodeIds.add(after.nodeId);
      if (isWithheld(after)) continue;
      const afterMs = Math.round(this.options.clock.monotonicMs() - after.orderedAtMs);
      this.options.logger.debug('stop-let-go', { taskId, afterMs });
    }
    this.options.onChange(steps, nodeIds);
  }
}

function versionsOf(event: EventOf<'task'>): TaskChange {
  switch (event.action) {
    case 'created':
      return { before: undefined, after: event.object };
    case 'updated':
      return { before: event.previous, after: event.object };
    case 'removed':
      return { before: event.object, after: undefined };
  }
}
