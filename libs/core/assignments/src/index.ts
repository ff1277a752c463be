export {
  type AssignmentDifference,
  computeAssignments,
  affectsAssignments,
  diffAssignments,
  diffRetainedAssignments,
  isEmptyDifference,
} from './assignment-set.ts';
export {
  type Carriers,
  DRAIN_BOUND_MS,
  ExposureController,
  type Exposures,
  type ExposureStep,
  isWithheld,
  NO_EXPOSURES,
  type ProxyProgress,
  SETTLE_MAX_MS,
  type TaskChange,
} from './exposure.ts';
export { NetworkDigests } from './retained-network-state.ts';
export { vxlanPortOf } from './network-model.ts';
export { applyNetworkChange, NetworkDifferences, type UnversionedNetworkChange } from './network-change.ts';
export { NetworkModelCache } from './network-model-cache.ts';
export { computeDirectives, sameDirectives } from './node-directives.ts';
export { computePrepullOrders } from './prepull-orders.ts';
export { computeNodeFiles, nodeFilesMessages } from './node-files.ts';
export {
  type NetworkSelection,
  isSameSelection,
  selectForNode,
  toNetworkState,
} from './network-state.ts';
export { affectedByStandby, standbyNetworkOf } from './standby-network.ts';
export { omitKnownSpecs, restoreSpecs, type SentTasks } from './spec-sources.ts';
export { volumeSecrets } from './volume-secrets.ts';
export { maintenanceStackOf } from './maintenance.ts';
export { isProxyNode, proxyProblemOf } from './proxy-nodes.ts';
export {
  applyCredentialsChange,
  credentialsMessages,
  NO_CREDENTIALS,
  type RoutingCredentials,
} from './routing-change.ts';
export { RoutingModel } from './routing-model.ts';
export { computeServedRoutes } from './served-routes.ts';
