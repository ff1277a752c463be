// The life of a revision: applying, converging, and then succeeded, failed or superseded.
import type {
  Release,
  ReleasedService,
  RevisionOrigin,
  RevisionVariables,
  Service,
  StackRevision,
  WrittenServices,
} from '@skep/contracts';
import { deepEqual, EMPTY_META, isJob, isPreStartStep, stackOfSpec } from '@skep/objects';
import { hasCompleted, isOneShot, type Timeline, toReleasedService, wallTimeline } from '@skep/orchestration';
import { type Change, type StoreAction, type StoreView, versionOf } from '@skep/store';
import { revisionsOf } from '../../state/stack-revisions.ts';
import {
  byName,
  contentOf,
  NOTHING_RECORDED,
  nameOf,
  recordStack,
  servicesOfStack,
  stayingServices,
} from '../../state/revision-content.ts';
import { isInForce, scalingsSince } from './scalings.ts';

/** The newest revision that succeeded is kept beside these. */
export const REVISIONS_MAX = 10;
/** The most services that a revision lists as released or scaled. More would not fit beside its content. */
const RELEASED_SERVICES_MAX = 2_000;
const ERROR_LENGTH_MAX = 2_000;
/** The most warnings that a revision records as shown. Every deploy shows further ones again. */
const WARNINGS_MAX = 500;
/** Limits the total length of the recorded variable names. A client judges the rest by the revision's file. */
const VARIABLES_LENGTH_MAX = 16 * 1024;
const WARNING_DIGEST = /^[\da-f]{16}$/;

/** Whether a deploy or rollback is writing the services of this one's stack. */
export function isBeingReleased(view: StoreView, { spec }: Service): boolean {
  const stack = stackOfSpec(spec);
  return stack !== undefined && revisionsOf(view, stack)[0]?.state === 'applying';
}

/** A draft of one stack's revisions. Its methods change the draft, and `toChange` gives the result for the store. */
export class RevisionHistory {
  /** Newest first. */
  revisions: readonly StackRevision[];
  /** The services to remove and to write in the same change. */
  retired: readonly Service[] = [];
  updated: readonly Service[] = [];
  readonly view: StoreView;
  readonly stack: string;
  readonly nowMs: number;
  readonly timeline: Timeline;
  private readonly stored: readonly StackRevision[];

  constructor(view: StoreView, stack: string, nowMs: number, timeline = wallTimeline(() => nowMs)) {
    this.timeline = timeline;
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

  recordWarnings(digests: readonly string[]): void {
    const items = digests.filter((digest) => WARNING_DIGEST.test(digest)).slice(0, WARNINGS_MAX);
    if (items.length > 0) this.change(() => ({ warnings: { items } }));
  }

  recordVariables(given: RevisionVariables | undefined): void {
    if (given === undefined) return;
    let length = 0;
    const fits = (name: string): boolean => (length += name.length + 1) <= VARIABLES_LENGTH_MAX;
    const variables = { withValue: given.withValue.filter(fits), withoutValue: given.withoutValue.filter(fits) };
    const known = this.newest?.variables ?? { withValue: [], withoutValue: [] };
    if (!deepEqual(variables, known)) this.change(() => ({ variables }));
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
      // An automatic rollback prunes only what the failed deploy had. A dropped pre_start step needs no --prune.
      const [, failed] = newest?.cause === 'rollback' && newest.user === '' ? this.revisions : [];
      const own = failed?.content ? byName(contentOf(failed)?.services) : undefined;
      const isPruned = (one: Service): boolean => release?.prunes !== false && own?.has(nameOf(one)) !== false;
      this.retired = this.retiring.filter((one) => isPruned(one) || isPreStartStep(one));
    }
    const completedServices = services.filter((service) => hasCompleted(this.view, service)).map(nameOf);
    this.end({ state: 'succeeded', completedServices, ...(unpromoted && { unpromoted }) });
  }

  /** The newest revision that a rollback may return to by itself. */
  lastGood(beforeNumber = Infinity): StackRevision | undefined {
    return this.revisions.find(
      ({ number, state, rolledBack, content, unpromoted }) =>
        number < beforeNumber && state === 'succeeded' && !rolledBack && !unpromoted && content !== '',
    );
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

  releaseOf(services: readonly ReleasedService[], prunes = false): { readonly release?: Release } {
    if (services.length > RELEASED_SERVICES_MAX) return {};
    return { release: { services, appliedAtMs: this.nowMs, prunes } };
  }

  add(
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

  /** Removes the watch from all revisions but the newest, since no client follows them, and drops the oldest. */
  closeOlder(): void {
    const lastGood = this.lastGood();
    this.revisions = this.revisions
      .filter((one, index) => index < REVISIONS_MAX || one === lastGood)
      .map((one, index) => (index === 0 ? one : withoutWatch(one)));
  }

  change(fieldsOf: (newest: StackRevision) => Partial<StackRevision>): void {
    this.revisions = this.revisions.map((one, index) => (index === 0 ? { ...one, ...fieldsOf(one) } : one));
  }

  end(fields: Partial<StackRevision>): void {
    this.revisions = this.revisions.map((one, index) => (index === 0 ? { ...withoutWatch(one), ...fields } : one));
  }
}

/** Whether the service was rolled back because its update failed. That does not count as a user's change. */
export function hasUndoneUpdate({ history, updateStatus }: Service): boolean {
  return history?.rolledBackTo !== undefined && updateStatus?.failureReason !== undefined;
}

export function isCanary({ updateStatus }: Service): boolean {
  return updateStatus?.state === 'canary';
}

export function shortened(error: string): string {
  return error.slice(0, ERROR_LENGTH_MAX).toWellFormed();
}

export function withoutWatch(revision: StackRevision): StackRevision {
  const { watch, unpromoted, ...rest } = revision;
  return watch === undefined && unpromoted === undefined ? revision : { ...rest, state: 'superseded' };
}
