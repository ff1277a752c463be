export { ADDRESS_REST_MS } from './address-book.ts';
export { containerPortConflict, resolveContainerPorts } from './container-ports.ts';
export { routeFixedAddress, nodeOfAddress } from './fixed-addresses.ts';
export { desiredAttachments } from './attachments.ts';
export { computeAllocations } from './compute-allocations.ts';
export { MESH_INDEX_MAX } from './mesh-index.ts';
export {
  computeIpv6PoolFill,
  computeNetworkFills,
  computePoolFill,
  type Fill,
  NEARLY_FULL_SHARE,
  type PoolFill,
} from './fill.ts';
export { ipv6SubnetProblem } from './ipv6-subnets.ts';
export { computeRouteConflicts, describeConflict, type RouteConflict } from './route-conflicts.ts';
export { subnetProblem, VNI_MAX, VNI_MIN } from './networks.ts';
export { DYNAMIC_PORT_MAX, DYNAMIC_PORT_MIN } from './published-ports.ts';
export { NetworkUsers } from './network-users.ts';
export { TASKS_PER_ALLOCATION_MAX } from './task-addresses.ts';
