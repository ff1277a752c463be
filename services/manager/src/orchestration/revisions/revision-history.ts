// The life of a revision: applying, converging, and then succeeded, failed or superseded.
import type {
  DeployWatch,
  Release,
  ReleasedService,
  RevisionOrigin,
  Service,
  StackRevision,
  WrittenServices,
} from '@skep/contracts';
import { EMPTY_META, isJob, isMigration, isPreStartStep, normaliseOrigin, stackOfSpec } from '@skep/objects';
import {
  type AnswerSource,
  hasCompleted,
  historyOf,
  isJudged,
  isOneShot,
  judgeChanges,
  judgeFix,
  judgeRelease,
  type ReleaseVerdict,
  runningMigrationOf,
  type Timeline,
  toReleasedService,
  wallTimeline,
  withResumedBackend,
} from '@skep/orchestration';
import { type Change, type StoreAction, type StoreView, versionOf } from '@skep/store';
import { revisionsOf } from '../../state/stack-revisions.ts';
import {
  areSameServices,
  contentOf,
  NOTHING_RECORDED,
  type RecordedService,
  recordStack,
  servicesOfStack,
  stayingServices,
} from './revision-content.ts';
import { computeRestoreSteps, describeUnfinishedRuns } from './restore-steps.ts';
import { isInForce, scalingsSince } from './scalings.ts';

/** Clients renew a lease well within this time. A client that crashes holds up other deploys for at most this long. */
export const LEASE_MS = 30_000;
/** The newest revision that succeeded is kept beside these. */
export const REVISIONS_MAX = 10;
/** How long a rollback may make no progress. The default of "stack deploy --timeout". */
const ROLLBACK_TIMEOUT_MS = 2 * 60_000;
/** A client that is alive renews its lease twice within this time. */
const SILENCE_MS = 10_000;
/** A migration that has run for longer may hang, and must not block its own correction. */
const MIGRATION_PROTECTED_MS = 10 * 60_000;
/** More would not fit in a revision beside its content. */
const RELEASED_SERVICES_MAX = 2_000;
const ERROR_LENGTH_MAX = 2_000;
/** Further warnings are shown by every deploy. */
const WARNINGS_MAX = 500;
const WARNING_DIGEST = /^[\da-f]{16}$/;

/** A lease that a wrong clock has made too long counts too, until the TimeRepairer shortens it. */
export function isLeased({ watch }: StackRevision, nowMs: number): boolean {
  return watch !== undefined && watch.leasedUntilMs > nowMs;
}

/** Whether a deploy or rollback is writing the services of this one's stack. */
export function isBeingReleased(view: StoreView, { spec }: Service): boolean {
  const stack = stackOfSpec(spec);
  return stack !== undefined && revisionsOf(view, stack)[0]?.state === 'applying';
}

/** A draft of one stack's revisions. Its methods change the draft, and `toChange` gives the result for the store. */
export class RevisionHistory {
  /** Newest first. */
  revisions: readonly StackRevision[];
  private readonly stored: readonly StackRevision[];
  private readonly view: StoreView;
  private readonly stack: string;
  private readonly nowMs: number;
  private readonly answers: AnswerSource | undefined;
  private readonly timeline: Timeline;
  private retired: readonly Service[] = [];
  private updated: readonly Service[] = [];

  constructor(view: StoreView, stack: string, nowMs: number, answers?: AnswerSource) {
    this.answers = answers;
    this.timeline = answers?.timeline ?? wallTimeline(() => nowMs);
    this.view = view;
    this.stack = stack;
    this.nowMs = nowMs;
    this.revisions = this.stored = revisionsOf(view, stack);
  }

  get newest(): StackRevision | undefined {
    return this.revisions[0];
  }

  get services(): readonly Service[] {
    return stayingServices(this.view, this.stack);
  }

  get retiring(): readonly Service[] {
    return servicesOfStack(this.view, this.stack).filter(({ retiring }) => retiring === true);
  }

  get isRemoved(): boolean {
    return servicesOfStack(this.view, this.stack).length === 0;
  }

  /** Whether the newest revision has failed because of 5xx answers, and the site has not recovered. */
  get stillFails(): boolean {
    return this.newest?.failedPaths !== undefined && this.findLastingErrors(this.revisions) !== undefined;
  }

  /** The running migrations, which a deploy and an automatic rollback wait for. */
  get protectedMigrations(): readonly Service[] {
    const { view, timeline } = this;
    const nowMs = timeline.nowMs();
    return servicesOfStack(view, this.stack).filter((service) => {
      const task = runningMigrationOf(view, service);
      const status = task && timeline.convert(task).status;
      return status !== undefined && nowMs - (status.appliedAtMs ?? status.timestampMs) < MIGRATION_PROTECTED_MS;
    });
  }

  /** Starts a deploy's revision. What the stack runs now is recorded first, unless the history has it. */
  beginDeploy(user: string, watch: Omit<DeployWatch, 'leasedUntilMs'>, origin?: RevisionOrigin): void {
    this.recordPresent();
    this.add(
      { cause: 'deploy', user, watch: { ...watch, leasedUntilMs: this.nowMs + LEASE_MS } },
      normaliseOrigin({ ...origin }),
    );
  }

  /** Starts the revision that restores `target`. The leader's RevisionController applies it. */
  beginRollback(user: string, target: StackRevision, timeoutMs = ROLLBACK_TIMEOUT_MS, given?: RevisionOrigin): void {
    this.revisions = this.revisions.map((revision) =>
      revision.number > target.number ? { ...withoutWatch(revision), rolledBack: true } : revision,
    );
    const left = servicesOfStack(this.view, this.stack).filter((service) => !this.retired.includes(service));
    const found = this.releaseOf(left.map(toReleasedService));
    const watch = { token: '', leasedUntilMs: 0, rollbackOnFailure: false, timeoutMs, ...found };
    const origin = normaliseOrigin({ ...given, commit: target.origin?.commit });
    this.add({ cause: 'rollback', user, restoredNumber: target.number, watch }, origin);
  }

  /** Judges the newest revision by what runs now, and adds one if its services were changed in another way. */
  recordPresent(): void {
    const { services, newest, view, nowMs, timeline } = this;
    // The stack was removed, with the secrets and networks that its revisions need.
    if (this.isRemoved) return void (this.revisions = []);
    const { states } = judgeChanges(view, { changes: services.map(toReleasedService), timeoutMs: 0 }, nowMs, timeline);
    // The next change cuts a monitor period short.
    const isRunning =
      !services.some(isCanary) &&
      this.findLastingErrors(this.revisions) === undefined &&
      states.every(
        ({ verdict, wait, unstable }) =>
          verdict === 'succeeded' || (verdict === 'progressing' && wait?.cause === 'monitoring' && !unstable),
      );
    const recorded = newest && contentOf(newest);
    const isRecorded = recorded !== undefined && areSameServices(recorded.services, services);
    if (isRecorded) {
      // A deploy that turns out to change nothing must not take away a rollback on failure.
      const isOpen =
        newest?.state === 'converging' ? newest.watch?.rollbackOnFailure !== true : newest?.unpromoted !== undefined;
      if (isRunning && isOpen) this.succeed();
      if (!isRunning || newest?.state === 'succeeded' || newest?.state === 'converging') return;
    }
    // Halfway through a prune, the stack is no version to return to: a rollback would remove the retiring services.
    if (this.retiring.length > 0 && !isRecorded) return;
    const recording = recordStack(view, this.stack, '');
    if (recording.content === '') return;
    const late = isRecorded && newest !== undefined && newest.cause !== 'found' && { restoredNumber: newest.number };
    const recordedAtMs = newest === undefined ? 0 : timeline.convert(newest).meta.createdAtMs;
    const undone = services.filter(
      (one) => hasUndoneUpdate(one) && historyOf(timeline.convert(one)).sinceAtMs > recordedAtMs,
    );
    const message = undone.length > 0 ? `after the automatic rollback of ${undone.map(nameOf).join(', ')}` : undefined;
    const origin = normaliseOrigin(isRecorded ? { commit: newest?.origin?.commit } : { message });
    this.add({ cause: 'found', user: '', ...recording, ...late, state: 'superseded' }, origin);
    this.closeOlder();
    if (isRunning) this.succeed();
  }

  renew(leasedUntilMs: number): void {
    this.change(({ watch }) => (watch === undefined ? {} : { watch: { ...watch, leasedUntilMs } }));
  }

  /** Records the services that the newest revision has written. Without `written`, that is all of the stack's. */
  markApplied(file: string, written?: WrittenServices): void {
    const own = new Set(written?.items.map(({ serviceId }) => serviceId));
    const others = this.services
      .filter(({ id }) => !own.has(id))
      .map((one) => ({ ...toReleasedService(one), ...((written || this.hasKeptRun(one)) && { unlisted: true }) }));
    const services = [...(written?.items ?? []), ...others];
    const prunes = written?.prunes ?? this.newest?.cause === 'rollback';
    this.change(({ watch, scalings }) => ({
      ...recordStack(this.view, this.stack, file),
      ...(scalings && { scalings: { items: scalings.items.filter((one) => isInForce(this.view, one)) } }),
      state: 'converging',
      ...(watch && { watch: { ...watch, ...this.releaseOf(services, prunes) } }),
    }));
    this.closeOlder();
  }

  /** Whether the rollback has left the service's run alone, so that its outcome is not the rollback's. */
  private hasKeptRun(service: Service): boolean {
    const target = this.revisions.find(({ number }) => number === this.newest?.restoredNumber);
    if (target === undefined || !isOneShot(service) || hasCompleted(this.view, service)) return false;
    return isJob(service.spec.mode) || target.completedServices.includes(nameOf(service));
  }

  /** Any change to the stack may be the fix for errors that have paused a backend's update. */
  resumeBackends(): void {
    const { view, services, nowMs } = this;
    this.updated = services
      .map((one) => withResumedBackend(view, one, nowMs))
      .filter((one, at) => one !== services[at]);
  }

  recordWarnings(digests: readonly string[]): void {
    const items = digests.filter((digest) => WARNING_DIGEST.test(digest)).slice(0, WARNINGS_MAX);
    if (items.length > 0) this.change(() => ({ warnings: { items } }));
  }

  /** The verdict on the newest revision, which has been applied. */
  judge(timeoutMs: number): ReleaseVerdict {
    const { view, newest, services, nowMs, timeline } = this;
    const appliedAtMs = newest?.meta.createdAtMs ?? nowMs;
    // A revision with too many services does not store what it wrote, except that a rollback has since replaced it.
    const asWritten = (service: Service): ReleasedService => {
      const { rolledBackTo, sinceAtMs } = historyOf(service);
      const isUndone = newest?.cause === 'deploy' && rolledBackTo !== undefined && sinceAtMs > appliedAtMs;
      return { ...toReleasedService(service), specVersion: service.specVersion - Number(isUndone) };
    };
    const release = newest?.watch?.release ?? {
      services: services.map(asWritten),
      appliedAtMs,
      awaitsClient: false,
      prunes: false,
    };
    const fixed = this.retiring.find((one) => historyOf(one).sinceAtMs > release.appliedAtMs && !hasUndoneUpdate(one));
    if (fixed !== undefined) return { verdict: 'superseded', error: `Service ${nameOf(fixed)} was changed meanwhile.` };
    const verdict = judgeRelease(view, release, services, { nowMs, timeoutMs, timeline });
    if (verdict.verdict !== 'succeeded' || newest?.cause !== 'deploy') return verdict;
    const optsOut = services.some((one) => historyOf(one).sinceAtMs >= appliedAtMs && !isJudged(one));
    // The errors may come from old replicas or pruned services, which go only after a success.
    const isPartial = services.some(isCanary) || (release.prunes && this.retiring.length > 0);
    return optsOut || isPartial ? verdict : (this.findLastingErrors(this.revisions.slice(1)) ?? verdict);
  }

  conclude({ verdict, error, suspectTaskId, failedPaths, staysDeployed }: ReleaseVerdict): void {
    if (verdict === 'succeeded') this.succeed();
    else if (verdict === 'superseded') this.supersede(error);
    else if (verdict === 'failed') {
      if (suspectTaskId !== undefined && this.newest?.watch?.release) this.change(() => ({ suspectTaskId }));
      if (failedPaths !== undefined) this.change(() => ({ failedPaths }));
      if (staysDeployed === true) this.end({ state: 'failed', error: shortened(error) });
      else this.fail(error);
    }
  }

  /** Ends a deploy whose client went silent while it was writing. What changed after that was somebody else's doing. */
  abandon(): void {
    const error = 'The client went away while it changed the stack.';
    const silentFromMs = (this.newest?.watch?.leasedUntilMs ?? 0) - LEASE_MS + SILENCE_MS;
    if (this.isRemoved || this.services.some((one) => historyOf(one).sinceAtMs > silentFromMs)) this.supersede(error);
    else this.fail(error);
  }

  supersede(error: string): void {
    if (this.newest?.state === 'applying') this.markApplied('');
    this.end({ state: 'superseded', error: shortened(error) });
  }

  dropNewest(): void {
    this.revisions = this.revisions.slice(1);
  }

  /** A release that has succeeded no longer needs the services that it pruned, unless old replicas await a canary. */
  succeed(): void {
    const { newest, services } = this;
    const release = newest?.watch?.release ?? newest?.unpromoted;
    const canaries = services.filter(isCanary).map(toReleasedService);
    const unpromoted = release && canaries.length > 0 ? { ...release, services: canaries } : undefined;
    if (newest?.cause !== 'found' && !unpromoted) {
      // A pre_start step that its service has dropped needs no --prune.
      this.retired = this.retiring.filter((one) => release?.prunes !== false || isPreStartStep(one));
    }
    const completedServices = services.filter((service) => hasCompleted(this.view, service)).map(nameOf);
    this.end({ state: 'succeeded', completedServices, ...(unpromoted && { unpromoted }) });
  }

  /** Settles the newest revision once its canaries have been rolled out, rolled back or replaced. */
  followCanaries(): void {
    const canaries = this.newest?.unpromoted?.services ?? [];
    const serviceOf = ({ serviceId }: ReleasedService): Service | undefined => this.view.get('service', serviceId);
    const replaced = canaries.find((canary) => serviceOf(canary)?.specVersion !== canary.specVersion);
    const undone = replaced && serviceOf(replaced);
    if (undone && hasUndoneUpdate(undone)) this.fail(`Service ${nameOf(undone)}: ${undone.updateStatus?.message}.`);
    else if (replaced !== undefined) this.supersede(`The canary of ${replaced.name} was not rolled out.`);
    else if (canaries.every((canary) => (serviceOf(canary)?.updateStatus?.state ?? 'completed') === 'completed'))
      this.succeed();
  }

  /** Starts the rollback in the same change, if the deploy asked for one, so that no other deploy comes between. */
  fail(error: string, file = ''): void {
    const { newest } = this;
    if (newest?.state === 'applying') {
      const before = this.revisions[1] && contentOf(this.revisions[1]);
      if (newest.cause === 'deploy' && areSameServices(before?.services ?? [], this.services)) return this.dropNewest();
      this.markApplied(file);
      if (newest.cause === 'deploy') this.change(() => ({ incomplete: true }));
    }
    const target = newest?.watch?.rollbackOnFailure === true ? this.lastGood() : undefined;
    this.end({ state: 'failed', error: shortened(error) });
    if (target === undefined) return;
    this.beginRollback('', target, Math.max(ROLLBACK_TIMEOUT_MS, newest?.watch?.timeoutMs ?? 0));
    // It restores their dependents first, and that must not end what protects a migration.
    const migrations = this.services.filter(
      (one) => isMigration(one, this.view.list('service')) && !hasCompleted(this.view, one),
    );
    this.updated = migrations.map((one) => ({ ...one, migrationSpecVersion: one.specVersion }));
  }

  /**
   * Adds to a failed deploy's error the runs that its automatic rollback is about to stop or hide. One may fail long
   * after the deploy, while the rollback waits for it. False if there is nothing to add.
   */
  noteUnfinishedRuns(target: StackRevision, awaited = this.protectedMigrations): boolean {
    const [rollback, failed, ...older] = this.revisions;
    if (rollback?.user !== '' || failed?.state !== 'failed') return false;
    const steps = computeRestoreSteps(this.view, target, failed);
    const notes = describeUnfinishedRuns(this.view, steps, awaited.map(nameOf));
    const error = shortened([failed.error, ...notes.filter((note) => !failed.error.includes(note))].join(' '));
    if (error !== failed.error) this.revisions = [rollback, { ...failed, error }, ...older];
    return error !== failed.error;
  }

  /** Ends an automatic rollback that waits for a migration, because a user's rollback to `target` stops that. */
  handOver(target: StackRevision): void {
    this.noteUnfinishedRuns(target, []);
    this.supersede('Another rollback has taken over.');
  }

  /** The newest revision that a rollback may return to by itself. */
  lastGood(beforeNumber = Infinity): StackRevision | undefined {
    return this.revisions.find(
      ({ number, state, rolledBack, content, unpromoted }) =>
        number < beforeNumber && state === 'succeeded' && !rolledBack && !unpromoted && content !== '',
    );
  }

  /**
   * Where a rollback goes by default: one step back. Changes since the newest revision are such a step, unless they
   * were rollbacks of single services. A rollback stands where the revision that it restored stood.
   */
  previous(): StackRevision | undefined {
    const { newest, services, revisions } = this;
    const recorded = (newest && contentOf(newest)?.services) ?? [];
    const hasChanged = !areSameServices(recorded, services);
    const undone = new Set(services.flatMap(({ history, spec }) => (history?.rolledBackTo ? [nameOf({ spec })] : [])));
    const isKept = (service: RecordedService): boolean => !undone.has(nameOf(service));
    if (!areSameServices(recorded.filter(isKept), services.filter(isKept))) return this.lastGood();
    let position = newest?.number;
    for (const { number, restoredNumber } of revisions) if (number === position) position = restoredNumber ?? number;
    return this.lastGood(position) ?? (hasChanged || newest?.state === 'failed' ? this.lastGood() : undefined);
  }

  /** Undefined if nothing has changed. A concurrent change of the stack's revisions makes it conflict. */
  toChange(): Change | undefined {
    const actions: StoreAction[] = this.retired.map(({ id }) => ({ action: 'remove', kind: 'service', id }));
    for (const object of this.updated) actions.push({ action: 'update', kind: 'service', object });
    for (const { id } of this.stored) {
      if (!this.revisions.some((one) => one.id === id)) actions.push({ action: 'remove', kind: 'revision', id });
    }
    for (const object of this.revisions.toReversed()) {
      const before = this.stored.find(({ id }) => id === object.id);
      if (object !== before) actions.push({ action: before ? 'update' : 'create', kind: 'revision', object });
    }
    const preconditions = [
      ...this.stored.map((one) => versionOf('revision', one)),
      ...[...this.retired, ...this.updated].map((one) => versionOf('service', one)),
    ];
    return actions.length === 0 ? undefined : { preconditions, actions };
  }

  /** Undefined unless a site has been failing since one of these deploys, and nothing has succeeded since that. */
  private findLastingErrors(revisions: readonly StackRevision[]): ReleaseVerdict | undefined {
    const { view, answers } = this;
    const goodNumber = revisions.find(({ state }) => state === 'succeeded')?.number ?? 0;
    const first = revisions.findLast(({ number, cause }) => number > goodNumber && cause === 'deploy');
    return first && answers && judgeFix(view, this.services, answers, first);
  }

  private releaseOf(services: readonly ReleasedService[], prunes = false): { readonly release?: Release } {
    if (services.length > RELEASED_SERVICES_MAX) return {};
    return { release: { services, appliedAtMs: this.nowMs, awaitsClient: false, prunes } };
  }

  private add(
    fields: Pick<StackRevision, 'cause' | 'user'> & Partial<StackRevision>,
    origin: RevisionOrigin | undefined,
  ): void {
    const { stack, newest } = this;
    const number = (newest?.number ?? 0) + 1;
    const items = newest ? scalingsSince(newest, this.services).slice(0, RELEASED_SERVICES_MAX) : [];
    const revision: StackRevision = {
      ...{ id: `${stack}/${number}`, meta: EMPTY_META, stack, number, state: 'applying', error: '' },
      ...{ rolledBack: false, completedServices: [], ...NOTHING_RECORDED },
      ...(items.length > 0 && { scalings: { items } }),
      ...(origin && { origin }),
      ...fields,
    };
    this.revisions = [revision, ...this.revisions];
  }

  /** Nobody follows the revisions before the newest any more, and the oldest are dropped. */
  private closeOlder(): void {
    const lastGood = this.lastGood();
    this.revisions = this.revisions
      .filter((one, index) => index < REVISIONS_MAX || one === lastGood)
      .map((one, index) => (index === 0 ? one : withoutWatch(one)));
  }

  private change(fieldsOf: (newest: StackRevision) => Partial<StackRevision>): void {
    this.revisions = this.revisions.map((one, index) => (index === 0 ? { ...one, ...fieldsOf(one) } : one));
  }

  private end(fields: Partial<StackRevision>): void {
    this.revisions = this.revisions.map((one, index) => (index === 0 ? { ...withoutWatch(one), ...fields } : one));
  }
}

/** The rollback of a failed update is nobody's change. */
function hasUndoneUpdate({ history, updateStatus }: Service): boolean {
  return history?.rolledBackTo !== undefined && updateStatus?.failureReason !== undefined;
}

function isCanary({ updateStatus }: Service): boolean {
  return updateStatus?.state === 'canary';
}

function shortened(error: string): string {
  return error.slice(0, ERROR_LENGTH_MAX).toWellFormed();
}

function nameOf({ spec }: RecordedService): string {
  return spec.annotations.name;
}

function withoutWatch(revision: StackRevision): StackRevision {
  const { watch, unpromoted, ...rest } = revision;
  return watch === undefined && unpromoted === undefined ? revision : { ...rest, state: 'superseded' };
}
