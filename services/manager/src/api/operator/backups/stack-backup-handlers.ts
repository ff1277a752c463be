import { isInScope, stackDenial } from '@skep/access';
import type {
  RestoreStackRequest,
  RestoreStackResponse,
  StackBackup,
  StackBackupsMethods,
  StackRevision,
  VolumeOperation,
} from '@skep/contracts';
import { chooseStackBackup, minuteOf, toStackBackups } from '@skep/objects';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { inspectHostPaths } from '../../../engines/projects/host-paths.ts';
import type { OperationContext } from '../../../orchestration/operations/release-writer.ts';
import { StackDraft } from '../../../orchestration/operations/stack-draft.ts';
import { withServicesOf } from '../../../orchestration/revisions/stack-releases.ts';
import { checkRestoredImages } from '../../../orchestration/revisions/successor-images.ts';
import { servicesOfStack } from '../../../state/revision-content.ts';
import { savedPinsOf, undeclaredHostPathOf } from '../../../volumes/backups/policies/stack-volumes.ts';
import { withVerdict } from '../../../volumes/backups/verdicts/verification-status.ts';
import { joinParts, partsOf } from '../../../volumes/local-volumes/operations/operation-records.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { deny } from '../base/errors.ts';
import type { ReviewedContext, StoreAccess } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { callerNameOf } from '../identity.ts';
import {
  acceptedOrigin,
  checkRestore,
  checkStackName,
  planOf,
  presentRevision,
  refuseBusy,
  type StackDependencies,
} from '../stacks/stack-handlers.ts';
import { failuresSinceBackup } from './backup-handlers.ts';
import type { OperationFacts } from './backup-plan.ts';
import { HeldLists } from './held-lists.ts';
import { enginesFor, type RepositoryQueries, repositoryCall } from './repository-queries.ts';
import { describeNewerData } from './restore-plan.ts';
import {
  damageWarnings,
  findMarkedRevision,
  findReleaseBackup,
  findRevisionOf,
  lacksRevision,
  unprovenRunWarnings,
} from './restored-revision.ts';
import { planStackBackup, planStackVerification } from './stack-backup-plan.ts';
import { findUndonePins, planStackRestore, planStackUndo } from './stack-restore-plan.ts';

export function stackBackupHandlers(
  access: StoreAccess,
  dependencies: ControlDependencies & VolumeDataDependencies & StackDependencies,
  queries: RepositoryQueries,
): RpcHandlers<StackBackupsMethods> {
  const { clock, random, guard, pool } = dependencies;
  const handle = repositoryCall(access);
  const lists = new HeldLists<StackBackup>(dependencies);
  const factsOf = (context: CallContext): OperationFacts => ({
    principal: guard.principalOf(context),
    id: random.objectId(),
    nowMs: clock.wallTimeMs(),
  });
  /** Lists a stack's backups, or with an empty name those of all of the caller's stacks. */
  const list = async (view: StoreView, stack: string, context: CallContext): Promise<readonly StackBackup[]> => {
    if (stack !== '') deny(stackDenial(guard.principalOf(context), stack));
    const { snapshots } = await queries.list('', enginesFor(pool, savedPinsOf(view, stack)[0]), context.signal);
    const visible = snapshots.filter((one) => isInScope(guard.principalOf(context), one.stack));
    return toStackBackups(visible.map((one) => withVerdict(view, one)))
      .filter((one) => stack === '' || one.stack === stack)
      .map((one) => ({ ...one, hasRevision: findRevisionOf(view, one) !== undefined }));
  };
  const choose = async (
    view: StoreView,
    stack: string,
    reference: string,
    context: CallContext,
  ): Promise<StackBackup> => {
    const clusterId = view.cluster()?.id ?? '';
    const chosen = chooseStackBackup(await list(view, stack, context), { stack, reference, clusterId });
    if ('problem' in chosen) throw new RpcError('not-found', chosen.problem);
    return chosen;
  };

  return {
    backUpStack: handle(async (request, context, view) => {
      const { stack } = request;
      const paths = savedPinsOf(checked(view, stack), stack).flatMap(({ id }) => undeclaredHostPathOf(view, id) ?? []);
      const found = paths.length === 0 ? [] : await inspectHostPaths(pool, paths, context.signal);
      const files = found.filter(({ kind }) => kind === 'file');
      const facts = factsOf(context);
      return access.write(context, (now) => planStackBackup(now, request, facts, files));
    }),

    listStackBackups: handle(async (request, context, view) => {
      const { stack, pageToken } = request;
      const selection = [guard.principalOf(context), stack];
      const { items, ...next } = await lists.page(request, selection, () => list(view, stack, context));
      return { backups: items, failures: pageToken ? [] : failuresOf(view, stack), ...next };
    }),

    verifyStack: handle(async ({ stack, backup: reference }, context, view) => {
      const backup = await choose(checked(view, stack), stack, reference, context);
      const nodeFor = (volume: string): string => {
        const isActive = ({ node }: NodeEngine): boolean => node.spec.availability === 'active';
        const engine = enginesFor(pool, view.get('pin', volume)).find(isActive);
        if (engine !== undefined) return engine.nodeId;
        throw new RpcError('failed-precondition', 'No node is active. Run "swarmctl node ls" to see why.');
      };
      const facts = factsOf(context);
      return access.write(context, (now) => planStackVerification(now, backup, nodeFor, facts));
    }),

    restoreStack: handle(async (request, context: ReviewedContext & OperationContext, view) => {
      const { stack, undo, validateOnly, beforeRelease, timeoutMs } = request;
      const source = request.source || stack;
      checkRestoreRequest(checked(view, stack), request);
      const reference = beforeRelease ? findReleaseBackup(view, stack, beforeRelease.toNumber) : request.backup;
      const backup = undo ? undefined : await choose(view, source, reference, context);
      if (backup !== undefined && reference === '') refuseDoubtfulDefault(view, stack, backup);
      const target = request.dataOnly || source !== stack ? undefined : targetOf(view, stack, backup);
      if (target !== undefined) {
        const steps = await checkRestore(dependencies, view, target, context);
        await checkRestoredImages(dependencies, view, steps, context.signal);
      }
      const subject = backup ? `from backup ${backup.id} of stack ${source}` : 'undo';
      context.review?.note(validateOnly ? `${subject}, only checked` : subject);
      const release = {
        backupId: backup?.id ?? '',
        user: callerNameOf(view, context.caller),
        origin: acceptedOrigin(context, request.origin),
        ...(target && { number: target.number }),
        ...(timeoutMs !== undefined && { timeoutMs }),
      };
      const facts = { ...factsOf(context), stack, release };
      const choice = { skipped: request.skipped, allowsIncomplete: request.allowIncomplete };
      return access.write<RestoreStackResponse>(context, (now) => {
        const draft = new StackDraft(now, stack, facts.nowMs);
        const part = { partId: facts.id, awaited: '' };
        if (context.operatesOn === stack) draft.update(part);
        else {
          refuseBusy(draft, 'restore');
          const command = request.command === undefined ? {} : { command: request.command };
          draft.start({ id: facts.id, kind: 'restore', user: release.user, phase: 'restoring', ...part, ...command });
        }
        const restored = target ? withServicesOf(now, target) : now;
        const usable = pool.engines().map(({ node }) => node);
        const plan = backup
          ? planStackRestore(restored, { ...choice, backup, usable }, facts)
          : planStackUndo(restored, facts);
        const { operation, ...rest } = plan.result();
        const damage = backup ? damageWarnings(now, backup) : [];
        const warnings = [...damage, ...unprovenRunWarnings(now, stack, target), ...rest.warnings];
        const result = {
          ...rest,
          warnings,
          ...(backup && { backup }),
          ...(target && { revision: presentRevision(target) }),
        };
        if (validateOnly) return { kind: 'unchanged', result };
        draft.others = [...draft.others, plan.change];
        return planOf(draft, { ...result, operation });
      });
    }),
  };
}

function checked(view: StoreView, stack: string): StoreView {
  checkStackName(stack);
  return view;
}

function checkRestoreRequest(view: StoreView, request: RestoreStackRequest): void {
  const { stack, backup, source, undo, beforeRelease, skipped, timeoutMs = 0 } = request;
  const choices = [backup !== '' || source !== '', undo, beforeRelease !== undefined].filter(Boolean);
  if (choices.length > 1 || (undo && skipped.length > 0) || timeoutMs < 0) {
    const wanted = 'one of a backup, an undo of all volumes, or a release, and a timeout that is not negative';
    throw new RpcError('invalid-argument', `A restore of a stack takes ${wanted}.`);
  }
  if (servicesOfStack(view, stack).length > 0 || (source === '' && !request.dataOnly && !undo)) return;
  throw new RpcError('failed-precondition', `Stack "${stack}" has no services. Deploy it, and then restore its data.`);
}

/** The revision that ran on the backup's data. Without a backup, the one that ran on the data an undo returns to. */
function targetOf(view: StoreView, stack: string, backup: StackBackup | undefined): StackRevision {
  const target = backup
    ? findRevisionOf(view, backup)
    : findMarkedRevision(view, stack, findUndonePins(view, stack)[0].lastRestore?.stack);
  if (target !== undefined) return target;
  if (backup) throw lacksRevision(backup);
  throw new RpcError(
    'failed-precondition',
    `Stack "${stack}" no longer has the revision that ran on the replaced data. ` +
      'To keep the running one, add --data-only.',
  );
}

function refuseDoubtfulDefault(view: StoreView, stack: string, backup: StackBackup): void {
  const remedy = `To restore it all the same, add "--backup ${backup.id}".`;
  const subject = `The latest backup of stack "${backup.stack}", from ${minuteOf(backup.takenAtMs)},`;
  const choice = `Choose another from "swarmctl stack backups ${backup.stack}".`;
  const newer = backup.stack === stack ? backup.parts.map((one) => describeNewerData(view, one.volume, one)) : [];
  const problem =
    backup.verified === false ? `${subject} has failed its verification. ${choice} ` : newer.find(Boolean);
  if (problem) throw new RpcError('failed-precondition', `${problem}${remedy}`);
}

/** The stack's failed backups since its last success. All its volumes record the same ones, so the first is read. */
function failuresOf(view: StoreView, stack: string): readonly VolumeOperation[] {
  const [pin] = savedPinsOf(view, stack);
  return failuresSinceBackup(pin).flatMap((part) => (part.stack ? joinParts(partsOf(view, part)) : []));
}
