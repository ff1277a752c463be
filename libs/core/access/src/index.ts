export { AUDIT_FAILURES_MAX, AUDIT_SUCCESSES_MAX, computeExpiredRecords } from './audit-retention.ts';
export { computeChangeDenial, objectDenial, routesDenial, serviceCommandDenial } from './change-denial.ts';
export { checkEngineBody, type EngineBodyKind } from './docker/docker-fields.ts';
export {
  containerEntryDenial,
  containerScopeDenial,
  type EngineContainer,
  networkJoinDenial,
  stackOfContainer,
  volumeMountDenial,
} from './docker/engine-objects.ts';
export { type EngineAnswerKind, redactEngineAnswer } from './docker/engine-redaction.ts';
export { imageNameDenial, protectedImageNames, stackBuildDenial } from './docker/image-names.ts';
export { FAILURE_BURST_MAX, FAILURE_PERIOD_MS, FailureLimiter } from './failure-limiter.ts';
export { volumeOptionsReachNode } from './fields/setting-checks.ts';
export { hasRole, isInScope, type Principal, roleDenial, scopeDenial, stackDenial, stackOf } from './principal.ts';
export { type Quoting, textsOf, withQuotedOutput } from './quoted-output.ts';
export { REDACTED, redactOptions } from './redacted-values.ts';
export { redactServiceSpec } from './redaction.ts';
export { reservedPortDenial } from './reserved-ports.ts';
export { rootAccessDenial, rootAccessOf } from './root-access.ts';
export { hideOtherNames, nameDenial } from './stack-names.ts';
export { validateUserSpec } from './user-check.ts';
export {
  computeVisible,
  isUsedInScope,
  seesContainerId,
  visibleFindings,
  visiblePin,
  visibleServiceTexts,
  visibleTexts,
  visibleVolumeTexts,
} from './visibility.ts';
export { type EngineVolume, volumeNameDenial, volumeScopeDenial } from './volume-ownership.ts';
