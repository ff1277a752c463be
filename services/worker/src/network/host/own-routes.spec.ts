import type { ObservedRoute } from '@skep/adapter-iproute';
import { expect, it } from 'vitest';
import { ownRoutes } from './own-routes.ts';

const route = (destination: string, device: string): ObservedRoute => ({
  destination,
  device,
  gateway: '',
  table: 'main',
});

const ipv4 = [route('10.1.0.7', 'eth1'), route('10.0.0.0/16', 'eth0'), route('10.64.0.0/20', 'skb-abc')];
const ipv6 = [
  route('fd00:1::/64', 'eth0'),
  route('fd00:1::7', 'eth1'),
  route('fe80::/64', 'eth0'),
  route('::1', 'lo'),
  route('2000::/3', 'wg0'),
  route('fd7c:51a4:c09e:c7::/64', 'skep-gw6'),
  route('fd7c:51a4:c09e:c8::1', 'skep-lo1'),
];

it("reports the node's IPv4 and IPv6 routes, except default routes and Skep's own", async () => {
  const mainRoutes = async (_signal: AbortSignal, family = 4): Promise<ObservedRoute[]> => (family === 6 ? ipv6 : ipv4);
  const signal = new AbortController().signal;
  const found = await ownRoutes({ mainRoutes, hasIpv6: true }, signal);
  expect(found.map(({ destination }) => destination)).toEqual([
    '10.0.0.0/16',
    '10.1.0.7/32',
    'fd00:1::/64',
    'fd00:1::7/128',
  ]);
  expect(await ownRoutes({ mainRoutes, hasIpv6: false }, signal)).toHaveLength(2);
});
