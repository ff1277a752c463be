import type { Service, ServiceHistory, ServiceSpec, ServiceVersion, UpdateStatus } from '@skep/contracts';
import {
  deepEqual,
  differenceOf,
  type FormerVersion,
  formerVersions,
  isJob,
  sameTasksServe,
  withSortedCredentials,
} from '@skep/objects';

/** Former versions that a service keeps, to roll back to. */
export const FORMER_VERSIONS_MAX = 10;

/**
 * Size of all former versions together. A service is written whole with each step of its updates, and with its present
 * spec must stay below the store's limit for one object.
 */
export const FORMER_VERSIONS_BYTES_MAX = 384 * 1024;

/** By then the orchestrator has begun the update that a version needs, if it needs one; also a new leader's. */
const UPDATE_BEGINS_WITHIN_MS = 10_000;

interface SpecChange {
  readonly now: number;
  readonly rolledBackTo?: number;
  /** Every replica runs the spec that is being replaced, which makes it a rollback target. */
  readonly isRolledOut?: boolean;
}

/** The numbered history of a service, also before its first change. */
export function historyOf(service: Service): ServiceHistory {
  return service.history ?? { version: 1, sinceAtMs: service.meta.createdAtMs, former: [] };
}

/**
 * The service with another spec, as its user or a roll-back wants it. The old spec joins the former versions, unless
 * nothing but the number of replicas differs. When tasks must be replaced for the new spec, an update that was under
 * way is over with that; otherwise it goes on as it was.
 */
export function withSpec(service: Service, spec: ServiceSpec, options: SpecChange): Service {
  const keepsTasks = sameTasksServe(service.spec, spec);
  const { updateStatus, history, autoscaleStatus, ...rest } = service;
  const nextHistory = isSameVersion(service.spec, spec) ? history : advance(service, spec, options);
  return {
    ...rest,
    spec,
    specVersion: keepsTasks ? service.specVersion : service.specVersion + 1,
    ...(nextHistory === undefined ? {} : { history: nextHistory }),
    ...(spec.autoscale === undefined || autoscaleStatus === undefined ? {} : { autoscaleStatus }),
    ...(keepsTasks && updateStatus !== undefined ? { updateStatus } : {}),
  };
}

function advance(service: Service, spec: ServiceSpec, options: SpecChange): ServiceHistory {
  const { version, sinceAtMs, rolledBackTo, former } = historyOf(service);
  const updateStatus =
    options.isRolledOut === true
      ? asCompleted(service.updateStatus, options.now)
      : (service.updateStatus ?? unbegunUpdate(service, options.now));
  const present: ServiceVersion = {
    version,
    changes: differenceOf(spec, service.spec),
    specVersion: service.specVersion,
    sinceAtMs,
    ...(rolledBackTo === undefined ? {} : { rolledBackTo }),
    ...(updateStatus === undefined ? {} : { updateStatus }),
  };
  return {
    version: version + 1,
    sinceAtMs: options.now,
    ...(options.rolledBackTo === undefined ? {} : { rolledBackTo: options.rolledBackTo }),
    former: bounded([present, ...former]),
  };
}

/** Completes an update that had only its monitor period left. */
function asCompleted(status: UpdateStatus | undefined, now: number): UpdateStatus | undefined {
  if (status?.state === 'updating') {
    return { ...status, state: 'completed', message: 'update completed', completedAtMs: now };
  }
  if (status?.state === 'rollback-started') {
    return { ...status, state: 'rollback-completed', message: 'rollback completed', completedAtMs: now };
  }
  return status;
}

/**
 * For a version that is replaced so soon that its update may not have begun: no task may ever have run it, so it must
 * not pass for one that needed no update.
 */
function unbegunUpdate(service: Service, now: number): UpdateStatus | undefined {
  const { specVersion, spec } = service;
  const { version, sinceAtMs, former } = historyOf(service);
  // Versions after the one that wanted other tasks may have changed no more than its words.
  const first = former.findLast((known) => known.specVersion === specVersion) ?? { version, sinceAtMs };
  if (first.version === 1 || isJob(spec.mode) || now - first.sinceAtMs >= UPDATE_BEGINS_WITHIN_MS) return undefined;
  return { state: 'updating', startedAtMs: first.sinceAtMs, message: 'replaced before its update began' };
}

/** The youngest of them, as far as count and size allow. */
function bounded(versions: readonly ServiceVersion[]): readonly ServiceVersion[] {
  let bytes = 0;
  const kept: ServiceVersion[] = [];
  for (const version of versions) {
    bytes += bytesAtMost(version);
    if (kept.length === FORMER_VERSIONS_MAX || bytes > FORMER_VERSIONS_BYTES_MAX) break;
    kept.push(version);
  }
  return kept;
}

/** Room for a version's numbers, times, and the state and message of its update. */
const VERSION_BYTES = 1_024;

/** What a version takes, at most: a unit of UTF-16 is at most three bytes. Counting exactly would cost each update. */
function bytesAtMost({ changes }: ServiceVersion): number {
  let units = 0;
  for (const { path, value = '' } of changes) {
    units += value.length;
    for (const name of path) units += name.length;
  }
  return VERSION_BYTES + 3 * units;
}

/** Whether the two differ in nothing but the number of replicas: scaling is no version to go back from. */
export function isSameVersion(a: ServiceSpec, b: ServiceSpec): boolean {
  return deepEqual(withReplicasOf(a, b), b);
}

/** Of a job the completions, how many of them at a time, and whether it is suspended. */
function withReplicasOf(spec: ServiceSpec, other: ServiceSpec): ServiceSpec {
  const { kind } = spec.mode;
  const isCounted = (kind === 'replicated' || kind === 'replicated-job') && kind === other.mode.kind;
  const mode = isCounted ? other.mode : spec.mode;
  if (spec.schedule === undefined || other.schedule === undefined) return { ...spec, mode };
  return { ...spec, mode, schedule: { ...spec.schedule, suspend: other.schedule.suspend } };
}

/**
 * The version to go back to when none is named: the youngest former one that was brought to all tasks, or needed no
 * update, and that differs from the present one; with `replacesTasks` in what its tasks are made of.
 */
export function rollbackTarget(
  service: Service,
  options: { readonly replacesTasks: boolean } = { replacesTasks: false },
): FormerVersion | undefined {
  return formerVersions(service).find(
    ({ spec, updateStatus }) =>
      wasGood(updateStatus) &&
      !isSameVersion(spec, service.spec) &&
      !(options.replacesTasks && sameTasksServe(spec, service.spec)),
  );
}

function wasGood(status: UpdateStatus | undefined): boolean {
  return status === undefined || status.state === 'completed' || status.state === 'rollback-completed';
}

/**
 * The service with the spec of a former version, as a new version, so that the tasks of the roll-back can be told from
 * those before the update. The number of replicas stays: how many are needed does not depend on the version.
 */
export function withRollback(
  service: Service,
  target: { readonly version: number; readonly spec: ServiceSpec },
  options: { readonly now: number; readonly message: string },
): Service {
  const { now, message } = options;
  const spec = withReplicasOf(target.spec, service.spec);
  const after = withSortedCredentials(withSpec(service, spec, { now, rolledBackTo: target.version }));
  // Jobs are not updated: their next run is of the new spec.
  if (after.specVersion === service.specVersion || isJob(after.spec.mode)) return after;
  return { ...after, updateStatus: { state: 'rollback-started', startedAtMs: now, message } };
}
