/** A binary heap with the best item on top. After changing a rank, call `settleTop` or `settleAll`. */
export class CandidateHeap<T> {
  private readonly items: T[];
  private readonly compare: (a: T, b: T) => number;

  /** Builds the heap in linear time. */
  constructor(items: readonly T[], compare: (a: T, b: T) => number) {
    this.items = [...items];
    this.compare = compare;
    this.settleAll();
  }

  get top(): T | undefined {
    return this.items[0];
  }

  push(item: T): void {
    let index = this.items.length;
    this.items.push(item);
    while (index > 0) {
      const parent = (index - 1) >>> 1;
      if (!this.isBefore(index, parent)) return;
      this.swap(index, parent);
      index = parent;
    }
  }

  dropTop(): void {
    const last = this.items.pop();
    if (last === undefined || this.items.length === 0) return;
    this.items[0] = last;
    this.sink(0);
  }

  /** Restores the heap order after the top item's rank has changed. */
  settleTop(): void {
    this.sink(0);
  }

  /** Restores the order after any ranks have changed. */
  settleAll(): void {
    for (let index = (this.items.length >>> 1) - 1; index >= 0; index -= 1) this.sink(index);
  }

  private sink(start: number): void {
    let index = start;
    for (;;) {
      let best = index;
      if (this.isBefore(2 * index + 1, best)) best = 2 * index + 1;
      if (this.isBefore(2 * index + 2, best)) best = 2 * index + 2;
      if (best === index) return;
      this.swap(index, best);
      index = best;
    }
  }

  private swap(a: number, b: number): void {
    const item = this.items[a] as T;
    this.items[a] = this.items[b] as T;
    this.items[b] = item;
  }

  private isBefore(a: number, b: number): boolean {
    const left = this.items[a];
    const right = this.items[b];
    return left !== undefined && right !== undefined && this.compare(left, right) < 0;
  }
}
