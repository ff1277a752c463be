import { containerPortConflict, nodeOfAddress, resolveContainerPorts, routeFixedAddress } from '@skep/allocation';
import type {
  FixedAddress,
  LeaseContainerRequest,
  NodeRequirement,
  PlaceContainerRequest,
  PlaceContainerResponse,
  StandaloneContainer,
} from '@skep/contracts';
import { EMPTY_META, hostnameIn } from '@skep/objects';
import { holderOfName } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import { placeContainer, type PlacementIndex } from '@skep/scheduling';
import { type Change, type StoreView, updateOf } from '@skep/store';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { resolveNetwork } from '../../../state/references.ts';
import { objectIn, type WritePlan } from '../base/store-access.ts';
import { preferredNodes, replacedBy } from './compose-projects.ts';
import { pinForContainer, planVolumeUse, volumeRequirement } from './container-volumes.ts';
import { clashesWithProxy } from '../routes/proxy-settings-plan.ts';

/** Callers renew a lease well within this time. After a manager's crash, a name stays taken for at most this long. */
const LEASE_MS = 30_000;

/** A name or port belongs to another container's record, which may be out of date. */
export class HeldByContainer extends RpcError {
  readonly holder: StandaloneContainer;

  constructor(holder: StandaloneContainer, message: string) {
    super('already-exists', message);
    this.holder = holder;
  }
}

/** The record of a new container, with the pins of its volumes. `offset` varies the choice of dynamic ports. */
export function planPlacement(
  view: StoreView,
  request: PlaceContainerRequest,
  { id, nowMs, offset, index }: Readonly<{ id: string; nowMs: number; offset: number; index: PlacementIndex }>,
): WritePlan<PlaceContainerResponse> {
  const { name, spec, networkIds, addresses } = request;
  refuseTakenName(view, name, id);
  const ports = resolveContainerPorts(view, spec.ports, offset);
  if (ports.kind !== 'ports') throw refusal(ports.kind === 'invalid', ports.problem);
  const requirements = [
    ...request.requirements,
    ...spec.volumes.flatMap(
      (volume) =>
        volumeRequirement(
          view,
          volume,
          request.foundVolumes.find((found) => found.name === volume),
        ) ?? [],
    ),
    ...networkIds.map((networkId) => networkRequirement(view, networkId)),
    ...addresses.flatMap((address) => addressRequirement(view, address) ?? []),
  ];
  const preferredNodeIds = preferredNodes(view, request);
  const demands = { ...request, ...spec, ...replacedBy(view, spec), requirements, preferredNodeIds };
  const placement = placeContainer(view, demands, index);
  if (placement.kind !== 'placed') throw refusal(placement.kind === 'invalid', placement.problem);
  const { nodeId } = placement;
  const object: StandaloneContainer = {
    id,
    meta: EMPTY_META,
    nodeId,
    containerId: '',
    name,
    state: 'created',
    spec: { ...spec, ports: ports.ports },
    createdAtMs: 0,
    leasedUntilMs: nowMs + LEASE_MS,
    formerName: '',
  };
  const volumes = [...new Set(spec.volumes)];
  const movedVolumes = volumes
    .flatMap((volume) => view.get('pin', volume) ?? [])
    .filter((pin) => pin.nodeId !== nodeId && request.foundVolumes.some(({ name, empty }) => name === pin.id && empty));
  const change = joinChanges([
    { preconditions: [], actions: [{ action: 'create', kind: 'container', object }] },
    ...volumes.map((volume) => pinForContainer(view, volume, object)),
    ...addresses.flatMap((address) => addressChange(view, address, nodeId) ?? []),
  ]);
  return {
    kind: 'change',
    change,
    result: (commit) => ({ container: objectIn(commit, 'container', id), movedVolumes }),
  };
}

/** The leased record, with the ports, name and addresses that the request reserves. */
export function planLease(view: StoreView, request: LeaseContainerRequest, nowMs: number): Change {
  const record = recordOf(view, request.id);
  const { name = record.name, start, addresses } = request;
  if (name !== record.name) refuseTakenName(view, name, record.id);
  if (start) refuseTakenPorts(view, record);
  const leased: StandaloneContainer = {
    ...record,
    name,
    formerName: name === record.name ? record.formerName : record.name,
    state: start ? 'running' : record.state,
    leasedUntilMs: nowMs + LEASE_MS,
  };
  const routes = addresses.flatMap((address) => addressChange(view, address, record.nodeId) ?? []);
  return joinChanges([updateOf('container', leased), ...routes, ...(start ? [planVolumeUse(view, record)] : [])]);
}

/** Throws RpcError when there is none, or its container counts as removed. */
export function recordOf(view: StoreView, id: string): StandaloneContainer {
  const record = view.get('container', id);
  if (record === undefined || record.state === 'abandoned') {
    throw new RpcError('not-found', `No such container: ${record?.containerId ?? id}`);
  }
  return record;
}

/** Throws if another container has the name. Clients match the engine's wording of this error. */
function refuseTakenName(view: StoreView, name: string, id: string): void {
  const holder = holderOfName(view, name);
  if (holder === undefined || holder.id === id) return;
  throw new HeldByContainer(
    holder,
    `Conflict. The container name "/${name}" is already in use by container "${holder.containerId || holder.id}". ` +
      'You have to remove (or rename) that container to be able to reuse that name.',
  );
}

/** Throws if one of the container's ports is taken. Clients match "port is already allocated". */
function refuseTakenPorts(view: StoreView, record: StandaloneContainer): void {
  const conflict = containerPortConflict(view, record);
  const port = conflict?.port ?? record.spec.ports.find((one) => clashesWithProxy(view.cluster()?.proxy, one));
  if (port === undefined) return;
  const failure = `Bind for ${port.hostAddress || '0.0.0.0'}:${port.publishedPort} failed: port is already allocated`;
  if (conflict === undefined) throw new RpcError('already-exists', `${failure} by the cluster's proxy`);
  if (conflict.kind === 'service') {
    throw new RpcError('already-exists', `${failure} by service "${conflict.holder.spec.annotations.name}"`);
  }
  const { name, nodeId } = conflict.holder;
  throw new HeldByContainer(conflict.holder, `${failure} by container "${name}" on node ${hostnameIn(view, nodeId)}`);
}

function networkRequirement(view: StoreView, networkId: string): NodeRequirement {
  const { addressBlocks, spec } = resolveNetwork(view, networkId);
  const nodeIds = addressBlocks.map(({ nodeId }) => nodeId);
  return { nodeIds, reason: `have an address block in network "${spec.annotations.name}"` };
}

function addressRequirement(view: StoreView, { networkId, address }: FixedAddress): NodeRequirement | undefined {
  const nodeId = nodeOfAddress(resolveNetwork(view, networkId), address);
  if (nodeId === undefined) return undefined;
  return { nodeIds: [nodeId], reason: `have address ${address}, which is on ${hostnameIn(view, nodeId)}` };
}

function addressChange(view: StoreView, { networkId, address }: FixedAddress, nodeId: string): Change | undefined {
  const network = resolveNetwork(view, networkId);
  const route = routeFixedAddress(view, network, address, nodeId);
  if (route.kind === 'problem') throw new RpcError('failed-precondition', route.problem);
  if (route.network === network) return undefined;
  return updateOf('network', route.network);
}

function refusal(isInvalid: boolean, problem: string): RpcError {
  return new RpcError(isInvalid ? 'invalid-argument' : 'failed-precondition', problem);
}
