import type { AutoscaleOutcome, Service } from '@skep/contracts';
import { deepEqual, resolveAutoscale } from '@skep/objects';
import { type AutoscaleMemory, computeAutoscaling, type QueryAnswer } from '@skep/orchestration';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { UsageBoard } from './usage-board.ts';

/** Services looked at at once: a Prometheus that is slow must not be asked more by that. */
const LOOKS_AT_A_TIME = 16;
/** A query is given up after this; the service is looked at again in its period. */
const QUERY_DEADLINE_MS = 5_000;
/** Somebody else changed the service meanwhile. */
const CONFLICT_RETRY_MS = 1_000;

/** Asks for the number that a query stands for. Never rejects. */
type AskQuery = (
  baseUrl: string,
  query: string,
  options: { readonly deadlineMs: number; readonly signal: AbortSignal },
) => Promise<QueryAnswer>;

/** What the autoscaler tells of itself, for metrics. */
export interface AutoscaleObserver {
  observeAutoscaling(outcome: AutoscaleOutcome): void;
  observeAutoscaleQuery(outcome: 'ok' | 'failed'): void;
}

export interface AutoscalerDependencies {
  readonly store: ReplicatedStore;
  readonly usages: UsageBoard;
  readonly query: AskQuery;
  readonly observer: AutoscaleObserver;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Looks at each autoscaled service once in its period and sets its number of replicas. One service is never looked at
 * twice at once, and is read again after its query was answered. What it remembers between two evaluations is lost with
 * the leader; see AutoscaleMemory for why that does no harm.
 */
export class Autoscaler implements Runnable {
  readonly name = 'autoscaler';
  private readonly dependencies: AutoscalerDependencies;
  /** Of monotonic time: a clock that is set must not put a look off. */
  private readonly dueAtMs = new Map<string, number>();
  private readonly memories = new Map<string, AutoscaleMemory>();
  private readonly looks = new Map<string, Promise<void>>();
  private readonly wake = new DirtyKeys();
  private failure: Error | undefined;

  constructor(dependencies: AutoscalerDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.dependencies;
    const unsubscribe = store.subscribe((commit) => commit.events.forEach((event) => this.note(event)));
    try {
      for (const service of store.view.list('service')) this.follow(service);
      while (!signal.aborted && this.failure === undefined) {
        this.beginDue(signal);
        const durationMs = this.msUntilDue();
        await this.wake.wait(durationMs === undefined ? undefined : { clock, durationMs }, signal);
        this.wake.take();
      }
    } finally {
      unsubscribe();
      await Promise.all(this.looks.values());
    }
    if (this.failure !== undefined) throw this.failure;
  }

  /** New settings count at once; a number of replicas waits for the next look. */
  private note(event: ChangeEvent): void {
    if (event.kind !== 'service') return;
    if (event.action === 'removed') this.forget(event.object.id);
    else if (event.action === 'created') this.follow(event.object);
    else if (!deepEqual(event.object.spec.autoscale, event.previous.spec.autoscale)) this.follow(event.object);
  }

  private follow({ id, spec }: Service): void {
    if (spec.autoscale === undefined) return this.forget(id);
    this.dueAtMs.set(id, this.dependencies.clock.monotonicMs());
    this.wake.mark(id);
  }

  private forget(serviceId: string): void {
    this.dueAtMs.delete(serviceId);
    this.memories.delete(serviceId);
    this.dependencies.usages.forget(serviceId);
  }

  private beginDue(signal: AbortSignal): void {
    const nowMs = this.dependencies.clock.monotonicMs();
    for (const [serviceId, dueAtMs] of this.dueAtMs) {
      if (dueAtMs > nowMs || this.looks.has(serviceId)) continue;
      if (this.looks.size >= LOOKS_AT_A_TIME) return;
      this.looks.set(serviceId, this.look(serviceId, signal));
    }
  }

  /** Undefined while nothing is followed, or all that is due is being looked at: the end of a look wakes too. */
  private msUntilDue(): number | undefined {
    const waiting = [...this.dueAtMs].filter(([serviceId]) => !this.looks.has(serviceId)).map(([, atMs]) => atMs);
    if (waiting.length === 0 || this.looks.size >= LOOKS_AT_A_TIME) return undefined;
    return Math.max(0, Math.min(...waiting) - this.dependencies.clock.monotonicMs());
  }

  /** Never rejects: a failure ends the run. */
  private async look(serviceId: string, signal: AbortSignal): Promise<void> {
    try {
      const waitMs = await this.decide(serviceId, signal);
      if (this.dueAtMs.has(serviceId)) this.dueAtMs.set(serviceId, this.dependencies.clock.monotonicMs() + waitMs);
    } catch (error) {
      this.failure ??= error instanceof Error ? error : new Error(String(error));
    } finally {
      this.looks.delete(serviceId);
      this.wake.mark(serviceId);
    }
  }

  /** Returns the time until the next look. */
  private async decide(serviceId: string, signal: AbortSignal): Promise<number> {
    const { store, usages, observer, clock, logger } = this.dependencies;
    const query = await this.ask(serviceId, signal);
    const service = store.view.get('service', serviceId);
    const periodMs = resolveAutoscale(service?.spec.autoscale)?.periodMs;
    if (service === undefined || periodMs === undefined || signal.aborted) return CONFLICT_RETRY_MS;
    const samples = usages.samplesOf(serviceId);
    const { changes, decision, memory } = computeAutoscaling(
      service,
      store.view.tasksOfService(serviceId),
      { usageOf: (taskId) => samples.get(taskId), ...(query === undefined ? {} : { query }) },
      { nowMs: clock.wallTimeMs(), memory: this.memories.get(serviceId) },
    );
    const isApplied = changes.length === 0 || (await proposeChanges(store, changes, logger));
    if (!isApplied) return CONFLICT_RETRY_MS;
    if (memory !== undefined && this.dueAtMs.has(serviceId)) this.memories.set(serviceId, memory);
    if (decision !== undefined) {
      observer.observeAutoscaling(decision.outcome);
      const { outcome, replicas, reason } = decision;
      const hasScaled = outcome === 'scaled-up' || outcome === 'scaled-down';
      if (hasScaled) logger.info('service-autoscaled', { serviceId, outcome, replicas, reason });
    }
    return periodMs;
  }

  private async ask(serviceId: string, signal: AbortSignal): Promise<QueryAnswer | undefined> {
    const { store, query, observer } = this.dependencies;
    const wanted = store.view.get('service', serviceId)?.spec.autoscale?.query?.query;
    if (wanted === undefined) return undefined;
    const url = store.view.cluster()?.spec.prometheusUrl ?? '';
    const answer: QueryAnswer =
      url === ''
        ? { kind: 'failed', reason: 'the cluster has no prometheus-url' }
        : await query(url, wanted, { deadlineMs: QUERY_DEADLINE_MS, signal });
    observer.observeAutoscaleQuery(answer.kind === 'value' ? 'ok' : 'failed');
    return answer;
  }
}
