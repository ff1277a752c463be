// Judges a release whose services have converged by what its routes answer now: to the proxy's own requests, the
// probes, and to visitors. Unlike the comparison of an update's versions, this needs no traffic and no old version.
import type { RouteProbe, Service } from '@skep/contracts';
import { routeNameOf, routesOf, targetPortOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { servingSinceMs } from '../serving.ts';
import { isUp } from '../task-condition.ts';
import { chainsOf } from './backends.ts';
import { latest } from './census.ts';
import { latestOf, mostlyFail, sumOf } from './compare-answers.ts';
import { commonestPathsOf } from './failure-shares.ts';
import type { ReleaseVerdict } from './judge-release.ts';
import { type AnswerSource, REPORT_MS, samplesOf } from './observed-answers.ts';

/**
 * The spans in which errors are counted. The long one suits a quiet site. The short one keeps a busy site's earlier
 * good answers from outweighing its errors.
 */
const WINDOWS_MS = [15_000, 5_000];
/** This many good answers in a row end the errors. */
const RECOVERY_COUNT = 5;

export interface ProbeResult extends RouteProbe {
  /** 0 if it is unknown, which fails nothing. */
  readonly status: number;
}

export interface RouteEvidence {
  readonly changed: readonly Service[];
  readonly before: readonly ProbeResult[];
  readonly after: readonly ProbeResult[];
}

/** One for each route that leads to a running task. */
export function listProbes(view: StoreView, services: readonly Service[], changed: readonly Service[]): RouteProbe[] {
  return services.flatMap((service) => {
    const routes = routesOf(service.spec).filter((route) => targetPortOf(route) !== undefined);
    if (routes.length === 0 || isExempt(view, service, changed)) return [];
    if (!view.tasksOfService(service.id).some((task) => isUp(view, task))) return [];
    const serviceName = service.spec.annotations.name;
    return routes.map((one) => ({ route: routeNameOf(one), serviceName, path: one.checkPath ?? (one.path || '/') }));
  });
}

export function hasAnswered({ status }: ProbeResult): boolean {
  return status > 0 && status < 500;
}

/** The verdict if the present errors last. Visitors' errors start no rollback, because visitors choose their paths. */
export function findRouteErrors(
  view: StoreView,
  source: AnswerSource,
  { changed, before, after }: RouteEvidence,
): ReleaseVerdict | undefined {
  const failing = after.filter(({ status }) => status >= 500);
  const broken = failing.find(({ route }) => before.some((one) => one.route === route && hasAnswered(one)));
  const probe = broken ?? failing[0];
  if (probe !== undefined) {
    const past = broken ? 'It answered before this release' : 'It is not known to have answered before this release';
    const error = `Route ${probe.route} of ${probe.serviceName} keeps answering ${probe.status}. ${past}.`;
    return { verdict: 'failed', error, failedPaths: { items: [probe.path] }, staysDeployed: !broken };
  }
  // Beside a canary, the old replicas give most answers.
  const rolledOut = changed.filter(({ updateStatus }) => updateStatus?.state !== 'canary');
  // Errors while tasks were being replaced are not the new version's.
  const tasks = rolledOut.flatMap(({ id }) => view.tasksOfService(id).filter((task) => isUp(view, task)));
  const sinceMs = latest(tasks, (task) => servingSinceMs(source.timeline.convert(task))) + REPORT_MS;
  for (const front of new Set(rolledOut.flatMap((one) => chainsOf(view, one)).map(({ front }) => front))) {
    const errors = describeErrors(source, front, sinceMs);
    if (errors === undefined || isExempt(view, front, changed)) continue;
    const failedPaths = { items: commonestPathsOf(source.failedPathsOf(front.id, front.specVersion)) };
    const error = `Service ${front.spec.annotations.name} ${errors}.`;
    return { verdict: 'failed', error, failedPaths, staysDeployed: true };
  }
  return undefined;
}

/** Undefined unless the service's current version mostly answers its visitors with 5xx, and still does. */
export function describeErrors(source: AnswerSource, service: Service, sinceMs = 0): string | undefined {
  if (source.failedPathsOf(service.id, service.specVersion).length === 0) return undefined;
  const samples = samplesOf(source, service).filter(
    ({ specVersion, count, atMs }) => specVersion === service.specVersion && count > 0 && atMs >= sinceMs,
  );
  if (latestOf(samples, RECOVERY_COUNT).failedCount === 0) return undefined;
  const nowMs = source.timeline.nowMs();
  const bad = WINDOWS_MS.map((ms) => sumOf(samples.filter(({ atMs }) => nowMs - atMs <= ms))).find(mostlyFail);
  return bad && `answered ${bad.failedCount} of the last ${bad.count} requests with 5xx`;
}

/** Whether the routed service allows any share of errors, or a changed one behind it does. */
function isExempt(view: StoreView, front: Service, changed: readonly Service[]): boolean {
  const behind = chainsOf(view, front).flatMap(({ backends }) => backends.filter((one) => changed.includes(one)));
  return [front, ...behind].some(({ spec }) => spec.update?.maxErrorRatio === 1);
}
