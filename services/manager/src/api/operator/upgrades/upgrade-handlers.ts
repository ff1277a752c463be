import { isInScope, stackDenial } from '@skep/access';
import { compareText, nameSome } from '@skep/base';
import type {
  ImageChange,
  ListImageUpdatesResponse,
  Operation,
  RevisionOrigin,
  Upgrade,
  UpgradeStackRequest,
  UpgradeStackResponse,
  UpgradesMethods,
  WayBack,
} from '@skep/contracts';
import { declaredWayBackOf, deepEqual, normaliseOrigin, upgradePolicyOf } from '@skep/objects';
import { historyOf, latestUpgradeOf } from '@skep/orchestration';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { type Follower, followersOf, toImageUpdates } from '../../../engines/images/followed-tags.ts';
import { checkTags, namesByCredentials, type TagCheckDependencies } from '../../../engines/images/tag-checker.ts';
import { upgradedServiceOf } from '../../../orchestration/operations/release-writer.ts';
import type { StackDraft } from '../../../orchestration/operations/stack-draft.ts';
import { ROLLBACK_TIMEOUT_MS } from '../../../orchestration/revisions/rollbacks.ts';
import {
  chooseUpgrades,
  findCandidates,
  upgradedSpecOf,
  whyUnfit,
} from '../../../orchestration/upgrades/upgrade-choice.ts';
import { SCHEDULE_USER } from '../../../orchestration/upgrades/upgrade-schedules.ts';
import { stayingServices } from '../../../state/revision-content.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { savedPinsOf } from '../../../volumes/backups/policies/stack-volumes.ts';
import { isRestorable } from '../backups/restore-target.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { deny } from '../base/errors.ts';
import type { ReviewedContext, StoreAccess } from '../base/store-access.ts';
import { callerNameOf } from '../identity.ts';
import { refuseStoppedRun } from '../services/unknown-outcomes.ts';
import { planSafeguards } from '../stacks/safeguards.ts';
import {
  acceptedOrigin,
  checkStackName,
  draftOf,
  planOf,
  presentOperation,
  refuseBusy,
  type StackDependencies,
} from '../stacks/stack-handlers.ts';

const NAMED_MAX = 5;

type Dependencies = ControlDependencies & StackDependencies & TagCheckDependencies;

export function upgradeHandlers(access: StoreAccess, dependencies: Dependencies): RpcHandlers<UpgradesMethods> {
  const { store, random, guard, resolveImage, planChanges } = dependencies;
  const followersFor = (view: StoreView, stack: string, context: CallContext): readonly Follower[] => {
    const principal = guard.principalOf(context);
    if (stack !== '') deny(stackDenial(principal, stack));
    return followersOf(view).filter((one) =>
      stack === '' ? isInScope(principal, one.stack || undefined) : one.stack === stack,
    );
  };
  const list = (view: StoreView, followers: readonly Follower[]): ListImageUpdatesResponse => {
    const updates = toImageUpdates(view, followers).toSorted((a, b) => compareText(a.service, b.service));
    return { updates, currentCount: followers.length - updates.length };
  };
  const haveErrors = async (view: StoreView, stack: string): Promise<boolean> =>
    (await dependencies.routeChecks?.()?.haveErrors(stayingServices(view, stack))) === true;
  /** Throws RpcError unless the stack can be upgraded now. */
  const fitDraftOf = (view: StoreView, stack: string, hasErrors: boolean): StackDraft => {
    const draft = draftOf(dependencies, view, stack);
    refuseBusy(draft, 'upgrade');
    const unfit = whyUnfit(draft, hasErrors);
    if (unfit !== undefined) throw refused(unfit);
    return draft;
  };
  const withPlatforms = async (changes: readonly ImageChange[], context: CallContext): Promise<ImageChange[]> => {
    const groups = [...Map.groupBy(changes, ({ after }) => after)].map(async ([image, own]) => {
      const services = own.flatMap(({ service }) => store.view.byName('service', service) ?? []);
      const [serviceName = ''] = namesByCredentials(store.view, followersOf(store.view, services));
      const { platforms } = await resolveImage({ image, serviceName }, context);
      return [image, platforms] as const;
    });
    const found = new Map(await Promise.all(groups));
    return changes.map((change) => ({ ...change, platforms: found.get(change.after) ?? [] }));
  };

  return {
    listImageUpdates: async ({ stack }, context) => {
      const view = await access.read(context);
      return list(view, followersFor(view, stack, context));
    },

    checkImageUpdates: async ({ stack }, context) => {
      const view = await access.read(context);
      await checkTags(dependencies, followersFor(view, stack, context), context.signal);
      return list(store.view, followersFor(store.view, stack, context));
    },

    upgradeStack: async (request, context: ReviewedContext) => {
      const { stack, validateOnly, timeoutMs = ROLLBACK_TIMEOUT_MS } = request;
      checkRequest(request);
      const isScheduled = context.caller.kind === 'internal';
      const before = await access.read(context);
      refuseBusy(draftOf(dependencies, before, stack), 'upgrade');
      await checkTags(dependencies, findCandidates(before, request, isScheduled).candidates, context.signal);
      const { view } = store;
      const choice = chooseUpgrades(view, request, isScheduled);
      context.review?.note(`${choice.changes.length} services${validateOnly ? ', only planned' : ''}`);
      if (choice.changes.length === 0 && choice.unanswered !== undefined)
        throw refused(`It is unknown whether stack "${stack}" has newer images. ${choice.unanswered}`);
      refuseUnplanned(request, choice.changes);
      if (choice.changes.length === 0) {
        // After a failed release, the specs have images that the tasks may not run.
        if (!isScheduled && revisionsOf(view, stack)[0]?.state === 'failed')
          fitDraftOf(view, stack, await haveErrors(view, stack));
        return { warnings: choice.warnings };
      }
      const wanted = { takesBackup: !request.withoutBackup, onFailure: wayBackOf(view, request, isScheduled) };
      const { warnings, ...safeguards } = planSafeguards(view, stack, wanted, guard.principalOf(context));
      const changes = await withPlatforms(choice.changes, context);
      const hasErrors = await haveErrors(view, stack);
      const checked = fitDraftOf(view, stack, hasErrors);
      const upgraded = changes.map((change) => {
        const service = upgradedServiceOf(checked, change);
        return { ...service, spec: upgradedSpecOf(service, change) };
      });
      for (const service of upgraded) refuseStoppedRun(view, service);
      // The leader writes with all rights, so the caller's are checked here.
      await planChanges(
        { changes: upgraded.map(({ spec }) => ({ kind: 'service', spec })), validateOnly: true },
        context,
      );
      const id = random.objectId();
      const user = isScheduled ? SCHEDULE_USER : callerNameOf(view, context.caller);
      const start = (draft: StackDraft): UpgradeStackResponse => {
        const { origin: { commit } = {}, variables } = draft.newest ?? {};
        const tags = [...new Set(changes.map(({ after }) => after.replace(/@.*/, '')))];
        const message = request.origin?.message ?? `upgrade of ${nameSome(tags, NAMED_MAX)}`;
        const origin = normaliseOrigin({ ...acceptedOrigin(context, request.origin), message, commit });
        draft.add(
          { cause: 'deploy', user, watch: { token: id, leasedUntilMs: 0, rollbackOnFailure: false, timeoutMs } },
          origin,
        );
        draft.recordVariables(variables);
        draft.startRelease({ id, kind: 'upgrade', user, phase: 'preparing', changes, isScheduled, ...safeguards });
        draft.update({ isAwaited: true, awaited: 'a node to pull the images', command: request.command });
        return { upgrade: toUpgrade(draft.running, origin), warnings: [...choice.warnings, ...warnings] };
      };
      if (validateOnly) return start(checked);
      return access.write(context, (now) => {
        const draft = fitDraftOf(now, stack, hasErrors);
        return planOf(draft, start(draft));
      });
    },

    getUpgrade: async ({ stack }, context) => {
      const view = await access.read(context);
      const latest = latestUpgradeOf(view, stack);
      return latest ? { upgrade: toUpgrade(latest, view.get('revision', `${stack}/${latest.revision}`)?.origin) } : {};
    },
  };
}

function toUpgrade(operation: Operation, origin: RevisionOrigin | undefined): Upgrade {
  const { phase, onFailure, partId, isScheduled = false, takesBackup = false, ownsMaintenance = false } = operation;
  return {
    ...presentOperation(operation),
    phase: phase === 'preparing' ? 'fetching' : phase,
    restoresOnFailure: onFailure === 'restore',
    isScheduled,
    takesBackup,
    ownsMaintenance,
    ...(origin && { origin }),
    ...(partId && { operationId: partId }),
  };
}

function checkRequest({ stack, withoutBackup, restoreOnFailure, timeoutMs = 0 }: UpgradeStackRequest): void {
  checkStackName(stack);
  if (timeoutMs < 0) throw new RpcError('invalid-argument', 'timeout_ms: must not be negative.');
  if (withoutBackup && restoreOnFailure)
    throw new RpcError('invalid-argument', 'A restore on failure needs the backup. Leave out one of the two options.');
}

function refuseUnplanned({ stack, plannedImages }: UpgradeStackRequest, changes: readonly ImageChange[]): void {
  const distinct = (images: readonly string[]): readonly string[] => [...new Set(images)].sort(compareText);
  if (plannedImages.length === 0 || deepEqual(distinct(plannedImages), distinct(changes.map(({ after }) => after))))
    return;
  throw new RpcError('aborted', `The images of stack "${stack}" have changed since that plan. Look at the new one.`);
}

/** Flags and x-upgrade override x-release. Nobody watches a schedule, so it restores if that loses no write. */
function wayBackOf(view: StoreView, request: UpgradeStackRequest, isScheduled: boolean): WayBack | undefined {
  const { stack, restoreOnFailure, withoutBackup } = request;
  if (restoreOnFailure) return 'restore';
  // Services that a deploy has not pruned may disagree, so the one that was changed last counts.
  const services = stayingServices(view, stack).toSorted((a, b) => historyOf(b).sinceAtMs - historyOf(a).sinceAtMs);
  const specs = services.map(({ spec }) => spec);
  const declared = declaredWayBackOf(specs);
  const ofSchedule = isScheduled ? specs.map(upgradePolicyOf).find(Boolean)?.restoresOnFailure : undefined;
  if (withoutBackup || ofSchedule === false) return declared === 'restore' ? undefined : declared;
  if (ofSchedule === true) return 'restore';
  const pins = savedPinsOf(view, stack);
  const canRestore =
    services.every(({ endpoint }) => endpoint.ports.length === 0) &&
    pins.length > 0 &&
    pins.every(({ id }) => isRestorable(view, id));
  return declared ?? (isScheduled && canRestore ? 'restore' : undefined);
}

function refused(message: string): RpcError {
  return new RpcError('failed-precondition', message);
}
