import type { Task } from '@skep/contracts';
import { resolveReplicas } from '@skep/objects';
import { inKeepingOrder } from './keeping-order.ts';
import type { Slot } from './slot.ts';
import { compareByYouth, type ServiceContext } from './task-condition.ts';

/**
 * The slots of a replicated service, one per replica. A new slot takes the lowest free number; when there are too many,
 * those least worth keeping are removed.
 */
export function replicatedSlots(context: ServiceContext): Slot[] {
  const replicas = resolveReplicas(context.service.spec.mode) ?? 0;
  const bySlot = new Map<number, Task[]>();
  for (const task of context.view.tasksOfService(context.service.id)) {
    const tasks = bySlot.get(task.slot);
    if (tasks === undefined) bySlot.set(task.slot, [task]);
    else tasks.push(task);
  }
  for (const tasks of bySlot.values()) tasks.sort(compareByYouth);
  // A slot whose tasks are all to be forgotten is free; its number may be used again.
  const present = [...bySlot.entries()]
    .filter(([, tasks]) => tasks.some((task) => task.desiredState !== 'remove'))
    .map(([slot]) => slot)
    .sort((a, b) => a - b);
  const wanted =
    present.length <= replicas
      ? present
      : inKeepingOrder(
          context,
          present.map((slot) => ({ slot, tasks: bySlot.get(slot) ?? [] })),
        ).slice(0, replicas);
  const filledSlots = new Set([...wanted, ...lowestFreeSlots(new Set(present), replicas - present.length)]);
  // Surplus slots, and those that were given up before and still have something to stop or delete.
  const unwanted = [...bySlot.keys()].filter((slot) => !filledSlots.has(slot));
  const filled = [...filledSlots]
    .sort((a, b) => a - b)
    .map((slot): Slot => {
      return { slot, nodeId: '', tasks: bySlot.get(slot) ?? [], purpose: 'fill', reason: '', updatable: true };
    });
  const vacated = unwanted.map((slot): Slot => {
    const reason = 'the service was scaled down';
    return { slot, nodeId: '', tasks: bySlot.get(slot) ?? [], purpose: 'forget', reason, updatable: false };
  });
  return [...filled, ...vacated];
}

function lowestFreeSlots(taken: ReadonlySet<number>, count: number): number[] {
  const free: number[] = [];
  for (let slot = 1; free.length < count; slot += 1) if (!taken.has(slot)) free.push(slot);
  return free;
}
