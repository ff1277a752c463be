export { HISTORY_EVENTS_MAX } from './change-history.ts';
export { removalOf, updateOf, versionOf, writeOf } from './changes.ts';
export {
  computeFeatureLevel,
  FEATURE_LEVEL_PROBED_ROUTES,
  FEATURE_LEVEL_SUPPORTED,
  FEATURE_LEVEL_UNSAID,
  FeatureLevelError,
  featureLevelOf,
  mustSupportLevel,
  PREVIOUS_RELEASE,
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
export { isUnconfirmed, RouteReadiness, waitsForPorts } from './route-readiness.ts';
export { mapView } from './map-view.ts';
