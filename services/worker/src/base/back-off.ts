import type { Random } from '@skep/ports';

const FIRST_MS = 100;
/**
 * The longest wait; Swarm's is 8 s. After an outage of all managers, the new leader gives nodes 8 s to register before
 * it replaces their tasks. A worker may have to try three managers in that time.
 */
const LONGEST_MS = 2_000;

/**
 * Chooses the wait before a retry. It is random, so that a cluster's workers do not all retry at once, and its upper
 * bound roughly doubles with each failure, from 100 ms to 2 s.
 */
export class BackOff {
  private boundMs = 0;
  private readonly random: Random;

  constructor(random: Random) {
    this.random = random;
  }

  /** Records a failure and returns the wait. Pass a lower `longestMs` if the cause is expected to end soon. */
  nextMs(longestMs = LONGEST_MS): number {
    this.boundMs = Math.min(FIRST_MS + 2 * this.boundMs, longestMs);
    return this.random.nextInt(0, this.boundMs + 1);
  }

  /** Call after a success, so that the next failure gets the shortest wait again. */
  reset(): void {
    this.boundMs = 0;
  }
}
