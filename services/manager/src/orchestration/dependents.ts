import type { Service } from '@skep/contracts';
import { oneOffNameOf, resolveDependencies } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';

/**
 * Which services wait, or may come to wait, for which others. Kept from events, so that a task's change does not have
 * to look at every service; created again for each term of a leader.
 */
export class Dependents {
  private readonly byKey = new Map<string, Set<string>>();

  /** Takes in every service there is. */
  fill(view: StoreView): void {
    this.byKey.clear();
    for (const service of view.list('service')) this.add(service);
  }

  note(event: ChangeEvent): void {
    if (event.kind !== 'service') return;
    if (event.action === 'updated') this.drop(event.previous);
    if (event.action === 'removed') this.drop(event.object);
    else this.add(event.object);
  }

  /** Ids of the services that depend on this one, or wait for its volumes or its work. */
  of(name: string, id: string): readonly string[] {
    return [...(this.byKey.get(keyOf(name)) ?? []), ...(this.byKey.get(id) ?? [])];
  }

  private add(service: Service): void {
    for (const key of awaitedKeys(service))
      this.byKey.set(key, (this.byKey.get(key) ?? new Set<string>()).add(service.id));
  }

  private drop(service: Service): void {
    for (const key of awaitedKeys(service)) {
      const ids = this.byKey.get(key);
      ids?.delete(service.id);
      if (ids?.size === 0) this.byKey.delete(key);
    }
  }
}

function awaitedKeys({ spec, sharing, runOrder }: Service): readonly string[] {
  return [
    ...resolveDependencies(spec).map(({ service }) => keyOf(service)),
    keyOf(oneOffNameOf(spec)),
    ...(sharing?.items ?? []).flatMap(({ serviceId, allowed }) => (allowed ? [] : serviceId)),
    ...(runOrder?.afterServiceIds ?? []),
  ];
}

/** Names are compared without regard to case. */
function keyOf(name: string): string {
  return name.toLowerCase();
}
