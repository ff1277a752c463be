import { messageOf } from '@skep/base';
import type { NetworkFinding, ProbeNetwork } from '@skep/contracts';
import { type Clock, CommandError } from '@skep/ports';
import { finding } from './finding.ts';

/** How long a node may work on its report: two seconds less than the leader waits for it. */
export function reportLimitMs({ durationMs }: Pick<ProbeNetwork, 'durationMs'>): number {
  return durationMs * 3 + 4_000;
}

/** Runs checks until a common deadline. One that is late or fails becomes a finding, and the others still count. */
export class BoundedChecks {
  /** One for each check that gave no result. */
  readonly findings: NetworkFinding[] = [];
  private readonly clock: Clock;
  private readonly untilMs: number;
  private readonly signal: AbortSignal;

  constructor(clock: Clock, limitMs: number, signal: AbortSignal) {
    this.clock = clock;
    this.untilMs = clock.monotonicMs() + limitMs;
    this.signal = signal;
  }

  /** Undefined if the check fails or times out. `what` completes the phrase "The check of". Never rejects. */
  async run<T>(what: string, check: (signal: AbortSignal) => Promise<T>, limitMs = Infinity): Promise<T | undefined> {
    const ended = new AbortController();
    const signal = AbortSignal.any([this.signal, ended.signal]);
    const leftMs = Math.max(0, Math.min(limitMs, Math.ceil(this.untilMs - this.clock.monotonicMs())));
    try {
      const late = this.clock.sleep(leftMs, signal).then(() => undefined);
      const result = await Promise.race([check(signal).then((value) => ({ value })), late]);
      if (result === undefined) this.noteLate(what);
      return result?.value;
    } catch (error) {
      if (error instanceof CommandError && error.code === 'timed-out') this.noteLate(what);
      else this.noteFailed(what, error);
      return undefined;
    } finally {
      ended.abort();
    }
  }

  private noteLate(what: string): void {
    const remedy = 'Check the load of the node, or allow more time with --duration.';
    this.findings.push(finding('check-failed', 'warning', `The check of ${what} did not finish in time.`, remedy));
  }

  private noteFailed(what: string, error: unknown): void {
    const message = `The check of ${what} failed: ${messageOf(error)}`;
    const remedy = "Fix the node's other findings, then run the check again.";
    this.findings.push(finding('check-failed', 'error', message, remedy));
  }
}
