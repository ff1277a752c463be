import type { SpecSources, Task, TaskSpec } from '@skep/contracts';
import { emptyContainerSpec } from '@skep/objects';
import { isWrittenAlike } from '@skep/store';

/** Sent in place of a spec that the worker has, because the contract requires one in every task. */
const OMITTED_SPEC: TaskSpec = { container: emptyContainerSpec(''), networks: [], forceUpdate: 0 };

/** The tasks of one assignment message. */
export interface SentTasks {
  readonly tasks: readonly Task[];
  readonly specSources?: SpecSources | undefined;
}

/** Leaves out each spec that a `held` task, or an earlier one of `tasks`, has for the same service version. */
export function omitKnownSpecs(tasks: readonly Task[], held: readonly Task[]): SentTasks {
  const known = new Map<string, Task[]>(tasks.map(({ serviceId }) => [serviceId, []]));
  for (const task of held) known.get(task.serviceId)?.push(task);
  const sources: [taskId: string, sourceId: string][] = [];
  const sent = tasks.map((task) => {
    const ofService = known.get(task.serviceId);
    // An update that replaces no tasks changes the spec and keeps its version.
    const source = ofService?.findLast(({ specVersion }) => specVersion === task.specVersion);
    ofService?.push(task);
    if (source === undefined || !isWrittenAlike(source.spec, task.spec)) return task;
    sources.push([task.id, source.id]);
    return { ...task, spec: OMITTED_SPEC };
  });
  return sources.length === 0 ? { tasks } : { tasks: sent, specSources: { taskIds: Object.fromEntries(sources) } };
}

/** The reverse of omitKnownSpecs. Undefined if a source is neither held nor earlier in the message. */
export function restoreSpecs(
  { tasks, specSources }: SentTasks,
  heldSpecOf: (taskId: string) => TaskSpec | undefined,
): readonly Task[] | undefined {
  if (specSources === undefined) return tasks;
  const sources = new Map(Object.entries(specSources.taskIds));
  const restored = new Map<string, Task>();
  for (const task of tasks) {
    const sourceId = sources.get(task.id);
    const spec = sourceId === undefined ? task.spec : (restored.get(sourceId)?.spec ?? heldSpecOf(sourceId));
    if (spec === undefined) return undefined;
    restored.set(task.id, { ...task, spec });
  }
  return [...restored.values()];
}
