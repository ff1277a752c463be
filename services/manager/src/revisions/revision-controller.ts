import { messageOf } from '@skep/base';
import type { ControlMethods, StackRevision } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import { judgeRelease } from '@skep/orchestration';
import { type Clock, type Logger, ownCall, RpcError, type RpcHandlers, type Runnable } from '@skep/ports';
import { DirtyKeys } from '../reconcile/dirty-keys.ts';
import { proposeChanges } from '../reconcile/propose-changes.ts';
import type { ReplicatedStore } from '../replicated-store.ts';
import { computeRestoreSteps } from './restore-steps.ts';
import { contentOf } from './revision-content.ts';
import { isLeased, RevisionHistory } from './revision-history.ts';

const CHECK_PERIOD_MS = 500;
/** A later attempt, perhaps by the next leader, can succeed. */
const PASSING_FAILURES = ['unavailable', 'unknown', 'aborted', 'deadline-exceeded', 'resource-exhausted', 'cancelled'];

export interface RevisionControllerDependencies {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly control: Pick<RpcHandlers<ControlMethods>, 'createService' | 'updateService' | 'removeService'>;
}

/** Applies rollbacks, judges the deploys that no client waits for, and forgets the revisions of removed stacks. */
export class RevisionController implements Runnable {
  readonly name = 'revision-controller';
  private readonly dependencies: RevisionControllerDependencies;
  /** A new leader gives the nodes a whole timeout to report progress. */
  private startedAtMs = 0;

  constructor(dependencies: RevisionControllerDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.dependencies;
    this.startedAtMs = clock.wallTimeMs();
    const dirty = new DirtyKeys();
    const unsubscribe = store.subscribe(({ events }) => {
      if (events.some(({ kind, action }) => kind === 'revision' || (kind === 'service' && action === 'removed'))) {
        dirty.mark('revisions');
      }
    });
    try {
      while (!signal.aborted) {
        dirty.take();
        const isBusy = await this.reconcile(signal);
        await dirty.wait(isBusy ? { clock, durationMs: CHECK_PERIOD_MS } : undefined, signal);
      }
    } finally {
      unsubscribe();
    }
  }

  /** Takes one step for each stack that needs one. False if none did. */
  async reconcile(signal: AbortSignal): Promise<boolean> {
    const { view } = this.dependencies.store;
    const revisions = view.list('revision');
    if (revisions.length === 0) return false;
    const deployed = new Set(view.list('service').map(({ spec }) => spec.annotations.labels[STACK_LABEL]));
    const open = revisions.filter(({ stack, watch }) => watch !== undefined || !deployed.has(stack));
    for (const stack of new Set(open.map((revision) => revision.stack))) await this.reconcileStack(stack, signal);
    return open.length > 0;
  }

  private async reconcileStack(stack: string, signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.dependencies;
    const draft = (): RevisionHistory => new RevisionHistory(store.view, stack, clock.wallTimeMs());
    let history = draft();
    const { newest } = history;
    if (newest === undefined || isLeased(newest, clock.wallTimeMs())) return;
    if (newest.state === 'applying' && newest.cause === 'rollback') {
      const target = history.revisions.find(({ number }) => number === newest.restoredNumber);
      const failure = target && (await this.restore(target, history.revisions[1], signal).catch(asRpcError));
      if (failure !== undefined && PASSING_FAILURES.includes(failure.code)) return;
      history = draft();
      if (history.newest !== newest) return;
      if (failure === undefined) history.markApplied((target && contentOf(target)?.file) ?? '');
      else history.fail(messageOf(failure));
    } else if (newest.state === 'applying') history.fail('The client went away while it changed the stack.');
    else if (history.services.length === 0) history.recordPresent();
    else if (newest.watch !== undefined) {
      const verdict = judgeRelease(store.view, history.services, {
        sinceMs: newest.meta.createdAtMs,
        nowMs: clock.wallTimeMs(),
        timeoutMs: clock.wallTimeMs() - this.startedAtMs < newest.watch.timeoutMs ? 0 : newest.watch.timeoutMs,
        isRollback: newest.cause === 'rollback',
      });
      if (verdict.error !== undefined) history.fail(verdict.error);
      else if (verdict.isDone) history.succeed();
    }
    const change = history.toChange();
    if (change === undefined || !(await proposeChanges(store, [change], logger))) return;
    const { number, cause, state } = history.newest ?? {};
    logger.info('stack-revision-changed', { stack, number, cause, state });
  }

  /** Whoever started the rollback was checked then. Each step can be repeated. */
  private async restore(
    target: StackRevision,
    replaced: StackRevision | undefined,
    signal: AbortSignal,
  ): Promise<undefined> {
    const { store, control } = this.dependencies;
    const context = ownCall(signal);
    const { removed, restored } = computeRestoreSteps(store.view, target, replaced);
    for (const { id } of removed) await control.removeService({ reference: id }, context);
    for (const { skipRun, ...recorded } of restored) {
      const request = { ...recorded, restore: { skipRun } };
      const current = store.view.byName('service', recorded.spec.annotations.name);
      if (current?.spec.annotations.labels[STACK_LABEL] !== target.stack) await control.createService(request, context);
      else {
        // The service keeps the credentials of its former versions, and may have newer ones.
        const { registryCredentials: _, ...update } = request;
        const { id: serviceId, meta } = current;
        await control.updateService({ ...update, serviceId, versionIndex: meta.versionIndex }, context);
      }
    }
    return undefined;
  }
}

function asRpcError(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  throw error;
}
