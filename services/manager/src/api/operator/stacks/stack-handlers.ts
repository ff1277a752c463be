import { hasRole, type Principal, redactServiceSpec } from '@skep/access';
import { mustExist } from '@skep/base';
import type {
  BeginDeployResponse,
  ControlMethods,
  Operation,
  OperationKind,
  RevisionOrigin,
  ServiceSpec,
  StackRevision,
  StacksMethods,
} from '@skep/contracts';
import { isStackName } from '@skep/objects';
import { type CallContext, type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import {
  computeRestoreSteps,
  type RestoreSteps,
  restoreWarnings,
} from '../../../orchestration/revisions/restore-steps.ts';
import { asService, withPresentPolicies } from '../../../orchestration/revisions/restored-policies.ts';
import { changesOfRevision, changesOfRollback } from '../../../orchestration/revisions/revision-changes.ts';
import { contentOf, type RecordedService } from '../../../state/revision-content.ts';
import { describeBusy, StackDraft } from '../../../orchestration/operations/stack-draft.ts';
import { recordPresent } from '../../../orchestration/revisions/present-state.ts';
import { beginRollback, defaultTarget, handOver } from '../../../orchestration/revisions/rollbacks.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { checkRestoredImages, type SuccessorDependencies } from '../../../orchestration/revisions/successor-images.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess, WritePlan } from '../base/store-access.ts';
import { callerNameOf } from '../identity.ts';
import { computeVolumeChangeWarnings, keptPolicyWarnings, toSentences } from '../services/volume-changes.ts';
import { prepareImage } from './prepare-image.ts';

export interface StackDependencies
  extends SuccessorDependencies,
    Pick<ControlDependencies, 'timeline' | 'routeChecks' | 'random'> {
  readonly clock: Clock;
  readonly guard: { principalOf(context: CallContext): Principal };
  /** The use case, which checks each change with the rights in the call's context. */
  readonly planChanges: RpcHandlers<ControlMethods>['planChanges'];
}

export function stackHandlers(
  access: StoreAccess,
  dependencies: StackDependencies,
): RpcHandlers<
  Pick<StacksMethods, 'prepareImage' | 'rollBackStack' | 'listRevisions' | `getRevision${'Changes' | 'File'}`>
> {
  const { clock, random } = dependencies;
  return {
    prepareImage: async (request, context) => {
      await prepareImage(dependencies, await access.read(context), request, context);
      return {};
    },

    rollBackStack: async ({ stack, toNumber, timeoutMs, origin, command }, context) => {
      if ((timeoutMs ?? 0) < 0) throw new RpcError('invalid-argument', 'timeout_ms: must not be negative.');
      const before = await access.read(context);
      const checked = draftOf(dependencies, before, stack);
      const busy = findBusy(checked, 'rollback');
      if (busy !== undefined) return busy;
      const target = chooseTarget(checked, stack, toNumber);
      const steps = await checkRestore(dependencies, before, target, context);
      await checkRestoredImages(dependencies, before, steps, context.signal);
      const hasErrors = await stillHasErrors(dependencies, checked);
      const items = [
        ...restoreWarnings(before, target, steps, clock.wallTimeMs()),
        ...volumeWarnings(before, target, steps),
      ];
      const id = random.objectId();
      return access.write(context, (view) => {
        const draft = draftOf(dependencies, view, stack);
        if (draft.holderFor('rollback') || draft.newest?.number !== checked.newest?.number) {
          throw new RpcError('aborted', `Stack "${stack}" was deployed meanwhile. Check its history, and try again.`);
        }
        if (draft.newest?.state === 'applying') handOver(draft, target);
        else recordPresent(draft, hasErrors);
        const user = callerNameOf(view, context.caller);
        beginRollback(draft, user, target, timeoutMs, acceptedOrigin(context, origin));
        const operation = draft.startRelease({
          id,
          kind: 'rollback',
          user,
          phase: 'releasing',
          ...(command && { command }),
        });
        const revision = presentRevision(mustExist(draft.newest, 'the rollback'));
        return planOf(draft, { revision, operation, warnings: { items } });
      });
    },

    listRevisions: async (request, context) => {
      const revisions = revisionsOf(await access.read(context, request), request.stack);
      const items = request.withWarnings && [...new Set(revisions.flatMap(({ warnings }) => warnings?.items ?? []))];
      return { revisions: revisions.map(presentRevision), ...(items && { warnings: { items } }) };
    },

    getRevisionChanges: async ({ stack, number, asRollback }, context) => {
      const view = await access.read(context);
      const revisions = revisionsOf(view, stack);
      const revision = mustFind(revisions, stack, number);
      const isOperator = hasRole(dependencies.guard.principalOf(context), 'operator');
      const shown = (spec: ServiceSpec): ServiceSpec => (isOperator ? spec : redactServiceSpec(spec));
      return asRollback
        ? changesOfRollback(view, revisions, revision, shown)
        : changesOfRevision(view, revisions, revision, shown);
    },

    getRevisionFile: async ({ stack, number }, context) => {
      const file = contentOf(mustFind(revisionsOf(await access.read(context), stack), stack, number))?.file;
      if (file) return { file };
      const problem = `Revision ${number} of stack "${stack}" has no Compose file`;
      throw new RpcError('failed-precondition', `${problem}: it was not deployed from one, or that was too large.`);
    },
  };
}

export function draftOf({ clock, timeline }: StackDependencies, view: StoreView, stack: string): StackDraft {
  checkStackName(stack);
  return new StackDraft(view, stack, clock.wallTimeMs(), timeline?.());
}

/** The answer to a deploy or rollback that must wait. Throws RpcError during a restore, which may undo its reason. */
export function findBusy(
  draft: StackDraft,
  kind: OperationKind,
): Pick<BeginDeployResponse, 'busyWith' | 'operation'> | undefined {
  const holder = draft.holderFor(kind);
  if (holder === undefined) return undefined;
  if (holder.kind === 'restore' || draft.newest === undefined) refuseBusy(draft, kind);
  return { busyWith: presentRevision(mustExist(draft.newest, 'a revision')), operation: presentOperation(holder) };
}

export function refuseBusy(draft: StackDraft, kind: OperationKind): void {
  const holder = draft.holderFor(kind);
  if (holder !== undefined)
    throw new RpcError(kind === 'upgrade' ? 'aborted' : 'failed-precondition', describeBusy(draft.stack, holder));
}

/** Whether an unsuccessful newest revision still answers 5xx. It must not count as good just because it runs. */
export async function stillHasErrors(
  { routeChecks }: StackDependencies,
  { newest, services }: StackDraft,
): Promise<boolean> {
  return newest !== undefined && newest.state !== 'succeeded' && (await routeChecks?.()?.haveErrors(services)) === true;
}

/** The leader restores with all rights, so the caller's are checked first, with everything else that could fail. */
export async function checkRestore(
  dependencies: Pick<StackDependencies, 'planChanges'>,
  view: StoreView,
  target: StackRevision,
  context: CallContext,
): Promise<RestoreSteps> {
  const { removed, restored } = computeRestoreSteps(view, target, revisionsOf(view, target.stack)[0]);
  const changes = [
    ...removed.map(({ id }) => ({ kind: 'service-removal', reference: id }) as const),
    ...restored.map(({ spec, skipRun }) => ({ kind: 'service', spec, restore: { skipRun } }) as const),
  ];
  await dependencies.planChanges({ changes, validateOnly: true }, context).catch((error: unknown) => {
    if (!(error instanceof RpcError) || error.code === 'unavailable') throw error;
    const message = `Cannot restore revision ${target.number} of stack "${target.stack}": ${error.message}`;
    throw new RpcError(error.code === 'permission-denied' ? error.code : 'invalid-argument', message);
  });
  return { removed, restored };
}

export function checkStackName(stack: string): void {
  if (isStackName(stack)) return;
  throw new RpcError('invalid-argument', 'stack: use at most 63 letters, digits, "-" and "_".');
}

/** Only root on a manager is trusted to say who has logged in. */
export function acceptedOrigin({ caller }: CallContext, origin: RevisionOrigin = {}): RevisionOrigin {
  return caller.kind === 'local' ? origin : { ...origin, login: '' };
}

function volumeWarnings(
  view: StoreView,
  target: StackRevision,
  { removed, restored }: RestoreSteps,
): readonly string[] {
  const changes = [
    ...removed.map((before) => ({ before, after: undefined })),
    ...restored.map(({ spec }) => {
      const before = view.byName('service', spec.annotations.name);
      return { before: before && removed.includes(before) ? undefined : before, after: asService(view, spec) };
    }),
  ];
  const specsOf = (services: readonly RecordedService[] = []): readonly ServiceSpec[] =>
    services.map(({ spec }) => spec);
  return [
    ...toSentences(computeVolumeChangeWarnings(view, changes)),
    ...keptPolicyWarnings(specsOf(contentOf(target)?.services), specsOf(withPresentPolicies(view, target))),
  ];
}

function chooseTarget(history: StackDraft, stack: string, number: number | undefined): StackRevision {
  const { revisions, newest } = history;
  const target = number === undefined ? defaultTarget(history) : mustFind(revisions, stack, number);
  if (target?.content) return target;
  if (newest === undefined) throw noHistory(stack);
  const problem =
    target === undefined
      ? `Stack "${stack}" has no earlier revision that succeeded. Choose one with --to`
      : `Revision ${target.number} of stack "${stack}" was too large to be recorded. Deploy its Compose file again`;
  throw new RpcError('failed-precondition', `${problem}, and see "swarmctl stack history ${stack}".`);
}

function mustFind(revisions: readonly StackRevision[], stack: string, number: number): StackRevision {
  const found = revisions.find((revision) => revision.number === number);
  if (found !== undefined) return found;
  if (revisions.length === 0) throw noHistory(stack);
  const numbers = revisions.map((revision) => revision.number).join(', ');
  throw new RpcError('not-found', `Stack "${stack}" has no revision ${number}. Choose one of ${numbers}.`);
}

function noHistory(stack: string): RpcError {
  return new RpcError('not-found', `Stack "${stack}" has no history. It starts with a "swarmctl stack deploy".`);
}

export function planOf<T>(history: StackDraft, result: T): WritePlan<T> {
  const change = history.toChange();
  return change === undefined ? { kind: 'unchanged', result } : { kind: 'change', change, result: () => result };
}

/** The revision as callers may see it: without its content, which has registry credentials and environment values. */
export function presentRevision({ watch, warnings: _, ...revision }: StackRevision): StackRevision {
  return { ...revision, content: '', ...(watch && { watch: { ...watch, token: '' } }) };
}

/** The operation as callers may see it: without its submission, which has the same. */
export function presentOperation({ submission: _, ...operation }: Operation): Operation {
  return operation;
}
