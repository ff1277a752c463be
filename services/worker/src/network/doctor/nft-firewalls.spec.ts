import { describe, expect, it } from 'vitest';
import { findClosedChains } from './nft-firewalls.ts';

function table(name: string, ...chains: string[]): string {
  return `table ${name} {\n${chains.join('\n')}\n}\n`;
}
function chain(name: string, ...rules: string[]): string {
  return `\tchain ${name} {\n${rules.map((rule) => `\t\t${rule}\n`).join('')}\t}`;
}
const INPUT = 'type filter hook input priority filter; policy';

describe('findClosedChains', () => {
  it.each([
    { name: 'nothing', ruleset: '', want: [] },
    {
      name: 'a policy that drops',
      ruleset: table('inet filter', chain('input', `${INPUT} drop;`, 'tcp dport 22 accept')),
      want: [{ family: 'inet', table: 'filter', chain: 'input' }],
    },
    {
      name: 'a last rule that rejects, as of firewalld',
      ruleset: table(
        'inet firewalld',
        chain('filter_INPUT', `${INPUT} accept;`, 'jump filter_INPUT_ZONES', 'reject with icmpx admin-prohibited'),
        chain('filter_IN_public_allow', 'tcp dport 22 accept'),
      ),
      want: [{ family: 'inet', table: 'firewalld', chain: 'filter_INPUT' }],
    },
    {
      name: 'a firewall that lets the port in by another chain',
      ruleset: table(
        'inet firewalld',
        chain('filter_INPUT', `${INPUT} accept;`, 'reject with icmpx admin-prohibited'),
        chain('filter_IN_public_allow', 'udp dport 7789 ct state { new, untracked } accept'),
      ),
      want: [],
    },
    {
      name: 'a port among others',
      ruleset: table('inet filter', chain('input', `${INPUT} drop;`, 'udp dport { 53, 7789 } counter accept')),
      want: [],
    },
    ...['7789-7791', '{ 53, 7000-7789 }'].map((ports) => ({
      name: `the ports ${ports}`,
      ruleset: table('inet filter', chain('input', `${INPUT} drop;`, `udp dport ${ports} accept`)),
      want: [],
    })),
    {
      name: 'a range beside the port',
      ruleset: table('inet filter', chain('input', `${INPUT} drop;`, 'udp dport 7790-7791 accept')),
      want: [{ family: 'inet', table: 'filter', chain: 'input' }],
    },
    {
      name: 'a port that is open for tracked connections alone',
      ruleset: table('inet filter', chain('input', `${INPUT} drop;`, 'ct state new udp dport 7789 accept')),
      want: [{ family: 'inet', table: 'filter', chain: 'input' }],
    },
    {
      name: 'a table that drops something in particular',
      ruleset: table('inet filter', chain('input', `${INPUT} accept;`, 'ip saddr 192.0.2.1 drop')),
      want: [],
    },
    { name: "iptables' own", ruleset: table('ip filter', chain('INPUT', `${INPUT} drop;`)), want: [] },
    { name: 'ours', ruleset: table('ip skep_guard', chain('input', `${INPUT} drop;`)), want: [] },
  ])('reads $name', ({ ruleset, want }) => {
    expect(findClosedChains(ruleset, 7789)).toEqual(want);
  });
});
