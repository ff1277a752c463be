import { HostNetworkError, type IprouteHost } from '@skep/adapter-iproute';
import type { Logger, PacketFilter } from '@skep/ports';
import { describe, expect, it, vi } from 'vitest';
import { FirewallRules } from './firewall-rules.ts';
import type { HostPlan } from './host-plan.ts';

const { signal } = new AbortController();
const plan = { gateways: [], links: { bridges: [], tunnels: [{ port: 7789 }] }, hasMesh: true } as unknown as HostPlan;

function aFirewall(listing: string, refusesInsertions: boolean) {
  const done: string[] = [];
  const host = {
    hasIpv6: false,
    filterRules: async () => listing,
    changeFilterRules: async (_program: string, commands: readonly string[][]) => {
      if (refusesInsertions && commands.some(([verb]) => verb === '-I')) throw new HostNetworkError('refused', 'no');
      done.push(...commands.map((words) => words.join(' ')));
    },
  } as unknown as IprouteHost;
  const filter = { hostRules: async () => '\tchain INPUT {\n\tchain FORWARD {' } as unknown as PacketFilter;
  const warn = vi.fn();
  const logger = { info: () => {}, warn } as unknown as Logger;
  return { rules: new FirewallRules({ host, filter, logger }, '/nowhere'), done, warn };
}

describe('when iptables refuses our rules', () => {
  it('a node whose filter table drops nothing continues without them, and warns once', async () => {
    const { rules, warn } = aFirewall('-P INPUT ACCEPT\n-P FORWARD ACCEPT\n', true);
    expect([await rules.reconcile(plan, signal), await rules.reconcile(plan, signal)]).toEqual([false, false]);
    expect(warn).toHaveBeenCalledTimes(1);
  });

  it.each(['-P FORWARD DROP\n', '-P INPUT ACCEPT\n-A INPUT -j REJECT\n'])('a node with %j fails', async (listing) => {
    await expect(aFirewall(listing, true).rules.reconcile(plan, signal)).rejects.toThrow('no');
  });
});

it('removes the rules of a diagnosis that a crash interrupted, but not those of later ones', async () => {
  const rule = 'INPUT -m comment --comment skep-probe-udp -j ACCEPT';
  const { rules, done } = aFirewall(`-A ${rule}\n`, false);
  await rules.reconcile(plan, signal);
  await rules.reconcile(plan, signal);
  expect(done.filter((command) => command.includes('probe'))).toEqual([`-D ${rule}`]);
});
