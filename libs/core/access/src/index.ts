export { AUDIT_FAILURES_MAX, AUDIT_SUCCESSES_MAX, computeExpiredRecords } from './audit-retention.ts';
export { computeChangeDenial, objectDenial, serviceCommandDenial, volumeNameDenial } from './change-denial.ts';
export { FAILURE_BURST_MAX, FAILURE_PERIOD_MS, FailureLimiter } from './failure-limiter.ts';
export { hasRole, isInScope, type Principal, roleDenial, scopeDenial, stackOf } from './principal.ts';
export { REDACTED, redactEnvironment, redactOptions } from './redaction.ts';
export { rootAccessOf, volumeOptionsReachNode } from './root-access.ts';
export { validateUserSpec } from './user-check.ts';
export { computeVisible } from './visibility.ts';
export {
  containerEntryDenial,
  containerScopeDenial,
  type EngineContainer,
  type EngineVolume,
  networkJoinDenial,
  rootAccessDenial,
  stackOfContainer,
  volumeMountDenial,
  volumeReachesNode,
  volumeScopeDenial,
} from './docker/engine-objects.ts';
export { type EngineAnswerKind, redactEngineAnswer } from './docker/engine-redaction.ts';
export { imageNameDenial, protectedImageNames } from './docker/image-names.ts';
export { checkEngineBody, type EngineBodyKind } from './docker/request-allowlist.ts';
