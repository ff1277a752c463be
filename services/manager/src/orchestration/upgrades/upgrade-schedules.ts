import type { Operation, UpgradesMethods } from '@skep/contracts';
import { computeScheduleStep, stackOfSpec, type UpgradePolicy, upgradePolicyOf } from '@skep/objects';
import { historyOf, latestUpgradeOf, runningOperationOf } from '@skep/orchestration';
import { ownCall, type Random, RpcError, type RpcHandlers } from '@skep/ports';
import { type ChangeEvent, type StoreView, updateOf } from '@skep/store';
import { CLUSTER_KEY, KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { mayPass } from '../operations/operation-runner.ts';
import { newOperation, StackDraft } from '../operations/stack-draft.ts';
import { shortened } from '../revisions/revision-history.ts';

/** The user of a scheduled upgrade. */
export const SCHEDULE_USER = 'schedule';

/** Limits how late an upgrade is after the clock has been set. */
const SLEEP_MS_MAX = 60_000;
const BUSY_PAUSE_MS = 5_000;
const MISSED = 'It could not start within an hour of its time, because of other upgrades, a release or an outage.';

interface Dependencies extends LoopDependencies {
  readonly random: Random;
  readonly upgradeStack: RpcHandlers<UpgradesMethods>['upgradeStack'];
}

/** Starts the upgrades that are due, while no other runs. */
export class UpgradeSchedules extends KeyedJobs<Dependencies> {
  readonly name = 'upgrade-schedules';

  protected override follow(event: ChangeEvent): void {
    const hasPolicy = event.kind === 'service' && upgradePolicyOf(event.object.spec) !== undefined;
    const hasSchedule = event.kind === 'upgrade' && event.object.schedule !== undefined;
    if (hasPolicy || hasSchedule || event.kind === 'cluster') this.mark(CLUSTER_KEY);
  }

  protected async runJob(_key: string, signal: AbortSignal): Promise<number | undefined> {
    const { store } = this.dependencies;
    const policies = policiesOf(store.view);
    // Otherwise a schedule that comes back would have missed the times in between.
    for (const { id } of store.view.list('upgrade').filter((one) => !policies.has(one.id))) {
      await proposeUntilApplied(this.dependencies, signal, () => {
        const stored = store.view.get('upgrade', id);
        if (stored?.schedule === undefined) return undefined;
        const { schedule: _, ...rest } = stored;
        return updateOf('upgrade', rest);
      });
    }
    let dueInMs = SLEEP_MS_MAX;
    for (const [stack, policy] of policies) dueInMs = Math.min(dueInMs, await this.follows(stack, policy, signal));
    return policies.size === 0 ? undefined : dueInMs;
  }

  /** Returns how soon the stack is to be looked at again. */
  private async follows(stack: string, policy: UpgradePolicy, signal: AbortSignal): Promise<number> {
    const { store, clock, random, upgradeStack } = this.dependencies;
    const nowMs = clock.wallTimeMs();
    const step = computeScheduleStep(policy.schedule, store.view.get('upgrade', stack)?.schedule, nowMs);
    if (step.kind === 'wait') return (step.untilMs ?? Infinity) - nowMs;
    let problem = step.kind === 'miss' ? MISSED : undefined;
    if (step.kind === 'run') {
      if (store.view.list('upgrade').some(({ id }) => runningOperationOf(store.view, id)?.kind === 'upgrade'))
        return BUSY_PAUSE_MS;
      const request = { stack, services: [], withoutBackup: false, validateOnly: false, plannedImages: [] };
      try {
        await upgradeStack({ ...request, restoreOnFailure: false }, ownCall(signal));
      } catch (error) {
        if (!(error instanceof RpcError) || signal.aborted) throw error;
        if (mayPass(error)) return BUSY_PAUSE_MS;
        problem = error.message;
      }
    }
    await proposeUntilApplied(this.dependencies, signal, () => {
      const draft = new StackDraft(store.view, stack, nowMs);
      const last = latestUpgradeOf(store.view, stack);
      // A stopped upgrade's summary says how to get the stack working again, so a refusal must not replace it.
      const hasStopped = last?.outcome === 'stopped' && last.revision === draft.newest?.number;
      if (problem !== undefined && !hasStopped) draft.noteEnded(refusedUpgrade(random.objectId(), problem, nowMs));
      draft.schedule = step.status;
      return draft.toChange();
    });
    return 0;
  }
}

/** By stack. If its services disagree, as when a deploy has not pruned one, the latest change counts. */
function policiesOf(view: StoreView): ReadonlyMap<string, UpgradePolicy> {
  return new Map(
    view
      .list('service')
      .filter(({ spec, retiring }) => retiring !== true && upgradePolicyOf(spec) !== undefined)
      .sort((a, b) => historyOf(a).sinceAtMs - historyOf(b).sinceAtMs)
      .flatMap(({ spec }) => {
        const [stack, policy] = [stackOfSpec(spec), upgradePolicyOf(spec)];
        return stack === undefined || policy === undefined ? [] : [[stack, policy] as const];
      }),
  );
}

function refusedUpgrade(id: string, problem: string, nowMs: number): Operation {
  return {
    ...newOperation({ id, kind: 'upgrade', user: SCHEDULE_USER, phase: 'ended' }, nowMs),
    isScheduled: true,
    outcome: 'not-started',
    endedAtMs: nowMs,
    summary: shortened(problem),
  };
}
