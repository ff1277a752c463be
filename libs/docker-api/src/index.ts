export { API_MINOR_MAX, API_MINOR_MIN, parseApiVersion, servedVersion, splitVersion } from './api-version.ts';
export { withDockerSocket } from './containers/docker-socket.ts';
export { DockerError, statusOfCode } from './docker-error.ts';
export { findNewerFeature } from './engine-features.ts';
export { unservedEndpoint } from './unserved.ts';
export { parseExactJson } from './wide-integer.ts';
export { CLUSTER_EVENT_TYPES, ClusterEvents, type EventLine, needsEngineEvents } from './events/cluster-events.ts';
export {
  type EngineEvent,
  eventFormat,
  formatTimestamp,
  parseTimestamp,
  toClusterEvent,
} from './events/engine-events.ts';
export { checkJsonLimits, JSON_VALUES_MAX } from './json-limits.ts';
export { type Filters, formatFilters, parseFilters, parseFlag } from './query.ts';
export {
  type ImageCopy,
  ImageInventory,
  type ImageSummary,
  type InventoryImage,
  keptIdsOf,
  repositoryOf,
} from './images/image-inventory.ts';
export {
  danglingFilter,
  IMAGE_LIST_FILTERS,
  IMAGE_PRUNE_FILTERS,
  imageSelector,
  listImages,
} from './images/image-list.ts';
export { pulledReference, targetName } from './images/image-parameters.ts';
export {
  type ClusterChange,
  asksForRotation,
  formatCluster,
  parseClusterUpdate,
  parseSwarmInit,
  parseSwarmJoin,
  parseSwarmUnlock,
  swarmLocked,
  type RaftSettings,
} from './swarm/cluster.ts';
export {
  FILE_FILTERS,
  fileFilter,
  type FileVersions,
  formatFile,
  parseFileSpec,
  withFileVersions,
} from './swarm/file.ts';
export { type EngineInfo, formatIdleInfo, formatManagerInfo, sumEngineInfo } from './swarm/info.ts';
export { formatLogFailure, formatLogLines, parseLogOptions } from './swarm/logs.ts';
export { outOfSequence, parseVersion } from './swarm/meta.ts';
export {
  findPredefinedNetwork,
  formatNetwork,
  formatPredefinedNetwork,
  isBuiltinNetwork,
  NETWORK_FILTERS,
  NetworkIndex,
  networkFilter,
  parseNetworkSpec,
  pruneFilter,
} from './swarm/network.ts';
export { formatNode, NODE_FILTERS, nodeFilter, parseNodeUpdate } from './swarm/node.ts';
export {
  awaitsEndpoint,
  findPortConflict,
  formatService,
  parseRegistryAuth,
  previousVersion,
  SERVICE_FILTERS,
  serviceFilter,
  withGeneratedName,
} from './swarm/service.ts';
export { parseServiceSpec, parseServiceUpdate } from './swarm/service-spec.ts';
export { formatTask, TASK_FILTERS, taskFilter } from './swarm/task.ts';
export { BodyFields } from './containers/body-fields.ts';
export {
  CONTAINER_FILTERS,
  CreationOrder,
  isSilentListed,
  CLUSTER_FILTERS,
  summaryFilter,
} from './containers/container-list.ts';
export {
  type Endpoint,
  engineNetworkName,
  GATEWAY_NETWORK,
  isPredefinedMode,
  needsGateway,
  NETWORK_ID_LABEL,
  NetworkNames,
  readEndpoint,
} from './containers/container-networks.ts';
export { presentInspection, presentSummary, silentInspection, silentSummary } from './containers/container-view.ts';
export { CreateRequest, parseContainerName, reservationsOf } from './containers/create-request.ts';
export type { ContainerInspection, ContainerSummary, VolumeJson } from './containers/engine-json.ts';
export { namedHostPorts } from './containers/port-bindings.ts';
export { containerPruneFilter, isPlainVolume, volumePruneFilter } from './containers/prune.ts';
export {
  DISK_USAGE_TYPES,
  type DiskUsage,
  clusterDiskUsage,
  LISTED_USAGE_API_MAX,
  withUsageTotals,
} from './images/disk-usage.ts';
export { type ImageUser, isLastName, refuseDeletion } from './images/image-removal.ts';
export { type IssuerOf, rootOfNode } from './swarm/tls-info.ts';
