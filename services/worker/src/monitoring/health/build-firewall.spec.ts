import { VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { findBuildFirewall, watchBuildFirewall } from './build-firewall.ts';

const { signal } = new AbortController();
const DROP = '-P FORWARD DROP';
const REPLIES = '-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT';
const UFW = [
  DROP,
  '-N ufw-user-forward',
  '-A FORWARD -i skep-gw ! -o skep-gw -m comment --comment skep-node-out -j ACCEPT',
  '-A FORWARD -j ufw-before-forward',
  '-A FORWARD -m limit --limit 3/min -j LOG --log-prefix "[UFW BLOCK] "',
  `-A ufw-before-forward ${REPLIES}`,
  '-A ufw-before-forward -p icmp -m icmp --icmp-type 8 -j ACCEPT',
  '-A ufw-before-forward -j ufw-user-forward',
];

function find(answers) {
  const run = async (argv) => {
    const stdout = { ip: '3: docker0', ...answers }[argv[0]];
    return { code: stdout === undefined ? 1 : 0, stdout };
  };
  return findBuildFirewall({ run }, signal);
}

it.each([
  ['ufw', UFW, 'ufw route allow in on docker0'],
  ['a bare policy', [DROP], 'iptables -I FORWARD -i docker0'],
  ['a last rule', ['-A FORWARD -j REJECT --reject-with icmp-host-prohibited'], 'iptables -I'],
  ['dropped replies', [DROP, '-A FORWARD -i docker0 -j ACCEPT'], 'iptables -I'],
])('names %s as what cuts builds off', async (_, rules, remedy) => {
  expect((await find({ iptables: rules.join('\n') })).remedy).toContain(remedy);
});

it.each([
  ['no firewall', ['-P FORWARD ACCEPT']],
  ["the engine's rules", [DROP, `-A FORWARD -o docker0 ${REPLIES}`, '-A FORWARD -i docker0 ! -o docker0 -j ACCEPT']],
  ['the remedy', [...UFW, '-A ufw-user-forward -i docker0 -j ACCEPT']],
  ['an opening by address', [...UFW, '-A ufw-user-forward -s 172.17.0.0/16 -j ACCEPT']],
  ['a deliberate block', [...UFW, '-A ufw-user-forward -i docker0 -j DROP']],
  ['a block of some traffic', ['-A FORWARD -d 192.0.2.0/24 -j DROP']],
  ['an exception before a block', ['-A FORWARD -j own', '-A own -s 172.16.0.0/12 -j RETURN', '-A own -j DROP']],
  ['an unknown target', [DROP, '-A FORWARD -j NFQUEUE']],
])('raises no alarm for %s', async (_, rules) => {
  expect(await find({ iptables: rules.join('\n') })).toBeUndefined();
});

it('raises no alarm without the bridge', async () => {
  expect(await find({ iptables: DROP, ip: undefined })).toBeUndefined();
});

it.each([
  ['inet', 'drop', 'ct state established,related accept', true],
  ['inet', 'drop', 'iifname "docker0" drop', false],
  ['inet', 'drop', 'jump own', false],
  ['inet', 'accept', '', false],
  ['ip6', 'drop', '', false],
])('an %s chain of nftables with policy %s and "%s" cuts builds off: %s', async (family, policy, rule, isCut) => {
  const nft = `table ${family} own {\nchain on {\ntype filter hook forward priority 0; policy ${policy};\n${rule}\n}}`;
  expect((await find({ nft })) !== undefined).toBe(isCut);
});

it('is a fault from the second look until the first that finds nothing', async () => {
  const listings = [DROP, DROP, ''];
  const check = watchBuildFirewall(() => find({ iptables: listings.shift() }), new VirtualClock());
  const faults = [await check(signal), await check(signal), await check(signal)];
  expect(faults).toMatchObject([undefined, { kind: 'builds blocked', blocksTasks: false }, undefined]);
});
