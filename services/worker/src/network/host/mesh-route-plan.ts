import type { ObservedRoute, PolicyRule } from '@skep/adapter-iproute';
import { type AddressFamily, IPV4 } from '../model/address-family.ts';
import {
  hex,
  MARK_BASE,
  MARK_FAMILY_MASK,
  MARK_PEER_MASK,
  MESH_DEVICE,
  peerMark,
  peerRouteTable,
  ROUTE_TABLE_BASE,
  RULE_PREFERENCE,
} from '../model/data-plane-names.ts';

/** systemd-networkd deletes the rules that it did not make whenever it starts, unless they carry this protocol. */
const PROTOCOL = 'protocol kernel';

/**
 * The `ip -batch` lines that route replies back to the peer that forwarded their connection. Each peer has one table
 * and one rule, behind a rule that lets all unmarked traffic skip them.
 */
export function planMeshRoutes(
  peerIndexes: readonly number[],
  observed: { readonly routes: readonly ObservedRoute[]; readonly rules: readonly PolicyRule[] },
  family: AddressFamily = IPV4,
): string[] {
  return [...planRoutes(peerIndexes, observed.routes, family), ...planRules(peerIndexes, observed.rules)];
}

/** The `ip -batch` lines that remove all of the mesh's policy rules. */
export function planMeshRemoval(rules: readonly PolicyRule[]): string[] {
  // Remove the jump before its target.
  return rules
    .filter(isOurs)
    .sort((a, b) => a.preference - b.preference)
    .map(removeRule);
}

function planRoutes(
  peerIndexes: readonly number[],
  routes: readonly ObservedRoute[],
  { meshAddress }: AddressFamily,
): string[] {
  const present = new Map(
    routes.filter((route) => route.destination === 'default').map((route) => [route.table, route.gateway]),
  );
  const wanted = new Map(peerIndexes.map((index) => [String(peerRouteTable(index)), meshAddress(index)]));
  const obsolete = [...present.keys()].filter((table) => isOurTable(Number(table)) && !wanted.has(table));
  return [
    ...obsolete.map((table) => `route del default dev ${MESH_DEVICE} table ${table}`),
    ...[...wanted]
      .filter(([table, gateway]) => present.get(table) !== gateway)
      .map(([table, gateway]) => `route replace default via ${gateway} dev ${MESH_DEVICE} table ${table}`),
  ];
}

function planRules(peerIndexes: readonly number[], rules: readonly PolicyRule[]): string[] {
  const wanted: PolicyRule[] = [
    // The jump's target must be added before the jump.
    { preference: RULE_PREFERENCE.end, selector: 'nop' },
    {
      preference: RULE_PREFERENCE.skip,
      selector: `not fwmark ${hex(MARK_BASE)}/${hex(MARK_FAMILY_MASK)} goto ${RULE_PREFERENCE.end}`,
    },
    ...peerIndexes.map((index) => ({
      preference: RULE_PREFERENCE.peer,
      selector: `fwmark ${hex(peerMark(index))}/${hex(MARK_PEER_MASK)} lookup ${peerRouteTable(index)}`,
    })),
  ].map(({ preference, selector }) => ({ preference, selector: `${selector} ${PROTOCOL}` }));
  const present = new Set(rules.map(ruleKey));
  const keep = new Set(wanted.map(ruleKey));
  // Additions come first, so that a rule without the protocol is replaced with no gap. Its deletion would match the
  // new rule too, but the kernel deletes the first match, which is the older one.
  return [
    ...wanted
      .filter((rule) => !present.has(ruleKey(rule)))
      .map((rule) => `rule add pref ${rule.preference} ${rule.selector}`),
    ...rules.filter((rule) => isOurs(rule) && !keep.has(ruleKey(rule))).map(removeRule),
  ];
}

function isOurs(rule: PolicyRule): boolean {
  const marks = `fwmark ${hex(MARK_BASE).slice(0, 4)}`;
  switch (rule.preference) {
    case RULE_PREFERENCE.skip:
      return rule.selector.startsWith(`not ${marks}`);
    case RULE_PREFERENCE.peer:
      return rule.selector.startsWith(marks);
    case RULE_PREFERENCE.end:
      return rule.selector.startsWith('nop');
    default:
      return false;
  }
}

function isOurTable(table: number): boolean {
  return table > ROUTE_TABLE_BASE && table < ROUTE_TABLE_BASE + 65_535;
}

function ruleKey(rule: PolicyRule): string {
  return `${rule.preference} ${rule.selector}`;
}

function removeRule(rule: PolicyRule): string {
  return `rule del pref ${rule.preference} ${rule.selector}`;
}
