import type { SeededRandom } from '@skep/base';
import type { SimProcess, SimScheduler } from '@skep/testing/simulation';

const TRANSIT_MS_MAX = 10;

/** Takes something to the other end: it arrives there as an event of `owner`, after what was sent before it. */
export type Deliver = (owner: SimProcess | undefined, arrive: () => void) => void;

/**
 * A node's way to the managers. While it is cut nothing gets through, and nobody is told; connections that outlive the
 * cut then deliver what was held up.
 */
export class SimLink {
  private readonly scheduler: SimScheduler;
  private readonly random: SeededRandom;
  private cut = false;
  private healedAtMs = Number.NEGATIVE_INFINITY;
  private heldUp: (() => void)[] = [];

  constructor(scheduler: SimScheduler, random: SeededRandom) {
    this.scheduler = scheduler;
    this.random = random;
  }

  get isCut(): boolean {
    return this.cut;
  }

  wasCutSince(atMs: number): boolean {
    return this.cut || this.healedAtMs >= atMs;
  }

  partition(): void {
    this.cut = true;
  }

  heal(): void {
    this.cut = false;
    this.healedAtMs = this.scheduler.nowMs;
    const { heldUp } = this;
    this.heldUp = [];
    for (const send of heldUp) send();
  }

  /** One direction of a connection. */
  openLane(): Deliver {
    const { scheduler, random } = this;
    let lastArrivalMs = 0;
    const carry: Deliver = (owner, arrive) => {
      if (this.cut) {
        this.heldUp.push(() => carry(owner, arrive));
        return;
      }
      lastArrivalMs = Math.max(lastArrivalMs, scheduler.nowMs + random.nextFloat() * TRANSIT_MS_MAX);
      scheduler.schedule(lastArrivalMs - scheduler.nowMs, owner, arrive);
    };
    return carry;
  }
}
