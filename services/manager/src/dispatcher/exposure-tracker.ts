import { nextTurn } from '@skep/adapter-system';
import {
  type Carriers,
  ExposureController,
  type Exposures,
  type ExposureStep,
  isWithheld,
  type TaskChange,
} from '@skep/assignments';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { ChangeEvent, CommitEvent } from '@skep/store';
import type { ReplicatedStore } from '../replicated-store.ts';

/**
 * Between two looks for acknowledgements: those of thousands of nodes come one by one, and a look is at all of them.
 */
const LOOK_PERIOD_MS = 5;
/** Of the leader's time at most, however many replicas are on their way at once; urgent or not. */
const LOOK_SHARE = 0.1;
/**
 * Between two looks, for each replica in transition, up to a limit. Thousands of replicas wait for rounds of network
 * updates that take longer than that, so more frequent looks would find little.
 */
const LOOK_PERIOD_MS_PER_REPLICA = 0.05;
const CROWDED_LOOK_PERIOD_MS_MAX = 200;
/** A look at nothing while nobody is on the way; what happens wakes the loop. */
const IDLE_MS = 60_000;

export interface ExposureTrackerOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly logger: Logger;
  /** What each node's kernel is known to carry now. */
  readonly carriers: () => Carriers;
  /** Called with what has changed, and with the nodes whose assignments have to be looked at again. */
  readonly onChange: (steps: readonly ExposureStep[], nodeIds: ReadonlySet<string>) => void;
}

/**
 * Sees replicas into and out of the virtual addresses and published ports: who is on the way, what is waited for, and
 * whose stop must still be withheld. The steps are decided in `@skep/assignments`; this keeps them up with commits,
 * acknowledgements and time.
 */
export class ExposureTracker implements Runnable {
  readonly name = 'exposure-tracker';
  private readonly options: ExposureTrackerOptions;
  private woken = new AbortController();
  /** A task came or was told to stop, which must not wait for the next look. */
  private isUrgent = false;
  private lookedAtMs = Number.NEGATIVE_INFINITY;
  private readonly keeper = new ExposureController();

  constructor(options: ExposureTrackerOptions) {
    this.options = options;
  }

  get exposures(): Exposures {
    return this.keeper;
  }

  get withheldStops(): ReadonlySet<string> {
    return this.keeper.withheldStops;
  }

  /** Starts from the store, as a new leader does. */
  begin(): void {
    const { store, clock } = this.options;
    this.tell(this.keeper.begin(store.view, clock.wallTimeMs(), clock.monotonicMs()));
  }

  /** Takes note of a commit, in the same turn in which it was applied: nobody may see an order to stop before. */
  note(commit: CommitEvent): void {
    const { store, clock } = this.options;
    const changes = commit.events.flatMap((event) => (event.kind === 'task' ? [versionsOf(event)] : []));
    const steps = this.keeper.follow(store.view, changes, clock.monotonicMs());
    if (steps.length === 0) return;
    this.tell(steps);
    this.isUrgent = true;
    this.wake();
  }

  /** A node has acknowledged something, has come or has gone. */
  wake(): void {
    // Without a reason one would be made each time, with its stack trace.
    if (this.keeper.byTask.size > 0 && !this.woken.signal.aborted) this.woken.abort('woken');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.options;
    while (!signal.aborted) {
      this.woken = new AbortController();
      this.isUrgent = false;
      this.lookedAtMs = clock.monotonicMs();
      this.advance();
      const tookMs = clock.monotonicMs() - this.lookedAtMs;
      const dueMs = this.keeper.nextStepMs;
      const waitMs = dueMs === undefined ? IDLE_MS : Math.max(0, dueMs - clock.monotonicMs());
      await clock.sleep(waitMs, AbortSignal.any([signal, this.woken.signal]));
      // What else comes in this turn is looked at together.
      await nextTurn();
      const crowdedMs = Math.min(
        Math.floor(this.keeper.byTask.size * LOOK_PERIOD_MS_PER_REPLICA),
        CROWDED_LOOK_PERIOD_MS_MAX,
      );
      const periodMs = Math.max(this.isUrgent ? 0 : LOOK_PERIOD_MS, crowdedMs, tookMs < 1 ? 0 : tookMs / LOOK_SHARE);
      const restMs = this.lookedAtMs + periodMs - clock.monotonicMs();
      if (restMs > 0) await clock.sleep(restMs, signal);
    }
  }

  /** Takes all steps that are due; one may make the next one due. */
  private advance(): void {
    const { carriers, clock, logger } = this.options;
    for (;;) {
      const { steps, overdue } = this.keeper.advance(carriers(), clock.monotonicMs());
      for (const { taskId, nodeIds } of overdue) logger.warn('network-not-acknowledged', { taskId, nodeIds });
      if (steps.length === 0) return;
      this.tell(steps);
    }
  }

  private tell(steps: readonly ExposureStep[]): void {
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

function versionsOf(event: Extract<ChangeEvent, { kind: 'task' }>): TaskChange {
  switch (event.action) {
    case 'created':
      return { before: undefined, after: event.object };
    case 'updated':
      return { before: event.previous, after: event.object };
    case 'removed':
      return { before: event.object, after: undefined };
  }
}
