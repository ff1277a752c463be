import { messageOf } from '@skep/base';
import type { ControlMethods, Service, ServiceSpec, StackRevision } from '@skep/contracts';
import { resolveDependencies, routesOf, STACK_LABEL, stackOfSpec } from '@skep/objects';
import { type AnswerSource, isChangedByOthers, retiringInTheWay, whyRemovedFirst } from '@skep/orchestration';
import { isTransient, ownCall, RpcError, type RpcHandlers } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { timeoutSinceStepMs } from '../../state/reconcile/timestamp-clock.ts';
import { computeRestoreSteps, findRunInTheWay, type RestoreSteps, successorsOf } from './restore-steps.ts';
import { contentOf } from './revision-content.ts';
import { isLeased, LEASE_MS, RevisionHistory } from './revision-history.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';

const CHECK_PERIOD_MS = 250;
/** A check that comes this much later shows that the leader itself has stood still. */
const STALL_MS = 5_000;
const PARALLEL_STACKS_MAX = 4;

/** What keeps a rollback from being applied. */
type Obstacle = { readonly kind: 'changed'; readonly name: string } | { readonly kind: 'migration' };

export interface RevisionControllerDependencies extends LoopDependencies {
  readonly answers?: AnswerSource;
  readonly control: Pick<RpcHandlers<ControlMethods>, 'createService' | 'updateService' | 'removeService'>;
  /** Throws RpcError if a service would be removed for a successor whose image no node gets. */
  readonly prepareImages: (steps: RestoreSteps, signal: AbortSignal) => Promise<void>;
}

/** Applies rollbacks, judges releases, and forgets the revisions of removed stacks. A key is a stack's name. */
export class RevisionController extends KeyedJobs<RevisionControllerDependencies> {
  readonly name = 'revision-controller';
  /** By stack, its last check, and since when its checks have been regular. */
  private readonly checks = new Map<string, { readonly atMs: number; readonly sinceMs: number }>();
  /**
   * By stack, the monotonic time at which a lease that this leader granted ends. The stored end is a wall time, and a
   * step of the clock must not take the lease from a client that is still deploying.
   */
  private readonly leaseEndsMs = new Map<string, number>();

  constructor(dependencies: RevisionControllerDependencies) {
    super(dependencies, { parallelMax: PARALLEL_STACKS_MAX });
  }

  /** The stacks that have a release to judge, or no services. */
  override initialKeys(): ReadonlySet<string> {
    const { view } = this.dependencies.store;
    const deployed = new Set(view.list('service').map(({ spec }) => stackOfSpec(spec)));
    const open = view.list('revision').filter((one) => isOpen(one) || !deployed.has(one.stack));
    return new Set(open.map(({ stack }) => stack));
  }

  protected override follow(event: ChangeEvent): void {
    const { kind, action, object } = event;
    if (event.kind === 'revision' && action !== 'removed') {
      this.noteLease(event.object, event.action === 'updated' ? event.previous : undefined);
    }
    const stack =
      kind === 'revision' ? object.stack : kind === 'service' && action === 'removed' && stackOfSpec(object.spec);
    if (stack) this.mark(stack);
  }

  private noteLease({ stack, watch }: StackRevision, previous: StackRevision | undefined): void {
    if (!watch?.leasedUntilMs || watch.leasedUntilMs === previous?.watch?.leasedUntilMs) return;
    this.leaseEndsMs.set(stack, this.dependencies.clock.monotonicMs() + LEASE_MS);
  }

  private hasClient(revision: StackRevision): boolean {
    const { clock } = this.dependencies;
    if (!revision.watch?.leasedUntilMs) return false;
    const endMs = this.leaseEndsMs.get(revision.stack);
    return endMs === undefined ? isLeased(revision, clock.wallTimeMs()) : clock.monotonicMs() < endMs;
  }

  protected async runJob(stack: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, clock } = this.dependencies;
    const revisions = revisionsOf(store.view, stack);
    const isDeployed = (): boolean => store.view.list('service').some((service) => stackOfSpec(service.spec) === stack);
    if (revisions.length === 0 || (!revisions.some(isOpen) && isDeployed())) {
      this.checks.delete(stack);
      this.leaseEndsMs.delete(stack);
      return undefined;
    }
    const [last, atMs] = [this.checks.get(stack), clock.monotonicMs()];
    const sinceMs = last === undefined || atMs - last.atMs > STALL_MS ? atMs : last.sinceMs;
    this.checks.set(stack, { atMs, sinceMs });
    await this.reconcileStack(stack, atMs - sinceMs, signal);
    return CHECK_PERIOD_MS;
  }

  /** Takes one step. A leader that is new, or has been stalled, gives the nodes a whole timeout to report progress. */
  async reconcileStack(stack: string, watchedMs: number, signal: AbortSignal): Promise<void> {
    const { store, clock, answers } = this.dependencies;
    const draft = (): RevisionHistory => new RevisionHistory(store.view, stack, clock.wallTimeMs(), answers);
    let history = draft();
    const { newest } = history;
    if (newest === undefined) return;
    const { watch } = newest;
    if (newest.state === 'applying' && this.hasClient(newest)) return;
    if (newest.state === 'applying' && newest.cause === 'rollback') {
      const target = history.revisions.find(({ number }) => number === newest.restoredNumber);
      if (target !== undefined && history.noteUnfinishedRuns(target)) return this.commit(history);
      const obstacle = target && (await this.restore(target, history, signal).catch(asRpcError));
      if (obstacle instanceof RpcError && mayPass(obstacle)) return;
      history = draft();
      if (history.newest !== newest) return;
      if (obstacle === undefined) history.markApplied((target && contentOf(target)?.file) ?? '');
      else if (obstacle instanceof RpcError) history.fail(messageOf(obstacle));
      else if (obstacle.kind === 'changed')
        history.supersede(`Service ${obstacle.name} was changed or removed meanwhile.`);
    } else if (newest.state === 'applying') history.abandon();
    else if (history.isRemoved) history.recordPresent();
    else if (newest.unpromoted !== undefined) history.followCanaries();
    else if (watch !== undefined) {
      const verdict = history.judge(watchedMs < watch.timeoutMs ? 0 : timeoutSinceStepMs(clock, watch.timeoutMs));
      if (verdict.verdict === 'progressing') return this.makeRoom(history, signal);
      history.conclude(verdict);
    }
    await this.commit(history);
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
    { revisions: [rollback, replaced], protectedMigrations }: RevisionHistory,
    signal: AbortSignal,
  ): Promise<Obstacle | undefined> {
    const { store, clock, control, prepareImages } = this.dependencies;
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
    const postponed = postponedBy(rollback?.user === '' ? protectedMigrations : [], removed, successors);
    for (const service of removed) {
      const stays = postponed.has(service.spec.annotations.name);
      // Retiring stops work that runs once, but a server must retire to give up its routes.
      if (stays && routesOf(service.spec).length === 0) continue;
      const retire = stays || whyRemovedFirst(service, successors) === undefined;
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

function isOpen({ watch, unpromoted }: StackRevision): boolean {
  return (watch ?? unpromoted) !== undefined;
}

/** Each step of a rollback can be repeated, so also one that met a conflict or whose outcome is unknown. */
function mayPass(error: RpcError): boolean {
  return isTransient(error) || error.code === 'unknown' || error.code === 'aborted';
}

function asRpcError(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  throw error;
}
