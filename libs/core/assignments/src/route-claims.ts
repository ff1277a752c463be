import type { Service } from '@skep/contracts';
import { routeNameOf, routesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** Whether a stored service has a route of this removed one. */
export function hasSuccessor(view: StoreView, removed: Service): boolean {
  const names = new Set(routeNamesOf(removed));
  return names.size > 0 && view.list('service').some((other) => routeNamesOf(other).some((name) => names.has(name)));
}

/** The IDs of the services that share a route: retiring ones and their successors. */
export function findRivals(view: StoreView): readonly string[] {
  const claims = view.list('service').flatMap((service) => routeNamesOf(service).map((name) => ({ name, service })));
  const shared = [...Map.groupBy(claims, ({ name }) => name).values()].filter(({ length }) => length > 1);
  return shared.flat().map(({ service }) => service.id);
}

function routeNamesOf({ spec }: Service): readonly string[] {
  return routesOf(spec).map(routeNameOf);
}
