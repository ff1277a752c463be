const COUNT_MAX = 2 ** 32 - 1;

/** A row of counters for each of the latest steps of time, in a fixed amount of memory. */
export class RecentCounts {
  private readonly stepMs: number;
  private readonly length: number;
  private readonly width: number;
  private readonly cells: Uint32Array;
  private newest = 0;

  constructor({ stepMs, keptMs, width }: { stepMs: number; keptMs: number; width: number }) {
    this.stepMs = stepMs;
    this.length = keptMs / stepMs + 1;
    this.width = width;
    this.cells = new Uint32Array(this.length * width);
  }

  /** Times are monotonic. */
  add(nowMs: number, counts: readonly number[]): void {
    const step = Math.floor(nowMs / this.stepMs);
    for (let skipped = Math.max(this.newest, step - this.length) + 1; skipped <= step; skipped += 1) {
      this.cells.fill(0, this.startOf(skipped), this.startOf(skipped) + this.width);
    }
    this.newest = step;
    let at = this.startOf(step);
    for (const count of counts) {
      this.cells[at] = Math.min((this.cells[at] ?? 0) + count, COUNT_MAX);
      at += 1;
    }
  }

  /** The steps that begin at or after a time and have counts, oldest first. */
  since(fromMs: number): { startMs: number; counts: Uint32Array }[] {
    const steps = [];
    for (let step = this.firstSince(fromMs); step <= this.newest; step += 1) {
      const counts = this.cells.subarray(this.startOf(step), this.startOf(step) + this.width);
      if (counts.some((count) => count > 0)) steps.push({ startMs: step * this.stepMs, counts });
    }
    return steps;
  }

  sumSince(fromMs: number): number[] {
    const sums = new Array<number>(this.width).fill(0);
    for (let step = this.firstSince(fromMs); step <= this.newest; step += 1) {
      const start = this.startOf(step);
      for (let at = 0; at < this.width; at += 1) sums[at] = (sums[at] ?? 0) + (this.cells[start + at] ?? 0);
    }
    return sums;
  }

  private firstSince(fromMs: number): number {
    return Math.max(Math.ceil(fromMs / this.stepMs), this.newest - this.length + 1, 0);
  }

  private startOf(step: number): number {
    return (step % this.length) * this.width;
  }
}

export function addCounts(sums: number[], counts: ArrayLike<number>): void {
  for (let index = 0; index < counts.length; index += 1) sums[index] = (sums[index] ?? 0) + (counts[index] ?? 0);
}
