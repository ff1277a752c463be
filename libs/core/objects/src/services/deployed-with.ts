// Only a request can show that two services come from one file. See decision 42.
import type { ServiceNames, ServiceSpec } from '@skep/contracts';
import { isJob, resolveRestartPolicy } from '../specs/defaults.ts';
import { isLocalVolume } from '../volumes/local-volumes.ts';

/** Whether the service could be mistaken for a second server of a volume, or for a copy of work that runs once. */
export function needsDeployedWith({ mode, task }: ServiceSpec): boolean {
  return task.container.mounts.some(isLocalVolume) || isJob(mode) || resolveRestartPolicy(task).condition !== 'any';
}

/** The `deployedWith` of a request that writes `spec`, which is one of a file's `specs`. */
export function deployedWithOf(
  spec: ServiceSpec,
  specs: readonly ServiceSpec[],
): { readonly deployedWith?: ServiceNames } {
  if (!needsDeployedWith(spec)) return {};
  return { deployedWith: { items: specs.filter(needsDeployedWith).map(({ annotations }) => annotations.name) } };
}
