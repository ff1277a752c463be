// The revisions' side of a stack's backups and restores. The stack's operation applies and judges what begins here.
import { until } from '@skep/adapter-system';
import type { Service, StackOperation, StackRevision } from '@skep/contracts';
import { routesOf, stackOfSpec } from '@skep/objects';
import { runningOperationOf, type Timeline } from '@skep/orchestration';
import { mapView, type StoreView } from '@skep/store';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { areSameServices, contentOf } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import { OperationFailure } from '../../volumes/local-volumes/operation-errors.ts';
import type { RestoredRelease } from '../../volumes/local-volumes/operations/operation-state.ts';
import type { StackReleases } from '../../volumes/local-volumes/stack-releases.ts';
import { StackDraft } from '../operations/stack-draft.ts';
import { findHealthy, recordPresent } from './present-state.ts';
import { protectedMigrations } from './protected-migrations.ts';
import { asService, withPresentPolicies } from './restored-policies.ts';
import type { RevisionHistory } from './revision-history.ts';
import { beginRollback } from './rollbacks.ts';

type Dependencies = Pick<LoopDependencies, 'store' | 'clock' | 'logger'> & { readonly timeline?: Timeline };

export class RevisionReleases implements StackReleases {
  private readonly dependencies: Dependencies;

  constructor(dependencies: Dependencies) {
    this.dependencies = dependencies;
  }

  async findRunning(stack: string, signal: AbortSignal, deployNumber = 0): ReturnType<StackReleases['findRunning']> {
    await this.change(stack, signal, (history) => {
      if (history.newest?.watch === undefined) recordUnjudged(history);
    });
    const history = this.draft(stack);
    const [newest, previous] = history.revisions;
    if (protectedMigrations(history).length > 0) return undefined;
    if (newest?.watch === undefined) return newest && isRunning(history, newest) ? { revision: newest } : {};
    // A deploy that has not changed anything yet.
    const isUntouched = newest.state === 'applying' && newest.cause === 'deploy';
    if (isUntouched && !previous?.content) return {};
    if (isUntouched && previous && isRunning(history, previous)) return { revision: previous };
    if (!isUntouched || newest.number !== deployNumber) return undefined;
    throw new OperationFailure(
      'A service was changed or rolled back while the deploy waited for its backup. Deploy again.',
    );
  }

  isHealthy(stack: string): boolean {
    const history = this.draft(stack);
    const healthy = findHealthy(history).filter(({ failingRoutes }) => failingRoutes === undefined);
    return history.newest?.state === 'succeeded' && healthy.length === history.services.length;
  }

  mustClose({ id, name }: StackOperation): boolean {
    const { operation, view, services } = this.draft(name);
    const isOpen =
      view.get('maintenance', name) === undefined && services.some(({ spec }) => routesOf(spec).length > 0);
    return operation?.partId === id && operation.onFailure === 'restore' && (isOpen || operation.phase === 'closing');
  }

  async close(backup: StackOperation, signal: AbortSignal): Promise<void> {
    const { view } = this.dependencies.store;
    const isClosing = (): boolean => runningOperationOf(view, backup.name)?.phase === 'closing';
    await this.change(backup.name, signal, (draft) => {
      if (this.mustClose(backup) && !isClosing() && draft.running.stopReason === undefined) draft.closeRoutes();
    });
    await this.waitUntil(signal, () => !isClosing());
  }

  noteBackup(stack: string, number: number, backupId: string, signal: AbortSignal): Promise<void> {
    return this.change(stack, signal, (history) => {
      const { newest } = history;
      if (newest?.number === number && newest.state === 'applying') history.change(() => ({ backupId }));
    });
  }

  viewAt(stack: string, number: number): StoreView {
    const { view } = this.dependencies.store;
    return withServicesOf(view, mustFind(revisionsOf(view, stack), number));
  }

  async restore(operation: StackOperation, release: RestoredRelease, signal: AbortSignal): Promise<StackRevision> {
    const written = await this.rollBack(operation, release, signal, 0, (history) => {
      recordUnjudged(history);
      return mustFind(history.revisions, release.number ?? history.newest?.number);
    });
    if (written.state !== 'converging' && written.state !== 'succeeded') {
      throw new OperationFailure(`The services could not be rolled back. ${written.error}`);
    }
    return mustFind(this.draft(operation.name).revisions, written.number - 1);
  }

  async takeBack(operation: StackOperation, release: RestoredRelease, signal: AbortSignal): Promise<void> {
    const [first] = this.revisionsBy(operation);
    if (first === undefined) return;
    const former = ({ revisions }: RevisionHistory): StackRevision => mustFind(revisions, first.number - 1);
    await this.rollBack(operation, { ...release, backupId: '' }, signal, 1, former);
  }

  async awaitVerdict(operation: StackOperation, signal: AbortSignal): Promise<StackRevision | undefined> {
    const last = (): StackRevision | undefined => this.revisionsBy(operation).at(-1);
    // A deploy that has taken over suspends the verdict, and its backup waits for this restore to end.
    const isAwaited = (): boolean =>
      runningOperationOf(this.dependencies.store.view, operation.name)?.phase === 'backing-up';
    await this.waitUntil(signal, () => last()?.watch === undefined || isAwaited());
    return last();
  }

  /** Begins the operation's revision with this index, unless it has one. Resolves with it when it is applied. */
  private async rollBack(
    operation: StackOperation,
    { user, timeoutMs, origin, backupId }: RestoredRelease,
    signal: AbortSignal,
    index: number,
    targetOf: (history: RevisionHistory) => StackRevision,
  ): Promise<StackRevision> {
    for (;;) {
      // A failed deploy may have begun its own rollback.
      await this.waitUntil(signal, () => this.draft(operation.name).newest?.state !== 'applying');
      const own = this.revisionsBy(operation)[index];
      if (own !== undefined) return own;
      await this.change(operation.name, signal, (history) => {
        if (history.newest?.state === 'applying') return;
        beginRollback(history, user, targetOf(history), timeoutMs, origin);
        history.change(() => ({ restoredData: { backupId, operationId: operation.id } }));
      });
    }
  }

  /** Oldest first. */
  private revisionsBy({ id, name }: StackOperation): readonly StackRevision[] {
    return this.draft(name)
      .revisions.filter(({ restoredData }) => restoredData?.operationId === id)
      .reverse();
  }

  private draft(stack: string): StackDraft {
    const { store, clock, timeline } = this.dependencies;
    return new StackDraft(store.view, stack, clock.wallTimeMs(), timeline);
  }

  private change(stack: string, signal: AbortSignal, edit: (history: StackDraft) => void): Promise<void> {
    return proposeUntilApplied(this.dependencies, signal, () => {
      const history = this.draft(stack);
      edit(history);
      return history.toChange();
    });
  }

  /** The stack's operation ends each of these waits. */
  private async waitUntil(signal: AbortSignal, condition: () => boolean): Promise<void> {
    await until(condition, (listener) => this.dependencies.store.subscribe(listener), signal);
    signal.throwIfAborted();
  }
}

/** The store as it would be after a rollback to the revision. Only its list of services differs. */
export function withServicesOf(view: StoreView, revision: StackRevision): StoreView {
  const restored = withPresentPolicies(view, revision).map(({ spec, registryCredentials }): Service => {
    const { retiring: _, ...service } = asService(view, spec);
    return { ...(registryCredentials && { registryCredentials }), ...service };
  });
  const services = [...view.list('service').filter(({ spec }) => stackOfSpec(spec) !== revision.stack), ...restored];
  const list = ((kind) => (kind === 'service' ? services : view.list(kind))) as StoreView['list'];
  return { ...mapView(view, (object) => object), list };
}

/** Adds a revision if the services have changed since the newest. It never marks a failed release as recovered. */
function recordUnjudged(history: RevisionHistory): void {
  const { newest } = history;
  if (!isRunning(history, newest)) recordPresent(history, newest !== undefined && newest.state !== 'succeeded');
}

function isRunning({ services }: RevisionHistory, revision: StackRevision | undefined): boolean {
  const recorded = revision && contentOf(revision);
  return recorded !== undefined && areSameServices(recorded.services, services);
}

function mustFind(revisions: readonly StackRevision[], number: number | undefined): StackRevision {
  const found = revisions.find((one) => one.number === number && one.content !== '');
  if (found !== undefined) return found;
  throw new OperationFailure('The stack no longer has the revision to return to. See "swarmctl stack history".');
}
