/**
 * One call on one object, as its caller saw it. Times are points of one order of all events: a call that returned
 * before another one was made must take effect before it.
 */
export interface Operation<State> {
  readonly invokedAt: number;
  /** Infinity: the caller never learned the outcome; it may take effect at any later time, or never. */
  readonly returnedAt: number;
  /** The state after it, or undefined when the outcome that was seen is not possible in this state. */
  apply(state: State): State | undefined;
  /** For reports. */
  describe(): string;
}

export type LinearizabilityVerdict =
  | { readonly kind: 'linearizable'; readonly steps: number }
  /** Every order was tried. `stuckAt` are the operations of which none could come next in the longest order found. */
  | { readonly kind: 'violated'; readonly longest: readonly string[]; readonly stuckAt: readonly string[] }
  /** Given up after the number of steps allowed. */
  | { readonly kind: 'undecided'; readonly steps: number };

/** A call or a return, in a list from which operations are lifted as they are put in order. */
interface Point<State> {
  readonly operation: Operation<State>;
  readonly position: number;
  /** The return of this call; undefined for a return. */
  readonly end: Point<State> | undefined;
  previous: Point<State> | undefined;
  next: Point<State> | undefined;
}

/**
 * Whether there is an order of the operations that fits what every caller saw and when (Herlihy and Wing 1990), found
 * by depth-first search (Wing and Gong 1993) that remembers which sets of operations have led to which state already
 * (Lowe 2017). States are compared as map keys: use primitives.
 */
export function checkLinearizability<State extends string | number>(
  initial: State,
  operations: readonly Operation<State>[],
  stepsMax: number,
): LinearizabilityVerdict {
  const head = listOf(operations);
  const seen = new Set<string>();
  const taken = Buffer.alloc(Math.ceil(operations.length / 8));
  const order: { point: Point<State>; before: State }[] = [];
  let state = initial;
  let left = operations.filter(({ returnedAt }) => returnedAt !== Number.POSITIVE_INFINITY).length;
  let longest: { order: readonly Operation<State>[]; stuckAt: readonly Operation<State>[] } = {
    order: [],
    stuckAt: [],
  };
  let steps = 0;
  let point = head.next;
  while (left > 0) {
    if (steps++ >= stepsMax) return { kind: 'undecided', steps };
    if (point?.end !== undefined) {
      const after = point.operation.apply(state);
      if (after !== undefined) {
        mark(taken, point.position, true);
        const key = `${taken.toString('latin1')}${after}`;
        if (!seen.has(key)) {
          seen.add(key);
          order.push({ point, before: state });
          state = after;
          if (point.operation.returnedAt !== Number.POSITIVE_INFINITY) left -= 1;
          lift(point);
          point = head.next;
          continue;
        }
        mark(taken, point.position, false);
      }
      point = point.next;
      continue;
    }
    // An operation has returned and is not in order yet (or the list is at its end): one before it was a wrong choice.
    if (longest.order.length < order.length || longest.stuckAt.length === 0) {
      longest = { order: order.map((taken) => taken.point.operation), stuckAt: openCalls(head) };
    }
    const last = order.pop();
    if (last === undefined) {
      return { kind: 'violated', longest: described(longest.order.slice(-12)), stuckAt: described(longest.stuckAt) };
    }
    ({ before: state } = last);
    mark(taken, last.point.position, false);
    if (last.point.operation.returnedAt !== Number.POSITIVE_INFINITY) left += 1;
    unlift(last.point);
    point = last.point.next;
  }
  return { kind: 'linearizable', steps };
}

function listOf<State>(operations: readonly Operation<State>[]): Point<State> {
  const points: { readonly at: number; readonly isCall: boolean; readonly point: Point<State> }[] = [];
  for (const [position, operation] of operations.entries()) {
    const end: Point<State> = { operation, position, end: undefined, previous: undefined, next: undefined };
    const call: Point<State> = { operation, position, end, previous: undefined, next: undefined };
    points.push({ at: operation.invokedAt, isCall: true, point: call });
    points.push({ at: operation.returnedAt, isCall: false, point: end });
  }
  // Calls first where times are equal: what overlaps may go either way.
  points.sort((a, b) => (a.at === b.at ? Number(b.isCall) - Number(a.isCall) : a.at < b.at ? -1 : 1));
  const [first] = operations;
  const head = { operation: first, position: -1, end: undefined, previous: undefined, next: undefined };
  let last = head as Point<State>;
  for (const { point } of points) {
    last.next = point;
    point.previous = last;
    last = point;
  }
  return head as Point<State>;
}

function described<State>(operations: readonly Operation<State>[]): readonly string[] {
  return operations.map((operation) => operation.describe());
}

function openCalls<State>(head: Point<State>): readonly Operation<State>[] {
  const open: Operation<State>[] = [];
  for (let point = head.next; point?.end !== undefined; point = point.next) open.push(point.operation);
  return open;
}

function lift<State>(call: Point<State>): void {
  unlink(call);
  if (call.end !== undefined) unlink(call.end);
}

function unlink<State>(point: Point<State>): void {
  if (point.previous !== undefined) point.previous.next = point.next;
  if (point.next !== undefined) point.next.previous = point.previous;
}

/** In the reverse order of `lift`, so that the neighbours a point remembers are in the list. */
function unlift<State>(call: Point<State>): void {
  for (const point of [call.end, call]) {
    if (point === undefined) continue;
    if (point.previous !== undefined) point.previous.next = point;
    if (point.next !== undefined) point.next.previous = point;
  }
}

function mark(bits: Uint8Array, position: number, isSet: boolean): void {
  const at = position >>> 3;
  const bit = 1 << (position & 7);
  bits[at] = isSet ? (bits[at] ?? 0) | bit : (bits[at] ?? 0) & ~bit;
}
