import type { Route, Service } from '@skep/contracts';
import { routeNameOf, routesOf, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** What figures are kept by. A route that moves to another service starts afresh. */
export interface RouteKey {
  /** As `routeNameOf` gives it. */
  readonly route: string;
  /** Empty for the dashboard. */
  readonly serviceId: string;
}

export interface CountedRoute extends RouteKey {
  readonly serviceName: string;
  readonly stack: string;
}

export function listCountedRoutes(view: StoreView): CountedRoute[] {
  return [...view.list('service'), undefined].flatMap((service) =>
    routesOfOwner(view, service).map((route) => ({
      route: routeNameOf(route),
      serviceId: service?.id ?? '',
      serviceName: service?.spec.annotations.name ?? '',
      stack: (service && stackOfSpec(service.spec)) ?? '',
    })),
  );
}

/** Undefined unless the service has that route. The dashboard's has an empty service name. */
export function findRouteKey(view: StoreView, serviceName: string, route: string): RouteKey | undefined {
  const service = view.byName('service', serviceName);
  if (service === undefined && serviceName !== '') return undefined;
  const exists = routesOfOwner(view, service).some((one) => routeNameOf(one) === route);
  return exists ? { route, serviceId: service?.id ?? '' } : undefined;
}

function routesOfOwner(view: StoreView, service: Service | undefined): readonly Route[] {
  return service === undefined ? [view.cluster()?.proxy?.dashboard ?? []].flat() : routesOf(service.spec);
}
