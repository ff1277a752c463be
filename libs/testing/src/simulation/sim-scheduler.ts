import { assert } from '@skep/base';
import { EventQueue, type TimedEvent } from './event-queue.ts';
import type { SimProcess } from './sim-process.ts';

/** Node's own: simulated code gets another one, see virtual-globals.ts. */
const realSetImmediate = globalThis.setImmediate;

/** An event that can still be called off. */
export interface SimEvent extends TimedEvent {
  /** Undefined once it has run or was called off. */
  run: (() => void) | undefined;
  /** Dropped when this process is dead, kept waiting while it is paused. Undefined: the world itself. */
  readonly owner: SimProcess | undefined;
}

/** Told whose event has run, with all that it set off. False ends the run. */
type AfterEvent = (owner: SimProcess | undefined) => boolean;

/** Between two batches of events the event loop runs, for whoever else needs it: a test runner, a parent process. */
const EVENTS_PER_BATCH = 1_024;

/**
 * What Node does after each callback of its event loop: runs ticks and microtasks until there are none. It has no
 * public name (DEP0134), but a callback of the event loop for each event is a twentieth of all the work. Runs no
 * microtask when it is called from one.
 */
const runMicrotasks = (process as unknown as { readonly _tickCallback: () => void })._tickCallback;

/**
 * Virtual time. Events run one after the other, each followed by everything that it sets off in promises, before the
 * next one begins: so the same events in the same order give the same run, however slow the machine is.
 *
 * The simulated code must do no real I/O and hold no real timers (see virtual-globals.ts): what comes back from those
 * would come at another point of each run.
 */
export class SimScheduler {
  private readonly queue = new EventQueue<SimEvent>();
  private readonly held = new Map<SimProcess, SimEvent[]>();
  private sequence = 0;
  private timeMs = 0;
  private running: SimProcess | undefined;
  private inEvent = false;
  private eventCount = 0;

  get nowMs(): number {
    return this.timeMs;
  }

  get eventsRun(): number {
    return this.eventCount;
  }

  /** The process whose event is running. */
  get current(): SimProcess | undefined {
    return this.running;
  }

  /** Whether simulated code is running, as against the code around the simulation. */
  get isInEvent(): boolean {
    return this.inEvent;
  }

  schedule(delayMs: number, owner: SimProcess | undefined, run: () => void): SimEvent {
    assert(delayMs >= 0, 'an event must not lie in the past');
    const event: SimEvent = { atMs: this.timeMs + delayMs, sequence: this.sequence++, run, owner };
    this.queue.push(event, delayMs === 0);
    return event;
  }

  /** Everything that the process missed happens now, in order. */
  resume(process: SimProcess): void {
    process.unpause();
    const missed = this.held.get(process) ?? [];
    this.held.delete(process);
    for (const { run } of missed) if (run !== undefined) this.schedule(0, process, run);
  }

  /** Resolves after `run` and everything it sets off; for the code around the simulation. */
  now(run: () => void): Promise<void> {
    this.schedule(0, undefined, run);
    return this.runUntil(this.timeMs);
  }

  /**
   * Runs all events up to and including `endMs`, calling `afterEvent` after each. Ends early, in the middle of time,
   * when `afterEvent` returns false. Rejects with what an event or `afterEvent` throws.
   */
  runUntil(endMs: number, afterEvent?: AfterEvent): Promise<void> {
    return new Promise((resolve, reject) => {
      const goOn = (): void => {
        try {
          if (this.runBatch(endMs, afterEvent)) realSetImmediate(goOn);
          else resolve();
        } catch (error) {
          reject(toError(error));
        } finally {
          // Code of others may run next, which must not be taken for simulated code.
          this.inEvent = false;
          this.running = undefined;
        }
      };
      realSetImmediate(goOn);
    });
  }

  /** Returns whether there is more to run. */
  private runBatch(endMs: number, afterEvent: AfterEvent | undefined): boolean {
    for (let count = 0; count < EVENTS_PER_BATCH; count++) {
      if (!this.runNext(endMs)) {
        this.timeMs = Math.max(this.timeMs, endMs);
        return false;
      }
      runMicrotasks();
      if (afterEvent?.(this.running) === false) return false;
    }
    return true;
  }

  /** False when nothing is left until `endMs`. */
  private runNext(endMs: number): boolean {
    for (;;) {
      const event = this.queue.takeUntil(endMs);
      if (event === undefined) return false;
      const { run, owner } = event;
      if (run === undefined || owner?.isAlive === false) continue;
      this.timeMs = event.atMs;
      if (owner?.isPaused) {
        const held = this.held.get(owner);
        if (held === undefined) this.held.set(owner, [event]);
        else held.push(event);
        continue;
      }
      event.run = undefined;
      this.running = owner;
      this.inEvent = true;
      this.eventCount += 1;
      run();
      return true;
    }
  }
}

function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
