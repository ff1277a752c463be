import type { StackRevision, Task } from '@skep/contracts';
import { sameTaskSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { contentOf, type RecordedService } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';

/**
 * Finds the number of the revision that a task came from: the newest that is older than the task and has its spec.
 * The finder unpacks each revision at most once.
 */
export function revisionFinder(view: StoreView): (stack: string, task: Task) => number | undefined {
  const unpacked = new Map<string, readonly RecordedService[]>();
  const hasSpec = (revision: StackRevision, task: Task): boolean => {
    const services = unpacked.get(revision.id) ?? contentOf(revision)?.services ?? [];
    unpacked.set(revision.id, services);
    const spec = services.find((one) => one.spec.annotations.name === task.serviceName)?.spec.task;
    return spec !== undefined && sameTaskSpec({ ...spec, forceUpdate: task.spec.forceUpdate }, task.spec);
  };
  return (stack, task) =>
    revisionsOf(view, stack).find((one) => one.meta.createdAtMs <= task.meta.createdAtMs && hasSpec(one, task))?.number;
}
