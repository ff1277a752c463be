import type { Node, ProxySettings } from '@skep/contracts';
import { extendedOptionsOf, extendedSettingsOf, meetsConstraint, parseConstraint, routesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { lacksMaintenancePages } from './maintenance.ts';

const NO_MAINTENANCE_PAGE =
  "The node's worker is too old for maintenance pages, so those stacks answer every client a bare 503. Upgrade it.";

/** Whether the node should run a proxy. No node meets a constraint that cannot be parsed. */
export function isProxyNode(settings: ProxySettings | undefined, node: Node): boolean {
  if (settings?.enabled !== true) return false;
  return settings.constraints.every((text) => {
    const parsed = parseConstraint(text);
    return parsed.kind === 'constraint' && meetsConstraint(node, parsed.constraint);
  });
}

/** Whether the node's worker can run a proxy, but would ignore or reject the options of feature level 10. */
export function lacksExtendedOptions({ description }: Node): boolean {
  return description?.proxy !== undefined && description.proxy.extendedOptions !== true;
}

/** An option in use that such a worker does not know. It then runs no proxy, instead of one that routes wrongly. */
export function findExtendedOption(view: StoreView): string | undefined {
  const settings = view.cluster()?.proxy;
  const routes = view.list('service').flatMap(({ spec }) => routesOf(spec));
  return (settings && extendedSettingsOf(settings)[0]) ?? routes.flatMap(extendedOptionsOf)[0];
}

/** Why a proxy node does not serve the current routes, with the remedy. Empty if nothing is known to be wrong. */
export function proxyProblemOf(view: StoreView, node: Node): string {
  const option = lacksExtendedOptions(node) ? findExtendedOption(view) : undefined;
  if (option !== undefined) return `The node's worker is too old for ${option}, so it runs no proxy. Upgrade it.`;
  const lacksPage = lacksMaintenancePages(node) && view.count('maintenance') > 0;
  const reported = node.description?.proxy?.problem || (lacksPage ? NO_MAINTENANCE_PAGE : '');
  if (node.status.proxyBehind !== true) return reported;
  const remedy = reported || "Check that the node's worker runs, and read its log.";
  return `The proxy has not confirmed the current routes, and updates of services with routes wait for it. ${remedy}`;
}
