export { computeAutoscaling } from './autoscaling/compute-autoscaling.ts';
export type { AutoscaleMemory } from './autoscaling/cooldown.ts';
export type { QueryAnswer } from './autoscaling/measure.ts';
export type { UsageSample } from './autoscaling/replica-usage.ts';
export { computeOrphansInSteps, findLostOwners } from './compute-orphans.ts';
export { computeServiceInSteps, type LeaderKnowledge } from './compute-service.ts';
export { withImageRecord, withRolledBackImages } from './updates/rolled-back-images.ts';
export { downtimeWarning } from './updates/downtime.ts';
export { whyNotEvacuated } from './node-loss/evacuation.ts';
export { isStepOfFirstStart } from './first-start.ts';
export { hasHoldCode, hasUnknownOutcome } from './hold.ts';
export { nextRunAtMs } from './jobs/due-run.ts';
export { jobProgress } from './jobs/job-progress.ts';
export { startRun } from './jobs/job-status.ts';
export { findWeakness, lacksReplicas } from './verdicts/find-weakness.ts';
export { isUpdating } from './verdicts/find-wait.ts';
export { isRolledOut, updatedTasks } from './updates/rolled-out.ts';
export {
  historyOf,
  isSameVersion,
  rollbackTarget,
  withRestoredSpec,
  withRollback,
  withSpec,
} from './updates/service-versions.ts';
export { steerUpdate } from './updates/steering.ts';
export { computeTimeRepairs } from './time-repair/compute-time-repairs.ts';
export { isInFuture } from './time-repair/future-times.ts';
export { servicesLosingVolume } from './volumes/lost-volume.ts';
export { type EngineVolumes, forgetPins, pinsInTheWay, reconcilePins, unpin } from './volumes/pin-upkeep.ts';
export { pinsOf, servicesOfPin } from './volumes/pinned-volumes.ts';
export {
  computeVolumePlan,
  type VolumePlan,
  type VolumeStep,
  withStepDone,
} from './volumes/volume-plan.ts';
export {
  forgetStandalone,
  holderOfName,
  type ObservedContainer,
  observedOf,
  reconcileContainer,
} from './standalone-containers.ts';
export {
  describeFailure,
  isChangedByOthers,
  judgeRelease,
  type ReleaseVerdict,
  toReleasedService,
} from './verdicts/judge-release.ts';
export { judgeChanges, judgeService, withAdvice } from './verdicts/judge-service.ts';
export { computePolicyHandover } from './updates/policy-handover.ts';
export { findFormerName, isAtWork } from './dependencies/former-names.ts';
export { retiringInTheWay, urgentSuccessors, whyRemovedFirst } from './retirement.ts';
export {
  completedReplicas,
  failedNodeCount,
  hasCompleted,
  hasCompletedLate,
  hasFailed,
  hasUnfinishedRun,
  isOneShot,
} from './dependencies/completion.ts';
export {
  isPausedByWait,
  withRerun,
  withResumedFailure,
  withResumedRollback,
  withResumedWait,
  withRetry,
} from './updates/retry.ts';
export {
  completedRunsOf,
  includesRun,
  lastRunsOf,
  oneShotServicesOf,
  runsInBackup,
  runsInVolume,
} from './dependencies/included-runs.ts';
export { withSkippedRun } from './dependencies/skip-run.ts';
export { runningMigrationOf, runningTaskOf, stoppedMigrationWarning, stopsRun } from './dependencies/migrations.ts';
export { wasStoppedOutside } from './slots/restart.ts';
export { STOPPED_OUTSIDE, withoutDoubtfulCompletion, withoutRerunAdvice } from './node-loss/interrupted-run.ts';
export {
  findAbsentPeer,
  judgeMember,
  type Member,
  type MemberVerdict,
  membersAmong,
  membersOf,
} from './volumes/volume-members.ts';
export { isOnDownNode, isSkipped, isUp, ServiceContext, wasInterrupted } from './task-condition.ts';
export { servedUntilOf } from './serving.ts';
export {
  awaitsSilentNode,
  findForgottenRun,
  isAbandoned,
  isUnresolved,
  tasksOnDownNodes,
  tasksUnderNameOf,
  unfinishedWorkOn,
  withLateCompletion,
} from './node-loss/unknown-outcome.ts';
export { computeHostDataRecords, hostDataOf } from './volumes/host-data.ts';
export { withDueRestart } from './dependencies/dependency-restarts.ts';
export { computeDependencyHold } from './dependencies/dependency.ts';
export { mayReach, servicesHeldByPin } from './dependencies/restore-hold.ts';
export { ANSWERS_HOLD_MS_MAX } from './verdicts/judge-answers.ts';
export { chainsOf, keepsData } from './verdicts/backends.ts';
export { hasOpenWork } from './verdicts/unawaited-work.ts';
export { listBaselines } from './verdicts/baselines.ts';
export { describeErrors, findRouteErrors, hasAnswered, listProbes, type ProbeResult } from './verdicts/judge-routes.ts';
export { type Timeline, wallTimeline } from './time-repair/timeline.ts';
export type { AnswerSource } from './verdicts/observed-answers.ts';
export { type AnswerCounts, mostlyFail, sumOf } from './verdicts/compare-answers.ts';
export type { FailedPath } from './verdicts/failure-shares.ts';
export { describePhase, latestUpgradeOf, operationsOfStack, runningOperationOf } from './stack-operations.ts';
export {
  awaitsRestoredStack,
  isSummary,
  restoresRestarting,
  servicesRestartedBy,
  stackRestoreOf,
} from './volumes/pinned-volumes.ts';
