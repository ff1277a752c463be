import type { Network, Node, NodeRoute } from '@skep/contracts';
import {
  formatIpv6Range,
  hostnameOf,
  type Ipv6Range,
  parseIpv6Range,
  parseSubnet,
  type ReservedRanges,
  type Subnet,
  toReservedRanges,
} from '@skep/objects';
import type { StoreView } from '@skep/store';

/** Addresses that no network may have, and whose they are, for people. */
export interface Obstacle extends Subnet {
  /** As in "overlaps …": `network "front" (10.64.0.0/20)`. */
  readonly owner: string;
  /** It is a route of a node. */
  readonly isRoute?: boolean;
}

/** The same by IPv6. */
export interface Ipv6Obstacle extends Ipv6Range {
  readonly owner: string;
}

/** What every node's data plane has for itself. */
function reservedObstacles({ tunnels, mesh, gateway, dualGateway }: ReservedRanges): Obstacle[] {
  return [
    ...toObstacle(tunnels, `the tunnels of encrypted networks (${tunnels})`),
    ...toObstacle(mesh, `the mesh between nodes (${mesh})`),
    ...toObstacle(gateway, `every node's gateway network (${gateway})`),
    ...toObstacle(dualGateway, `every node's gateway network with IPv6 (${dualGateway})`),
  ];
}

const RESERVED_IPV6: readonly { readonly subnet: string; readonly owner: string }[] = [
  { subnet: 'fd7c:51a4:c09e::/48', owner: "every node's data plane (fd7c:51a4:c09e::/48)" },
];

/**
 * Addresses that are somebody else's: nodes' own routes, and what the data plane keeps. A network with such a subnet
 * would cut nodes off from machines they could reach before.
 */
export function foreignObstacles(view: StoreView): Obstacle[] {
  const reserved = reservedObstacles(toReservedRanges(view.cluster()?.reservedRange));
  const routes = routeOwners(view).flatMap(([destination, owner]) => toObstacle(destination, owner));
  return [...reserved, ...routes.map((route) => ({ ...route, isRoute: true }))];
}

/** As `foreignObstacles`, by IPv6. */
export function foreignIpv6Obstacles(view: StoreView): Ipv6Obstacle[] {
  const reserved = RESERVED_IPV6.flatMap(({ subnet, owner }) => toIpv6Obstacle(subnet, owner));
  const routes = routeOwners(view).flatMap(([destination, owner]) => toIpv6Obstacle(destination, owner));
  return [...reserved, ...routes];
}

/** Each route once, with the first of the nodes that have it: most nodes have the same. */
function routeOwners(view: StoreView): (readonly [destination: string, owner: string])[] {
  const owners = new Map<string, string>();
  for (const node of view.list('node')) {
    for (const route of routesOf(node)) {
      if (!owners.has(route.destination)) owners.set(route.destination, routeName(node, route));
    }
  }
  return [...owners];
}

export function routesOf({ description }: Node): readonly NodeRoute[] {
  return description?.routes ?? [];
}

/** A node's route for people: "the route 10.0.0.0/16 of node web-1 (eth1)". */
export function routeName(node: Node, { destination, device }: NodeRoute): string {
  const through = device === '' ? '' : ` (${device})`;
  return `the route ${destination} of node ${hostnameOf(node)}${through}`;
}

export function toObstacle(text: string, owner: string): Obstacle[] {
  const subnet = parseSubnet(text);
  return subnet === undefined ? [] : [{ ...subnet, owner }];
}

function toIpv6Obstacle(text: string, owner: string): Ipv6Obstacle[] {
  const range = parseIpv6Range(text);
  return range === undefined ? [] : [{ ...range, owner }];
}

/** The IPv6 subnet that a network has or asks for, as others meet it. */
export function ipv6ObstacleOf(network: Network, text: string | undefined): Ipv6Obstacle[] {
  const range = parseIpv6Range(text ?? '');
  if (range === undefined) return [];
  return [{ ...range, owner: `network "${network.spec.annotations.name}" (${formatIpv6Range(range)})` }];
}
