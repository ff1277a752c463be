import type { Random } from '@skep/ports';

const FIRST_MS = 100;
/**
 * Swarm: 8 s. After an outage of all managers the first to lead gives nodes twice the grace, 8 s, to find it, and it
 * may be the last of three that a worker asks: who comes later has its tasks replaced.
 */
const LONGEST_MS = 2_000;

/**
 * How long to wait before the next attempt: a random time within a bound that grows from 100 ms by twice itself up to
 * 2 s, so that a cluster's workers do not all come back in one breath.
 */
export class BackOff {
  private boundMs = 0;
  private readonly random: Random;

  constructor(random: Random) {
    this.random = random;
  }

  /** The wait after one more failure; `longestMs` caps it where the end of the trouble is near. */
  nextMs(longestMs = LONGEST_MS): number {
    this.boundMs = Math.min(FIRST_MS + 2 * this.boundMs, longestMs);
    return this.random.nextInt(0, this.boundMs + 1);
  }

  /** Things went well: the next failure is a first one. */
  reset(): void {
    this.boundMs = 0;
  }
}
