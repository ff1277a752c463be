import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import type { OperationProgress } from '../../../volumes/local-volumes/operation-progress.ts';
import type { AccessGuard } from '../access.ts';

/** What the use cases of local volumes need beside the store. */
export interface VolumeDataDependencies {
  readonly pool: EnginePool;
  readonly volumeProgress: OperationProgress;
  readonly guard: Pick<AccessGuard, 'authorise' | 'principalOf' | 'onRightsChanged'>;
}
