// Which services work behind a routed one, the front: an application behind the user's own nginx, or an API behind a
// web server. The proxy sees only the front's answers, so those stand for all of them.
import type { Service } from '@skep/contracts';
import { isJob, routesOf, runsOnce, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isOneShot } from '../dependencies/completion.ts';
import { dependenciesOf } from '../dependencies/dependency.ts';
import { hasOwnData, neighboursOf } from './disturbances.ts';

export interface Chain {
  readonly front: Service;
  readonly backends: readonly Service[];
  /** The backends that may be databases. One may need minutes to upgrade its files, which a rollback could damage. */
  readonly databases: readonly Service[];
}

/** A routed service is the front of its only chain. */
export function chainsOf(view: StoreView, service: Service, nowMs: number): readonly Chain[] {
  if (isFront(service)) return [chainOf(view, service, nowMs)];
  return view
    .list('service')
    .filter((one) => isFront(one) && isSameStack(one, service))
    .map((front) => chainOf(view, front, nowMs))
    .filter(({ backends }) => backends.some(({ id }) => id === service.id));
}

/** A front's errors can pause the update of such a service, but never roll it back. */
export function mayBeDatabase(view: StoreView, service: Service, nowMs: number): boolean {
  return chainsOf(view, service, nowMs).some(({ databases }) => databases.some(({ id }) => id === service.id));
}

/** Only services of the front's stack, because a failed update shows the front's paths to whoever deployed it. */
function chainOf(view: StoreView, front: Service, _nowMs: number): Chain {
  const keepsRunning = (one: Service): boolean =>
    !isJob(one.spec.mode) && !(isOneShot(one) && runsOnce(one, view.list('service')));
  const declared = dependenciesOf(view, front).filter(keepsRunning);
  const near = declared.length > 0 || stackOfSpec(front.spec) === undefined ? declared : neighboursOf(view, front);
  const hasData = (one: Service): boolean =>
    hasOwnData(one, front) || view.tasksOfService(one.id).some(({ status }) => status.container?.hasAnonymousVolumes);
  const backends = near.filter((one) => isSameStack(one, front) && !isFront(one) && keepsRunning(one));
  const databases = backends.filter((one) => hasData(one) && !dependenciesOf(view, one).some(keepsRunning));
  return { front, backends, databases };
}

export function isFront({ spec }: Service): boolean {
  return routesOf(spec).length > 0;
}

function isSameStack(a: Service, b: Service): boolean {
  return stackOfSpec(a.spec) === stackOfSpec(b.spec);
}
