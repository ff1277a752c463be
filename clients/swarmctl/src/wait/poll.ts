import { isTransient } from '@skep/ports';
import { repeat } from '../cli/repeat.ts';
import type { Terminal } from '../cli/terminal.ts';
import { NotConverged } from './not-converged.ts';

/** Between these bounds, a pause is four times as long as the answer took, so that a busy leader is asked less. */
const PAUSE_MS_MIN = 150;
const PAUSE_MS_MAX = 1_000;

/** Asks until there is a result. Throws NotConverged at Ctrl-C, or after `silenceMs` without an answer (0: never). */
export function poll<T>(terminal: Terminal, silenceMs: number, ask: () => Promise<T | undefined>): Promise<T> {
  const pauseMs = (_: number, tookMs: number): number => Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, 4 * tookMs));
  let answeredAtMs = performance.now();
  return terminal.interruptible((signal) =>
    repeat<T>({ pauseMs, signal }, async () => {
      if (signal.aborted) throw undecided('waiting was interrupted');
      try {
        const result = await ask();
        answeredAtMs = performance.now();
        return result;
      } catch (error) {
        if (!isTransient(error)) throw error;
        if (silenceMs > 0 && performance.now() - answeredAtMs >= silenceMs)
          throw undecided('the leader does not answer');
        return undefined;
      }
    }),
  );
}

function undecided(why: string): NotConverged {
  return new NotConverged(`The result is not known yet: ${why}. The change stays in effect.`, 'progressing');
}
