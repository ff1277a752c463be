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

/** Why a proxy node does not serve the current routes, with the remedy. Empty if nothing is known to be wrong. */
export function proxyProblemOf(node: Node): string {
  const reported = node.description?.proxy?.problem ?? '';
  if (node.status.proxyBehind !== true) return reported;
  const remedy = reported || "Check that the node's worker runs, and read its log.";
  return `The proxy has not confirmed the current routes, and updates of services with routes wait for it. ${remedy}`;
}
