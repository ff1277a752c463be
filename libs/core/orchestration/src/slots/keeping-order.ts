import { compareText, inSteps, type Steps } from '@skep/base';
import type { Node, Task } from '@skep/contracts';
import { spreadValueOf } from '@skep/objects';
import { nodeAffinity, nodeFullnessPermille, type PlacementPreferences, preferencesOf } from '@skep/scheduling';
import { awaitsProxies } from '../serving.ts';
import type { ServiceContext } from '../task-condition.ts';

/** A running replica of a service. */
interface Replica {
  readonly slot: number;
  readonly node: Node;
}

/**
 * Orders a service's slots for scaling down: the last is removed first. `slots` must be sorted by number.
 *
 * Slots without a serving task are removed first, then those whose task is leaving its node, is on a down node or is
 * unknown to a proxy. The rest are removed in the reverse of the scheduler's order, so that the remaining tasks look as
 * if they had just been placed: by spread labels, then node affinity, then strategy. (Docker Swarm considers only the
 * number of tasks per node.) Ties remove the highest slot.
 */
export function* inKeepingOrder(
  context: ServiceContext,
  slots: readonly { readonly slot: number; readonly tasks: readonly Task[] }[],
): Steps<readonly number[]> {
  const replicas: Replica[] = [];
  const leaving: number[] = [];
  const idle: number[] = [];
  yield* inSteps(slots, ({ slot, tasks }) => {
    const running = tasks.find((task) => task.stranded !== true && context.worthOf(task) > 0);
    const node = running === undefined ? undefined : context.nodeOf(running);
    if (running === undefined) idle.push(slot);
    else if (awaitsProxies(context.view, context.service, running)) leaving.push(slot);
    else if (node === undefined || node.status.state === 'down' || context.departureOf(running) !== undefined) {
      leaving.push(slot);
    } else replicas.push({ slot, node });
  });
  const preferences = preferencesOf({ spec: context.service.spec.task }, context.view);
  const kept = balanceOverLabels(replicas, preferences, 0, (group) =>
    byAffinityAndStrategy(context, group, preferences),
  );
  return [...kept.map(({ slot }) => slot), ...leaving, ...idle];
}

/** Interleaves the replicas over the values of the first spread label, within each over the next, and so on. */
function balanceOverLabels(
  replicas: readonly Replica[],
  preferences: PlacementPreferences,
  depth: number,
  withinLabels: (replicas: readonly Replica[]) => readonly Replica[],
): readonly Replica[] {
  const label = preferences.spread[depth];
  if (label === undefined) return withinLabels(replicas);
  const groups = Map.groupBy(replicas, ({ node }) => spreadValueOf(node, label));
  return roundRobin(
    [...groups.values()].map((group) => balanceOverLabels(group, preferences, depth + 1, withinLabels)),
  );
}

function byAffinityAndStrategy(
  context: ServiceContext,
  replicas: readonly Replica[],
  preferences: PlacementPreferences,
): readonly Replica[] {
  const byAffinity = Map.groupBy(replicas, ({ node }) => nodeAffinity(preferences, { node }));
  return [...byAffinity]
    .sort(([a], [b]) => b - a)
    .flatMap(([, group]) => {
      const byNode = [...Map.groupBy(group, ({ node }) => node).entries()];
      if (preferences.strategy === 'spread') return roundRobin(byNode.map(([, own]) => own));
      const fullness = new Map(byNode.map(([node]) => [node, nodeFullnessPermille(context.view, node)]));
      return byNode
        .sort(([a], [b]) => (fullness.get(b) ?? 0) - (fullness.get(a) ?? 0) || compareText(a.id, b.id))
        .flatMap(([, own]) => own);
    });
}

/** Round-robin: the first of every group, sorted by slot, then the second of every group, and so on. */
function roundRobin(groups: readonly (readonly Replica[])[]): readonly Replica[] {
  const order: Replica[] = [];
  for (let turn = 0, left = groups; left.length > 0; turn += 1) {
    left = left.filter(({ length }) => length > turn);
    order.push(...left.flatMap((group) => group[turn] ?? []).sort((a, b) => a.slot - b.slot));
  }
  return order;
}
