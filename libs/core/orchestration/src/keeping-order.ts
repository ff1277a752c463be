import { compareText } from '@skep/base';
import type { Node, Task } from '@skep/contracts';
import { spreadValueOf } from '@skep/objects';
import { nodeAffinity, nodeFullnessPermille, type PlacementPreferences, preferencesOf } from '@skep/scheduling';
import { isRunning, type ServiceContext } from './task-condition.ts';

/** A running copy of a service. */
interface Copy {
  readonly slot: number;
  readonly node: Node;
}

/**
 * Slots of a service in the order in which they are worth keeping, for one that is to have fewer: the last goes first.
 *
 * What does not run goes before what does, and what is to leave its node, or runs on one that is down, before what can
 * stay. Among the others it is the scheduler's order the other way round, so that what is left lies as if it had just
 * been placed: level over the labels that the service is spread over, on the nodes it likes, and by its strategy.
 * (Docker Swarm looks at the copies on each node alone.) Of equals the highest slot goes.
 *
 * `slots` are in order of their numbers.
 */
export function inKeepingOrder(
  context: ServiceContext,
  slots: readonly { readonly slot: number; readonly tasks: readonly Task[] }[],
): readonly number[] {
  const copies: Copy[] = [];
  const leaving: number[] = [];
  const idle: number[] = [];
  for (const { slot, tasks } of slots) {
    const running = tasks.find(isRunning);
    const node = running === undefined ? undefined : context.nodeOf(running);
    if (running === undefined) idle.push(slot);
    else if (node === undefined || node.status.state === 'down' || context.departureOf(running) !== undefined) {
      leaving.push(slot);
    } else copies.push({ slot, node });
  }
  const wishes = preferencesOf({ spec: context.service.spec.task }, context.view);
  const kept = levelOver(copies, wishes, 0, (group) => onLikedNodes(context, group, wishes));
  return [...kept.map(({ slot }) => slot), ...leaving, ...idle];
}

/** Takes copies from each value of a label in turn; within a value from each of the next label, and so on. */
function levelOver(
  copies: readonly Copy[],
  wishes: PlacementPreferences,
  depth: number,
  withinLabels: (copies: readonly Copy[]) => readonly Copy[],
): readonly Copy[] {
  const label = wishes.spread[depth];
  if (label === undefined) return withinLabels(copies);
  const groups = Map.groupBy(copies, ({ node }) => spreadValueOf(node, label));
  return inTurns([...groups.values()].map((group) => levelOver(group, wishes, depth + 1, withinLabels)));
}

function onLikedNodes(context: ServiceContext, copies: readonly Copy[], wishes: PlacementPreferences): readonly Copy[] {
  const byAffinity = Map.groupBy(copies, ({ node }) => nodeAffinity(wishes, { node }));
  return [...byAffinity]
    .sort(([a], [b]) => b - a)
    .flatMap(([, group]) => {
      const byNode = [...Map.groupBy(group, ({ node }) => node).entries()];
      if (wishes.strategy === 'spread') return inTurns(byNode.map(([, own]) => own));
      const fullness = new Map(byNode.map(([node]) => [node, nodeFullnessPermille(context.view, node)]));
      return byNode
        .sort(([a], [b]) => (fullness.get(b) ?? 0) - (fullness.get(a) ?? 0) || compareText(a.id, b.id))
        .flatMap(([, own]) => own);
    });
}

/** The first of each group by slot, then the second of each, and so on. */
function inTurns(groups: readonly (readonly Copy[])[]): readonly Copy[] {
  const order: Copy[] = [];
  for (let turn = 0, left = groups; left.length > 0; turn += 1) {
    left = left.filter(({ length }) => length > turn);
    order.push(...left.flatMap((group) => group[turn] ?? []).sort((a, b) => a.slot - b.slot));
  }
  return order;
}
