import { inSteps, pauseAfter, type Steps } from '@skep/base';
import type { Task } from '@skep/contracts';
import { resolveReplicas } from '@skep/objects';
import { inKeepingOrder } from './keeping-order.ts';
import { keepsAnonymousVolumes } from './new-task.ts';
import { computeRestart } from './restart.ts';
import type { Slot } from './slot.ts';
import { compareNewestFirst, type ServiceContext } from '../task-condition.ts';

/**
 * The slots of a replicated service, one per replica. A new slot takes the lowest free number; when there are too many,
 * those least worth keeping are removed.
 */
export function* replicatedSlots(context: ServiceContext): Steps<Slot[]> {
  const replicas = resolveReplicas(context.service.spec.mode) ?? 0;
  const bySlot = new Map<number, Task[]>();
  yield* inSteps(context.view.tasksOfService(context.service.id), (task) => {
    const tasks = bySlot.get(task.slot);
    if (tasks === undefined) bySlot.set(task.slot, [task]);
    else tasks.push(task);
  });
  yield* inSteps(bySlot.values(), (tasks) => tasks.sort(compareNewestFirst));
  // A slot whose tasks are all marked for removal is free, and its number may be reused.
  const present = [...bySlot.entries()]
    .filter(([, tasks]) => tasks.some((task) => task.desiredState !== 'remove'))
    .map(([number]) => number)
    .sort((a, b) => a - b);
  yield* pauseAfter(present);
  const wanted =
    present.length <= replicas
      ? present
      : (yield* inKeepingOrder(
          context,
          present.map((number) => ({ slot: number, tasks: bySlot.get(number) ?? [] })),
        )).slice(0, replicas);
  yield* pauseAfter(present);
  const filledSlots = new Set([...wanted, ...lowestFreeSlots(new Set(present), replicas - present.length)]);
  // Surplus slots, and slots removed earlier that still have tasks to stop or delete.
  const unwanted = [...bySlot.keys()].filter((number) => !filledSlots.has(number));
  const filled = [...filledSlots]
    .sort((a, b) => a - b)
    .map((number): Slot => {
      return { number, nodeId: '', tasks: bySlot.get(number) ?? [], purpose: 'fill', reason: '', updatable: true };
    });
  const vacated = unwanted.map((number): Slot => {
    const reason = 'the service was scaled down';
    const tasks = bySlot.get(number) ?? [];
    const purpose = replicas === 0 && holdsData(context, tasks) ? 'stop' : 'forget';
    return { number, nodeId: '', tasks, purpose, reason, updatable: false };
  });
  return [...filled, ...vacated];
}

/**
 * Whether the slot's next task would take over anonymous volumes from these tasks' containers. They are then kept at 0
 * replicas, because scaling to 0 is how a service is stopped.
 */
function holdsData(context: ServiceContext, tasks: readonly Task[]): boolean {
  const { spec, specVersion } = context.service;
  const history = context.historyAmong(tasks);
  return (
    keepsAnonymousVolumes(spec) &&
    history.some(({ status }) => status.container?.hasAnonymousVolumes) &&
    computeRestart(context, history, specVersion).kind === 'start'
  );
}

function lowestFreeSlots(taken: ReadonlySet<number>, count: number): number[] {
  const free: number[] = [];
  for (let number = 1; free.length < count; number += 1) if (!taken.has(number)) free.push(number);
  return free;
}
