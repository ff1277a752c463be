import type { Node, TaskSpec } from '@skep/contracts';
import { meetsConstraint, parseConstraint } from '@skep/objects';

/** Whether a node meets all constraints of a task spec. One that cannot be parsed holds nowhere. */
export function meetsConstraintsOf({ placement }: TaskSpec, node: Node): boolean {
  return (placement?.constraints ?? [])
    .map(parseConstraint)
    .every((parsed) => parsed.kind === 'constraint' && meetsConstraint(node, parsed.constraint));
}
