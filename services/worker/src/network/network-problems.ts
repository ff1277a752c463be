import { type Clock, EngineError } from '@skep/ports';
import { explainFirewallFailure } from './host/firewall-failures.ts';

/** Shorter problems are not reported. For example, a removed network blocks its successor until its tasks end. */
const REPORT_AFTER_MS = 5_000;

/** Stands for a network's id in a problem that concerns all networks. */
export const WHOLE_NODE = '';

/** The problems that keep the newest state from being applied, by network, and since when each has lasted. */
export class NetworkProblems {
  private readonly clock: Clock;
  private known = new Map<string, { readonly message: string; readonly sinceMs: number }>();
  private isStuck = false;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Replaces the problems with those of the latest pass, by network ID. */
  replace(problems: ReadonlyMap<string, string>): void {
    const nowMs = this.clock.monotonicMs();
    this.known = new Map(
      [...problems].map(([id, message]) => [
        id,
        { message: explained(message), sinceMs: this.known.get(id)?.sinceMs ?? nowMs },
      ]),
    );
  }

  /**
   * Records the failures that kept the latest pass from applying its state. An unavailable engine does not count,
   * because it is reported as a separate fault that clears as soon as the engine is back.
   */
  noteFailures(failures: readonly unknown[]): void {
    this.isStuck = failures.some((failure) => !(failure instanceof EngineError && failure.code === 'unavailable'));
  }

  /** The messages of the lasting problems that keep every new task from starting. */
  blocking(): readonly string[] {
    return this.isStuck ? this.lasting([]) : [];
  }

  /** The messages of the lasting problems: all of them, or those of the given networks and of the whole node. */
  lasting(networkIds?: readonly string[]): readonly string[] {
    const untilMs = this.clock.monotonicMs() - REPORT_AFTER_MS;
    return [...this.known]
      .filter(([id, { sinceMs }]) => sinceMs <= untilMs && (id === WHOLE_NODE || networkIds?.includes(id) !== false))
      .map(([, { message }]) => message);
  }
}

/** Puts the cause and the remedy before the program's output, because long messages are truncated. */
function explained(message: string): string {
  const explanation = explainFirewallFailure(message);
  return explanation === undefined ? message : `${explanation} ${message}`;
}
