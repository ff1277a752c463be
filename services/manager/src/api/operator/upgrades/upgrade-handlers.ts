import { isInScope, type Principal, stackDenial } from '@skep/access';
import { compareText, mustExist } from '@skep/base';
import type {
  ImageChange,
  ListImageUpdatesResponse,
  Upgrade,
  UpgradeStackRequest,
  UpgradesMethods,
} from '@skep/contracts';
import { deepEqual, NO_BACKUP_REPOSITORY, routesOf } from '@skep/objects';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { type Follower, followersOf, toImageUpdates } from '../../../engines/images/followed-tags.ts';
import { checkTags, namesByCredentials, type TagCheckDependencies } from '../../../engines/images/tag-checker.ts';
import { RevisionHistory } from '../../../orchestration/revisions/revision-history.ts';
import { ROLLBACK_TIMEOUT_MS } from '../../../orchestration/revisions/rollbacks.ts';
import {
  chooseUpgrades,
  findCandidates,
  isChanging,
  upgradedSpecOf,
  whyUnfit,
} from '../../../orchestration/upgrades/upgrade-choice.ts';
import { SCHEDULE_USER } from '../../../orchestration/upgrades/upgrade-schedules.ts';
import { stayingServices } from '../../../state/revision-content.ts';
import { runningUpgradeOf, writeUpgrades } from '../../../state/stack-upgrades.ts';
import { savedPinsOf } from '../../../volumes/backups/policies/stack-volumes.ts';
import { isRestorable } from '../backups/restore-target.ts';
import { previewStackBackup } from '../backups/stack-backup-plan.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { deny } from '../base/errors.ts';
import type { ReviewedContext, StoreAccess } from '../base/store-access.ts';
import { callerNameOf } from '../identity.ts';
import { acceptedOrigin, checkStackName, type StackDependencies } from '../stacks/stack-handlers.ts';

type Dependencies = ControlDependencies & StackDependencies & TagCheckDependencies;

export function upgradeHandlers(access: StoreAccess, dependencies: Dependencies): RpcHandlers<UpgradesMethods> {
  const { store, clock, random, guard, resolveImage, planChanges } = dependencies;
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
  const historyOf = (view: StoreView, stack: string): RevisionHistory =>
    new RevisionHistory(view, stack, clock.wallTimeMs(), dependencies.timeline?.());
  const refuseBusy = (view: StoreView, stack: string): void => {
    if (runningUpgradeOf(view, stack) === undefined && !isChanging(historyOf(view, stack))) return;
    const remedy = 'Try again when "swarmctl status" no longer lists that.';
    throw new RpcError('aborted', `An upgrade, release or restore of stack "${stack}" is in progress. ${remedy}`);
  };
  const refuseUnfit = async (view: StoreView, stack: string): Promise<void> => {
    const hasErrors = (await dependencies.routeChecks?.()?.haveErrors(stayingServices(view, stack))) === true;
    refuseBusy(view, stack);
    const unfit = whyUnfit(historyOf(view, stack), hasErrors);
    if (unfit !== undefined) throw refused(unfit);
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
      refuseBusy(before, stack);
      await checkTags(dependencies, findCandidates(before, request, isScheduled).candidates, context.signal);
      const { view } = store;
      const choice = chooseUpgrades(view, request, isScheduled);
      context.review?.note(`${choice.changes.length} services${validateOnly ? ', only planned' : ''}`);
      if (choice.changes.length === 0 && choice.unanswered !== undefined)
        throw refused(`It is unknown whether stack "${stack}" has newer images. ${choice.unanswered}`);
      refuseUnplanned(request, choice.changes);
      if (choice.changes.length === 0) {
        // After a failed release, the specs have images that the tasks may not run.
        if (!isScheduled && historyOf(view, stack).newest?.state === 'failed') await refuseUnfit(view, stack);
        return { warnings: choice.warnings };
      }
      const { warnings, ...safeguards } = planSafeguards(view, request, guard.principalOf(context));
      const changes = await withPlatforms(choice.changes, context);
      await refuseUnfit(view, stack);
      // The leader writes with all rights, so the caller's are checked here.
      const specs = changes.map((one) =>
        upgradedSpecOf(mustExist(view.byName('service', one.service), 'a service'), one),
      );
      await planChanges({ changes: specs.map((spec) => ({ kind: 'service', spec })), validateOnly: true }, context);
      const upgrade: Upgrade = {
        ...{ id: random.objectId(), isScheduled, changes, timeoutMs, ...safeguards },
        user: isScheduled ? SCHEDULE_USER : callerNameOf(view, context.caller),
        origin: acceptedOrigin(context, request.origin),
        ...{ phase: 'fetching', startedAtMs: clock.wallTimeMs(), ownsMaintenance: false, summary: '', error: '' },
      };
      const result = { upgrade, warnings: [...choice.warnings, ...warnings] };
      if (validateOnly) return result;
      return access.write(context, (now) => {
        refuseBusy(now, stack);
        return { kind: 'change', change: writeUpgrades(now, stack, { latest: upgrade }), result: () => result };
      });
    },

    getUpgrade: async ({ stack }, context) => {
      const upgrade = (await access.read(context)).get('upgrade', stack)?.latest;
      return upgrade === undefined ? {} : { upgrade };
    },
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

/** Whether the upgrade takes a backup, and restores it on failure. Throws RpcError if the request cannot be met. */
function planSafeguards(
  view: StoreView,
  { stack, withoutBackup, restoreOnFailure }: UpgradeStackRequest,
  principal: Principal,
): Pick<Upgrade, 'takesBackup' | 'restoresOnFailure'> & { readonly warnings: readonly string[] } {
  if (withoutBackup) return { takesBackup: false, restoresOnFailure: false, warnings: [] };
  const pins = savedPinsOf(view, stack);
  const takesBackup = pins.length > 0;
  if (takesBackup && view.cluster()?.backups === undefined) {
    const remedy = 'To upgrade without a way back to its data, add --no-backup.';
    throw refused(`Stack "${stack}" has data, and cannot be backed up. ${NO_BACKUP_REPOSITORY} ${remedy}`);
  }
  const warnings = previewStackBackup(view, stack, principal);
  if (!restoreOnFailure || !takesBackup) return { takesBackup, restoresOnFailure: false, warnings };
  const fixed = pins.find(({ id }) => !isRestorable(view, id));
  if (fixed !== undefined) {
    throw refused(
      `The volume "${fixed.id}" has driver options, so a failure could not restore it. ` +
        'Upgrade without a restore on failure, or give the volume "x-backup: false".',
    );
  }
  const services = stayingServices(view, stack);
  const hasRoutes = services.some(({ spec }) => routesOf(spec).length > 0);
  const loss = 'so a restore loses what their clients write during the upgrade';
  const openings = services.some(({ endpoint }) => endpoint.ports.length > 0)
    ? [`The published ports of ${stack} stay open, ${loss}.`]
    : hasRoutes
      ? []
      : [`Stack ${stack} has no routes to close. Its services stay reachable, ${loss}.`];
  return { takesBackup, restoresOnFailure: true, warnings: [...warnings, ...openings] };
}

function refused(message: string): RpcError {
  return new RpcError('failed-precondition', message);
}
