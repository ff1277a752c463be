import type { Node, ProxySettings } from '@skep/contracts';
import { meetsConstraint, parseConstraint } from '@skep/objects';

/** Whether the node should run a proxy. No node meets a constraint that cannot be parsed. */
export function isProxyNode(settings: ProxySettings | undefined, node: Node): boolean {
  if (settings?.enabled !== true) return false;
  return settings.constraints.every((text) => {
    const parsed = parseConstraint(text);
    return parsed.kind === 'constraint' && meetsConstraint(node, parsed.constraint);
  });
}
