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
