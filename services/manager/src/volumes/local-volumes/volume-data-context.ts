import type { Timeline } from '@skep/orchestration';
import type { Random } from '@skep/ports';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import type { EnginePool } from '../../engines/pool/engine-pool.ts';
import type { ImageSupply } from '../../engines/images/image-supply.ts';
import type { OperationProgress } from './operation-progress.ts';
import type { NodeBudget } from './operations/node-budget.ts';
import type { StackReleases } from './stack-releases.ts';

/** What the leader needs to work on the data of volumes. */
export interface VolumeDataContext extends LoopDependencies {
  readonly random: Random;
  readonly pool: EnginePool;
  readonly images: Pick<ImageSupply, 'ensure' | 'copyPinned' | 'copyPrecedent'>;
  readonly progress: OperationProgress;
  /** By node ID. */
  readonly budgets: Map<string, NodeBudget>;
  readonly releases: StackReleases;
  /** Waits and verdicts read stored times through this, so that a step of the clock changes neither. */
  readonly timeline: Timeline;
}
