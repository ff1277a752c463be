import type { Service, StackRevision } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import { runningOperationOf } from '@skep/orchestration';
import { type ChangeEvent, removalOf } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { type OperationDependencies, OperationRunner } from './operation-runner.ts';

/** Tasks and proxies change without an event that names their stack. */
const CHECK_PERIOD_MS = 250;
/** A check that comes this much later shows that the leader itself has stood still. */
const STALL_MS = 5_000;
/** How long the client of a first deploy that has failed can read why, although the stack has no services. */
const LINGER_MS = 60_000;

interface Watch {
  readonly runner: OperationRunner;
  checkedAtMs: number;
  /** Since when the checks have been regular. */
  regularSinceMs: number;
}

/** Runs the stacks' operations, and forgets those of removed stacks with their revisions. A key is a stack's name. */
export class StackOperationController extends KeyedJobs<LoopDependencies & OperationDependencies> {
  readonly name = 'stack-operations';
  private readonly watches = new Map<string, Watch>();

  /** The stacks that have work in progress, a service that was rolled back, or no services. */
  override initialKeys(): ReadonlySet<string> {
    const { view } = this.dependencies.store;
    const deployed = new Set(view.list('service').map(({ spec }) => stackOfSpec(spec)));
    return new Set([
      ...view.list('service').flatMap((one) => (isRolledBack(one) && stackOfSpec(one.spec)) || []),
      ...view.list('revision').flatMap((one) => (isOpen(one) || !deployed.has(one.stack) ? one.stack : [])),
      ...view.list('upgrade').flatMap(({ id }) => (runningOperationOf(view, id) || !deployed.has(id) ? id : [])),
      ...view.list('pin').flatMap(({ operation }) => operation?.stack?.name ?? []),
    ]);
  }

  protected override follow(event: ChangeEvent): void {
    const { kind, action, object } = event;
    if (event.kind === 'upgrade' && event.action === 'updated') {
      // A cancellation does not wait for a pull, or for the repository.
      if (event.object.running?.stopReason && !event.previous.running?.stopReason) return this.restart(object.id);
    }
    const isOfService = kind === 'service' && (action === 'removed' || isRolledBack(object));
    const stack =
      (kind === 'upgrade' && object.id) ||
      (kind === 'revision' && object.stack) ||
      (kind === 'pin' && this.watches.has(object.stack ?? '') && object.stack) ||
      (isOfService && stackOfSpec(object.spec));
    if (stack) this.mark(stack);
  }

  protected async runJob(stack: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, clock, logger } = this.dependencies;
    const [watch, nowMs] = [this.watchOf(stack), clock.monotonicMs()];
    if (nowMs - watch.checkedAtMs > STALL_MS) watch.regularSinceMs = nowMs;
    watch.checkedAtMs = nowMs;
    await watch.runner.advance(nowMs - watch.regularSinceMs, signal);
    const draft = watch.runner.draft();
    if (draft.operation !== undefined || draft.revisions.some(isOpen)) return CHECK_PERIOD_MS;
    this.watches.delete(stack);
    const record = store.view.get('upgrade', stack);
    if (record === undefined || !draft.isRemoved) return undefined;
    const { outcome, endedAtMs = 0 } = draft.ended[0] ?? {};
    if (outcome === 'not-started' && Math.abs(draft.nowMs - endedAtMs) < LINGER_MS) return LINGER_MS;
    return (await proposeChanges(store, [removalOf('upgrade', record)], logger)) ? undefined : CHECK_PERIOD_MS;
  }

  private watchOf(stack: string): Watch {
    const runner = new OperationRunner(this.dependencies, stack);
    const watch = this.watches.get(stack) ?? { runner, checkedAtMs: -Infinity, regularSinceMs: 0 };
    this.watches.set(stack, watch);
    return watch;
  }
}

function isRolledBack({ history }: Service): boolean {
  return history?.rolledBackTo !== undefined;
}

function isOpen({ watch, unpromoted }: StackRevision): boolean {
  return (watch ?? unpromoted) !== undefined;
}
