import { assert } from './assert.ts';

/**
 * A deterministic stream of pseudo-random numbers (mulberry32). The same seed gives the same stream on every machine,
 * which is what makes a simulated failure replayable. Not for keys, tokens or ids: those come from the Random port.
 */
export class SeededRandom {
  private state: number;

  constructor(seed: number) {
    this.state = seed >>> 0;
  }

  /** The next 32-bit unsigned integer. */
  nextUint32(): number {
    this.state = (this.state + 0x6d2b79f5) >>> 0;
    let t = this.state;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return (t ^ (t >>> 14)) >>> 0;
  }

  /** A number in [0, 1). */
  nextFloat(): number {
    return this.nextUint32() / 0x1_0000_0000;
  }

  /** An integer in [low, high), both finite and low < high. */
  nextInt(low: number, high: number): number {
    assert(low < high, () => `empty range [${low}, ${high})`);
    return low + Math.floor(this.nextFloat() * (high - low));
  }

  /** True with the given probability in [0, 1]. */
  chance(probability: number): boolean {
    return this.nextFloat() < probability;
  }

  /** One of the items; there must be at least one. */
  pick<T>(items: readonly T[]): T {
    return items[this.nextInt(0, items.length)] as T;
  }
}
