// Writes the services of a rollback's revision.
import type { ControlMethods, Service, ServiceSpec, StackRevision } from '@skep/contracts';
import { resolveDependencies, routesOf, STACK_LABEL } from '@skep/objects';
import { isChangedByOthers, retiringInTheWay, whyRemovedFirst } from '@skep/orchestration';
import { ownCall, RpcError, type RpcHandlers } from '@skep/ports';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { contentOf } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import type { StackDraft } from '../operations/stack-draft.ts';
import { computePartialUndo } from './partial-undo.ts';
import { completeRollbacks, resumeFailedUpdates } from './present-state.ts';
import { protectedMigrations } from './protected-migrations.ts';
import { computeRestoreSteps, findRunInTheWay, type RestoreSteps, successorsOf } from './restore-steps.ts';
import type { RevisionHistory } from './revision-history.ts';
import { noteUnfinishedRuns } from './rollbacks.ts';

/** The service that keeps a rollback from being applied. */
interface Obstacle {
  readonly kind: 'changed' | 'migration';
  readonly name: string;
}

export interface RollbackDependencies extends Pick<LoopDependencies, 'store' | 'clock'> {
  readonly api: Pick<RpcHandlers<ControlMethods>, 'createService' | 'updateService' | 'removeService'>;
  /** Throws RpcError if a service would be removed for a successor whose image no node gets. */
  readonly prepareImages: (steps: RestoreSteps, signal: AbortSignal) => Promise<void>;
}

/** Resolves with what to store about the newest revision, a rollback. Throws RpcError if a write is refused. */
export async function writeRollback(
  dependencies: RollbackDependencies,
  history: RevisionHistory,
  signal: AbortSignal,
): Promise<(after: StackDraft) => void> {
  const { restoredNumber, restoredData } = history.newest ?? {};
  const target = history.revisions.find(({ number }) => number === restoredNumber);
  if (target !== undefined && noteUnfinishedRuns(history, target))
    return (after) => void noteUnfinishedRuns(after, target);
  const obstacle = target && (await restore(dependencies, target, history, signal));
  return (after) => {
    if (obstacle?.kind === 'migration') return after.update({ awaited: `${obstacle.name}, which is still at work` });
    if (obstacle !== undefined) return after.supersede(`Service ${obstacle.name} was changed or removed meanwhile.`);
    after.markApplied(restoredFile(after, target));
    if (restoredData) completeRollbacks(after);
    else resumeFailedUpdates(after);
  };
}

/** Removes the retiring services whose reservations block a task of the release. */
export async function makeRoom(
  { api }: RollbackDependencies,
  { view, retiring, services, nowMs }: RevisionHistory,
  signal: AbortSignal,
): Promise<void> {
  for (const { id } of retiringInTheWay(view, retiring, services, nowMs)) {
    await api.removeService({ reference: id }, ownCall(signal)).catch((error: unknown) => {
      // The next check tries again.
      if (!(error instanceof RpcError)) throw error;
    });
  }
}

/**
 * Whoever started the rollback was checked then. Each step can be repeated. It stops at a service that somebody has
 * changed since. An automatic rollback leaves a running migration and its dependencies for later.
 */
async function restore(
  { store, clock, api, prepareImages }: RollbackDependencies,
  target: StackRevision,
  history: RevisionHistory,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  const [rollback, replaced] = history.revisions;
  const context = { ...ownCall(signal), operatesOn: target.stack };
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
    if (!retire || !service.retiring) await api.removeService({ reference: service.id, retire }, context);
  }
  for (const { skipRun, ...recorded } of restored) {
    const { name } = recorded.spec.annotations;
    if (isOvertaken(recorded)) return { kind: 'changed', name };
    if (postponed.has(name) || findRunInTheWay(store.view, { ...recorded, skipRun }, clock.wallTimeMs())) continue;
    const request = { ...recorded, restore: { skipRun } };
    const current = store.view.byName('service', name);
    if (current?.spec.annotations.labels[STACK_LABEL] !== target.stack) await api.createService(request, context);
    else {
      // The service keeps the credentials of its former versions, and may have newer ones.
      const { registryCredentials: _, ...update } = request;
      const { id: serviceId, meta } = current;
      await api.updateService({ ...update, serviceId, versionIndex: meta.versionIndex }, context);
    }
  }
  return postponed.size === 0 ? undefined : { kind: 'migration', name: [...postponed][0] ?? '' };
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
