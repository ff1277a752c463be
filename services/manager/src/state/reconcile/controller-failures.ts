import { backOffMs } from '@skep/base';
import type { FailingController } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { updateOf } from '@skep/store';
import { ReplicationError } from '../replicated-store.ts';
import { CLUSTER_KEY, type FailureReports, KeyedJobs, type LoopDependencies } from './keyed-jobs.ts';
import { proposeUntilApplied } from './propose-changes.ts';

const RETRY_FIRST_MS = 1_000;
const RETRY_MS_MAX = 30_000;
/** A key keeps failing once its failures in a row span this long, or if it must wait as long for a retry. */
const LASTING_MS = 15_000;
/** A new leader keeps its predecessor's record for this long, in which it may meet the same failures. */
const HANDOVER_MS = 2 * RETRY_MS_MAX + LASTING_MS;

export interface ControllerObserver {
  observeControllerError(controller: string): void;
}

type Dependencies = Omit<LoopDependencies, 'failures'> & { readonly observer: ControllerObserver };

interface Failure {
  readonly count: number;
  readonly firstAtMs: number;
  readonly isLasting: boolean;
}

/**
 * Logs and counts the errors of the leader's controllers, and sets their back-off. It records in the cluster object
 * which controllers keep failing, so that every manager lists the problem.
 */
export class ControllerFailures extends KeyedJobs implements FailureReports {
  readonly name = 'controller-failures';
  private readonly observer: ControllerObserver;
  /** By controller, then by key. */
  private readonly failing = new Map<string, Map<string, Failure>>();
  private readonly startedAtMs: number;

  constructor(dependencies: Dependencies) {
    const failures: FailureReports = {
      noteFailure: (...failure) => this.noteFailure(...failure),
      noteSuccess: (...job) => this.noteSuccess(...job),
    };
    super({ ...dependencies, failures });
    this.observer = dependencies.observer;
    this.startedAtMs = dependencies.clock.monotonicMs();
  }

  noteFailure(controller: string, key: string, error: unknown, retryMsMin = 0): number {
    const { clock, logger } = this.dependencies;
    // An election or a lost quorum is no fault of the controller, and is reported by itself.
    if (error instanceof ReplicationError) return RETRY_FIRST_MS;
    const keys = this.failing.get(controller) ?? new Map<string, Failure>();
    const { count = 0, firstAtMs = clock.monotonicMs() } = keys.get(key) ?? {};
    const isLasting = Math.max(clock.monotonicMs() - firstAtMs, retryMsMin) >= LASTING_MS;
    this.failing.set(controller, keys.set(key, { count: count + 1, firstAtMs, isLasting }));
    logger.error('controller-failed', { controller, key, error });
    this.observer.observeControllerError(controller);
    if (isLasting) this.mark(CLUSTER_KEY);
    return Math.max(backOffMs(count + 1, RETRY_FIRST_MS, RETRY_MS_MAX), retryMsMin);
  }

  noteSuccess(controller: string, key: string): void {
    if (this.failing.get(controller)?.delete(key) === true) this.mark(CLUSTER_KEY);
  }

  protected async runJob(_key: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, clock } = this.dependencies;
    const handoverMs = this.startedAtMs + HANDOVER_MS - clock.monotonicMs();
    await proposeUntilApplied(this.dependencies, signal, () => {
      const stored = store.view.cluster();
      if (stored === undefined) return undefined;
      const { failingControllers: { items: before = [] } = {}, ...cluster } = stored;
      const inherited = before.filter(({ name }) => handoverMs > 0 && !this.hasVerdictOn(name));
      const items = [...inherited, ...this.listLasting()];
      if (deepEqual(items, before)) return undefined;
      return updateOf('cluster', { ...cluster, ...(items.length > 0 && { failingControllers: { items } }) });
    });
    return handoverMs > 0 ? handoverMs : undefined;
  }

  /** Whether this leader has its own verdict: it has seen the controller fail, and then go on failing or recover. */
  private hasVerdictOn(controller: string): boolean {
    const keys = this.failing.get(controller);
    return keys !== undefined && (keys.size === 0 || [...keys.values()].some(({ isLasting }) => isLasting));
  }

  private listLasting(): readonly FailingController[] {
    return [...this.failing]
      .map(([name, keys]) => ({ name, keyCount: [...keys.values()].filter(({ isLasting }) => isLasting).length }))
      .filter(({ keyCount }) => keyCount > 0);
  }
}
