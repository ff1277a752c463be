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
  type Exposure,
  ExposureController,
  type Exposures,
  type ExposureStage,
  type ExposureStep,
  isWithheld,
  NO_EXPOSURES,
  type OverdueAcknowledgement,
  SETTLE_MAX_MS,
  type TaskChange,
} from './exposure.ts';
export { type DigestOf, NetworkDigests } from './retained-network-state.ts';
export { type NetworkModel, vxlanPortOf } from './network-model.ts';
export { applyNetworkChange, NetworkDifferences, type UnversionedNetworkChange } from './network-change.ts';
export { type AffectedNodes, NetworkModelCache } from './network-model-cache.ts';
export { computeDirectives, sameDirectives } from './node-directives.ts';
export { computeNodeFiles, nodeFilesMessages } from './node-files.ts';
export {
  type NetworkSelection,
  isSameSelection,
  selectForNode,
  toNetworkState,
  type UnversionedNetworkState,
} from './network-state.ts';
export { omitKnownSpecs, restoreSpecs, type SentTasks } from './spec-sources.ts';
export { volumeSecrets } from './volume-secrets.ts';
