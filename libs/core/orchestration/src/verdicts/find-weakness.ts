import type { Service, ServiceState } from '@skep/contracts';
import { isJob } from '@skep/objects';
import { isUpdating } from './find-wait.ts';

/** Whether a replica neither serves, with any version, nor has completed. */
export function lacksReplicas({ desiredCount, servingCount, completedCount }: ServiceState): boolean {
  return servingCount + completedCount < desiredCount;
}

/**
 * Why the service should not lose a node now, as words that follow its name. This differs from its verdict, which is
 * about its latest change: after a failed update, the previous version may well serve in full.
 */
export function findWeakness({ spec, updateStatus }: Service, state: ServiceState): string | undefined {
  if (isJob(spec.mode)) return undefined;
  if (isUpdating(updateStatus)) return 'is being updated';
  const { desiredCount, servingCount, completedCount, unstable } = state;
  if (lacksReplicas(state)) return `serves with ${servingCount + completedCount} of ${desiredCount} tasks`;
  return unstable ? 'keeps exiting' : undefined;
}
