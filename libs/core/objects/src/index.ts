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
  autoscaleBase,
  REPLICAS_MAX,
  type ResolvedAutoscale,
  resolveAutoscale,
} from './validation/autoscale-check.ts';
export {
  type Constraint,
  canonicalArchitecture,
  meetsConstraint,
  type ParsedConstraint,
  parseConstraint,
  parseSpreadDescriptor,
  type SpreadDescriptor,
  spreadValueOf,
} from './services/constraint.ts';
export {
  type ContainerFile,
  containerFilesOf,
  serviceFilesOf,
  containerPath,
  DEFAULT_FILE_MODE,
  type FileKind,
} from './services/container-files.ts';
export {
  TEMPLATE_DRIVER,
  validateConfigSpec,
  validateFileAnnotations,
  validateSecretSpec,
} from './validation/file-spec-check.ts';
export {
  DEFAULT_CLUSTER_NAME,
  DEFAULT_HEARTBEAT_PERIOD_MS,
  DEFAULT_NODE_CERTIFICATE_GRACE_MS,
  DEFAULT_NODE_DOWN_GRACE_MS,
  DEFAULT_STOP_GRACE_PERIOD_MS,
  DEFAULT_TASK_HISTORY_LIMIT,
  DEFAULT_VXLAN_PORT,
  defaultClusterSpec,
  isJob,
  type ResolvedDependency,
  type ResolvedPort,
  type ResolvedRestartPolicy,
  type ResolvedUpdateConfig,
  resolveDependencies,
  resolveEndpointMode,
  resolveImageCollection,
  resolvePort,
  resolveReplicas,
  resolveReplicatedJob,
  resolveRestartPolicy,
  resolveStopGracePeriodMs,
  resolveUpdateConfig,
} from './specs/defaults.ts';
export { dueRole } from './nodes/due-role.ts';
export { formatBytes, formatCompactBytes } from './byte-size.ts';
export { durationText, formatDuration } from './duration.ts';
export { IMAGE_DISK_REMEDY } from './images/disk-remedy.ts';
export { computePace, describeBytesDone, type Pace } from './pace.ts';
export { describeTransfer, isTransferred } from './images/image-transfer.ts';
export { hostnameIn, hostnameOf } from './nodes/node-names.ts';
export {
  EMPTY_META,
  emptyContainerSpec,
  emptyNetworkSpec,
  emptyPlacement,
  emptyServiceSpec,
} from './specs/empty-specs.ts';
export { PORT_MAX, PORTS_MAX } from './validation/endpoint-check.ts';
export {
  listedImageName,
  parseImageReference,
  registryOf,
  shortDigestOf,
  withDefaultTag,
} from './images/image-reference.ts';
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
  NETWORK_OPTION_NAMES,
  resolveNetworkOptions,
  validateNetworkSpec,
} from './validation/network-spec-check.ts';
export {
  DEFAULT_JOB_HISTORY,
  parseJobSchedule,
  resolveJobSchedule,
  type ScheduleTimes,
} from './services/job-schedule.ts';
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
export { isIpv4, isIpv6 } from './ip/network-address.ts';
export {
  validateClusterSpec,
  validateNodeSpec,
} from './validation/node-spec-check.ts';
export { resolveNodeDownPolicy } from './nodes/node-loss.ts';
export { endsByItself, isExposed, isMigration, isUnrepeatable, mayContinue, runsOnce } from './services/run-once.ts';
export { deployedWithOf, needsDeployedWith } from './services/deployed-with.ts';
export { resolveRebalance } from './cluster/rebalance.ts';
export { normaliseServiceSpec } from './specs/normalise.ts';
export { isObjectId, OBJECT_ID_LENGTH } from './object-id.ts';
export { validateServiceSpec } from './validation/service-spec-check.ts';
export {
  applyChanges,
  changesOf,
  differenceOf,
  type PartChange,
  roughChangesOf,
} from './specs/object-difference.ts';
export { type FormerVersion, formerVersions } from './services/former-versions.ts';
export { credentialsFor, withSortedCredentials } from './images/registry-credentials.ts';
export {
  isPredefinedNetwork,
  PREDEFINED_NETWORKS,
  type PredefinedNetwork,
  predefinedNetworkOf,
} from './networks/predefined-network.ts';
export { asPlacedNow, PresentSpec, presentPriorityOf } from './specs/present-spec.ts';
export {
  deepEqual,
  hasHostPorts,
  sameApartFromPlacement,
  sameTaskSpec,
  sameTasksServe,
} from './specs/spec-equality.ts';
export {
  computeRotationStep,
  finishRotation,
  type RotationWait,
  rotationWaitOf,
} from './cluster/root-rotation.ts';
export { withStoredSpelling } from './specs/stored-spelling.ts';
export { isStackName, STACK_LABEL, stackOfSpec, VERSION_OF_LABEL } from './services/stack.ts';
export { describeProblems, type SpecProblem } from './validation/spec-problem.ts';
export {
  EARLY_PROBES_LABEL,
  fullTaskName,
  isSwarmContainer,
  NEW_VOLUME_LABEL,
  NODE_ID_LABEL,
  SERVICE_NAME_LABEL,
  TASK_ID_LABEL,
  taskName,
  SHORT_CONTAINER_ID_LENGTH,
} from './services/task-names.ts';
export {
  FINISHED_AFTER_STOP,
  agentMayWrite,
  canAdvance,
  canRaiseDesired,
  compareTaskStates,
  isTerminal,
  listedDesiredState,
  TASK_STATE_RANK,
  TASK_STATES,
} from './services/task-state.ts';
export {
  expandTemplate,
  fixedStartOf,
  findTemplateProblem,
  mayAskForLabels,
  maybeExpandTemplate,
  TEMPLATE_EXPECTED,
  type TemplateContainer,
  type TemplateContext,
  TemplateError,
  templateContextOf,
} from './services/template.ts';
export { NAME_LENGTH_MAX } from './validation/text-check.ts';
export { watchOf } from './cluster/watch-request.ts';
export { groupOfMount, usesSecret, validateVolumeSpec } from './validation/volume-spec-check.ts';
export { describeMemoryKills, MEMORY_KILLS_REPEATED, withKillTimes } from './services/memory-kills.ts';
export { STARTUP_DOMAIN, withoutStartupDns, withStartupDns } from './networks/startup-dns.ts';
export { reservedPorts, TAKE_PORTS_LABEL, takesPorts } from './nodes/node-ports.ts';
export {
  REACH_STARTING_KEY,
  REACH_STARTING_LABEL,
  reachesStarting,
  withReachStarting,
} from './networks/reach-starting.ts';
export { API_SOCKET_LABEL, asksForApiSocket, withApiSocket } from './services/api-socket.ts';
export {
  DEFAULT_REDIS_RETENTION,
  EMBEDDED_ARCHIVE,
  isArchiveFile,
  parseRedisUrl,
  type RedisAddress,
  validateRedisArchive,
} from './cluster/redis-archive.ts';
export { clusterUsesOf } from './cluster/cluster-files.ts';
export { changedFields, cutToChange } from './specs/changed-fields.ts';
export {
  attemptStartedAtMs,
  hasFormerImage,
  hasPrepullStage,
  isPrefetching,
  prepullOrderOf,
} from './images/prepull.ts';
export {
  anonymousVolumeWarning,
  definitionOf,
  hasDriverSettings,
  isAnonymousName,
  isExternalVolume,
  isLocalFileSystem,
  isBeingRestoredElsewhere,
  isLocalVolume,
  isOnNodeDisk,
  localVolumesOf,
  type LocalVolumeUse,
  mountsVolume,
  OPERATION_LABEL,
  claimsForReplicas,
  claimsOnWrite,
  isWrittenByReplicas,
  withPinForReplicas,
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
} from './volumes/local-volumes.ts';
export {
  BACKUP_DATABASES,
  BACKUP_METHODS,
  type BackupDatabase,
  isBackupDatabase,
  RETENTION_PERIODS,
  toBackupRetention,
  validateBackupPolicy,
  canHoldPolicy,
  isDefaultPolicy,
  stackPolicyOf,
  verifyScheduleOf,
  toDefaultPolicy,
  validateStateBackups,
  withRequestedPolicies,
} from './backups/backup-policy.ts';
export {
  type HeldPolicy,
  pinnedVolumesOf,
  policyAmong,
  withCommandsOf,
  withLatestPolicies,
  withoutPolicies,
} from './backups/policy-rollback.ts';
export {
  isStateBackupElsewhere,
  lastBackupOf,
  positionOfSuccess,
  repositorySinceMs,
  withFoundBackups,
} from './backups/last-backup.ts';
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
  findDebris,
  findExpired,
  findExpiredBackups,
  findExpiredStackBackups,
  findUntagged,
  type RetentionRule,
} from './backups/snapshot-tidying.ts';
export {
  type Artifact,
  ARTIFACT_TAG,
  artifactTag,
  FILE_BACKUP_TAG,
  findUnneededArtifacts,
  needTag,
  savedArtifacts,
} from './backups/artifact-snapshots.ts';
export {
  ADOPTION,
  type BackupPoint,
  copiesNewerThan,
  copyRecordsOf,
  type CopyStamp,
  currentCopyOf,
  formatStamp,
  formerCopiesOf,
  isNewerThanBackup,
  minuteOf,
  parseStamp,
  retiredRecords,
  succeededRecords,
  withCopyRecords,
  withIdentifiedCopy,
} from './volumes/volume-copies.ts';
export { replacedCopyOf, restoredTogether } from './volumes/last-restore.ts';
export { adviceToKeep } from './volumes/stale-copies.ts';
export {
  chooseSnapshot,
  confirmationTag,
  findTakeoverProblem,
  GOOD_TAG,
  isSnapshot,
  latestSnapshot,
  oldestFirst,
  orderTag,
  RECEIPT_TAG,
  type RepositorySnapshot,
  runTagOf,
  setOf,
  shortSnapshotId,
  snapshotTag,
  toVolumeSnapshots,
  type VerdictKind,
  verdictTag,
  volumeTags,
} from './backups/volume-snapshots.ts';
export {
  computeEncryptionStep,
  describeObstacles,
  ENCRYPTION_STAGE,
  findAwayNodes,
  findNodesBehind,
  findUnfitNodes,
  hasWorker,
  isBrokenPath,
  keepsTunnels,
} from './cluster/cluster-encryption.ts';
export { activationRemedy, blockingFaultOf, hasStoppedWorker, isShuttingDown } from './nodes/node-condition.ts';
export {
  buildTagOf,
  imageIdentityOf,
  isBuildName,
  isKeepName,
  keepNameOf,
  keptIdOf,
  rolledBackImagesOf,
  withImageId,
} from './images/service-images.ts';
export { parsePasswordFile } from './networks/password-file.ts';
export {
  dnsZoneOf,
  drainTimeoutOf,
  hasSameTls,
  hostsOverlap,
  isDashboardSecret,
  isDnsSecret,
  isProxyPort,
  lacksDnsZone,
  mapRouteSecrets,
  ROUTES_LABEL,
  wildcardOf,
  withRouteSecrets,
  HAPROXY_REMEDY,
  HAPROXY_VERSION_MIN,
  PROXY_HTTP_PORT,
  PROXY_HTTPS_PORT,
  ROUTE_DEFAULTS,
  asRoutesUpdate,
  BACKEND_PROTOCOLS,
  type BackendProtocol,
  UNCHANGED_RESPONSES,
  protocolOf,
  routeNameOf,
  routesOf,
  routeUrl,
  secretsOfRoute,
  targetPortOf,
  tlsOf,
} from './networks/routes.ts';
export { PROXY_SILENCE_MS, TIME_BUCKETS_MS, timeQuantileMs, TRAFFIC_LIMITS } from './networks/traffic.ts';
export {
  ANY_PLATFORM_LABEL,
  describeMisfit,
  type InspectedPlatforms,
  runsOnAnyPlatform,
  toImagePlatforms,
} from './images/image-platforms.ts';
export {
  claimantsOf,
  describeClaim,
  describeSharedName,
  IMAGE_FROM_LABEL,
  imageNameFor,
  isForeignName,
  isNamedAfter,
  isUntrustedName,
  meaningsOf,
} from './images/stack-images.ts';
export { timeoutNotes } from './networks/timeout-notes.ts';
export { findRouteObstacle } from './networks/route-obstacle.ts';
export { validateRouteHeaders } from './validation/header-check.ts';
export { MAINTENANCE_PAGE_BYTES_MAX, validateMaintenance, validateProxySettings } from './validation/route-check.ts';
export { SAVED_VOLUME_LABEL, withKeptSavedMounts, withSavedMounts } from './volumes/saved-mounts.ts';
export {
  asksToShare,
  commonMountsOf,
  dataMountsOf,
  directoryOf,
  expectsWriters,
  SHARE_VOLUMES_LABEL,
  sharesVolumes,
  sharingBetween,
  sharingLabelOf,
  targetOf,
  writesAlone,
  writesOverlap,
} from './volumes/volume-sharing.ts';
export {
  filesKeyOf,
  folderOfVolume,
  hasSubpaths,
  hostPathOf,
  hostPinLabelOf,
  hostVolumeOf,
  isCheckablePath,
  isSentMount,
  isSharedFileSystem,
  isSystemPath,
  cleanPath,
  KEPT_VOLUMES_LABEL,
  mapMounts,
  pathWithin,
  PROJECT_PATH_LABEL,
  type SentFilesKey,
  sentFilesOf,
  WATCHED_BYTES_MAX,
  withDeferredPins,
  withKeptProjectMounts,
} from './projects/project-mounts.ts';
export { COMPOSE_LABELS, IMPORT_RECORD_LABEL, IMPORTED_FROM_LABEL, importedIdOf } from './projects/compose-labels.ts';
export {
  type FileSet,
  filePathsIn,
  filesIn,
  FILL_RECORD_NAME,
  findSetProblem,
  isDigest,
  isValidEntry,
  parentOf,
  PROJECT_BYTES_MAX,
  PROJECT_FILES_MAX,
  type SentEntry,
  type SentFile,
  toFileSet,
} from './projects/file-sets.ts';
export {
  ancestorsOf,
  computeMerge,
  type Content,
  computeSettledBase,
  editsOf,
  type FileEdit,
  type MergeInput,
  type Unapplied,
  isWithinAny,
  NOTHING_UNAPPLIED,
  type PendingEdit,
} from './projects/file-merge.ts';
export { describeConflicts, describeDatabases, namePaths, overwriteFlagsFor } from './projects/unapplied-edits.ts';
export {
  authorOf,
  adviseOnData,
  DATA_NOTE,
  describeCommit,
  describeTarget,
  describeOrigin,
  normaliseOrigin,
  REVISION_MESSAGE_LENGTH_MAX,
} from './services/revision-origin.ts';
export { rollbackNoteOf } from './services/rollback-note.ts';
export { findUnmetConstraint, isEligibleFor, meetsConstraintsOf } from './services/node-constraints.ts';
export {
  describeHostPaths,
  describeNeededCopy,
  guardedPathsOf,
  HOST_DATA_REMEDY,
  hostDataOn,
  nodeOfHostPath,
  remoteHostDataOf,
  unpinnedBindsOf,
} from './projects/host-data.ts';
export { DEFAULT_ISOLATION, offersRuntime, withIsolation, withRequestedIsolation } from './services/isolation.ts';
export { CONTAINER_NAME_LABEL, containerNameOf } from './networks/container-name.ts';
export {
  ATTACHED_RUN_LABEL,
  isAttachedRun,
  isEndedRun,
  isExclusiveRun,
  isOneOff,
  isOneOffContainer,
  isPreStartStep,
  NO_HEALTH_CHECK,
  ONE_OFF_LABEL,
  oneOffNameOf,
  type PreStartStep,
  STEP_OF_LABEL,
  stepNameOf,
  toSideTask,
} from './services/side-task.ts';
export { DEFAULT_MAX_ERROR_RATIO, withRequestedErrorRatio } from './services/error-ratio.ts';
export { describeFailingRoutes } from './services/failing-routes.ts';
export { positionOfTask } from './services/task-order.ts';
export { chooseStackBackup, toStackBackups } from './backups/stack-backups.ts';
export { findScheduleProblem } from './services/job-schedule.ts';
export {
  declaredWayBackOf,
  isLeftOutOfUpgrades,
  UPGRADE_LABELS,
  type UpgradePolicy,
  upgradePolicyOf,
  WAYS_BACK,
} from './services/upgrade-policy.ts';
