import { DEFAULT_RESERVED_RANGES } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { type FirewallNeeds, NO_NEEDS, planFirewall } from './firewall-plan.ts';
import { dualGateway, plainGateway } from '../model/gateways.ts';

const needs: FirewallNeeds = {
  gateways: [plainGateway(DEFAULT_RESERVED_RANGES)],
  overlayBridges: ['skb-a'],
  hasMesh: true,
  vxlanPort: 7789,
};
const POLICIES = ['-P INPUT ACCEPT', '-P FORWARD DROP', '-P OUTPUT ACCEPT'];
const ENGINE = ['-N DOCKER-USER', '-A FORWARD -j DOCKER-USER', '-A DOCKER-USER -j RETURN'];

/** Simulates running the commands on the output of `iptables -S`. Supports only -I and -D. */
function apply(listing: readonly string[], commands: readonly string[][]): string[] {
  const lines = [...listing];
  for (const [verb, chain, ...rule] of commands) {
    const line = `-A ${chain} ${rule.join(' ')}`;
    if (verb === '-I') {
      const first = lines.findIndex((one) => one.startsWith(`-A ${chain} `));
      lines.splice(first === -1 ? lines.length : first, 0, line);
    } else {
      const index = lines.indexOf(line);
      expect(index).toBeGreaterThanOrEqual(0);
      lines.splice(index, 1);
    }
  }
  return lines;
}

function commentsOf(listing: readonly string[], chain: string): string[] {
  return listing.flatMap((line) => {
    const comment = /--comment (\S+)/.exec(line)?.[1];
    return line.startsWith(`-A ${chain} `) && comment !== undefined ? [comment] : [];
  });
}

describe('planFirewall', () => {
  it('puts forwarding rules into DOCKER-USER, and rules for local traffic at the head of INPUT', () => {
    const ufw = ['-N ufw-user-input', '-A INPUT -j ufw-user-input'];
    const after = apply(
      [...POLICIES, ...ENGINE, ...ufw],
      planFirewall([...POLICIES, ...ENGINE, ...ufw].join('\n'), needs),
    );
    expect(commentsOf(after, 'DOCKER-USER')).toEqual([
      'skep-gateway-isolation',
      'skep-published',
      'skep-mesh-out',
      'skep-mesh-in',
    ]);
    expect(commentsOf(after, 'FORWARD')).toEqual([]);
    expect(commentsOf(after, 'INPUT')[0]).toBe('skep-node-tunnels');
    expect(after.at(-1)).toBe('-A INPUT -j ufw-user-input');
    expect(planFirewall(after.join('\n'), needs)).toEqual([]);
  });

  it('adds fallback rules while the jump to DOCKER-USER is missing, and removes them when it returns', () => {
    const flushed = [...POLICIES, '-N DOCKER-USER'];
    const after = apply(flushed, planFirewall(flushed.join('\n'), needs));
    expect(commentsOf(after, 'FORWARD')).toEqual([
      'skep-node-overlay-skb-a',
      'skep-node-overlays-i',
      'skep-node-overlays-o',
      'skep-node-gateway-isolation',
      'skep-node-published',
      'skep-node-mesh-out',
      'skep-node-mesh-in',
      'skep-node-out-skep-gw0',
      'skep-node-back-skep-gw0',
    ]);
    const back = [...after, '-A FORWARD -j DOCKER-USER'];
    const restored = apply(back, planFirewall(back.join('\n'), needs));
    expect(commentsOf(restored, 'FORWARD')).toEqual([]);
    expect(planFirewall(restored.join('\n'), needs)).toEqual([]);
  });

  it('opens the WireGuard ports only while there are encrypted networks', () => {
    const encrypting = { ...needs, wireguardPorts: [7790, 7791] };
    const allowing = apply(POLICIES, planFirewall(POLICIES.join('\n'), encrypting));
    const ports = (lines: readonly string[]): string[] =>
      commentsOf(lines, 'INPUT').filter((comment) => comment.includes('wireguard'));
    expect(ports(allowing).sort()).toEqual(['skep-node-wireguard-7790', 'skep-node-wireguard-7791']);
    expect(ports(apply(allowing, planFirewall(allowing.join('\n'), needs)))).toEqual([]);
  });

  it('reinserts all rules of a chain in order when one is missing', () => {
    const flushed = [...POLICIES, '-N DOCKER-USER'];
    const after = apply(flushed, planFirewall(flushed.join('\n'), needs));
    const torn = after.filter((line) => !line.includes('skep-node-overlay-skb-a'));
    const mended = apply(torn, planFirewall(torn.join('\n'), needs));
    expect(commentsOf(mended, 'FORWARD')).toEqual(commentsOf(after, 'FORWARD'));
  });

  it("removes only Skep's rules when the node leaves", () => {
    const others = [...POLICIES, ...ENGINE, '-A INPUT -p tcp --dport 22 -j ACCEPT'];
    const probe = '-A INPUT -m comment --comment skep-probe-udp -j ACCEPT';
    const after = apply([...others, probe], planFirewall([...others, probe].join('\n'), needs));
    expect(apply(after, planFirewall(after.join('\n'), NO_NEEDS))).toEqual([...others, probe]);
  });

  it('accepts only connections to relays in the IPv6 INPUT chain', () => {
    const ipv6Needs = { ...needs, gateways: [dualGateway(DEFAULT_RESERVED_RANGES)], isIpv6: true } as const;
    const after = apply(POLICIES, planFirewall(POLICIES.join('\n'), ipv6Needs));
    expect(commentsOf(after, 'INPUT')).toEqual(['skep-node-relays-skep-gw6']);
    expect(after.join('\n')).toContain('-d fd7c:51a4:c09e:c7::1/128 -p tcp -m conntrack --ctstate DNAT -j ACCEPT');
  });
});

describe("the proxy's ports", () => {
  it.each([{}, { isIpv6: true, gateways: [] }] as const)('are open only while the node runs a proxy (%o)', (family) => {
    const plan = (listing: readonly string[], runsProxy: boolean): string[] =>
      apply(listing, planFirewall(listing.join('\n'), { ...needs, ...family, routing: { runsProxy } }));
    const ofProxy = (listing: readonly string[]): string[] => listing.filter((line) => /--dport (80|443) /.test(line));
    const open = plan([...POLICIES, ...ENGINE], true);
    expect(ofProxy(open)).toHaveLength(2);
    expect(ofProxy(plan(open, false))).toEqual([]);
  });
});
