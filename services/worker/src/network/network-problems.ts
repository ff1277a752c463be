import { type Clock, EngineError } from '@skep/ports';
import { explainFirewallFailure } from './host/firewall-failures.ts';

/** What passes sooner is not reported: a removed network is in the way of its successor until its tasks have ended. */
const REPORT_AFTER_MS = 5_000;

/** Stands for a network's id in a problem that concerns all networks. */
export const WHOLE_NODE = '';

/** What keeps the data plane from the newest state, by network, and since when. */
export class NetworkProblems {
  private readonly clock: Clock;
  private known = new Map<string, { readonly message: string; readonly sinceMs: number }>();
  private isStuck = false;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Takes the problems of the latest pass, by network id. */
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
   * Takes the failures that kept the latest pass from applying its state. An engine that is down is reported as a fault
   * of its own, which ends as soon as the engine is back.
   */
  noteFailures(failures: readonly unknown[]): void {
    this.isStuck = failures.some((failure) => !(failure instanceof EngineError && failure.code === 'unavailable'));
  }

  /** The messages of the lasting problems that keep every new task from starting. */
  blocking(): readonly string[] {
    return this.isStuck ? this.lasting([]) : [];
  }

  /** The messages of those that have lasted: all, or those of the given networks and of the whole node. */
  lasting(networkIds?: readonly string[]): readonly string[] {
    const untilMs = this.clock.monotonicMs() - REPORT_AFTER_MS;
    return [...this.known]
      .filter(([id, { sinceMs }]) => sinceMs <= untilMs && (id === WHOLE_NODE || networkIds?.includes(id) !== false))
      .map(([, { message }]) => message);
  }
}

/** Puts the cause and the remedy before the program's own words, because long messages are cut. */
function explained(message: string): string {
  const explanation = explainFirewallFailure(message);
  return explanation === undefined ? message : `${explanation} ${message}`;
}
