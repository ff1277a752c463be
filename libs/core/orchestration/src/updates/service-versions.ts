import type { Service, ServiceHistory, ServiceSpec, ServiceVersion, UpdateStatus } from '@skep/contracts';
import {
  deepEqual,
  differenceOf,
  type FormerVersion,
  formerVersions,
  isJob,
  sameTasksServe,
  withLatestPolicies,
  withoutPolicies,
  withSortedCredentials,
} from '@skep/objects';
import { withReasons } from './update-reasons.ts';

/** The number of previous versions that a service keeps for rollbacks. */
export const FORMER_VERSIONS_MAX = 10;

/**
 * The total size of the previous versions. The whole service is written at each step of an update, and together with
 * its current spec it must stay below the store's size limit for one object.
 */
export const FORMER_VERSIONS_BYTES_MAX = 384 * 1024;

/** Within this time the orchestrator starts any update that a version needs, even across a leader change. */
const UPDATE_BEGINS_WITHIN_MS = 10_000;

interface SpecChange {
  readonly now: number;
  readonly rolledBackTo?: number;
  /** Every replica runs the spec that is being replaced, which makes it a rollback target. */
  readonly isRolledOut?: boolean;
  /** It is a new version even if the spec stays the same. */
  readonly isVersion?: boolean;
}

/** The numbered history of a service, also before its first change. */
export function historyOf(service: Service): ServiceHistory {
  return service.history ?? { version: 1, sinceAtMs: service.meta.createdAtMs, former: [] };
}

/**
 * Applies a new spec from a user or a rollback. The old spec is added to the history, unless only the replica count
 * differs. If the new spec requires replacing tasks, any update in progress ends. Otherwise it continues.
 */
export function withSpec(service: Service, spec: ServiceSpec, options: SpecChange): Service {
  const keepsTasks = sameTasksServe(service.spec, spec);
  const { updateStatus, history, autoscaleStatus, ...rest } = service;
  const nextHistory =
    options.isVersion !== true && isSameVersion(service.spec, spec) ? history : advance(service, spec, options);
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
    return { ...withReasons(status, {}), state: 'completed', message: 'update completed', completedAtMs: now };
  }
  if (status?.state === 'rollback-started') {
    return {
      ...withReasons(status, {}),
      state: 'rollback-completed',
      message: 'rollback completed',
      completedAtMs: now,
    };
  }
  return status;
}

/**
 * A synthetic status for a version that is replaced so soon that its update may not have started. No task may ever have
 * run it, so it must not become a rollback target like a version that needed no update.
 */
function unbegunUpdate(service: Service, now: number): UpdateStatus | undefined {
  const { specVersion, spec } = service;
  const { version, sinceAtMs, former } = historyOf(service);
  // Count from the version that changed the task spec. Later versions may have changed only labels, for example.
  const first = former.findLast((known) => known.specVersion === specVersion) ?? { version, sinceAtMs };
  if (first.version === 1 || isJob(spec.mode) || now - first.sinceAtMs >= UPDATE_BEGINS_WITHIN_MS) return undefined;
  return { state: 'updating', startedAtMs: first.sinceAtMs, message: 'replaced before its update began' };
}

/** The newest versions that fit within the count and size limits. */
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

/** An allowance for a version's numbers, timestamps and update status. */
const VERSION_BYTES = 1_024;

/** An upper bound on a version's size, at three bytes per UTF-16 unit. An exact count would slow every update. */
function bytesAtMost({ changes }: ServiceVersion): number {
  let units = 0;
  for (const { path, value = '' } of changes) {
    units += value.length;
    for (const name of path) units += name.length;
  }
  return VERSION_BYTES + 3 * units;
}

/** Whether two specs differ only in scale, which does not create a version (see `withReplicasOf`). */
export function isSameVersion(a: ServiceSpec, b: ServiceSpec): boolean {
  return deepEqual(withReplicasOf(a, b), b);
}

/** Copies the scale of `other`: its replica count, or a job's completions, concurrency and suspension. */
function withReplicasOf(spec: ServiceSpec, other: ServiceSpec): ServiceSpec {
  const { kind } = spec.mode;
  const isCounted = (kind === 'replicated' || kind === 'replicated-job') && kind === other.mode.kind;
  const mode = isCounted ? other.mode : spec.mode;
  if (spec.schedule === undefined || other.schedule === undefined) return { ...spec, mode };
  return { ...spec, mode, schedule: { ...spec.schedule, suspend: other.schedule.suspend } };
}

/**
 * The default rollback target: the newest previous version that differs from the current one and was fully rolled out
 * or needed no update. With `replacesTasks`, it must differ in a way that replaces tasks.
 */
export function rollbackTarget(
  service: Service,
  options: { readonly replacesTasks: boolean } = { replacesTasks: false },
): FormerVersion | undefined {
  // A rollback keeps the backup policies, so the version that it restored may still differ in them.
  const compared = (spec: ServiceSpec): ServiceSpec =>
    service.history?.rolledBackTo === undefined ? spec : withoutPolicies(spec);
  return formerVersions(service).find(
    ({ spec, updateStatus }) =>
      wasGood(updateStatus) &&
      !isSameVersion(compared(spec), compared(service.spec)) &&
      !(options.replacesTasks && sameTasksServe(spec, service.spec)),
  );
}

function wasGood(status: UpdateStatus | undefined): boolean {
  return status === undefined || status.state === 'completed' || status.state === 'rollback-completed';
}

/**
 * Applies the spec of a previous version as a new version, so that the rollback's tasks can be told from those before
 * the update. The replica count is kept, because the required capacity does not depend on the version. So are the
 * backup policies, which belong to the volumes.
 */
export function withRollback(
  service: Service,
  target: { readonly version: number; readonly spec: ServiceSpec },
  options: { readonly now: number; readonly message: string },
): Service {
  const states = [service, ...formerVersions(service)].map(({ spec }) => [spec]);
  const [spec = target.spec] = withLatestPolicies([withReplicasOf(target.spec, service.spec)], states);
  const isVersion = !isSameVersion(target.spec, service.spec);
  return rolledBack(service, { ...target, spec }, { ...options, isVersion });
}

/**
 * Like `withRollback`, for a spec that was kept elsewhere, with its own replica count. It is recorded as a rollback to
 * the newest previous version that matches it, or else to the newest of all.
 */
export function withRestoredSpec(service: Service, spec: ServiceSpec, now: number): Service {
  const former = formerVersions(service);
  const { forceUpdate } = spec.task;
  const match = former.find((one) =>
    isSameVersion({ ...withoutPolicies(one.spec), task: { ...one.spec.task, forceUpdate } }, withoutPolicies(spec)),
  );
  const { version } = match ?? former[0] ?? historyOf(service);
  return rolledBack(service, { version, spec }, { now, message: 'rolled back with its stack' });
}

function rolledBack(
  service: Service,
  { version, spec }: { readonly version: number; readonly spec: ServiceSpec },
  { message, ...change }: Pick<SpecChange, 'now' | 'isVersion'> & { readonly message: string },
): Service {
  const after = withSortedCredentials(withSpec(service, spec, { ...change, rolledBackTo: version }));
  // Jobs have no rolling updates. Their next run uses the new spec.
  if (after.specVersion === service.specVersion || isJob(after.spec.mode)) return after;
  return { ...after, updateStatus: { state: 'rollback-started', startedAtMs: change.now, message } };
}
