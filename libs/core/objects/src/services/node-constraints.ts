import type { Node, TaskSpec } from '@skep/contracts';
import { meetsConstraint, parseConstraint } from './constraint.ts';

/** The first constraint of a task spec that a node does not meet. No node meets one that cannot be parsed. */
export function findUnmetConstraint({ placement }: TaskSpec, node: Node): string | undefined {
  return placement?.constraints.find((text) => {
    const parsed = parseConstraint(text);
    return parsed.kind !== 'constraint' || !meetsConstraint(node, parsed.constraint);
  });
}

export function meetsConstraintsOf(spec: TaskSpec, node: Node): boolean {
  return findUnmetConstraint(spec, node) === undefined;
}

/** Whether the node may get the spec's tasks, now or when it is back. */
export function isEligibleFor(spec: TaskSpec, node: Node): boolean {
  return (
    node.spec.availability === 'active' && Boolean(node.description?.engine.version) && meetsConstraintsOf(spec, node)
  );
}
