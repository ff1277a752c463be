// Which services work behind a routed one, the front: an application behind the user's own nginx, or an API behind a
// web server. The proxy sees only the front's answers, so those stand for all of them.
import type { Service } from '@skep/contracts';
import { isJob, routesOf, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { dependenciesOf } from '../dependencies/dependency.ts';
import { isAwaitedToComplete } from '../dependencies/migrations.ts';
import { pinsOf } from '../volumes/pinned-volumes.ts';

export interface Chain {
  readonly front: Service;
  readonly backends: readonly Service[];
  /** The backends that keep data in a pinned volume, such as databases. See `keepsData`. */
  readonly stores: readonly Service[];
}

/** The chains, each a front with its backends, that the service is part of. A routed service is in its own only. */
export function chainsOf(view: StoreView, service: Service): readonly Chain[] {
  if (isFront(service)) return [chainOf(view, service)];
  return view
    .list('service')
    .filter((one) => isFront(one) && isSameStack(one, service))
    .map((front) => chainOf(view, front))
    .filter(({ backends }) => backends.some(({ id }) => id === service.id));
}

/**
 * Whether it is a backend with a pinned volume. Its new version may have upgraded the data, so another service's
 * answers can pause its update, but never roll it back.
 */
export function keepsData(view: StoreView, service: Service): boolean {
  return !isFront(service) && view.tasksOfService(service.id).some((task) => pinsOf(view, task).length > 0);
}

/** A front and its backends, only from its stack because a failed update shows the front's paths to its deployer. */
function chainOf(view: StoreView, front: Service): Chain {
  const backends = dependenciesOf(view, front).filter(
    (one) => isSameStack(one, front) && !isFront(one) && !isJob(one.spec.mode) && !isAwaitedToComplete(view, one),
  );
  return { front, backends, stores: backends.filter((one) => keepsData(view, one)) };
}

function isFront({ spec }: Service): boolean {
  return routesOf(spec).length > 0;
}

function isSameStack(a: Service, b: Service): boolean {
  return stackOfSpec(a.spec) === stackOfSpec(b.spec);
}
