import type { Service, TaskSpec } from '@skep/contracts';
import { isJob, isTerminal, resolveDependencies } from '@skep/objects';
import { rollbackTarget } from '@skep/orchestration';
import type { StoreView } from '@skep/store';

/** The older specs that new tasks get while a dependency holds the service's update. What they use must stay. */
export function heldSpecsOf(view: StoreView, service: Service): readonly TaskSpec[] {
  const { id, spec, specVersion, updateStatus } = service;
  if (isJob(spec.mode) || resolveDependencies(spec).length === 0) return [];
  const older = view
    .tasksOfService(id)
    .filter((task) => task.specVersion !== specVersion && !isTerminal(task.desiredState));
  const isUnfinished = updateStatus?.state === 'updating' || updateStatus?.state === 'paused';
  const target = isUnfinished ? rollbackTarget(service, { replacesTasks: true }) : undefined;
  return [...older.map((task) => task.spec), ...(target === undefined ? [] : [target.spec.task])];
}
