export {
  computePlacements,
  DEFAULT_PLACEMENT_OPTIONS,
} from './compute-placements.ts';
export { computeRebalance } from './compute-rebalance.ts';
export { explainTask } from './explain-task.ts';
export { hasAnyPlatform } from './filters.ts';
export { type ContainerDemands, placeContainer } from './place-container.ts';
export { placeAllocated } from './place-allocated.ts';
export { nodeFullnessPermille } from './node-usage.ts';
export { PlacementIndex } from './placement-index.ts';
export { pluginOn, VolumeChooser } from './volume-choice.ts';
export { VolumeUses } from './volume-uses.ts';
export { nodeAffinity, type PlacementPreferences, preferencesOf } from './preferences.ts';
export { computePins } from './local-volumes/compute-pins.ts';
export { hostnameOfSlot } from './local-volumes/kept-hostnames.ts';
export { VolumeNeeds } from './local-volumes/volume-needs.ts';
export { nodeRefusalOf, volumeObstacleOf } from './local-volumes/volume-obstacle.ts';
export {
  claimsPin,
  copyNodesOf,
  hasCopyOnEachNode,
  holdersOf,
  lastUserOf,
  siteOf,
} from './local-volumes/volume-site.ts';
export { firstPinAt, pinAt, placeOfPin } from './local-volumes/pin-changes.ts';
export {
  servicesMounting,
  liveTasksMounting,
  tasksMounting,
  volumesBoundTogether,
} from './local-volumes/volume-users.ts';
export { type FoundCopy, resolveDoubt, withDoubt } from './local-volumes/pin-doubts.ts';
export {
  divergedNodesOf,
  findNewerCopy,
  findRejoinedNode,
  lostCopyOffer,
  newerCopyOffer,
} from './local-volumes/newer-copy.ts';
export { hasReturned } from './returned-task.ts';
export { describeSecondServer } from './local-volumes/first-server.ts';
export { bindingHostDataOf, hostDataFor } from './local-volumes/host-data.ts';
export { causesOf } from './explanation.ts';
