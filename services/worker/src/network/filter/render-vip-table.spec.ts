import { SeededRandom } from '@skep/base';
import { describe, expect, it } from 'vitest';
import { IPV6 } from '../model/address-family.ts';
import { expectContents, renderVipChange, renderVipTable, type VirtualAddress } from './render-vip-table.ts';

const guard = [
  '  chain guard {',
  '    type filter hook output priority -150; policy accept;',
  '    ct state != new accept',
  '    ip daddr @every tcp flags & (fin | syn | rst | ack) != syn reject with tcp reset',
  '    ip daddr @dead meta l4proto tcp reject with tcp reset',
  '    ip daddr @dead reject with icmp type port-unreachable',
  '  }',
  '  chain out {',
  '    type nat hook output priority -100; policy accept;',
  '    ip daddr vmap @live',
  '  }',
];

describe('renderVipTable', () => {
  it('spreads a virtual address over its backends and refuses one that has none', () => {
    const body = renderVipTable(
      [
        { address: '10.0.9.2', backends: ['10.0.9.11', '10.0.9.12'] },
        { address: '10.0.9.5', backends: [] },
      ],
      'task1',
    );
    expect(body.split('\n').slice(0, -1)).toEqual([
      '  chain service_10_0_9_2 {',
      '    dnat to numgen inc mod 2 map { 0 : 10.0.9.12, 1 : 10.0.9.11 }',
      '    dnat to 10.0.9.12',
      '  }',
      '  chain service_10_0_9_5 {',
      '  }',
      '  set every {',
      '    type ipv4_addr',
      '    elements = { 10.0.9.2, 10.0.9.5 }',
      '  }',
      '  set dead {',
      '    type ipv4_addr',
      '    elements = { 10.0.9.5 }',
      '  }',
      '  map live {',
      '    type ipv4_addr : verdict',
      '    elements = { 10.0.9.2 : goto service_10_0_9_2, 10.0.9.5 : goto service_10_0_9_5 }',
      '  }',
      ...guard,
    ]);
  });

  it('renders the same rules in IPv6 syntax', () => {
    const body = renderVipTable(
      [
        { address: 'fd00::2', backends: ['fd00::b', 'fd00::c'] },
        { address: 'fd00::5', backends: [] },
      ],
      'task1',
      IPV6,
    );
    expect(body).toContain('chain service_fd00__2 {\n    dnat to numgen inc mod 2 map { 0 : fd00::c, 1 : fd00::b }');
    expect(body).toContain('ip6 daddr @dead reject with icmpv6 type port-unreachable');
    expect(body).not.toMatch(/ipv4_addr|ip daddr/);
  });

  it('starts different containers at different replicas, deterministically', () => {
    const backends = ['10.0.9.11', '10.0.9.12', '10.0.9.13', '10.0.9.14'];
    const firstOf = (asker: string): string =>
      /map \{ 0 : ([\d.]+)/.exec(renderVipTable([{ address: '10.0.9.2', backends }], asker))?.[1] ?? '';
    const firsts = Array.from({ length: 400 }, (_, index) => firstOf(`task${index}`));
    for (const backend of backends) {
      const share = firsts.filter((first) => first === backend).length / firsts.length;
      expect(share).toBeGreaterThan(0.15);
      expect(share).toBeLessThan(0.35);
    }
    expect(firstOf('task7')).toBe(firsts[7]);
  });

  it('renders no element lists when there are no services', () => {
    const body = renderVipTable([], 'task1');
    expect(body).not.toContain('elements');
    expect(body).toContain(guard.join('\n'));
  });
});

describe('renderVipChange', () => {
  const web = { address: '10.0.9.2', backends: ['10.0.9.11', '10.0.9.12'] };
  const api = { address: '10.0.9.3', backends: ['10.0.9.13'] };

  it('rewrites only one chain when one endpoint changes', () => {
    const smaller = { ...web, backends: ['10.0.9.11'] };
    expect(renderVipChange(bookOf([web, api]), bookOf([smaller, api]), 'task1')).toEqual([
      'flush chain ip skep service_10_0_9_2',
      'add rule ip skep service_10_0_9_2 dnat to numgen inc mod 1 map { 0 : 10.0.9.11 }',
      'add rule ip skep service_10_0_9_2 dnat to 10.0.9.11',
    ]);
  });

  it('renders no commands when nothing differs', () => {
    expect(renderVipChange(bookOf([web, api]), bookOf([web, api]), 'task1')).toEqual([]);
  });

  it('produces the same table as a full render, over random changes', () => {
    const random = new SeededRandom(20_261_217);
    let before: VirtualAddress[] = [];
    for (let step = 0; step < 300; step += 1) {
      const after = changeSome(before, random);
      const table = expectContents(before, 'task1');
      for (const command of renderVipChange(bookOf(before), bookOf(after), 'task1')) apply(command, table);
      expect(table, `step ${step}`).toEqual(expectContents(after, 'task1'));
      before = after;
    }
  });
});

function bookOf(virtualAddresses: readonly VirtualAddress[]): Map<string, VirtualAddress> {
  return new Map(virtualAddresses.map((virtual) => [virtual.address, virtual]));
}

/** Randomly adds and removes services, and changes their backends. */
function changeSome(virtualAddresses: readonly VirtualAddress[], random: SeededRandom): VirtualAddress[] {
  const addresses = Array.from({ length: 8 }, (_, index) => `10.0.9.${index + 2}`);
  return addresses.flatMap((address): VirtualAddress[] => {
    const present = virtualAddresses.find((virtual) => virtual.address === address);
    if (random.nextInt(0, 3) > 0) return present === undefined ? [] : [present];
    if (random.nextInt(0, 4) === 0) return [];
    const backends = Array.from({ length: random.nextInt(0, 4) }, () => `10.0.8.${random.nextInt(1, 201)}`);
    return [{ address, backends }];
  });
}

/** Simulates one nft command. Like the kernel, it rejects missing objects and the deletion of referenced chains. */
function apply(command: string, table: Map<string, string>): void {
  const [, verb, what, name, rest = ''] = /^(\w+) (\w+) ip skep (\S+) ?(.*)$/.exec(command) ?? [];
  const block = [...table.keys()].find((key) => key.split(' ')[1] === name) ?? `chain ${name}`;
  expect(table.has(block), command).toBe(!(verb === 'add' && what === 'chain'));
  const type = table.get(block)?.replace(/ elements = .*/, '') ?? '';
  if (verb === 'delete') {
    expect(table.get('map live'), command).not.toMatch(new RegExp(`goto ${name}\\b`));
    table.delete(block);
  } else if (what === 'element') {
    const elements = rest.slice(2, -2).split(', ');
    for (const [, chain] of rest.matchAll(/goto (\w+)/g)) expect(table.has(`chain ${chain}`), command).toBe(true);
    table.set(block, `${type} elements = { ${elements.toSorted().join(', ')} }`);
  } else if (verb === 'flush') table.set(block, what === 'chain' ? '' : type);
  else table.set(block, `${table.get(block) ?? ''} ${rest}`.trim());
}
