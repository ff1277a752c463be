import type { GetServiceResponse, Service } from '@skep/contracts';
import { rollbackTarget } from '@skep/orchestration';

/**
 * The versions that a rollback and an abort would return to, and why the update failed. A client cannot work this out
 * itself, because versions may differ only in values that are hidden from it.
 */
export function rollbackOffer(
  service: Service,
): Pick<GetServiceResponse, 'rollbackVersion' | 'abortVersion' | 'updateFailure'> {
  const { updateStatus } = service;
  const updateFailure = updateStatus?.failureReason;
  const replacesTasks = updateFailure !== undefined && updateStatus?.state === 'paused';
  const target = rollbackTarget(service, { replacesTasks });
  const isUnfinished = ['updating', 'canary', 'paused'].includes(updateStatus?.state ?? '');
  const afterAbort = isUnfinished ? rollbackTarget(service, { replacesTasks: true }) : undefined;
  return {
    ...(target === undefined ? {} : { rollbackVersion: target.version }),
    ...(afterAbort === undefined ? {} : { abortVersion: afterAbort.version }),
    ...(updateFailure === undefined ? {} : { updateFailure }),
  };
}
