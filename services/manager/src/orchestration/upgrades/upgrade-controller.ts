import { stackOfSpec } from '@skep/objects';
import { type ChangeEvent, removalOf } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { servicesOfStack } from '../../state/revision-content.ts';
import { runningUpgradeOf } from '../../state/stack-upgrades.ts';
import { type UpgradeDependencies, UpgradeRunner } from './upgrade-runner.ts';

const RETRY_MS = 500;

/** Runs upgrades, and forgets those of removed stacks. A key is a stack's name. */
export class UpgradeController extends KeyedJobs<LoopDependencies & UpgradeDependencies> {
  readonly name = 'upgrades';

  protected override initialKeys(): readonly string[] {
    return this.dependencies.store.view.list('upgrade').map(({ id }) => id);
  }

  protected override follow({ kind, action, object }: ChangeEvent): void {
    const stack =
      kind === 'upgrade' ? object.id : kind === 'service' && action === 'removed' && stackOfSpec(object.spec);
    if (stack) this.mark(stack);
  }

  protected async runJob(stack: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, logger } = this.dependencies;
    if (runningUpgradeOf(store.view, stack) !== undefined) {
      await new UpgradeRunner(this.dependencies, stack, signal).advance();
      const { phase, outcome } = store.view.get('upgrade', stack)?.latest ?? {};
      logger.info('stack-upgrade-advanced', { stack, phase, outcome });
      return RETRY_MS;
    }
    const record = store.view.get('upgrade', stack);
    if (record === undefined || servicesOfStack(store.view, stack).length > 0) return undefined;
    return (await proposeChanges(store, [removalOf('upgrade', record)], logger)) ? undefined : RETRY_MS;
  }
}
