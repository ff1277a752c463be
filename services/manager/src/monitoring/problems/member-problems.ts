import { compareText } from '@skep/base';
import type { Node, Problem, Service } from '@skep/contracts';
import { hostnameOf, STACK_LABEL } from '@skep/objects';
import { placeOfPin, volumesBoundTogether } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { type Member, membersOf } from '../../volumes/local-volumes/moves/members.ts';
import { isAway, suitabilityRefusal } from '../../volumes/local-volumes/moves/move-refusals.ts';
import { toProblem } from './problem.ts';

/** Members that a move or a restore has brought together, while a node that suits them has none. */
export function memberProblems(view: StoreView): readonly Problem[] {
  return view.list('service').flatMap((service) => {
    const members = membersOf(view, service);
    if (!members.some(wasMoved)) return [];
    const byNode = Map.groupBy(members, ({ pin }) => pin.nodeId);
    const vacant = view
      .list('node')
      .filter((node) => !byNode.has(node.id) && (node.status.address !== '' || node.manager === undefined))
      .sort((a, b) => Number(takesTasks(b)) - Number(takesTasks(a)) || compareText(hostnameOf(a), hostnameOf(b)));
    return [...byNode.values()].flatMap((together) => maybeProblem(view, service, together, vacant) ?? []);
  });
}

function maybeProblem(
  view: StoreView,
  { id, spec }: Service,
  together: readonly Member[],
  vacant: readonly Node[],
): Problem | undefined {
  const pin = together.findLast(wasMoved)?.pin;
  if (pin === undefined || together.length < 2) return undefined;
  const volumes = volumesBoundTogether(view, pin.id);
  // Members that also share a volume can only move together.
  if (together.every((member) => volumes.includes(member.pin.id))) return undefined;
  const target = vacant.find((node) => suitabilityRefusal(view, volumes, node) === undefined);
  if (target === undefined) return undefined;
  const name = hostnameOf(target);
  const condition = isAway(target)
    ? ' when it is back'
    : takesTasks(target)
      ? ''
      : ` after "swarmctl node update --availability active ${name}"`;
  return toProblem({
    kind: 'replicas',
    key: `members-on-${pin.nodeId}`,
    severity: 'warning',
    subject: 'service',
    subjectId: id,
    stack: spec.annotations.labels[STACK_LABEL] ?? '',
    title: `${together.length} members of ${spec.annotations.name} are on node ${placeOfPin(view, pin)}`,
    reason:
      'A move or a restore brought their volumes together, so they would be lost together. ' +
      `Node ${name} can take one${condition}.`,
    command: `swarmctl volume move ${pin.id} ${name}`,
  });
}

function wasMoved({ pin }: Member): boolean {
  return pin.formerNodeId !== undefined;
}

function takesTasks(node: Node): boolean {
  return !isAway(node) && node.spec.availability === 'active';
}
