import type { Service } from '@skep/contracts';
import type { ChangeEvent, StoreView } from '@skep/store';

/**
 * The services that want to be on every node. Kept from events, so that a change of a node does not have to look at
 * every service; created again for each term of a leader.
 */
export class GlobalServices {
  private readonly known = new Set<string>();

  get ids(): Iterable<string> {
    return this.known;
  }

  /** Takes in every service there is. */
  fill(view: StoreView): void {
    this.known.clear();
    for (const service of view.list('service')) if (isGlobal(service)) this.known.add(service.id);
  }

  note(event: ChangeEvent): void {
    if (event.kind !== 'service') return;
    if (event.action !== 'removed' && isGlobal(event.object)) this.known.add(event.object.id);
    else this.known.delete(event.object.id);
  }
}

function isGlobal({ spec }: Service): boolean {
  return spec.mode.kind === 'global' || spec.mode.kind === 'global-job';
}
