import type { MappingNode } from '../source/source-node.ts';
import { mapChildren } from '../source/tree.ts';
import type { Report } from './stack-report.ts';

/** The top-level keys that hold a policy of the whole stack. */
export const POLICY_KEYS: readonly string[] = ['x-backup', 'x-upgrade', 'x-release'];

/** Files keep their YAML anchors under any name that starts with "x-". Such a value is no policy. */
export function withoutTemplates(root: MappingNode, report: Report): MappingNode {
  return mapChildren(root, (node, key) => {
    if (!POLICY_KEYS.includes(key) || node.isAnchored !== true) return node;
    report.ignore(
      [key],
      "It has an anchor, so it is only a template. Rename it, or for the stack's policy remove the anchor",
    );
    return undefined;
  });
}
