import { setTimeout as sleep } from 'node:timers/promises';
import { isTransient } from '@skep/ports';
import type { Terminal } from '../cli/terminal.ts';
import { NotConverged } from './not-converged.ts';

/** Between these bounds, a pause is four times as long as the answer took, so that a busy leader is asked less. */
const PAUSE_MS_MIN = 150;
const PAUSE_MS_MAX = 1_000;

/** Asks until there is a result. Throws NotConverged at Ctrl-C, or after `silenceMs` without an answer (0: never). */
export function poll<T>(terminal: Terminal, silenceMs: number, ask: () => Promise<T | undefined>): Promise<T> {
  return terminal.interruptible(async (signal) => {
    let answeredAtMs = performance.now();
    while (!signal.aborted) {
      const askedAtMs = performance.now();
      try {
        const result = await ask();
        if (result !== undefined) return result;
        answeredAtMs = performance.now();
      } catch (error) {
        if (!isTransient(error)) throw error;
        if (silenceMs > 0 && performance.now() - answeredAtMs >= silenceMs)
          throw undecided('the leader does not answer');
      }
      const pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, 4 * (performance.now() - askedAtMs)));
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
    }
    throw undecided('waiting was interrupted');
  });
}

function undecided(why: string): NotConverged {
  return new NotConverged(`The result is not known yet: ${why}. The change stays in effect.`, 'progressing');
}
