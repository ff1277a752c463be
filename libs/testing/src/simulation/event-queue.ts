/** Something that happens at an instant of virtual time. */
export interface TimedEvent {
  readonly atMs: number;
  /** Order among events of one instant. */
  readonly sequence: number;
}

/** Events: the earliest first, and in one instant in the order in which they were made. */
export class EventQueue<E extends TimedEvent> {
  private readonly heap: E[] = [];
  /**
   * Every second event is one of the present instant, which in the heap would rise to the top only to be taken from
   * there. Those wait here, in order, from `presentAt` on.
   */
  private readonly present: (E | undefined)[] = [];
  private presentAt = 0;
  private presentEnd = 0;

  /** `isPresent`: it is of the instant at which it is made. */
  push(event: E, isPresent: boolean): void {
    if (isPresent) this.present[this.presentEnd++] = event;
    else this.pushToHeap(event);
  }

  /** Takes out the earliest one, unless that is after `endMs`. */
  takeUntil(endMs: number): E | undefined {
    const top = this.heap[0];
    const waiting = this.presentAt < this.presentEnd ? this.present[this.presentAt] : undefined;
    if (waiting === undefined || (top !== undefined && isBefore(top, waiting))) {
      if (top === undefined || top.atMs > endMs) return undefined;
      this.dropTop();
      return top;
    }
    if (waiting.atMs > endMs) return undefined;
    this.present[this.presentAt++] = undefined;
    if (this.presentAt === this.presentEnd) this.presentAt = this.presentEnd = 0;
    return waiting;
  }

  private pushToHeap(event: E): void {
    const { heap } = this;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parentAt = (at - 1) >> 1;
      const parent = heap[parentAt] as E;
      if (isBefore(parent, event)) break;
      heap[at] = parent;
      at = parentAt;
    }
    heap[at] = event;
  }

  private dropTop(): void {
    const { heap } = this;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (let childAt = 1; childAt < heap.length; childAt = 2 * at + 1) {
      if (childAt + 1 < heap.length && isBefore(heap[childAt + 1] as E, heap[childAt] as E)) childAt += 1;
      const child = heap[childAt] as E;
      if (isBefore(last, child)) break;
      heap[at] = child;
      at = childAt;
    }
    heap[at] = last;
  }
}

function isBefore(a: TimedEvent, b: TimedEvent): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}
