import { hasRole, isInScope, type Principal } from '@skep/access';
import { nameSome } from '@skep/base';
import type {
  FailedRequest,
  ListFailedRequestsRequest,
  ListFailedRequestsResponse,
  ServiceState,
  TrafficRow,
  WatchTrafficRequest,
  WatchTrafficResponse,
} from '@skep/contracts';
import { hostnameOf, taskName, timeQuantileMs, wildcardOf } from '@skep/objects';
import { chainsOf } from '@skep/orchestration';
import { type Clock, RpcError, type Runnable } from '@skep/ports';
import { LIVE_PERIOD_MS } from '../../orchestration/autoscaling/usage-board.ts';
import type { RouteChecks } from '../../orchestration/revisions/route-checks.ts';
import { resolveService } from '../../state/references.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { sendFrame, type Watcher } from '../usage/send-frame.ts';
import { type CountedRoute, listCountedRoutes } from './counted-routes.ts';
import { revisionFinder } from './task-revisions.ts';
import type { TrafficBoard } from './traffic-board.ts';

const WINDOW_MS = 60_000;
const TIDY_PERIOD_MS = 15_000;
const FAILURES_LISTED_MAX = 100;
const NODES_NAMED_MAX = 5;

interface TrafficMonitorDependencies {
  readonly store: Pick<ReplicatedStore, 'view'>;
  readonly clock: Clock;
  readonly traffic: TrafficBoard;
  readonly routeChecks: RouteChecks;
}

/** Serves the traffic board to users, and tidies it. Exists only while this manager leads. */
export class TrafficMonitor implements Runnable {
  readonly name = 'traffic-monitor';
  private readonly parts: TrafficMonitorDependencies;
  private readonly ended = new AbortController();

  constructor(parts: TrafficMonitorDependencies) {
    this.parts = parts;
  }

  get routeChecks(): RouteChecks {
    return this.parts.routeChecks;
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted) {
        this.parts.traffic.dropStale();
        await this.parts.clock.sleep(TIDY_PERIOD_MS, signal);
      }
    } finally {
      this.ended.abort();
    }
  }

  /**
   * Once all services have succeeded, adds a warning to those that answer 5xx, which is why their release has not
   * ended. A backend that is watched alone gets the warning of the routed service in front of it.
   */
  withAnswersWarnings(states: readonly ServiceState[]): readonly ServiceState[] {
    if (states.some(({ verdict }) => verdict !== 'succeeded')) return states;
    const { store, routeChecks } = this.parts;
    return states.map((state) => {
      const service = store.view.get('service', state.serviceId);
      if (service === undefined) return state;
      const chains = states.length === 1 ? chainsOf(store.view, service) : [];
      for (const one of new Set([service, ...chains.map(({ front }) => front)])) {
        const errors = routeChecks.describeErrors(one);
        const subject = one === service ? 'its tasks' : `${one.spec.annotations.name} in front of it`;
        if (errors !== undefined) return { ...state, answersWarning: `${subject} ${errors}` };
      }
      return state;
    });
  }

  /** Sends frames until the watcher leaves. Throws unavailable when this manager stops leading. */
  async watch(request: WatchTrafficRequest, watcher: Watcher<WatchTrafficResponse>): Promise<void> {
    const { store, clock } = this.parts;
    const signal = AbortSignal.any([watcher.signal, this.ended.signal]);
    const isSelected = this.select(request, watcher.principal);
    while (!signal.aborted) {
      const routes = listCountedRoutes(store.view).filter(isSelected);
      const rows = routes.map((route) => this.rowOf(route));
      await sendFrame(watcher.out, { atMs: clock.wallTimeMs(), rows, warnings: this.warningsAbout(routes) });
      await clock.sleep(LIVE_PERIOD_MS, signal);
    }
    if (!watcher.signal.aborted) throw new RpcError('unavailable', 'This manager is no longer the leader. Try again.');
  }

  listFailures(request: ListFailedRequestsRequest, principal: Principal): ListFailedRequestsResponse {
    const { store, traffic } = this.parts;
    const readable = listCountedRoutes(store.view)
      .filter(this.select(request, principal))
      .filter(({ serviceId }) => serviceId !== '' || hasRole(principal, 'admin'));
    const routes = request.host === undefined ? readable : routesOfHost(readable, request.host);
    const revisionOf = revisionFinder(store.view);
    const requests = routes
      .flatMap((route) => traffic.failuresOf(route).map((failure) => ({ route, failure })))
      .sort((a, b) => b.failure.atMs - a.failure.atMs)
      .slice(0, FAILURES_LISTED_MAX)
      .map(({ route, failure: { task, ...failure } }): FailedRequest => {
        const revision = task && revisionOf(route.stack, task);
        const names = { taskId: task?.id ?? '', taskName: task ? taskName(task) : '' };
        return { ...route, ...failure, ...names, ...(revision !== undefined && { revision }) };
      });
    return { requests, warnings: this.warningsAbout(routes) };
  }

  private select({ services, stack }: WatchTrafficRequest, principal: Principal): (route: CountedRoute) => boolean {
    const ids = new Set(services.map((reference) => resolveService(this.parts.store.view, reference).id));
    return (route) =>
      isInScope(principal, route.stack || undefined) &&
      (stack === undefined || route.stack === stack) &&
      (ids.size === 0 || ids.has(route.serviceId));
  }

  private rowOf(route: CountedRoute): TrafficRow {
    const counts = this.parts.traffic.routeCounts(route, WINDOW_MS);
    if (counts === undefined) return route;
    const { spanMs, requestCount, clientErrorCount, serverErrorCount, timeCounts } = counts;
    const [medianMs, p95Ms] = [0.5, 0.95].map((share) => timeQuantileMs(timeCounts, share));
    const times = medianMs !== undefined && p95Ms !== undefined && { medianMs, p95Ms };
    return { ...route, spanMs, requestCount, clientErrorCount, serverErrorCount, ...times };
  }

  private warningsAbout(routes: readonly CountedRoute[]): string[] {
    if (routes.length === 0) return [];
    if (this.parts.store.view.cluster()?.proxy?.enabled !== true) {
      return ['The proxy is disabled, so no route is served. Run "swarmctl proxy enable".'];
    }
    const names = this.parts.traffic.missingNodes(WINDOW_MS).map(hostnameOf);
    if (names.length === 0) return [];
    return [
      `Requests that arrive at ${nameSome(names, NODES_NAMED_MAX)} are missing, wholly or in part: ` +
        'the proxy or the leader has just started, or the worker has been unreachable or needs an upgrade.',
    ];
  }
}

/** As in the proxy, an exact host wins over a wildcard. */
function routesOfHost(routes: readonly CountedRoute[], host: string): readonly CountedRoute[] {
  for (const name of [host, wildcardOf(host)]) {
    const found = routes.filter(({ route }) => route.split('/')[0] === name.toLowerCase());
    if (found.length > 0) return found;
  }
  throw new RpcError('not-found', `No route has the host ${JSON.stringify(host)}. "swarmctl route ls" lists them.`);
}
