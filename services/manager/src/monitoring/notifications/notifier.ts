import { visibleFindings } from '@skep/access';
import { mustExist } from '@skep/base';
import type { Notification, Receiver } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import type { Random } from '@skep/ports';
import { type ChangeEvent, updateOf } from '@skep/store';
import { problemsOf } from '../problems/problems.ts';
import { isAboutReceiver } from '../problems/receiver-problems.ts';
import { CLUSTER_KEY, KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { PROPOSAL_DEADLINE_MS, proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { computeReport, computeSightings, type Facts, NO_SIGHTINGS, type Sightings } from './compute-report.ts';
import { toWebRequest, type WebRequest } from './formats.ts';
import { computeNews } from './news.ts';
import { type Outcome, retryPauseMs, toNotification, withNews, withOutcome, withReport } from './outbox.ts';

const PASS_PERIOD_MS = 2_000;

export interface NotifierDependencies extends LoopDependencies {
  readonly random: Random;
  readonly send: (request: WebRequest, signal: AbortSignal) => Promise<Outcome>;
}

/** Runs on the leader. The cluster's job queues messages in the store, and each receiver's job delivers its own. */
export class Notifier extends KeyedJobs<NotifierDependencies> {
  readonly name = 'notifier';
  private readonly sightings = new Map<string, Sightings>();

  protected override follow({ kind, action, object }: ChangeEvent): void {
    if (kind !== 'receiver' || action === 'updated') return;
    this.sightings.delete(object.id);
    this.restart(object.id);
    this.mark(CLUSTER_KEY);
  }

  protected async runJob(key: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, clock } = this.dependencies;
    if (key === CLUSTER_KEY) {
      await this.queueReports(signal);
      return store.view.count('receiver') === 0 ? undefined : PASS_PERIOD_MS;
    }
    const receiver = store.view.get('receiver', key);
    if (receiver?.format === 'heartbeat') {
      const empty = toNotification({ began: [], resolved: [] }, '', 0);
      await Promise.all([this.deliver(receiver, empty, signal), clock.sleep(receiver.periodMs, signal)]);
      return 0;
    }
    const first = receiver?.outbox[0];
    if (receiver === undefined || first === undefined) return undefined;
    if (first.failureCount > 0) await clock.sleep(retryPauseMs(first), signal);
    await this.deliver(receiver, first, signal);
    return undefined;
  }

  private async queueReports(signal: AbortSignal): Promise<void> {
    const { store, random } = this.dependencies;
    let known: Facts | undefined;
    const news = store.view.count('receiver') === 0 ? [] : computeNews(store.view);
    for (const { id, format } of store.view.list('receiver')) {
      if (format !== 'heartbeat') {
        known ??= this.readFacts();
        // Leave out a receiver's own failure: that message could only arrive when it is no longer true.
        const facts = { ...known, problems: known.problems.filter((problem) => !isAboutReceiver(problem, id)) };
        await this.update(id, signal, (receiver) => {
          const sightings = computeSightings(this.sightings.get(id) ?? NO_SIGHTINGS, receiver, facts);
          this.sightings.set(id, sightings);
          const told = withReport(receiver, computeReport(receiver, sightings, facts), random.objectId(), facts.nowMs);
          return withNews(told, news, random.objectId(), facts.nowMs);
        });
      }
      if (!this.isBusy(id)) this.mark(id);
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
      return after === undefined || deepEqual(after, before) ? undefined : updateOf('receiver', after);
    });
  }
}
