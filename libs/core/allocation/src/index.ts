export { containerPortConflict, resolveContainerPorts } from './container-ports.ts';
export { routeFixedAddress, nodeOfAddress } from './fixed-addresses.ts';
export { computeAllocations } from './compute-allocations.ts';
export {
  computeIpv6PoolFill,
  computeNetworkFills,
  computePoolFill,
} from './fill.ts';
export { ipv6SubnetProblem } from './ipv6-subnets.ts';
export { computeRouteConflicts, describeConflict, type RouteConflict } from './route-conflicts.ts';
export { subnetProblem } from './networks.ts';
export { NetworkUsers } from './network-users.ts';
export { TASKS_PER_ALLOCATION_MAX } from './task-addresses.ts';
