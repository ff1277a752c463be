import { failedWith } from '../cli/cli-error.ts';

/** How often a read and the write that follows are tried. Each lost race means that somebody else's write was made. */
const ATTEMPTS_MAX = 3;

/** Runs a read with the write that builds on it, again from the read when the object has moved on in between. */
export async function withFreshRead<T>(readAndWrite: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await readAndWrite();
    } catch (error) {
      if (!failedWith(error, 'aborted') || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}
