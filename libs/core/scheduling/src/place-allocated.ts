import type { Task } from '@skep/contracts';
import type { Change, StoreView } from '@skep/store';
import { computePlacements, DEFAULT_PLACEMENT_OPTIONS, type PlacementOptions } from './compute-placements.ts';
import { PlacementIndex } from './placement-index.ts';

/**
 * Like computePlacements, but also places tasks that get their addresses from `allocations`, the allocator's
 * uncommitted changes. Such a task's allocation is merged with its assignment, or with the explanation of why it is
 * pending, into one change. All other allocations are returned unchanged.
 */
export function placeAllocated(
  view: StoreView,
  now: number,
  allocations: readonly Change[],
  index: PlacementIndex = PlacementIndex.fromView(view),
  options: PlacementOptions = DEFAULT_PLACEMENT_OPTIONS,
): readonly Change[] {
  const allocated = new Map<string, { readonly task: Task; readonly change: Change }>();
  for (const change of allocations) {
    const task = allocatedTask(change);
    if (task !== undefined) allocated.set(task.id, { task, change });
  }
  for (const { task } of allocated.values()) index.waiting.enter(task);
  const placements = computePlacements(view, now, options, index).changes;
  // Store events add the tasks again if they are still pending after the commit.
  for (const { task } of allocated.values()) index.waiting.leave(task);
  const joined = new Set<Change>();
  const changes = placements.map((placement) => {
    const preconditions = [...placement.preconditions];
    for (const action of placement.actions) {
      const allocation = action.action === 'update' ? allocated.get(action.object.id)?.change : undefined;
      if (allocation === undefined) continue;
      joined.add(allocation);
      preconditions.push(...allocation.preconditions);
    }
    return { preconditions, actions: placement.actions };
  });
  return [...allocations.filter((change) => !joined.has(change)), ...changes];
}

/** The updated task, if this change completes its address allocation. */
function allocatedTask({ actions: [action] }: Change): Task | undefined {
  if (action?.action !== 'update' || action.kind !== 'task') return undefined;
  return action.object.status.state === 'pending' ? action.object : undefined;
}
