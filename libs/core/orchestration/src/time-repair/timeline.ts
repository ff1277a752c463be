import type { Node } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** A time scale that does not step with the wall clock. Converted objects are for reading, and must not be stored. */
export interface Timeline {
  nowMs(): number;
  /** The stored object, with the times of its events on this scale. */
  convert<T extends { readonly id: string }>(object: T): T;
  convertView(view: StoreView): StoreView;
}

/** For callers that know of no step. It takes stored times as they are. */
export function wallTimeline(nowMs: () => number): Timeline {
  return { nowMs, convert: (object) => object, convertView: (view) => view };
}

/** The wall time of a decision, with the timeline that tells the age of stored events. */
export class Moment {
  readonly now: number;
  readonly timeline: Timeline;
  readonly timelineNowMs: number;

  constructor(now: number, timeline: Timeline = wallTimeline(() => now)) {
    this.now = now;
    this.timeline = timeline;
    this.timelineNowMs = timeline.nowMs();
  }

  /** The time of the event that `read` picks, as `now` minus its age. A step of the clock does not change that age. */
  timeOf<T extends { readonly id: string }>(object: T, read: (object: T) => number): number {
    return this.now - (this.timelineNowMs - read(this.timeline.convert(object)));
  }

  /** When the node reached its present state. */
  nodeStateSinceMs(node: Node): number {
    return this.timeOf(node, ({ status }) => status.sinceAtMs);
  }
}
