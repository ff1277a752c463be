import { failedWith } from './failed-call.ts';

/** How often a read and the write that follows are tried. Each lost race means that somebody else's write was made. */
const ATTEMPTS_MAX = 10;

/** Runs a read-modify-write, and retries from the read if the object changed in between. */
export async function withFreshRead<T>(readAndWrite: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await readAndWrite();
    } catch (error) {
      if (!failedWith(error, 'aborted') || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}
