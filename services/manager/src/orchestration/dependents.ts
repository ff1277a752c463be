import type { Service } from '@skep/contracts';
import { resolveDependencies } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';

/**
 * Which services wait, or may come to wait, for which others. Kept from events, so that a task's change does not have
 * to look at every service; created again for each term of a leader.
 */
export class Dependents {
  private readonly byName = new Map<string, Set<string>>();

  /** Takes in every service there is. */
  fill(view: StoreView): void {
    this.byName.clear();
    for (const service of view.list('service')) this.add(service);
  }

  note(event: ChangeEvent): void {
    if (event.kind !== 'service') return;
    if (event.action === 'updated') this.drop(event.previous);
    if (event.action === 'removed') this.drop(event.object);
    else this.add(event.object);
  }

  /** Ids of the services that depend on the one with this name. */
  of(name: string): readonly string[] {
    return [...(this.byName.get(keyOf(name)) ?? [])];
  }

  private add({ id, spec }: Service): void {
    for (const { service } of resolveDependencies(spec)) {
      const key = keyOf(service);
      const ids = this.byName.get(key);
      if (ids === undefined) this.byName.set(key, new Set([id]));
      else ids.add(id);
    }
  }

  private drop({ id, spec }: Service): void {
    for (const { service } of resolveDependencies(spec)) {
      const ids = this.byName.get(keyOf(service));
      ids?.delete(id);
      if (ids?.size === 0) this.byName.delete(keyOf(service));
    }
  }
}

/** Names are compared without regard to case. */
function keyOf(name: string): string {
  return name.toLowerCase();
}
