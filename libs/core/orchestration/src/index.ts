export { type AutoscaleDecision, type AutoscalePlan, computeAutoscaling } from './autoscaling/compute-autoscaling.ts';
export type { AutoscaleMemory } from './autoscaling/cooldown.ts';
export type { QueryAnswer } from './autoscaling/measure.ts';
export type { UsageSample } from './autoscaling/replica-usage.ts';
export { BACK_OFF_MS_MAX, RESTART_HISTORY_MAX, STABLE_RUN_MS } from './back-off.ts';
export { computeOrphans, computeOrphansInSteps, findLostOwners, ORPHAN_AFTER_MS } from './compute-orphans.ts';
export { computeService, computeServiceInSteps } from './compute-service.ts';
export { isStepOfFirstStart } from './first-start.ts';
export { type HoldCode, hasHoldCode } from './hold.ts';
export { nextRunAtMs } from './jobs/due-run.ts';
export { jobProgress } from './jobs/job-progress.ts';
export { RUNS_AT_ONCE_MAX, type StartedRun, startRun } from './jobs/job-status.ts';
export { PREDECESSOR_WAIT_MAX_MS } from './slot-step.ts';
export { NEW_TASKS_PER_CHANGE_MAX, type OrchestrationFact, type ServicePlan } from './plan.ts';
export { isRolledOut, updatedTasks } from './rolled-out.ts';
export {
  FORMER_VERSIONS_MAX,
  historyOf,
  isSameVersion,
  rollbackTarget,
  withRollback,
  withSpec,
} from './service-versions.ts';
export { type SteeringVerdict, steerUpdate } from './steering.ts';
export { computeTimeRepairs } from './time-repair/compute-time-repairs.ts';
export { servicesLosingVolume } from './volumes/lost-volume.ts';
export { type EngineVolumes, forgetPins, pinsInTheWay, reconcilePins, unpin } from './volumes/pin-upkeep.ts';
export { servicesOfPin } from './volumes/pinned-volumes.ts';
export {
  computeVolumePlan,
  type VolumePlan,
  type VolumeStep,
  type VolumeSurroundings,
  withStepDone,
} from './volumes/volume-plan.ts';
export {
  containerUpdateOf,
  forgetStandalone,
  holderOfName,
  type ObservedContainer,
  observedOf,
  reconcileContainer,
} from './standalone-containers.ts';
