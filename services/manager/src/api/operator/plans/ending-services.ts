import type { Service } from '@skep/contracts';
import { isJob, resolveDependencies, resolveReplicatedJob } from '@skep/objects';
import { isOneShot } from '@skep/orchestration';
import type { StoreView } from '@skep/store';

/** A larger job is planned only as far as its first tasks, unless another service waits for it. */
const COMPLETIONS_PLANNED_MAX = 100;

/**
 * The IDs of the services whose tasks exit with 0 in a dry run: those that another service waits for, and the changed
 * jobs. A restart condition alone does not tell a migration from a server, so all other tasks keep running.
 */
export function endingServices(view: StoreView, changedIds: ReadonlySet<string>): ReadonlySet<string> {
  const ids = new Set<string>();
  for (const service of view.list('service')) {
    if (changedIds.has(service.id) && isSmallJob(service)) ids.add(service.id);
    for (const { service: name, condition } of resolveDependencies(service.spec)) {
      const other = view.byName('service', name);
      if (other === undefined) continue;
      const isAwaited = isJob(other.spec.mode)
        ? condition !== 'started'
        : condition === 'completed' && isOneShot(other);
      if (isAwaited) ids.add(other.id);
    }
  }
  return ids;
}

/** A job that is removed when it ends is left running, or the plan would not show it. */
function isSmallJob({ spec }: Service): boolean {
  if (!isJob(spec.mode) || spec.schedule !== undefined || spec.removeAfterMs !== undefined) return false;
  return (resolveReplicatedJob(spec.mode)?.totalCompletions ?? 0) <= COMPLETIONS_PLANNED_MAX;
}
