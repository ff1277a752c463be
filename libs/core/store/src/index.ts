export { HISTORY_EVENTS_MAX } from './change-history.ts';
export { removalOf, updateOf, versionOf, writeOf } from './changes.ts';
export {
  computeFeatureLevel,
  FEATURE_LEVEL_SUPPORTED,
  FEATURE_LEVEL_UNSAID,
  FeatureLevelError,
  featureLevelOf,
  LEVEL_OF_API_SOCKETS,
  LEVEL_OF_AUTOLOCK,
  LEVEL_OF_CLUSTER_ENCRYPTION,
  LEVEL_OF_CONTAINERS,
  LEVEL_OF_CONTAINER_PLACEMENT,
  LEVEL_OF_CONTROLLER_FAILURES,
  LEVEL_OF_COPIES,
  LEVEL_OF_DNS_CHALLENGES,
  LEVEL_OF_DNS_FALLBACK,
  LEVEL_OF_DOTTED_NETWORKS,
  LEVEL_OF_ENCRYPTION_PROBES,
  LEVEL_OF_EVACUATIONS,
  LEVEL_OF_EVENT_BLOCKS,
  LEVEL_OF_EXTENDED_OPTIONS,
  LEVEL_OF_FILES,
  LEVEL_OF_FORMER_CREDENTIALS,
  LEVEL_OF_IMAGE_NAMES,
  LEVEL_OF_IMAGE_PINS,
  LEVEL_OF_KEPT_IMAGES,
  LEVEL_OF_LAYER_TRANSFERS,
  LEVEL_OF_ORDER_RETRIES,
  LEVEL_OF_PATCHES,
  LEVEL_OF_PREFETCHES,
  LEVEL_OF_PREPULLS,
  LEVEL_OF_COMPOSE_KEYS,
  LEVEL_OF_MAINTENANCE,
  LEVEL_OF_NODE_REFUSALS,
  LEVEL_OF_ONE_OFFS,
  LEVEL_OF_PROJECT_MOUNTS,
  LEVEL_OF_QUOTED_OUTPUT,
  LEVEL_OF_RECEIVERS,
  LEVEL_OF_REDIS_ARCHIVE,
  LEVEL_OF_RESTORE_RECORDS,
  LEVEL_OF_REVISION_ORIGINS,
  LEVEL_OF_REVISIONS,
  LEVEL_OF_ROOT_ROTATION,
  LEVEL_OF_ROUTES,
  LEVEL_OF_SHARED_ENGINES,
  LEVEL_OF_SAFE_IMAGES,
  LEVEL_OF_TRAFFIC,
  LEVEL_OF_SHARING_DECISIONS,
  LEVEL_OF_SINGLE_RUNS,
  LEVEL_OF_SPEC_REFERENCES,
  LEVEL_OF_STALLS,
  LEVEL_OF_STOPPED_WORKERS,
  LEVEL_OF_STANDBY_NETWORK,
  LEVEL_OF_STARTING_PEERS,
  LEVEL_OF_STORED_POLICIES,
  LEVEL_OF_TASK_PINS,
  LEVEL_OF_TIME_REPAIR,
  LEVEL_OF_USERS,
  LEVEL_OF_VERDICTS,
  LEVEL_OF_VOLUMES,
  LEVEL_OF_VOLUME_COPIES,
  mustSupportLevel,
} from './feature-level.ts';
export { userOfFile } from './file-users.ts';
export { parseJsonObject, StoreFormatError } from './format-error.ts';
export { type EventOf, followKinds, isObjectKind, KIND_TRAITS, labelsOf, nameOf, OBJECT_KINDS } from './kinds.ts';
export { ObjectSizes } from './object-sizes.ts';
export { PastView } from './past-view.ts';
export { toTransaction } from './patches.ts';
export { Snapshot } from './snapshot.ts';
export { Store, type StoreReader } from './store.ts';
export { estimateTaskBytes, sharedBytesOf } from './task-bytes.ts';
export {
  decodeTransaction,
  encodeTransaction,
  OBJECT_BYTES_MAX,
  TRANSACTION_BYTES_MAX,
} from './transaction-codec.ts';
export type {
  ApplyOutcome,
  Change,
  ChangeEvent,
  CommitEvent,
  ObjectKind,
  Precondition,
  StoreAction,
  StoredObject,
  StoredObjects,
  StoreView,
  Transaction,
} from './types.ts';
export { labelFilterOf, watchFilterOf } from './watch-selection.ts';
export { isWrittenAlike } from './written-alike.ts';
export { timeOfCommit } from './commit-time.ts';
export { isUnconfirmed, isProbed, RouteReadiness, waitsForPorts } from './route-readiness.ts';
export { mapView } from './map-view.ts';
