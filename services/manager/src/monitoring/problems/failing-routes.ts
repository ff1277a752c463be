// Records on a service that its routes mostly answer 5xx, or still do after a failed release. Only the leader has the
// answers, but every manager lists problems. The record is written when the routes begin or cease to fail, and not for
// each count.
import type { FailingRoutes, Service, StackRevision } from '@skep/contracts';
import { deepEqual, routeNameOf, routesOf, stackOfSpec } from '@skep/objects';
import {
  type AnswerCounts,
  hasAnswered,
  historyOf,
  isUp,
  listProbes,
  mostlyFail,
  pinsOf,
  sumOf,
} from '@skep/orchestration';
import { FEATURE_LEVEL_PROBED_ROUTES, featureLevelOf, type StoreView, updateOf } from '@skep/store';
import type { RouteChecks } from '../../orchestration/revisions/route-checks.ts';
import { servicesOfStack } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import type { KeyedDecision } from '../../state/reconcile/keyed-controller.ts';
import type { TrafficBoard } from '../traffic/traffic-board.ts';
import { subjectOfOperation } from './problem.ts';

const CHECK_PERIOD_MS = 5_000;
/** While a probe is on its way, so that `status` agrees with a verdict that has just been given. */
const PROBING_PERIOD_MS = 100;
const MINUTE_MS = 60_000;
/** Fewer failures in a minute may be one visitor who reloads a page. */
const FAILURES_MIN = 10;
/** This many answers within this time, and no failure, end the problem. */
const RECOVERY = { count: 5, windowMs: 15_000 };
/** So does this long without requests or figures. */
const SILENCE_MS = 180_000;
/** How long before the errors a release or restore is worth naming. */
const JUST_BEFORE_MS = 15 * 60_000;

type Traffic = Pick<TrafficBoard, 'routeCounts'>;
type Prober = Pick<RouteChecks, 'recheck' | 'isRechecking'>;
/** A route's answers in the latest window, without the proxy's own redirects and refusals. */
type Counter = (windowMs: number) => AnswerCounts;

export function failingRoutesRecorder(traffic: Traffic, prober: Prober): KeyedDecision {
  let startedAtMs: number | undefined;
  return {
    name: 'failing-routes',
    hasIndependentKeys: true,
    keysOf: ({ kind, object }, view) => {
      if (kind === 'revision' && object.watch === undefined)
        return servicesOfStack(view, object.stack).map(({ id }) => id);
      return kind === 'service' ? [object.id] : [];
    },
    allKeys: (view) => view.list('service').map(({ id }) => id),
    compute: (view, serviceId, nowMs) => {
      startedAtMs = Math.min(nowMs, startedAtMs ?? nowMs);
      const service = view.get('service', serviceId);
      if (service === undefined) return { changes: [] };
      const { failingRoutes: before, ...rest } = service;
      const failingRoutes =
        computeProbedRoutes(view, service, prober, nowMs) ??
        computeFailingRoutes(view, service, traffic, { nowMs, watchedMs: nowMs - startedAtMs });
      const after = { ...rest, ...(failingRoutes && { failingRoutes }) };
      const periodMs = prober.isRechecking(serviceId) ? PROBING_PERIOD_MS : CHECK_PERIOD_MS;
      return {
        changes: failingRoutes === before ? [] : [updateOf('service', after)],
        ...(routesOf(service.spec).length > 0 && { requeueAtMs: nowMs + periodMs }),
      };
    },
  };
}

/** The record of the routes that have not answered their probes since a release failed for 5xx answers, if any. */
function computeProbedRoutes(
  view: StoreView,
  service: Service,
  prober: Prober,
  nowMs: number,
): FailingRoutes | undefined {
  const { id, spec, specVersion, updateStatus, failingRoutes } = service;
  if (routesOf(spec).length === 0 || featureLevelOf(view.cluster()) < FEATURE_LEVEL_PROBED_ROUTES) return undefined;
  const stored = failingRoutes?.probeStatus === undefined ? undefined : failingRoutes;
  const revisions = revisionsOf(view, stackOfSpec(spec) ?? '');
  const [newest] = revisions;
  const precededBy = stored?.precededBy ?? findFailedRelease(revisions);
  if (precededBy === undefined) return undefined;
  if (!view.tasksOfService(id).some((task) => isUp(view, task))) return stored;
  // A change may have repaired the route, which must not stay a problem for another minute.
  const results = prober.recheck(service, [newest?.id, newest?.state, specVersion, updateStatus?.state].join());
  // Without an answer, as just after an election, the record stands.
  const failing = listProbes(view, [service], []).flatMap(({ route }) => {
    const result = results.find((one) => one.route === route);
    if (result !== undefined && result.status > 0) return hasAnswered(result) ? [] : result;
    return stored?.names.includes(route) ? { route, status: stored.probeStatus ?? 0 } : [];
  });
  const [first] = failing;
  if (first === undefined) return undefined;
  const names = failing.map(({ route }) => route);
  if (deepEqual(names, stored?.names) && first.status === stored?.probeStatus) return stored;
  const sinceAtMs = stored?.sinceAtMs ?? nowMs;
  return { names, sinceAtMs, requestCount: 0, failedCount: 0, precededBy, probeStatus: first.status };
}

/** Names the last release that failed for 5xx answers, unless a later one has succeeded or is still to be judged. */
function findFailedRelease(revisions: readonly StackRevision[]): string | undefined {
  const found = revisions.find(
    ({ state, cause, failedPaths }) =>
      failedPaths !== undefined || (cause !== 'found' && state !== 'failed' && state !== 'superseded'),
  );
  return found?.failedPaths && `revision ${found.number} of ${found.stack}`;
}

/** The record of the routes that fail their visitors, if any. Returns the stored object while that is still true. */
function computeFailingRoutes(
  view: StoreView,
  service: Service,
  traffic: Traffic,
  { nowMs, watchedMs }: { readonly nowMs: number; readonly watchedMs: number },
): FailingRoutes | undefined {
  const { id: serviceId, spec, failingRoutes } = service;
  const stored = failingRoutes?.probeStatus === undefined ? failingRoutes : undefined;
  if (view.get('maintenance', stackOfSpec(spec) ?? '') !== undefined) return undefined;
  const countOf = (route: string, windowMs: number): AnswerCounts => {
    const counts = traffic.routeCounts({ route, serviceId }, windowMs);
    const { requestCount = 0, deflectedCount = 0, serverErrorCount = 0 } = counts ?? {};
    return { count: requestCount - deflectedCount, failedCount: serverErrorCount };
  };
  // An outage is a problem already, and the proxy's 503s during it must not start another one when it ends.
  const hasServed = (): boolean =>
    view
      .tasksOfService(serviceId)
      .some((task) => isUp(view, task) && nowMs - (task.status.runningSinceMs ?? 0) >= MINUTE_MS / 2);
  const names = routesOf(spec)
    .map(routeNameOf)
    .filter((name) => {
      const count: Counter = (windowMs) => countOf(name, windowMs);
      const hasFailed = stored?.names.includes(name) === true || (hasFailedForAMinute(count) && hasServed());
      return hasFailed && !hasRecovered(count, watchedMs);
    });
  if (names.length === 0) return undefined;
  if (deepEqual(names, stored?.names)) return stored;
  const { count: requestCount, failedCount } = sumOf(names.map((name) => countOf(name, MINUTE_MS)));
  const sinceAtMs = nowMs - MINUTE_MS;
  const ageMs = Math.max(...names.map((name) => ageOfErrorsMs((windowMs) => countOf(name, windowMs))));
  const precededBy = stored?.precededBy ?? findPrecedingChange(view, service, nowMs - ageMs);
  return { names, sinceAtMs, requestCount, failedCount, precededBy };
}

/** The errors began before the minute, prevail in each third of it and still go on, so a burst is not enough. */
function hasFailedForAMinute(count: Counter): boolean {
  if (count(MINUTE_MS).failedCount < FAILURES_MIN || count(CHECK_PERIOD_MS).failedCount === 0) return false;
  const third = (age: number): AnswerCounts => stepOf(count, (age * MINUTE_MS) / 3, MINUTE_MS / 3);
  return [0, 1, 2].map(third).every(mostlyFail) && third(3).failedCount > 0;
}

/** How long ago the first step of the minute's errors ended. Steps without requests do not interrupt them. */
function ageOfErrorsMs(count: Counter): number {
  // The errors may have begun in earnest only during the minute's first third.
  let foundMs = (2 * MINUTE_MS) / 3;
  for (let ageMs = foundMs; ageMs < 2 * MINUTE_MS; ageMs += CHECK_PERIOD_MS) {
    const step = stepOf(count, ageMs, CHECK_PERIOD_MS);
    if (mostlyFail(step)) foundMs = ageMs;
    else if (step.count > 0) break;
  }
  return foundMs;
}

/** The answers in the `lengthMs` that ended `ageMs` ago. */
function stepOf(count: Counter, ageMs: number, lengthMs: number): AnswerCounts {
  const since = count(ageMs + lengthMs);
  if (ageMs === 0) return since;
  const later = count(ageMs);
  return { count: since.count - later.count, failedCount: since.failedCount - later.failedCount };
}

/** Whether a route has stopped failing. A new leader has no figures at first, which does not count as recovery. */
function hasRecovered(count: Counter, watchedMs: number): boolean {
  const [latest, minute] = [count(RECOVERY.windowMs), count(MINUTE_MS)];
  if (latest.count >= RECOVERY.count && latest.failedCount === 0) return true;
  if (minute.count > 0) return watchedMs >= MINUTE_MS && !mostlyFail(minute);
  return watchedMs >= SILENCE_MS && count(SILENCE_MS).failedCount === 0;
}

function findPrecedingChange(view: StoreView, service: Service, errorsAtMs: number): string {
  const stack = stackOfSpec(service.spec);
  const revisions = revisionsOf(view, stack ?? '').filter(({ cause }) => cause !== 'found');
  const { version, sinceAtMs } = historyOf(service);
  const isReleased = revisions.some(({ meta }) => meta.createdAtMs <= sinceAtMs && sinceAtMs <= meta.updatedAtMs);
  const own = new Set(view.tasksOfService(service.id).flatMap((task) => pinsOf(view, task)));
  const pins = view.list('pin').filter((pin) => own.has(pin) || (stack !== undefined && pin.stack === stack));
  const changes = [
    ...revisions.map(({ number, meta }) => ({ atMs: meta.createdAtMs, text: `revision ${number} of ${stack}` })),
    ...(isReleased ? [] : [{ atMs: sinceAtMs, text: `version ${version} of the service` }]),
    ...pins.flatMap(({ id, operation, history }) =>
      [operation ?? [], history?.items ?? []]
        .flat()
        .filter(({ kind, error }) => kind === 'restore' && error === '')
        .map((one) => {
          const { subject, subjectId } = subjectOfOperation(one, id);
          return { atMs: one.stoppedAtMs ?? one.startedAtMs, text: `the restore of ${subject} ${subjectId}` };
        }),
    ),
  ];
  const before = changes.filter(({ atMs }) => atMs <= errorsAtMs && errorsAtMs - atMs <= JUST_BEFORE_MS);
  return before.sort((a, b) => b.atMs - a.atMs)[0]?.text ?? '';
}
