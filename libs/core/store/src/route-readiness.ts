import type { Route, Service, Task } from '@skep/contracts';
import { formerVersions, routeNameOf, routesOf, targetPortOf } from '@skep/objects';
import type { StoreView } from './types.ts';

/** Routes of a service that lead to the same port, and did so in its former versions. */
export interface RouteTarget {
  readonly routes: readonly Route[];
  /** Undefined for redirects. */
  readonly port: number | undefined;
  /** Newest first. */
  readonly former: readonly FormerPort[];
}

/** A route's port in a former version of its service. */
interface FormerPort {
  readonly port: number;
  readonly specVersion: number;
  /** When the next version replaced that one. */
  readonly untilMs: number;
}

/** Whether routes and updates wait for ports. Nothing is probed while the proxy is disabled. */
export function waitsForPorts(view: Pick<StoreView, 'cluster'>): boolean {
  return view.cluster()?.proxy?.enabled === true;
}

/** Whether the task serves, but some proxy has not confirmed that it knows the task. */
export function isUnconfirmed({ status }: Task): boolean {
  return status.state === 'running' && status.routePorts?.awaitsProxies === true;
}

/**
 * On which port each task of a service serves each route. A route changes at once, but tasks change one by one, so a
 * task stays on the route's former port until it opens the new one. Former ports come from the service's history.
 */
export class RouteReadiness {
  readonly targets: readonly RouteTarget[];
  private readonly waits: boolean;
  private readonly specVersion: number;

  constructor(view: Pick<StoreView, 'cluster'>, service: Service) {
    this.waits = waitsForPorts(view);
    this.specVersion = service.specVersion;
    this.targets = targetsOf(service);
  }

  /** The ports that the task's node probes, and lets proxies reach. */
  portsOf(task: Task): readonly number[] {
    return [...new Set(this.targets.flatMap((target) => this.candidates(target, task)))];
  }

  /** Where a running task gets the target's requests. Undefined if it gets none. */
  servingPort(target: RouteTarget, task: Task): number | undefined {
    const { routePorts } = task.status;
    if (!this.waits || routePorts === undefined) return target.port;
    for (const port of this.candidates(target, task)) {
      if (routePorts.open.includes(port)) return port;
      // A route never returns to a port that it has left, which may no longer be meant for the public.
      if (routePorts.lost.includes(port)) return undefined;
    }
    return undefined;
  }

  /** The share of the targets that a running task serves, from 0 to 1. It is 1 if no route needs a task. */
  servedShare(task: Task): number {
    const wanted = this.targets.filter(({ port }) => port !== undefined);
    if (wanted.length === 0) return 1;
    return wanted.filter((target) => this.servingPort(target, task) !== undefined).length / wanted.length;
  }

  /** The target's port, then those from the task's lifetime, then the last one for an outdated task's spec. */
  private candidates({ port, former }: RouteTarget, { specVersion, meta }: Task): readonly number[] {
    if (port === undefined) return [];
    if (!this.waits) return [port];
    const own = specVersion === this.specVersion ? undefined : former.find((one) => one.specVersion === specVersion);
    const known = former.filter(
      (one) => one === own || (one.specVersion >= specVersion && one.untilMs >= meta.createdAtMs),
    );
    return [port, ...known.map((one) => one.port)];
  }
}

function targetsOf(service: Service): readonly RouteTarget[] {
  const routes = routesOf(service.spec);
  if (routes.length === 0) return [];
  const versions = formerVersions(service).map(({ spec, specVersion }, at, all) => ({
    ports: new Map(routesOf(spec).map((route) => [routeNameOf(route), targetPortOf(route)])),
    specVersion,
    untilMs: (all[at - 1] ?? service.history)?.sinceAtMs ?? 0,
  }));
  const targets = new Map<string, RouteTarget>();
  for (const route of routes) {
    const port = targetPortOf(route);
    const former: FormerPort[] = [];
    for (const { ports, ...version } of versions) {
      const before = ports.get(routeNameOf(route));
      if (before === undefined) break;
      former.push({ port: before, ...version });
    }
    while (former.length > 0 && former.at(-1)?.port === port) former.pop();
    const key = [port, ...former.map((one) => one.port)].join();
    targets.set(key, { routes: [...(targets.get(key)?.routes ?? []), route], port, former });
  }
  return [...targets.values()];
}
