import type { AutoscaleOutcome } from '@skep/contracts';
import { deepEqual, resolveAutoscale } from '@skep/objects';
import { type AutoscaleMemory, computeAutoscaling, type QueryAnswer } from '@skep/orchestration';
import type { ChangeEvent } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import type { UsageBoard } from './usage-board.ts';

/** Services that are evaluated at once, which limits the queries to a slow Prometheus. */
const PARALLEL_MAX = 16;
/** After this a query fails, and the service is evaluated again in its period. */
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

export interface AutoscalerDependencies extends LoopDependencies {
  readonly usages: UsageBoard;
  readonly query: AskQuery;
  readonly observer: AutoscaleObserver;
}

/**
 * Evaluates each autoscaled service once in its period and sets its number of replicas. What it remembers between two
 * evaluations is lost with the leader; see AutoscaleMemory for why that does no harm.
 */
export class Autoscaler extends KeyedJobs<AutoscalerDependencies> {
  readonly name = 'autoscaler';
  private readonly memories = new Map<string, AutoscaleMemory>();

  constructor(dependencies: AutoscalerDependencies) {
    super(dependencies, { parallelMax: PARALLEL_MAX });
  }

  protected override initialKeys(): Iterable<string> {
    return this.dependencies.store.view.list('service').flatMap(({ id, spec }) => (spec.autoscale ? [id] : []));
  }

  /** New settings count at once; a number of replicas waits for the next evaluation. */
  protected override follow(event: ChangeEvent): void {
    if (event.kind !== 'service') return;
    const before = event.action === 'updated' ? event.previous.spec.autoscale : undefined;
    if (!deepEqual(event.object.spec.autoscale, before)) this.mark(event.object.id);
  }

  protected async runJob(serviceId: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, usages, observer, clock, logger } = this.dependencies;
    const query = await this.ask(serviceId, signal);
    signal.throwIfAborted();
    const service = store.view.get('service', serviceId);
    const periodMs = resolveAutoscale(service?.spec.autoscale)?.periodMs;
    if (service === undefined || periodMs === undefined) {
      this.memories.delete(serviceId);
      usages.forget(serviceId);
      return undefined;
    }
    const samples = usages.samplesOf(serviceId);
    const { changes, decision, memory } = computeAutoscaling(
      service,
      store.view.tasksOfService(serviceId),
      { usageOf: (taskId) => samples.get(taskId), ...(query === undefined ? {} : { query }) },
      { nowMs: clock.wallTimeMs(), memory: this.memories.get(serviceId) },
    );
    const isApplied = changes.length === 0 || (await proposeChanges(store, changes, logger));
    if (!isApplied) return CONFLICT_RETRY_MS;
    if (memory !== undefined) this.memories.set(serviceId, memory);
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
