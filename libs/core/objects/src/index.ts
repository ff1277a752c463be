export {
  addressCount,
  containsAddress,
  firstAddress,
  formatIpv4,
  formatSubnet,
  mustParseSubnet,
  parseIpv4,
  parseSubnet,
  type Subnet,
  subnetEnd,
  subnetsOverlap,
} from './ip/ipv4.ts';
export {
  AUTOSCALE_COOLDOWN_MS_MAX,
  autoscaleBase,
  REPLICAS_MAX,
  type ResolvedAutoscale,
  resolveAutoscale,
} from './validation/autoscale-check.ts';
export {
  CONSTRAINT_VALUES_MAX,
  type Constraint,
  type ConstraintKey,
  type ConstraintOperator,
  canonicalArchitecture,
  meetsConstraint,
  type ParsedConstraint,
  parseConstraint,
  parseSpreadDescriptor,
  type SpreadDescriptor,
  spreadValueOf,
} from './constraint.ts';
export {
  type ContainerFile,
  containerFilesOf,
  containerPath,
  DEFAULT_FILE_MODE,
  type FileKind,
  SECRET_DIRECTORY,
} from './container-files.ts';
export {
  base64Bytes,
  FILE_BYTES_MAX,
  TEMPLATE_DRIVER,
  validateConfigSpec,
  validateFileAnnotations,
  validateSecretSpec,
} from './validation/file-spec-check.ts';
export {
  DEFAULT_ADDRESS_POOLS,
  DEFAULT_CLUSTER_NAME,
  DEFAULT_DEPENDENCY_CONDITION,
  DEFAULT_ENDPOINT_MODE,
  DEFAULT_HEARTBEAT_PERIOD_MS,
  DEFAULT_IMAGE_HIGH_PERCENT,
  DEFAULT_IMAGE_LOW_PERCENT,
  DEFAULT_IMAGE_MINIMUM_AGE_MS,
  DEFAULT_JOB_RESTART_CONDITION,
  DEFAULT_NODE_CERTIFICATE_GRACE_MS,
  DEFAULT_NODE_CERTIFICATE_VALIDITY_MS,
  DEFAULT_NODE_DOWN_GRACE_MS,
  DEFAULT_PORT_PROTOCOL,
  DEFAULT_PUBLISH_MODE,
  DEFAULT_REPLICAS,
  DEFAULT_RESTART_CONDITION,
  DEFAULT_RESTART_DELAY_MS,
  DEFAULT_RESTART_MAX_ATTEMPTS,
  DEFAULT_RESTART_WINDOW_MS,
  DEFAULT_STOP_GRACE_PERIOD_MS,
  DEFAULT_SUBNET_PREFIX_LENGTH,
  DEFAULT_TASK_HISTORY_LIMIT,
  DEFAULT_TOTAL_COMPLETIONS,
  DEFAULT_UPDATE_CANARY,
  DEFAULT_UPDATE_DELAY_MS,
  DEFAULT_UPDATE_FAILURE_ACTION,
  DEFAULT_UPDATE_MAX_FAILURE_RATIO,
  DEFAULT_UPDATE_MONITOR_MS,
  DEFAULT_UPDATE_ORDER,
  DEFAULT_UPDATE_PARALLELISM,
  DEFAULT_UPDATE_PROGRESS_DEADLINE_MS,
  DEFAULT_VXLAN_PORT,
  defaultClusterSpec,
  isJob,
  type ResolvedDependency,
  type ResolvedImageCollection,
  type ResolvedPort,
  type ResolvedReplicatedJob,
  type ResolvedRestartPolicy,
  type ResolvedUpdateConfig,
  resolveDependencies,
  resolveDependency,
  resolveEndpointMode,
  resolveImageCollection,
  resolvePort,
  resolveReplicas,
  resolveReplicatedJob,
  resolveRestartPolicy,
  resolveStopGracePeriodMs,
  resolveUpdateConfig,
} from './defaults.ts';
export { DEPENDENCIES_MAX } from './validation/dependencies-check.ts';
export { dueRole } from './due-role.ts';
export { formatBytes } from './byte-size.ts';
export { hostnameIn, hostnameOf } from './node-names.ts';
export { EMPTY_META, emptyContainerSpec, emptyNetworkSpec, emptyPlacement, emptyServiceSpec } from './empty-specs.ts';
export { PORT_MAX, PORTS_MAX } from './validation/endpoint-check.ts';
export {
  type ImageReference,
  listedImageName,
  parseImageReference,
  registryOf,
  withDefaultTag,
} from './image-reference.ts';
export { checkIpv6Config } from './validation/ipv6-config-check.ts';
export { containsIp, type IpRange, parseIpRange } from './ip/ip-range.ts';
export {
  containsIpv6,
  formatIpv6,
  formatIpv6Range,
  type Ipv6Range,
  ipv6AddressCount,
  ipv6RangeEnd,
  ipv6RangesOverlap,
  parseIpv6,
  parseIpv6Range,
} from './ip/ipv6.ts';
export {
  DEFAULT_NODE_ADDRESSES,
  MTU_BOUNDS,
  NETWORK_OPTION_NAMES,
  NODE_ADDRESSES_BOUNDS,
  resolveNetworkOptions,
  validateNetworkSpec,
} from './validation/network-spec-check.ts';
export { COMPLETIONS_MAX } from './validation/job-check.ts';
export {
  CRON_LENGTH_MAX,
  DEFAULT_JOB_CONCURRENCY,
  DEFAULT_JOB_HISTORY,
  DEFAULT_MISSED_RUN_WINDOW_MS,
  JOB_HISTORY_MAX,
  type ParsedSchedule,
  parseJobSchedule,
  type ResolvedJobSchedule,
  resolveJobSchedule,
  type ScheduleTimes,
} from './job-schedule.ts';
export {
  asNetwork,
  DEFAULT_RESERVED_RANGES,
  findReservedOverlap,
  findReservedRangeProblem,
  RESERVED_OVERLAP_REMEDY,
  type ReservedRanges,
  suggestReservedRange,
  toReservedRanges,
} from './ip/reserved-ranges.ts';
export { isIpAddress, isIpv4, isIpv6 } from './ip/network-address.ts';
export {
  HEARTBEAT_PERIOD_MS_BOUNDS,
  NODE_CERTIFICATE_VALIDITY_MS_MIN,
  VXLAN_PORT_BOUNDS,
  validateClusterSpec,
  validateNodeSpec,
} from './validation/node-spec-check.ts';
export { resolveNodeDownPolicy } from './node-loss.ts';
export { type ResolvedRebalanceConfig, resolveRebalance } from './rebalance.ts';
export { normaliseServiceSpec, normaliseTaskSpec } from './normalise.ts';
export { isObjectId, OBJECT_ID_LENGTH } from './object-id.ts';
export { AFFINITY_WEIGHT_MAX, PRIORITY_MAX } from './validation/placement-check.ts';
export { MEMORY_BYTES_MIN, NANO_CPUS_MIN } from './validation/resources-check.ts';
export { validateServiceSpec } from './validation/service-spec-check.ts';
export {
  applyChanges,
  applyDifference,
  changesOf,
  differenceOf,
  type PartChange,
  roughChangesOf,
} from './object-difference.ts';
export { type FormerVersion, formerVersions } from './former-versions.ts';
export { credentialsFor, withSortedCredentials } from './registry-credentials.ts';
export {
  isPredefinedNetwork,
  PREDEFINED_NETWORKS,
  type PredefinedNetwork,
  predefinedNetworkOf,
} from './predefined-network.ts';
export { asPlacedNow, PresentSpec, presentPriorityOf, type Surroundings } from './present-spec.ts';
export { deepEqual, hasHostPorts, sameApartFromPlacement, sameTaskSpec, sameTasksServe } from './spec-equality.ts';
export {
  computeRotationStep,
  finishRotation,
  hasOutdatedWorker,
  type RotationWait,
  rotationWaitOf,
} from './root-rotation.ts';
export { STACK_LABEL } from './stack.ts';
export { describeProblem, describeProblems, type SpecProblem } from './validation/spec-problem.ts';
export { fullTaskName, TASK_ID_LABEL, taskName } from './task-names.ts';
export {
  agentMayWrite,
  canAdvance,
  canRaiseDesired,
  compareTaskStates,
  type DesiredTaskState,
  isDesirable,
  isObservable,
  isTerminal,
  TASK_STATE_RANK,
  TASK_STATES,
} from './task-state.ts';
export {
  expandTemplate,
  fixedStartOf,
  findTemplateProblem,
  isTemplate,
  mayAskForLabels,
  maybeExpandTemplate,
  TEMPLATE_EXPECTED,
  type TemplateContainer,
  type TemplateContext,
  TemplateError,
  templateContextOf,
} from './template.ts';
export { isHostname, NAME_LENGTH_MAX } from './validation/text-check.ts';
export { watchOf } from './watch-request.ts';
export { groupOfMount, usesSecret, validateVolumeSpec } from './validation/volume-spec-check.ts';
export { STARTUP_DOMAIN, withoutStartupDns, withStartupDns } from './startup-dns.ts';
export { API_SOCKET_LABEL, asksForApiSocket, withApiSocket } from './api-socket.ts';
export {
  DEFAULT_REDIS_RETENTION,
  EMBEDDED_ARCHIVE,
  isArchiveFile,
  parseRedisUrl,
  type RedisAddress,
  validateRedisArchive,
} from './redis-archive.ts';
export { changedFields } from './changed-fields.ts';
export { attemptStartedAtMs, hasFormerImage, prepullOrderOf } from './prepull.ts';
export {
  anonymousVolumeWarning,
  definitionOf,
  hasDriverSettings,
  isExternalVolume,
  isLocalVolume,
  isOnNodeDisk,
  type LocalVolumeUse,
  localVolumesOf,
  mountsVolume,
  type Pinning,
  pinningOf,
  pinSettingOf,
  runsOneTask,
  slotFinderOf,
  VOLUME_COPY_OF_LABEL,
  VOLUME_PIN_LABEL,
  volumeNameOf,
  volumeRemedy,
  volumeRemedyWhenVanished,
  volumeScopeOf,
} from './local-volumes.ts';
export {
  BACKUP_METHODS,
  RETENTION_PERIODS,
  toBackupRetention,
  validateBackupPolicy,
  validateStateBackups,
  withoutUnmountedPolicies,
} from './backups/backup-policy.ts';
export { computeScheduleStep, isBackupOverdue } from './backups/backup-schedule.ts';
export {
  findRepositoryProblem,
  isBackupSecret,
  NO_BACKUP_REPOSITORY,
  parseBackupCredentials,
  parseBackupPassword,
  repositoryDirectoryOf,
} from './backups/backup-settings.ts';
export {
  chooseSnapshot,
  findTakeoverProblem,
  GOOD_TAG,
  latestSnapshot,
  type RepositorySnapshot,
  seriesTags,
  snapshotTag,
  toVolumeSnapshots,
  volumeTags,
} from './backups/volume-snapshots.ts';
export { blockingFaultOf, isShuttingDown } from './node-condition.ts';
