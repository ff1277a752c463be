import {
  computeNetworkFills,
  computeRouteConflicts,
  describeConflict,
  ipv6SubnetProblem,
  subnetProblem,
} from '@skep/allocation';
import { atOnce, nameSome } from '@skep/base';
import type {
  ControlMethods,
  Network,
  NetworkSpec,
  NetworkUse,
  RemoveNetworkRequest,
  UpdateNetworkRequest,
} from '@skep/contracts';
import { deepEqual, EMPTY_META, hostnameIn, isTerminal, validateNetworkSpec } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { removalOf, type StoreView, updateOf } from '@skep/store';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { refuseProblems, versionMismatch } from '../base/errors.ts';
import { heldSpecsOf } from '../base/held-specs.ts';
import { resolveNetwork } from '../../../state/references.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';

/** The most users that an error names. */
const USERS_NAMED_MAX = 5;
/** The most conflicts with nodes' routes that are reported as warnings of one network. */
const CONFLICTS_NAMED_MAX = 20;

type NetworkMethod = 'createNetwork' | 'getNetwork' | 'listNetworks' | 'updateNetwork' | 'removeNetwork';

/** Networks that services may join. */
export function networkHandlers(
  access: StoreAccess,
  { random }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, NetworkMethod>> {
  return {
    createNetwork: ({ spec, privateEngineName }, context) => {
      const id = random.objectId();
      return access.write(context, (view) => planCreate(view, spec, id, privateEngineName));
    },

    getNetwork: async (request, context) => {
      const view = await access.read(context, request);
      const network = resolveNetwork(view, request.reference);
      return { network, use: useOf(view, network), ...access.mark(request) };
    },

    listNetworks: async (request, context) => {
      const page = await access.readPage(context, request);
      const { items, nextPageToken } = page.cut(page.view.list('network'));
      return { networks: items, nextPageToken, ...access.mark(request) };
    },

    updateNetwork: (request, context) => access.write(context, (view) => planUpdate(view, request)),

    removeNetwork: (request, context) => access.write(context, (view) => planRemoval(view, request)),
  };
}

export function planCreate(
  view: StoreView,
  spec: NetworkSpec,
  id: string,
  privateEngineName = false,
): WritePlan<{ network: Network }> {
  refuseProblems(validateNetworkSpec(spec));
  const { name } = spec.annotations;
  const holder = view.byName('network', name);
  if (holder !== undefined) {
    throw new RpcError(
      'already-exists',
      `The name "${name}" is already used by network ${holder.id}. Choose another name.`,
    );
  }
  refuseTaken('subnet', spec.subnet, (subnet) => subnetProblem(view, subnet));
  refuseTaken('ipv6.subnet', spec.ipv6?.subnet, (subnet) => ipv6SubnetProblem(view, subnet));
  const network: Network = {
    id,
    meta: EMPTY_META,
    spec,
    ...(privateEngineName && { privateEngineName }),
    // The allocator fills in these fields.
    vni: 0,
    subnet: '',
    gateway: '',
    addressBlocks: [],
    allocationError: '',
  };
  return {
    kind: 'change',
    change: { preconditions: [], actions: [{ action: 'create', kind: 'network', object: network }] },
    result: (commit) => ({ network: objectIn(commit, 'network', id) }),
  };
}

/** Refuses a subnet that is taken now, so that the caller gets the error before the allocator would find it. */
function refuseTaken(
  path: string,
  subnet: string | undefined,
  problemOf: (subnet: string) => string | undefined,
): void {
  const problem = subnet === undefined ? undefined : problemOf(subnet);
  if (problem === undefined) return;
  throw new RpcError('invalid-argument', `${path}: "${subnet}" is not available: ${problem}. Choose another subnet.`);
}

export function planUpdate(view: StoreView, request: UpdateNetworkRequest): WritePlan<{ network: Network }> {
  const { networkId: id, versionIndex, spec } = request;
  const before = view.get('network', id);
  if (before === undefined) throw new RpcError('not-found', `There is no network with the ID "${id}".`);
  const found = before.meta.versionIndex;
  if (found !== versionIndex) throw versionMismatch({ objectKind: 'network', id, wanted: versionIndex, found });
  refuseProblems(validateNetworkSpec(spec));
  const labelled = { ...before.spec, annotations: { ...before.spec.annotations, labels: spec.annotations.labels } };
  if (!deepEqual(labelled, spec)) {
    const fields = (Object.keys({ ...spec, ...before.spec }) as (keyof NetworkSpec)[]).filter(
      (field) => !deepEqual(labelled[field], spec[field]),
    );
    throw new RpcError(
      'failed-precondition',
      `These fields of network "${before.spec.annotations.name}" cannot be changed: ${fields.join(', ')}. ` +
        'Only labels can. Create a new network and move the services to it.',
    );
  }
  if (deepEqual(spec, before.spec)) return { kind: 'unchanged', result: { network: before } };
  return {
    kind: 'change',
    change: updateOf('network', { ...before, spec }),
    result: (commit) => ({ network: objectIn(commit, 'network', id) }),
  };
}

function planRemoval(view: StoreView, request: RemoveNetworkRequest): WritePlan<{ networkId: string }> {
  const network = resolveNetwork(view, request.reference);
  const { id } = network;
  const name = `Network "${network.spec.annotations.name}"`;
  if (view.cluster()?.defaultNetworkId === id) {
    throw new RpcError('failed-precondition', `${name} is the default network and cannot be removed.`);
  }
  const users = usersOf(view, network, request.ignoreLostTasks === true);
  if (users.length > 0) {
    throw new RpcError(
      'failed-precondition',
      `${name} is in use by ${nameSome(users, USERS_NAMED_MAX)}. Disconnect or remove them first.`,
    );
  }
  return {
    kind: 'change',
    // A task that has got an address meanwhile had this version of the network as its precondition.
    change: removalOf('network', network),
    result: () => ({ networkId: id }),
  };
}

/** Names the network's users, for an error. Tasks of a service that has left it count until they have ended. */
function usersOf(view: StoreView, network: Network, ignoresLost: boolean): string[] {
  const services = servicesIn(view, network.id).map((service) => `service ${service.spec.annotations.name}`);
  const named = new Set(servicesIn(view, network.id).map(({ id }) => id));
  const tasks = tasksIn(view, network.id)
    .filter((task) => !named.has(task.serviceId))
    .filter(
      (task) =>
        !(ignoresLost && isTerminal(task.desiredState) && view.get('node', task.nodeId)?.status.state === 'down'),
    )
    .map((task) => `task ${task.id} of service ${task.serviceName}`);
  const containers = containersIn(view, network.id).map(
    ({ nodeId, attachment }) => `container ${attachment.name} on node ${hostnameIn(view, nodeId)}`,
  );
  const held = view
    .list('service')
    .filter((service) => !named.has(service.id))
    .filter((service) =>
      heldSpecsOf(view, service).some(({ networks }) => networks.some(({ target }) => target === network.id)),
    )
    .map(({ spec }) => `the previous version of service ${spec.annotations.name}`);
  return [...services, ...held, ...tasks, ...containers];
}

function useOf(view: StoreView, network: Network): NetworkUse {
  const fill = atOnce(computeNetworkFills(view)).get(network.id);
  const conflicts = computeRouteConflicts(view).filter((conflict) => conflict.network.id === network.id);
  return {
    services: servicesIn(view, network.id).map((service) => service.spec.annotations.name),
    tasks: tasksIn(view, network.id).length,
    containers: containersIn(view, network.id),
    addresses: fill?.total ?? 0,
    addressesUsed: fill?.used ?? 0,
    warnings: [...(fill?.warnings ?? []), ...conflicts.slice(0, CONFLICTS_NAMED_MAX).map(describeConflict)],
  };
}

function servicesIn(view: StoreView, networkId: string) {
  return view.list('service').filter(({ spec }) => spec.task.networks.some(({ target }) => target === networkId));
}

function tasksIn(view: StoreView, networkId: string) {
  return view
    .list('task')
    .filter((task) => !isTerminal(task.status.state) && task.networks.some((one) => one.networkId === networkId));
}

function containersIn(view: StoreView, networkId: string) {
  return view
    .list('node')
    .flatMap(({ id: nodeId, containerAttachments }) =>
      containerAttachments
        .filter((attachment) => attachment.networkId === networkId)
        .map((attachment) => ({ nodeId, attachment })),
    );
}
