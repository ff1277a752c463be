import type { Network, Node, NodeRoute } from '@skep/contracts';
import {
  type Ipv6Range,
  ipv6RangesOverlap,
  parseIpv6Range,
  parseSubnet,
  type Subnet,
  subnetsOverlap,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { routeName, routesOf } from './obstacles.ts';

/** A network whose subnet overlaps a route that a node has of its own: one of the two is not reached from there. */
export interface RouteConflict {
  readonly network: Network;
  readonly node: Node;
  readonly route: NodeRoute;
  /** That of the two subnets of the network that is meant. */
  readonly subnet: string;
}

/** Half a sentence that names network, route and node. */
export function describeConflict({ network, node, route, subnet }: RouteConflict): string {
  return `network "${network.spec.annotations.name}" (${subnet}) overlaps ${routeName(node, route)}`;
}

/**
 * What a network's subnet can't be kept off any more: nodes and routes that came after it. In the order of the nodes;
 * the allocator ensures that there are none when a network gets its subnet.
 */
export function computeRouteConflicts(view: StoreView): readonly RouteConflict[] {
  const subnets = view.list('network').flatMap(subnetsOf);
  // Most nodes have the same few routes, so each is held against the networks once.
  const meetings = new Map<string, readonly NetworkSubnet[]>();
  return view.list('node').flatMap((node) =>
    routesOf(node).flatMap((route) => {
      const met = meetings.get(route.destination) ?? subnetsAt(route.destination, subnets);
      meetings.set(route.destination, met);
      return met.map(({ network, subnet }): RouteConflict => ({ network, node, route, subnet }));
    }),
  );
}

interface NetworkSubnet {
  readonly network: Network;
  readonly subnet: string;
  /** One of the two. */
  readonly ipv4: Subnet | undefined;
  readonly ipv6: Ipv6Range | undefined;
}

function subnetsOf(network: Network): NetworkSubnet[] {
  const subnets = [network.subnet, network.ipv6?.subnet ?? ''].filter((subnet) => subnet !== '');
  return subnets.map((subnet) => ({ network, subnet, ipv4: parseSubnet(subnet), ipv6: parseIpv6Range(subnet) }));
}

function subnetsAt(destination: string, subnets: readonly NetworkSubnet[]): NetworkSubnet[] {
  const ipv4 = parseSubnet(destination);
  if (ipv4 !== undefined) return subnets.filter((one) => one.ipv4 !== undefined && subnetsOverlap(one.ipv4, ipv4));
  const ipv6 = parseIpv6Range(destination);
  if (ipv6 === undefined) return [];
  return subnets.filter((one) => one.ipv6 !== undefined && ipv6RangesOverlap(one.ipv6, ipv6));
}
