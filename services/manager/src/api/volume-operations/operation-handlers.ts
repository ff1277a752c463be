import type { VolumeOperationsMethods } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';

export function volumeOperationHandlers(
  _access: StoreAccess,
  _dependencies: ControlDependencies & VolumeDataDependencies,
): RpcHandlers<VolumeOperationsMethods> {
  const refuse = (): Promise<never> => Promise.reject(new RpcError('unimplemented', 'Not implemented.'));
  return {
    moveVolume: refuse,
    watchVolumeOperation: refuse,
    cancelVolumeOperation: refuse,
  };
}
