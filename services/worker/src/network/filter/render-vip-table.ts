import { compareText } from '@skep/base';
import type { Balancing } from '@skep/contracts';
import { type AddressFamily, IPV4 } from '../model/address-family.ts';
import { VIRTUAL_ADDRESS_TABLE } from '../model/data-plane-names.ts';
import { elements } from '../model/nft-elements.ts';
import { fallbackOf, firstTurn, renderSpread, weightAt } from '../model/spread.ts';

/** A virtual IP and its backends. Without backends, connections are refused at once. */
export interface VirtualAddress {
  readonly address: string;
  readonly backends: readonly string[];
  /** If absent, connections are spread evenly. */
  readonly balancing?: Balancing;
}

/** The nft elements of the sets and the map that all services share, by name. */
type Members = Readonly<Record<'set every' | 'set dead' | 'map live', readonly string[]>>;

/**
 * The body of the table in a container's network namespace that load-balances its connections to virtual IPs. It
 * rewrites only the destination, so the replica sees the container's real address, and a replica can reach itself
 * through its own service's virtual IP.
 *
 * The guard chain keeps a connection from changing backends midway. If its conntrack entry is gone, because its replica
 * died without closing it, a later segment gets a reset instead of going to another replica.
 *
 * Replicas are used round-robin. Every container's counter starts at zero, so the order is rotated by a hash of
 * `asker`. Otherwise all first connections would go to the same replica.
 */
export function renderVipTable(
  virtualAddresses: readonly VirtualAddress[],
  asker: string,
  family: AddressFamily = IPV4,
): string {
  const { name } = family;
  const lines = [
    ...virtualAddresses.flatMap((virtual) => {
      const rules = renderRules(virtual, asker, family).map((rule) => `    ${rule}`);
      return [`  chain ${serviceChain(virtual.address)} {`, ...rules, '  }'];
    }),
    ...Object.entries(membersOf(virtualAddresses)).flatMap(([block, members]) => [
      `  ${block} {`,
      `    ${typeOf(block, family)}`,
      ...elements(members),
      '  }',
    ]),
    '  chain guard {',
    '    type filter hook output priority -150; policy accept;',
    // Existing connections skip the checks below, so they continue even when the last replica is stopping.
    '    ct state != new accept',
    `    ${name} daddr @every tcp flags & (fin | syn | rst | ack) != syn reject with tcp reset`,
    `    ${name} daddr @dead meta l4proto tcp reject with tcp reset`,
    `    ${name} daddr @dead reject with ${family.portUnreachable}`,
    '  }',
    '  chain out {',
    '    type nat hook output priority -100; policy accept;',
    `    ${name} daddr vmap @live`,
    '  }',
  ];
  return `${lines.join('\n')}\n`;
}

/**
 * The nft commands that turn one such table into another, as one transaction. Their size depends only on the
 * difference, unless a service is added or removed, gets its first replica or loses its last. The address sets are then
 * refilled, so that every object that a change touches is rewritten in full. Chains are created before they are
 * referenced, and deleted only after their references.
 */
export function renderVipChange(
  before: ReadonlyMap<string, VirtualAddress>,
  after: ReadonlyMap<string, VirtualAddress>,
  asker: string,
  family: AddressFamily = IPV4,
): string[] {
  const table = `${family.name} ${VIRTUAL_ADDRESS_TABLE}`;
  const changed = [...after.values()].filter((virtual) => before.get(virtual.address) !== virtual);
  const gone = [...before.keys()].filter((address) => !after.has(address));
  const chains = changed.flatMap((virtual) => {
    const chain = `${table} ${serviceChain(virtual.address)}`;
    const emptied = `${before.has(virtual.address) ? 'flush' : 'add'} chain ${chain}`;
    return [emptied, ...renderRules(virtual, asker, family).map((rule) => `add rule ${chain} ${rule}`)];
  });
  const isDead = (virtual: VirtualAddress | undefined): boolean | undefined => virtual && virtual.backends.length === 0;
  const haveSameMembers =
    gone.length === 0 && changed.every((virtual) => isDead(virtual) === isDead(before.get(virtual.address)));
  const sets = haveSameMembers ? [] : renderRefill([...before.values()], [...after.values()], table);
  const ended = gone.flatMap((address) => {
    const chain = `chain ${table} ${serviceChain(address)}`;
    return [`flush ${chain}`, `delete ${chain}`];
  });
  return [...chains, ...sets, ...ended];
}

function renderRefill(before: readonly VirtualAddress[], after: readonly VirtualAddress[], table: string): string[] {
  const had = membersOf(before);
  return Object.entries(membersOf(after)).flatMap(([block, members]) => {
    if (members.join() === had[block as keyof Members].join()) return [];
    const [kind, name] = block.split(' ');
    const filled = members.length === 0 ? [] : [`add element ${table} ${name} { ${members.join(', ')} }`];
    return [`flush ${kind} ${table} ${name}`, ...filled];
  });
}

/** What nft lists of the parts of the table that changes touch, in the form of PacketFilter's `tableContents`. */
export function expectContents(
  virtualAddresses: readonly VirtualAddress[],
  asker: string,
  family: AddressFamily = IPV4,
): Map<string, string> {
  const expected = new Map<string, string>();
  for (const virtual of virtualAddresses) {
    expected.set(`chain ${serviceChain(virtual.address)}`, renderRules(virtual, asker, family).join(' '));
  }
  for (const [block, members] of Object.entries(membersOf(virtualAddresses))) {
    const listed = members.length === 0 ? [] : [`elements = { ${members.toSorted(compareText).join(', ')} }`];
    expected.set(block, [typeOf(block, family), ...listed].join(' '));
  }
  return expected;
}

/** The DNAT rules of a virtual IP; none if it has no backends. */
function renderRules(virtual: VirtualAddress, asker: string, { name }: AddressFamily): string[] {
  const { address, backends, balancing } = virtual;
  if (backends.length === 0) return [];
  const listed = backends.map((to, index) => ({ key: to, weight: weightAt(balancing, index), to }));
  // The backends are hashed too, so that a table that changes often does not always restart at the same one.
  const first = firstTurn(`${asker}#${address}#${backends.join()}`, listed.length);
  const targets = [...listed.slice(first), ...listed.slice(0, first)];
  const staysWithClient = balancing?.sessionAffinity === 'client-address';
  const spread = renderSpread(targets, { order: 'inc', staysWithClient, clientAddress: `${name} saddr` });
  return [`dnat to ${spread}`, `dnat to ${fallbackOf(targets).to}`];
}

function membersOf(virtualAddresses: readonly VirtualAddress[]): Members {
  const dead = virtualAddresses.filter((virtual) => virtual.backends.length === 0);
  return {
    'set every': virtualAddresses.map(({ address }) => address),
    'set dead': dead.map(({ address }) => address),
    // Includes services without backends. The guard rejects those first, and the map need not change when they recover.
    'map live': virtualAddresses.map(({ address }) => `${address} : goto ${serviceChain(address)}`),
  };
}

function typeOf(block: string, { addressType }: AddressFamily): string {
  return block.startsWith('map') ? `type ${addressType} : verdict` : `type ${addressType}`;
}

function serviceChain(address: string): string {
  return `service_${address.replaceAll(/[.:]/g, '_')}`;
}
