import type { ControllerDependencies } from '../controllers/controllers.ts';
import type { EnginePool } from '../pool/engine-pool.ts';
import type { ImageSupply } from '../pool/image-supply.ts';
import type { OperationProgress } from './operation-progress.ts';

/** What the leader needs to work on the data of volumes. */
export interface VolumeDataContext extends ControllerDependencies {
  readonly pool: EnginePool;
  readonly images: Pick<ImageSupply, 'ensure' | 'copyPinned' | 'copyPrecedent'>;
  readonly progress: OperationProgress;
}
