// Chooses a command's manager. Attempts only connect and read: the command itself then runs once, on the winner.
import { nameSome } from '@skep/base';
import { CliError, isFailedCall } from '../cli/cli-error.ts';

/** After this much silence, the user is told what the command waits for. */
export const NOTICE_AFTER_MS = 2_000;
/** A login has used up part of that time. */
const NOTICE_AFTER_LOGIN_MS = 1_500;
const STAGGER_MS = 500;
const NAMED_MAX = 3;

export interface Candidate {
  /** False for a manager that answers, but is of use only if no other does. */
  readonly hasQuorum: boolean;
  close(): Promise<void> | void;
}

export interface AttemptOptions {
  /** Aborts when the race is over. */
  readonly signal: AbortSignal;
  /** It runs beside another attempt, so it must not prompt. */
  readonly isUnattended: boolean;
  /** From `onContact` to `onLogin` a prompt may be open, so nothing is printed or started. */
  readonly onContact: () => void;
  readonly onLogin: () => void;
}

interface RaceOptions<C> {
  readonly addresses: readonly string[];
  /** How long an attempt runs alone. Default: STAGGER_MS. */
  readonly headStartMs?: number;
  readonly attempt: (address: string, options: AttemptOptions) => Promise<C>;
  /** Whether an unattended attempt that failed like this is repeated alone, once all others have failed. */
  readonly needsPrompt?: (failure: Error) => boolean;
  readonly onWait?: ((line: string) => void) | undefined;
  /** The error to throw when no manager answers. */
  readonly toError: (failures: readonly Error[]) => Error;
}

/** The first manager that has a quorum, or else one that answers at all. A manager's denial ends the race. */
export function raceManagers<C extends Candidate>(options: RaceOptions<C>): Promise<C> {
  return new Race(options).run();
}

class Race<C extends Candidate> {
  private readonly options: RaceOptions<C>;
  private readonly untried: string[];
  private readonly needingPrompts: string[] = [];
  private readonly running = new Map<string, Promise<void>>();
  private readonly candidates: C[] = [];
  private readonly failures: Error[] = [];
  private readonly result = Promise.withResolvers<C>();
  private readonly over = new AbortController();
  private nextTimer: NodeJS.Timeout | undefined;
  private noticeTimer: NodeJS.Timeout | undefined;
  private prompting: string | undefined;
  private hasTold = false;

  constructor(options: RaceOptions<C>) {
    this.options = options;
    this.untried = [...new Set(options.addresses)];
  }

  async run(): Promise<C> {
    let winner: C | undefined;
    try {
      this.tellAfter(NOTICE_AFTER_MS);
      this.advance();
      return (winner = await this.result.promise);
    } finally {
      this.over.abort();
      this.stopTimers();
      await Promise.all(this.running.values());
      for (const candidate of this.candidates) if (candidate !== winner) await candidate.close();
    }
  }

  /** Starts another attempt, or ends the race if nothing is left to wait for. */
  private advance(): void {
    if (this.over.signal.aborted || this.prompting !== undefined) return;
    const isAlone = this.running.size === 0;
    const address = this.untried.shift() ?? (isAlone ? this.needingPrompts.shift() : undefined);
    if (address !== undefined) {
      this.advanceAfter(isAlone ? this.options.headStartMs : STAGGER_MS);
      const attempt = this.attempt(address, isAlone).then((hasWon) => {
        this.running.delete(address);
        if (!hasWon) this.advance();
      }, this.result.reject);
      this.running.set(address, attempt);
    } else if (isAlone) {
      const [answering] = this.candidates;
      if (answering === undefined) this.result.reject(this.options.toError(this.failures));
      else this.result.resolve(answering);
    }
  }

  /** Returns whether the manager has won. */
  private async attempt(address: string, isAlone: boolean): Promise<boolean> {
    const { signal } = this.over;
    const onContact = (): void => {
      if (!isAlone) return;
      this.prompting = address;
      this.stopTimers();
    };
    const onLogin = (): void => {
      if (this.prompting !== address || signal.aborted) return;
      this.prompting = undefined;
      this.tellAfter(NOTICE_AFTER_LOGIN_MS);
      this.advanceAfter(NOTICE_AFTER_LOGIN_MS);
    };
    try {
      const candidate = await this.options.attempt(address, { signal, isUnattended: !isAlone, onContact, onLogin });
      this.candidates.push(candidate);
      if (candidate.hasQuorum) this.result.resolve(candidate);
      return candidate.hasQuorum;
    } catch (error) {
      if (!(error instanceof CliError || isFailedCall(error)) || error.code === 'permission-denied') throw error;
      if (!isAlone && this.options.needsPrompt?.(error) === true) this.needingPrompts.push(address);
      else this.failures.push(error);
      return false;
    } finally {
      onLogin();
    }
  }

  private advanceAfter(delayMs = STAGGER_MS): void {
    clearTimeout(this.nextTimer);
    this.nextTimer = setTimeout(() => this.advance(), delayMs);
  }

  private tellAfter(delayMs: number): void {
    if (this.hasTold) return;
    this.noticeTimer = setTimeout(() => {
      this.hasTold = true;
      const others = this.untried.length > 0 ? ', and trying the other managers' : '';
      this.options.onWait?.(`Waiting for an answer from ${nameSome([...this.running.keys()], NAMED_MAX)}${others}.`);
    }, delayMs);
  }

  private stopTimers(): void {
    clearTimeout(this.nextTimer);
    clearTimeout(this.noticeTimer);
  }
}
