import { hasRole, type Principal, redactServiceSpec } from '@skep/access';
import type {
  AdvanceDeployRequest,
  BeginDeployResponse,
  ControlMethods,
  RevisionOrigin,
  ServiceSpec,
  StackRevision,
  StacksMethods,
} from '@skep/contracts';
import { isStackName, normaliseOrigin, STACK_LABEL } from '@skep/objects';
import { awaitsRestoredStack, stackRestoreOf } from '@skep/orchestration';
import { type CallContext, type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import {
  computeRestoreSteps,
  type RestoreSteps,
  restoreWarnings,
} from '../../../orchestration/revisions/restore-steps.ts';
import { asService, withPresentPolicies } from '../../../orchestration/revisions/restored-policies.ts';
import { changesOfRevision, changesOfRollback } from '../../../orchestration/revisions/revision-changes.ts';
import { contentOf, nameOf, type RecordedService } from '../../../state/revision-content.ts';
import { isLeased, LEASE_MS, renew } from '../../../orchestration/revisions/leases.ts';
import { recordPresent, resumeFailedUpdates } from '../../../orchestration/revisions/present-state.ts';
import { protectedMigrations } from '../../../orchestration/revisions/protected-migrations.ts';
import { RevisionHistory } from '../../../orchestration/revisions/revision-history.ts';
import { beginRollback, defaultTarget, fail, handOver } from '../../../orchestration/revisions/rollbacks.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { isLeasedByUpgrade } from '../../../state/stack-upgrades.ts';
import { checkRestoredImages, type SuccessorDependencies } from '../../../orchestration/revisions/successor-images.ts';
import { steadyTimeMs } from '../../../state/reconcile/timestamp-clock.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess, WritePlan } from '../base/store-access.ts';
import { callerNameOf } from '../identity.ts';
import { computeVolumeChangeWarnings, keptPolicyWarnings, toSentences } from '../services/volume-changes.ts';
import { prepareImage } from './prepare-image.ts';

const TOKEN_LENGTH_MAX = 100;

export interface StackDependencies
  extends SuccessorDependencies,
    Pick<ControlDependencies, 'timeline' | 'routeChecks'> {
  readonly clock: Clock;
  readonly guard: { principalOf(context: CallContext): Principal };
  /** The use case, which checks each change with the rights in the call's context. */
  readonly planChanges: RpcHandlers<ControlMethods>['planChanges'];
}

export function stackHandlers(
  access: StoreAccess,
  dependencies: StackDependencies,
): RpcHandlers<Omit<StacksMethods, 'spreadFiles' | 'setMaintenance' | 'getMaintenance'>> {
  const { clock } = dependencies;
  const historyIn = (view: StoreView, stack: string): RevisionHistory => {
    checkStackName(stack);
    return new RevisionHistory(view, stack, clock.wallTimeMs(), dependencies.timeline?.());
  };

  /** Whether an unsuccessful newest revision still answers 5xx. It must not count as good just because it runs. */
  const stillHasErrors = async ({ newest, services }: RevisionHistory): Promise<boolean> =>
    newest !== undefined &&
    newest.state !== 'succeeded' &&
    (await dependencies.routeChecks?.()?.haveErrors(services)) === true;

  return {
    beginDeploy: async ({ stack, origin, ...watch }, context) => {
      if (watch.token === '' || watch.token.length > TOKEN_LENGTH_MAX || watch.timeoutMs < 0) {
        const wanted = `a token of 1 to ${TOKEN_LENGTH_MAX} characters, and a timeout that is not negative`;
        throw new RpcError('invalid-argument', `A deploy needs ${wanted}.`);
      }
      const before = await access.read(context);
      const found = historyIn(before, stack);
      const hasErrors = !isBusy(found, steadyTimeMs(clock)) && (await stillHasErrors(found));
      const draft = (view: StoreView): { history: RevisionHistory; busyWith?: StackRevision } => {
        const history = historyIn(view, stack);
        const { newest } = history;
        if (newest?.watch?.token === watch.token) return { history };
        // A deploy waits for an upgrade, and so for its restore.
        if (!isLeasedByUpgrade(view, stack)) refuseDuringRestore(view, stack);
        if (newest && isBusy(history, steadyTimeMs(clock))) return { history, busyWith: newest };
        const names = recordPresent(history, hasErrors).map(nameOf);
        const isMixed = history.newest?.state !== 'succeeded' && names.length > 0;
        const healthy = isMixed && { healthyBefore: { names } };
        const leased = { ...watch, leasedUntilMs: history.nowMs + LEASE_MS };
        history.add(
          { cause: 'deploy', user: callerNameOf(view, context.caller), watch: leased, ...healthy },
          normaliseOrigin(acceptedOrigin(context, origin)),
        );
        return { history };
      };
      let checked: number | undefined;
      if (watch.rollbackOnFailure) {
        const { history, busyWith } = draft(before);
        const fallback = busyWith === undefined ? history.lastGood() : undefined;
        if (fallback !== undefined) await checkRestore(dependencies, before, fallback, context);
        checked = fallback?.number;
      }
      const begun = await access.write<BeginDeployResponse>(context, (view) => {
        const { history, busyWith } = draft(view);
        if (busyWith !== undefined) {
          const migration = protectedMigrations(history)[0]?.spec.annotations.name;
          return {
            kind: 'unchanged',
            result: { busyWith: presentRevision(busyWith), ...(migration && { migration }) },
          };
        }
        const fallbackNumber = history.lastGood()?.number;
        // The history moved on during the check. The caller tries again, as after any other deploy.
        const [previous] = revisionsOf(view, stack);
        if (watch.rollbackOnFailure && fallbackNumber !== checked && previous !== undefined) {
          return { kind: 'unchanged', result: { busyWith: presentRevision(previous) } };
        }
        return planOf(history, {
          ...(fallbackNumber !== undefined && { fallbackNumber }),
          ...(history.newest?.origin && { hasOrigin: true }),
        });
      });
      if (begun.busyWith === undefined) void dependencies.routeChecks?.()?.probeBefore(stack);
      return begun;
    },

    advanceDeploy: (request, context) =>
      access.write(context, (view) => {
        const history = historyIn(view, request.stack);
        refuseForeignServices(view, request);
        advance(history, request, clock.wallTimeMs());
        return planOf(history, {
          ...(history.newest && { newest: presentRevision(history.newest) }),
          ...(request.step === 'unchanged' && history.newest?.failedPaths && { stillFails: true }),
        });
      }),

    prepareImage: async (request, context) => {
      await prepareImage(dependencies, await access.read(context), request, context);
      return {};
    },

    rollBackStack: async ({ stack, toNumber, timeoutMs, origin }, context) => {
      if ((timeoutMs ?? 0) < 0) throw new RpcError('invalid-argument', 'timeout_ms: must not be negative.');
      const before = await access.read(context);
      const checked = historyIn(before, stack);
      refuseDuringRestore(before, stack);
      if (checked.newest && holdsUpRollback(checked)) return { busyWith: presentRevision(checked.newest) };
      const target = chooseTarget(checked, stack, toNumber);
      const steps = await checkRestore(dependencies, before, target, context);
      await checkRestoredImages(dependencies, before, steps, context.signal);
      const hasErrors = await stillHasErrors(checked);
      const items = [
        ...restoreWarnings(before, target, steps, clock.wallTimeMs()),
        ...volumeWarnings(before, target, steps),
      ];
      return access.write(context, (view) => {
        const history = historyIn(view, stack);
        if (holdsUpRollback(history) || history.newest?.number !== checked.revisions[0]?.number) {
          throw new RpcError('aborted', `Stack "${stack}" was deployed meanwhile. Check its history, and try again.`);
        }
        if (history.newest?.state === 'applying') handOver(history, target);
        else recordPresent(history, hasErrors);
        beginRollback(history, callerNameOf(view, context.caller), target, timeoutMs, acceptedOrigin(context, origin));
        return planOf(
          history,
          history.newest === undefined ? {} : { revision: presentRevision(history.newest), warnings: { items } },
        );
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

/** Refuses a release during a restore of the stack, which would replace what the release writes. */
function refuseDuringRestore(view: StoreView, stack: string): void {
  const restore = stackRestoreOf(view, stack);
  if (restore === undefined || awaitsRestoredStack(restore)) return;
  const remedy = `Wait for it, or run "swarmctl volume cancel ${restore.volumes[0]}".`;
  throw new RpcError('failed-precondition', `A restore of stack "${stack}" is in progress. ${remedy}`);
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

/** Whether a user's rollback must wait. It may take over from an automatic one that waits for a migration. */
function holdsUpRollback(history: RevisionHistory): boolean {
  const { newest } = history;
  return newest?.state === 'applying' && !(newest.user === '' && protectedMigrations(history).length > 0);
}

function isBusy(history: RevisionHistory, nowMs: number): boolean {
  const { newest } = history;
  if (newest === undefined) return false;
  const isTaken = isLeased(newest, nowMs) || isLeasedByUpgrade(history.view, history.stack);
  return newest.state === 'applying' || isTaken || protectedMigrations(history).length > 0;
}

/** Refuses written services of other stacks, because the verdict would tell the caller their state. */
function refuseForeignServices(view: StoreView, { stack, written }: AdvanceDeployRequest): void {
  for (const { serviceId } of written?.items ?? []) {
    const labels = view.get('service', serviceId)?.spec.annotations.labels;
    if (labels === undefined || labels[STACK_LABEL] === stack) continue;
    throw new RpcError('invalid-argument', `written: service ${serviceId} is not in stack "${stack}".`);
  }
}

function advance(
  history: RevisionHistory,
  { stack, token, step, file, error, written, warnings, variables }: AdvanceDeployRequest,
  nowMs: number,
): void {
  const { newest } = history;
  if (token === '' || newest?.watch?.token !== token) {
    const cause = newest?.cause === 'rollback' ? 'was rolled back' : 'has lost its lease';
    throw new RpcError('aborted', `The deploy ${cause}. See "swarmctl stack history ${stack}".`);
  }
  const isApplying = newest.state === 'applying';
  if (step === 'superseded') return history.supersede(error);
  // A deploy that was refused has an error, and changes nothing.
  const isAccepted = isApplying && (step === 'applied' || (step === 'unchanged' && error === ''));
  if (isAccepted) resumeFailedUpdates(history);
  if (step === 'unchanged' && isApplying) {
    history.dropNewest();
    // A value may have moved from the file into a variable.
    return history.recordVariables(isAccepted ? variables : undefined);
  }
  if (isApplying) history.recordVariables(variables);
  if (step === 'applied' && isApplying) {
    history.markApplied(file, written);
    history.recordWarnings(warnings?.items ?? []);
  }
  const hasEnded = step === 'detached' || step === 'failed' || (step === 'succeeded' && !isApplying);
  renew(history, hasEnded ? 0 : nowMs + LEASE_MS);
  // Once everything is written, the leader alone decides the outcome.
  if (step === 'failed' && isApplying) fail(history, error, file);
}

function chooseTarget(history: RevisionHistory, stack: string, number: number | undefined): StackRevision {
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

function planOf<T>(history: RevisionHistory, result: T): WritePlan<T> {
  const change = history.toChange();
  return change === undefined ? { kind: 'unchanged', result } : { kind: 'change', change, result: () => result };
}

/** The revision as callers may see it: without its content, which has registry credentials and environment values. */
export function presentRevision({ watch, warnings: _, ...revision }: StackRevision): StackRevision {
  return { ...revision, content: '', ...(watch && { watch: { ...watch, token: '' } }) };
}
