export {
  computePlacements,
  DEFAULT_PLACEMENT_OPTIONS,
  type PlacementOptions,
  type Placements,
} from './compute-placements.ts';
export { computeRebalance, type Rebalancing } from './compute-rebalance.ts';
export { explainTask, type TaskExplanation, VERDICTS_MAX } from './explain-task.ts';
export { explainRefusal, NODES_NAMED_MAX } from './explanation.ts';
export {
  type Filter,
  type FilterContext,
  type Filters,
  filtersFor,
  hasAnyPlatform,
  passesAll,
  type RefusalCode,
} from './filters.ts';
export { type ContainerDemands, type ContainerPlacement, placeContainer } from './place-container.ts';
export { placeAllocated } from './place-allocated.ts';
export { type Candidate, nodeFullnessPermille, type NodeUsage, reservedPermille } from './node-usage.ts';
export { PlacementGroup } from './placement-group.ts';
export { FAILURE_MEMORY_MS, FAILURE_WEIGHTS, PlacementIndex } from './placement-index.ts';
export { PREEMPTIONS_MAX } from './preemption.ts';
export { compareRanks, FAILURES_NOTED_MIN, type Rank } from './ranking.ts';
export { priorityOf } from './waiting-tasks.ts';
export { pluginOn, VolumeChooser } from './volume-choice.ts';
export { VolumeUses } from './volume-uses.ts';
export { DEFAULT_STRATEGY, nodeAffinity, type PlacementPreferences, preferencesOf } from './preferences.ts';
export { computePins } from './local-volumes/compute-pins.ts';
export { VolumeNeeds } from './local-volumes/volume-needs.ts';
export { volumeObstacleOf } from './local-volumes/volume-obstacle.ts';
export { holdersOf, lastUserOf, siteOf, type VolumeSite } from './local-volumes/volume-site.ts';
export { firstPinAt, type PinFacts, pinAt, pinRemoval, pinWrite, placeOfPin } from './local-volumes/pin-changes.ts';
export { servicesMounting, tasksMounting, volumesBoundTogether } from './local-volumes/volume-users.ts';
export { findUnmetConstraint } from './node-constraints.ts';
