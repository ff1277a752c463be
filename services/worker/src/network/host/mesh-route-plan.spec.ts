import type { PolicyRule } from '@skep/adapter-iproute';
import { describe, expect, it } from 'vitest';
import { IPV6 } from '../model/address-family.ts';
import { peerRouteTable } from '../model/data-plane-names.ts';
import { planMeshRemoval, planMeshRoutes } from './mesh-route-plan.ts';

const t2 = peerRouteTable(2);
const t3 = peerRouteTable(3);
const system: PolicyRule[] = [
  { preference: 0, selector: 'lookup local' },
  { preference: 97, selector: 'fwmark 0x40/0x40 lookup 52' },
  { preference: 32_766, selector: 'lookup main' },
];
const ours: PolicyRule[] = [
  { preference: 96, selector: 'not fwmark 0xd000000/0xff000000 goto 98 protocol kernel' },
  { preference: 97, selector: `fwmark 0xd000002/0xff00ffff lookup ${t2} protocol kernel` },
  { preference: 98, selector: 'nop protocol kernel' },
];
const route2 = { destination: 'default', gateway: '10.198.0.2', device: 'skep-ing0', table: String(t2) };

describe('planMeshRoutes', () => {
  it('adds a table and a rule per peer, and the jump target before the jump', () => {
    expect(planMeshRoutes([2], { routes: [], rules: system })).toEqual([
      `route replace default via 10.198.0.2 dev skep-ing0 table ${t2}`,
      'rule add pref 98 nop protocol kernel',
      'rule add pref 96 not fwmark 0xd000000/0xff000000 goto 98 protocol kernel',
      `rule add pref 97 fwmark 0xd000002/0xff00ffff lookup ${t2} protocol kernel`,
    ]);
  });

  it("routes via the peers' IPv6 mesh addresses for IPv6", () => {
    expect(planMeshRoutes([2], { routes: [], rules: ours }, IPV6)).toEqual([
      `route replace default via fd7c:51a4:c09e:c6::2 dev skep-ing0 table ${t2}`,
    ]);
  });

  it('plans nothing when routes and rules are correct', () => {
    expect(planMeshRoutes([2], { routes: [route2], rules: [...system, ...ours] })).toEqual([]);
  });

  it('replaces rules that systemd-networkd would delete, each new one before the old one goes', () => {
    const unprotected = ours.map((rule) => ({ ...rule, selector: rule.selector.replace(' protocol kernel', '') }));
    expect(planMeshRoutes([2], { routes: [route2], rules: unprotected })).toEqual([
      ...planMeshRoutes([2], { routes: [route2], rules: [] }),
      'rule del pref 96 not fwmark 0xd000000/0xff000000 goto 98',
      `rule del pref 97 fwmark 0xd000002/0xff00ffff lookup ${t2}`,
      'rule del pref 98 nop',
    ]);
  });

  it('replaces the route and rule of a removed peer with those of a new one', () => {
    expect(planMeshRoutes([3], { routes: [route2], rules: [...system, ...ours] })).toEqual([
      `route del default dev skep-ing0 table ${t2}`,
      `route replace default via 10.198.0.3 dev skep-ing0 table ${t3}`,
      `rule add pref 97 fwmark 0xd000003/0xff00ffff lookup ${t3} protocol kernel`,
      `rule del pref 97 fwmark 0xd000002/0xff00ffff lookup ${t2} protocol kernel`,
    ]);
  });
});

describe('planMeshRemoval', () => {
  it('removes our rules, the jump first, and no others', () => {
    expect(planMeshRemoval([...system, ...ours])).toEqual([
      'rule del pref 96 not fwmark 0xd000000/0xff000000 goto 98 protocol kernel',
      `rule del pref 97 fwmark 0xd000002/0xff00ffff lookup ${t2} protocol kernel`,
      'rule del pref 98 nop protocol kernel',
    ]);
  });
});
