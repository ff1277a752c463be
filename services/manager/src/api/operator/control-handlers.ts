import type { ControlMethods } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import { autolockHandlers } from './cluster/autolock.ts';
import { backupHandlers } from './cluster/backup.ts';
import { clusterHandlers } from './cluster/cluster.ts';
import { configHandlers } from './files/configs.ts';
import type { ControlDependencies } from './base/control-dependencies.ts';
import { networkConnectionHandlers } from './networks/network-connections.ts';
import { networkDiagnosisHandlers } from './networks/network-diagnosis.ts';
import { jobHandlers } from './services/jobs.ts';
import { keyRotationHandlers } from './networks/key-rotation.ts';
import { networkHandlers } from './networks/networks.ts';
import { nodeRoleHandlers } from './cluster/node-roles.ts';
import { nodeHandlers } from './cluster/nodes.ts';
import { planHandlers } from './plans/plans.ts';
import { rootRotationHandlers } from './cluster/root-rotation.ts';
import { secretHandlers } from './files/secrets.ts';
import { serviceUpdateHandlers } from './services/service-updates.ts';
import { serviceHandlers } from './services/services.ts';
import { StoreAccess } from './base/store-access.ts';
import { taskHandlers } from './services/tasks.ts';
import { volumeHandlers } from './cluster-volumes/volumes.ts';
import { watchHandlers } from './cluster/watch.ts';
import { oneOffHandlers } from './services/one-off-runs.ts';

/**
 * The use cases of the Control service; proto/skep/v1/control.proto documents each method. They neither authorise nor
 * forward, so only operator-api.ts may serve them.
 */
export function createControlHandlers(dependencies: ControlDependencies): RpcHandlers<ControlMethods> {
  const access = new StoreAccess(dependencies.store, dependencies.clock, dependencies.selfNodeId);
  return {
    ...serviceHandlers(access, dependencies),
    ...serviceUpdateHandlers(access, dependencies),
    ...jobHandlers(access, dependencies),
    ...oneOffHandlers(access, dependencies),
    ...nodeHandlers(access, dependencies),
    ...nodeRoleHandlers(access, dependencies),
    ...taskHandlers(access, dependencies),
    ...planHandlers(access, dependencies),
    ...networkHandlers(access, dependencies),
    ...networkConnectionHandlers(access, dependencies),
    ...networkDiagnosisHandlers(access, dependencies),
    ...keyRotationHandlers(access, dependencies),
    ...secretHandlers(access, dependencies),
    ...configHandlers(access, dependencies),
    ...volumeHandlers(access, dependencies),
    ...clusterHandlers(access, dependencies),
    ...autolockHandlers(access, dependencies),
    ...rootRotationHandlers(access, dependencies),
    ...watchHandlers(access, dependencies),
    ...backupHandlers(access, dependencies),
  };
}
