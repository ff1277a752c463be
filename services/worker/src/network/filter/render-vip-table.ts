import { compareText } from '@skep/base';
import type { Balancing } from '@skep/contracts';
import { type AddressFamily, IPV4 } from '../model/address-family.ts';
import { VIRTUAL_ADDRESS_TABLE } from '../model/data-plane-names.ts';
import { elements } from '../model/nft-elements.ts';
import { firstTurn, renderSpread, weightAt } from '../model/spread.ts';

/** A virtual address and where it may lead. No backends: connections are refused at once. */
export interface VirtualAddress {
  readonly address: string;
  readonly backends: readonly string[];
  /** Absent: evenly. */
  readonly balancing?: Balancing;
}

/** Sets and maps of addresses by name, as elements of nft: what they have in common over all services. */
type Members = Readonly<Record<'set every' | 'set dead' | 'map live', readonly string[]>>;

/**
 * The table in a container's own network namespace that spreads its connections to virtual addresses, as what stands
 * between its braces. It rewrites the destination of what the container sends, so the replica sees the container's real
 * address, and a replica may reach itself by its own service's address.
 *
 * The guard keeps a connection from changing backends midway: when the tracked entry is gone (its replica died without
 * a farewell and was forgotten), a segment in the middle is answered with a reset rather than sent to another replica.
 *
 * Replicas are met in turn. Each container counts from zero, so each begins with another replica, by what it is called
 * (`asker`): else every first connection would meet the same one.
 */
export function renderVipTable(
  virtualAddresses: readonly VirtualAddress[],
  asker: string,
  family: AddressFamily = IPV4,
): string {
  const { name } = family;
  const lines = [
    ...virtualAddresses.flatMap((virtual) => {
      const rule = renderRule(virtual, asker, family);
      return [`  chain ${serviceChain(virtual.address)} {`, ...(rule === undefined ? [] : [`    ${rule}`]), '  }'];
    }),
    ...Object.entries(membersOf(virtualAddresses)).flatMap(([block, members]) => [
      `  ${block} {`,
      `    ${typeOf(block, family)}`,
      ...elements(members),
      '  }',
    ]),
    '  chain guard {',
    '    type filter hook output priority -150; policy accept;',
    // What has begun goes on, past all that follows: also with the last replica that is to stop.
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
 * The nft commands that make of one such table the other: what it costs depends on what differs, but for services that
 * come, go, get their first replica or lose their last. The sets of addresses are then refilled, so that whatever a
 * change touches is whole after it. In order for one transaction: a chain is there before it is led to, and no longer
 * led to when it goes.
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
    const rule = renderRule(virtual, asker, family);
    const emptied = `${before.has(virtual.address) ? 'flush' : 'add'} chain ${chain}`;
    return [emptied, ...(rule === undefined ? [] : [`add rule ${chain} ${rule}`])];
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
    expected.set(`chain ${serviceChain(virtual.address)}`, renderRule(virtual, asker, family) ?? '');
  }
  for (const [block, members] of Object.entries(membersOf(virtualAddresses))) {
    const listed = members.length === 0 ? [] : [`elements = { ${members.toSorted(compareText).join(', ')} }`];
    expected.set(block, [typeOf(block, family), ...listed].join(' '));
  }
  return expected;
}

/** Where a virtual address leads; undefined when it leads nowhere. */
function renderRule(virtual: VirtualAddress, asker: string, { name }: AddressFamily): string | undefined {
  const { address, backends, balancing } = virtual;
  if (backends.length === 0) return undefined;
  const listed = backends.map((to, index) => ({ key: to, weight: weightAt(balancing, index), to }));
  // The set of backends counts too, so that tables that are changed often do not begin with the same one each time.
  const first = firstTurn(`${asker}#${address}#${backends.join()}`, listed.length);
  const targets = [...listed.slice(first), ...listed.slice(0, first)];
  const staysWithClient = balancing?.sessionAffinity === 'client-address';
  return `dnat to ${renderSpread(targets, { order: 'inc', staysWithClient, clientAddress: `${name} saddr` })}`;
}

function membersOf(virtualAddresses: readonly VirtualAddress[]): Members {
  const dead = virtualAddresses.filter((virtual) => virtual.backends.length === 0);
  return {
    'set every': virtualAddresses.map(({ address }) => address),
    'set dead': dead.map(({ address }) => address),
    // Those that lead nowhere too: nothing gets there past the guard, and they need no change when they come alive.
    'map live': virtualAddresses.map(({ address }) => `${address} : goto ${serviceChain(address)}`),
  };
}

function typeOf(block: string, { addressType }: AddressFamily): string {
  return block.startsWith('map') ? `type ${addressType} : verdict` : `type ${addressType}`;
}

function serviceChain(address: string): string {
  return `service_${address.replaceAll(/[.:]/g, '_')}`;
}
