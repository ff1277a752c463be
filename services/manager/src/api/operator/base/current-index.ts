import type { Steps } from '@skep/base';
import { type Clock, RpcError } from '@skep/ports';
import { PlacementIndex } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { timeSliced } from '../../../state/reconcile/time-slice.ts';

/**
 * A placement index for requests. It is built once in slices, and then catches up from the store's recent changes, so
 * a request does not pay for every task in the cluster.
 */
export class CurrentIndex {
  private readonly store: { readonly view: StoreView };
  private readonly clock: Clock;
  private known: { readonly index: PlacementIndex; versionIndex: number } | undefined;
  private building: Promise<void> | undefined;

  constructor({ store, clock }: { readonly store: { readonly view: StoreView }; readonly clock: Clock }) {
    this.store = store;
    this.clock = clock;
  }

  /** To be awaited shortly before `at`. */
  async prepare(): Promise<void> {
    if (this.building === undefined && this.catchUp(this.store.view) !== undefined) return;
    this.building ??= timeSliced(this.build(), { clock: this.clock }).finally(() => (this.building = undefined));
    await this.building;
  }

  /** The index of the present view. Throws RpcError if more has changed since `prepare` than the store remembers. */
  at(view: StoreView): PlacementIndex {
    const index = this.catchUp(view);
    if (index === undefined) throw new RpcError('unavailable', 'This manager is too busy to choose a node. Try again.');
    return index;
  }

  private *build(): Steps<void> {
    const { view } = this.store;
    const { versionIndex } = view;
    const index = yield* PlacementIndex.build(view.list('node'), view.capture('task'), view.list('container'));
    this.known = { index, versionIndex };
  }

  private catchUp(view: StoreView): PlacementIndex | undefined {
    const { known } = this;
    const commits = known && view.changes.after(known.versionIndex, Number.POSITIVE_INFINITY);
    if (known === undefined || commits === undefined) return undefined;
    for (const { events } of commits) for (const event of events) known.index.follow(event);
    known.versionIndex = view.versionIndex;
    return known.index;
  }
}
