import { visibleFindings } from '@skep/access';
import { mustExist } from '@skep/base';
import type { Notification, Receiver } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import type { Clock, Logger, Random, Runnable } from '@skep/ports';
import type { Change } from '@skep/store';
import { problemsOf } from '../problems/problems.ts';
import { isAboutReceiver } from '../problems/receiver-problems.ts';
import { ALL_KEYS, DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { PROPOSAL_DEADLINE_MS, proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { type ReplicatedStore, ReplicationError } from '../../state/replicated-store.ts';
import { computeReport, computeSightings, type Facts, NO_SIGHTINGS, type Sightings } from './compute-report.ts';
import { toWebRequest, type WebRequest } from './formats.ts';
import { type Outcome, retryPauseMs, toNotification, withOutcome, withReport } from './outbox.ts';

const PASS_PERIOD_MS = 2_000;
const PAUSE_AFTER_ERROR_MS = 10_000;

export interface NotifierDependencies {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly send: (request: WebRequest, signal: AbortSignal) => Promise<Outcome>;
}

/** Runs on the leader. One loop queues messages in the store, and each receiver has a job that delivers its own. */
export class Notifier implements Runnable {
  readonly name = 'notifier';
  private readonly dependencies: NotifierDependencies;
  private readonly added = new DirtyKeys();
  private readonly sightings = new Map<string, Sightings>();
  private readonly jobs = new Map<string, { readonly cancel: AbortController; readonly done: Promise<void> }>();

  constructor(dependencies: NotifierDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.dependencies;
    const unsubscribe = store.subscribe(({ events }) => {
      for (const { kind, action, object } of events) {
        if (kind !== 'receiver' || action === 'updated') continue;
        this.jobs.get(object.id)?.cancel.abort();
        this.sightings.delete(object.id);
        this.added.mark(ALL_KEYS);
      }
    });
    try {
      while (!signal.aborted) {
        this.added.take();
        await this.reconcile(signal).catch((error: unknown) => this.pauseAfter(error, signal));
        const isIdle = store.view.count('receiver') === 0;
        await this.added.wait(isIdle ? undefined : { clock, durationMs: PASS_PERIOD_MS }, signal);
      }
    } finally {
      unsubscribe();
      for (const { cancel } of this.jobs.values()) cancel.abort();
      await Promise.all([...this.jobs.values()].map(({ done }) => done));
    }
  }

  private async reconcile(signal: AbortSignal): Promise<void> {
    const { store, random } = this.dependencies;
    let known: Facts | undefined;
    for (const { id, format } of store.view.list('receiver')) {
      if (format !== 'heartbeat') {
        known ??= this.readFacts();
        // News of its own failure could only arrive when it is no longer true.
        const facts = { ...known, problems: known.problems.filter((problem) => !isAboutReceiver(problem, id)) };
        await this.update(id, signal, (receiver) => {
          const sightings = computeSightings(this.sightings.get(id) ?? NO_SIGHTINGS, receiver, facts);
          this.sightings.set(id, sightings);
          return withReport(receiver, computeReport(receiver, sightings, facts), random.objectId(), facts.nowMs);
        });
      }
      this.maybeStartJob(id);
    }
  }

  private readFacts(): Facts {
    const { store, clock } = this.dependencies;
    const nowMs = clock.wallTimeMs();
    // A node without an address has never had a worker, and stays unknown.
    const unknown = store.view.list('node').filter(({ status }) => status.state === 'unknown' && status.address !== '');
    const problems = visibleFindings(store.view, problemsOf(store, nowMs));
    return { problems, unknownNodeIds: new Set(unknown.map(({ id }) => id)), nowMs };
  }

  private maybeStartJob(name: string): void {
    const receiver = this.dependencies.store.view.get('receiver', name);
    if (receiver === undefined || this.jobs.has(name)) return;
    if (receiver.format !== 'heartbeat' && receiver.outbox.length === 0) return;
    const cancel = new AbortController();
    const { signal } = cancel;
    const done = (receiver.format === 'heartbeat' ? this.beat(receiver, signal) : this.deliverFirst(receiver, signal))
      .catch((error: unknown) => this.pauseAfter(error, signal))
      .then(() => {
        cancel.abort();
        this.jobs.delete(name);
      });
    this.jobs.set(name, { cancel, done });
  }

  private async beat(receiver: Receiver, signal: AbortSignal): Promise<void> {
    const { clock } = this.dependencies;
    const empty = toNotification({ began: [], resolved: [] }, '', 0);
    for (;;) {
      await Promise.all([this.deliver(receiver, empty, signal), clock.sleep(receiver.periodMs, signal)]);
      signal.throwIfAborted();
    }
  }

  private async deliverFirst(receiver: Receiver, signal: AbortSignal): Promise<void> {
    const first = mustExist(receiver.outbox[0], 'a waiting message');
    if (first.failureCount > 0) await this.dependencies.clock.sleep(retryPauseMs(first), signal);
    await this.deliver(receiver, first, signal);
  }

  private async deliver({ id, url, format }: Receiver, message: Notification, signal: AbortSignal): Promise<void> {
    const { store, clock, logger, send } = this.dependencies;
    // A leader without a quorum must send no heartbeat, and its successor may be sending the same message.
    await store.readBarrier({ deadlineMs: PROPOSAL_DEADLINE_MS });
    signal.throwIfAborted();
    const request = toWebRequest({ url, format }, message, mustExist(store.view.cluster(), 'the cluster'));
    const outcome = await send(request, signal);
    signal.throwIfAborted();
    if (outcome.error !== '') logger.warn('notification-failed', { receiver: id, reason: outcome.error });
    await this.update(id, signal, (receiver) => withOutcome(receiver, message.id, outcome, clock.wallTimeMs()));
  }

  private update(id: string, signal: AbortSignal, change: (receiver: Receiver) => Receiver): Promise<void> {
    return proposeUntilApplied(this.dependencies, signal, () => {
      const before = this.dependencies.store.view.get('receiver', id);
      const after = before && change(before);
      return after === undefined || deepEqual(after, before) ? undefined : toReceiverChange('update', after);
    });
  }

  /** No fault in notifications is a reason to give up the leadership. */
  private async pauseAfter(error: unknown, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { logger, clock } = this.dependencies;
    logger[error instanceof ReplicationError ? 'debug' : 'error']('notifier-paused', { error });
    await clock.sleep(PAUSE_AFTER_ERROR_MS, signal);
  }
}

export function toReceiverChange(action: 'create' | 'update', object: Receiver): Change {
  return {
    preconditions: [{ kind: 'receiver', id: object.id, versionIndex: object.meta.versionIndex }],
    actions: [{ action, kind: 'receiver', object }],
  };
}
