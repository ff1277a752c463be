import { messageOf } from '@skep/base';
import type { ControlMethods, Service, ServiceSpec, StackRevision } from '@skep/contracts';
import { resolveDependencies, routesOf, STACK_LABEL, stackOfSpec } from '@skep/objects';
import { isChangedByOthers, retiringInTheWay, type Timeline, whyRemovedFirst } from '@skep/orchestration';
import { isTransient, ownCall, RpcError, type RpcHandlers } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { timeoutSinceStepMs } from '../../state/reconcile/timestamp-clock.ts';
import { followCanaries } from './canaries.ts';
import { abandon, GrantedLeases } from './leases.ts';
import { computePartialUndo } from './partial-undo.ts';
import { completeRollbacks, recordPresent, recordServiceRollbacks, resumeFailedUpdates } from './present-state.ts';
import { protectedMigrations } from './protected-migrations.ts';
import { ReleaseJudge } from './release-judge.ts';
import { computeRestoreSteps, findRunInTheWay, type RestoreSteps, successorsOf } from './restore-steps.ts';
import { contentOf } from '../../state/revision-content.ts';
import { RevisionHistory } from './revision-history.ts';
import { fail, noteUnfinishedRuns } from './rollbacks.ts';
import type { RouteChecks } from './route-checks.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import { runningUpgradeOf } from '../../state/stack-upgrades.ts';

const CHECK_PERIOD_MS = 250;
/** A check that comes this much later shows that the leader itself has stood still. */
const STALL_MS = 5_000;
const PARALLEL_STACKS_MAX = 4;

/** What keeps a rollback from being applied. */
type Obstacle = { readonly kind: 'changed'; readonly name: string } | { readonly kind: 'migration' };

export interface RevisionControllerDependencies extends LoopDependencies {
  readonly timeline?: Timeline;
  readonly routeChecks?: RouteChecks;
  readonly control: Pick<RpcHandlers<ControlMethods>, 'createService' | 'updateService' | 'removeService'>;
  /** Throws RpcError if a service would be removed for a successor whose image no node gets. */
  readonly prepareImages: (steps: RestoreSteps, signal: AbortSignal) => Promise<void>;
}

/** Applies rollbacks, judges releases, and forgets the revisions of removed stacks. A key is a stack's name. */
export class RevisionController extends KeyedJobs<RevisionControllerDependencies> {
  readonly name = 'revision-controller';
  /** By stack, its last check, and since when its checks have been regular. */
  private readonly checks = new Map<string, { readonly atMs: number; readonly sinceMs: number }>();
  private readonly leases: GrantedLeases;

  constructor(dependencies: RevisionControllerDependencies) {
    super(dependencies, { parallelMax: PARALLEL_STACKS_MAX });
    this.leases = new GrantedLeases(dependencies.clock);
  }

  /** The stacks that have a release to judge, a service that was rolled back, or no services. */
  override initialKeys(): ReadonlySet<string> {
    const { view } = this.dependencies.store;
    const deployed = new Set(view.list('service').map(({ spec }) => stackOfSpec(spec)));
    const undone = new Set(view.list('service').flatMap((one) => (isRolledBack(one) ? stackOfSpec(one.spec) : [])));
    const open = view
      .list('revision')
      .filter((one) => isOpen(one) || undone.has(one.stack) || !deployed.has(one.stack));
    return new Set(open.map(({ stack }) => stack));
  }

  protected override follow(event: ChangeEvent): void {
    const { kind, action, object } = event;
    if (event.kind === 'revision' && action !== 'removed') {
      this.leases.note(event.object, event.action === 'updated' ? event.previous : undefined);
    }
    const isOfService = kind === 'service' && (action === 'removed' || isRolledBack(object));
    const stack = kind === 'revision' ? object.stack : isOfService && stackOfSpec(object.spec);
    if (stack) this.mark(stack);
  }

  protected async runJob(stack: string, signal: AbortSignal): Promise<number | undefined> {
    const { clock } = this.dependencies;
    const history = this.draft(stack);
    if (history.newest === undefined || (!history.revisions.some(isOpen) && !history.isRemoved)) {
      this.checks.delete(stack);
      this.leases.forget(stack);
      recordServiceRollbacks(history);
      if (history.toChange() === undefined) return undefined;
    }
    const [last, atMs] = [this.checks.get(stack), clock.monotonicMs()];
    const sinceMs = last === undefined || atMs - last.atMs > STALL_MS ? atMs : last.sinceMs;
    this.checks.set(stack, { atMs, sinceMs });
    await this.reconcileStack(stack, atMs - sinceMs, signal);
    return CHECK_PERIOD_MS;
  }

  /** Takes one step. A leader that is new, or has been stalled, gives the nodes a whole timeout to report progress. */
  async reconcileStack(stack: string, watchedMs: number, signal: AbortSignal): Promise<void> {
    const { clock, routeChecks } = this.dependencies;
    let history = this.draft(stack);
    const { newest } = history;
    if (newest === undefined) return;
    const { watch } = newest;
    const hasWriter = this.leases.hasClient(newest) || watch?.token === runningUpgradeOf(history.view, stack)?.id;
    if (newest.state === 'applying' && watch !== undefined && hasWriter) return;
    if (newest.state === 'applying' && newest.cause === 'rollback') {
      const target = history.revisions.find(({ number }) => number === newest.restoredNumber);
      if (target !== undefined && noteUnfinishedRuns(history, target)) return this.commit(history);
      const obstacle = target && (await this.restore(target, history, signal).catch(asRpcError));
      if (obstacle instanceof RpcError && mayPass(obstacle)) return;
      history = this.draft(stack);
      if (history.newest !== newest) return;
      if (obstacle === undefined) {
        history.markApplied(restoredFile(history, target));
        if (newest.restoredData) completeRollbacks(history);
        else resumeFailedUpdates(history);
      } else if (obstacle instanceof RpcError) fail(history, messageOf(obstacle));
      else if (obstacle.kind === 'changed')
        history.supersede(`Service ${obstacle.name} was changed or removed meanwhile.`);
    } else if (newest.state === 'applying') abandon(history);
    else if (history.isRemoved) recordPresent(history);
    else if (newest.unpromoted !== undefined) followCanaries(history);
    else if (watch === undefined) recordServiceRollbacks(history);
    else {
      const judge = new ReleaseJudge(history, routeChecks);
      const verdict = judge.judge(watchedMs < watch.timeoutMs ? 0 : timeoutSinceStepMs(clock, watch.timeoutMs));
      if (verdict.verdict === 'progressing') return this.makeRoom(history, signal);
      judge.conclude(verdict);
    }
    await this.commit(history);
  }

  private draft(stack: string): RevisionHistory {
    const { store, clock, timeline } = this.dependencies;
    return new RevisionHistory(store.view, stack, clock.wallTimeMs(), timeline);
  }

  private async commit(history: RevisionHistory): Promise<void> {
    const { store, logger } = this.dependencies;
    const change = history.toChange();
    if (change === undefined || !(await proposeChanges(store, [change], logger))) return;
    const { stack, number, cause, state } = history.newest ?? {};
    logger.info('stack-revision-changed', { stack, number, cause, state });
  }

  private async makeRoom({ retiring, services }: RevisionHistory, signal: AbortSignal): Promise<void> {
    const { store, clock, control } = this.dependencies;
    for (const { id } of retiringInTheWay(store.view, retiring, services, clock.wallTimeMs())) {
      // After a failure, the next check tries again.
      await control.removeService({ reference: id }, ownCall(signal)).catch(asRpcError);
    }
  }

  /**
   * Whoever started the rollback was checked then. Each step can be repeated. It stops at a service that somebody has
   * changed since. An automatic rollback leaves a running migration and its dependencies for later.
   */
  private async restore(
    target: StackRevision,
    history: RevisionHistory,
    signal: AbortSignal,
  ): Promise<Obstacle | undefined> {
    const { store, clock, control, prepareImages } = this.dependencies;
    const [rollback, replaced] = history.revisions;
    const context = ownCall(signal);
    await prepareImages(computeRestoreSteps(store.view, target, replaced), signal);
    // A pull takes time, in which the stack can change.
    if (revisionsOf(store.view, target.stack)[0] !== rollback) return undefined;
    const { removed, restored } = computeRestoreSteps(store.view, target, replaced);
    const found = new Map(rollback?.watch?.release?.services.map((one) => [one.name, one]));
    const modes = new Map(
      (replaced && contentOf(replaced))?.services.map(({ spec }) => [spec.annotations.name, spec.mode.kind]),
    );
    const isOvertaken = ({ spec: { annotations, mode } }: { readonly spec: ServiceSpec }): boolean => {
      const before = found.get(annotations.name);
      // The rollback itself removes a service whose mode it changes.
      const keepsMode = (modes.get(annotations.name) ?? mode.kind) === mode.kind;
      const history = store.view.get('service', before?.serviceId ?? '')?.history;
      const isOwnStep = history?.rolledBackTo !== undefined && history.version === (before?.version ?? 0) + 1;
      return before !== undefined && keepsMode && !isOwnStep && isChangedByOthers(store.view, before);
    };
    const overtaken = [...removed, ...restored].find(isOvertaken);
    if (overtaken !== undefined) return { kind: 'changed', name: overtaken.spec.annotations.name };
    const successors = successorsOf(store.view, { removed, restored });
    const postponed = postponedBy(rollback?.user === '' ? protectedMigrations(history) : [], removed, successors);
    for (const service of removed) {
      const stays = postponed.has(service.spec.annotations.name);
      // Retiring stops work that runs once, but a server must retire to give up its routes.
      if (stays && routesOf(service.spec).length === 0) continue;
      // A service does not retire if data was restored, because it would keep running on that data.
      const retire = stays || (!rollback?.restoredData && whyRemovedFirst(service, successors) === undefined);
      if (!retire || !service.retiring) await control.removeService({ reference: service.id, retire }, context);
    }
    for (const { skipRun, ...recorded } of restored) {
      const { name } = recorded.spec.annotations;
      if (isOvertaken(recorded)) return { kind: 'changed', name };
      if (postponed.has(name) || findRunInTheWay(store.view, { ...recorded, skipRun }, clock.wallTimeMs())) continue;
      const request = { ...recorded, restore: { skipRun } };
      const current = store.view.byName('service', name);
      if (current?.spec.annotations.labels[STACK_LABEL] !== target.stack) await control.createService(request, context);
      else {
        // The service keeps the credentials of its former versions, and may have newer ones.
        const { registryCredentials: _, ...update } = request;
        const { id: serviceId, meta } = current;
        await control.updateService({ ...update, serviceId, versionIndex: meta.versionIndex }, context);
      }
    }
    return postponed.size === 0 ? undefined : { kind: 'migration' };
  }
}

/** The names of the running migrations, their dependencies, and the successors that need one of those gone. */
function postponedBy(
  migrations: readonly Service[],
  removed: readonly Service[],
  successors: ReturnType<typeof successorsOf>,
): ReadonlySet<string> {
  const dependenciesOf = (spec: ServiceSpec): readonly string[] =>
    resolveDependencies(spec).map(({ service }) => service);
  const kept = new Set(migrations.flatMap(({ spec }) => [spec.annotations.name, ...dependenciesOf(spec)]));
  const staying = removed.filter(({ spec }) => kept.has(spec.annotations.name));
  const blocked = new Set<string>();
  for (const one of successors) {
    const { name } = one.spec.annotations;
    // A run that is skipped uses no port and no volume.
    const isInTheWay = (old: Service): boolean =>
      old.spec.annotations.name === name || (!one.skipRun && whyRemovedFirst(old, [one]) !== undefined);
    if (staying.some(isInTheWay) || dependenciesOf(one.spec).some((other) => blocked.has(other))) blocked.add(name);
  }
  return new Set([...kept, ...blocked]);
}

/** The Compose file of a rollback. There is none for a stack of which only a part has gone back. */
function restoredFile({ view, newest, revisions }: RevisionHistory, target: StackRevision | undefined): string {
  if (target === undefined) return '';
  const later = revisions.slice(1, revisions.indexOf(target));
  return newest?.user === '' && computePartialUndo(view, target, later) ? '' : (contentOf(target)?.file ?? '');
}

function isRolledBack({ history }: Service): boolean {
  return history?.rolledBackTo !== undefined;
}

function isOpen({ watch, unpromoted }: StackRevision): boolean {
  return (watch ?? unpromoted) !== undefined;
}

/** Whether to retry. Each step of a rollback can be repeated, even after a conflict or an unknown outcome. */
export function mayPass(error: RpcError): boolean {
  return isTransient(error) || error.code === 'unknown' || error.code === 'aborted';
}

function asRpcError(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  throw error;
}
