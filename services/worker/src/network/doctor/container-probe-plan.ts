import type { NetworkFinding, NetworkState, NodeNetwork } from '@skep/contracts';
import { engineNetworkOf } from '../model/data-plane-names.ts';
import { finding } from './finding.ts';
import { gatewayAddressOf, type LocalContainer, networksOf } from '../model/local-containers.ts';

/** The most containers that a node probes from. Each costs a process. */
const SOURCES_MAX = 16;
/** The addresses tried per node, network and kind of container. One reply shows that the path works. */
const ADDRESSES_PER_PATH = 3;
/** The most paths probed from one container. Each costs sockets. */
const PATHS_MAX = 128;

/** Containers of one kind on another node, in one network. */
interface ContainerPath {
  readonly network: string;
  readonly nodeId: string;
  readonly kind: 'tasks' | 'attached containers';
  readonly addresses: readonly string[];
}

/** What is tried from inside one container's network namespace. */
export interface ContainerProbe {
  readonly source: LocalContainer;
  readonly paths: readonly ContainerPath[];
  /** Addresses of other containers on this node that must not answer. */
  readonly forbidden: readonly string[];
  /** The name of a service on one of its networks; absent when there is none. */
  readonly name?: string;
}

export interface ProbeOutcome {
  /** The addresses that accepted or refused a connection. Either shows that packets pass in both directions. */
  readonly answered: readonly string[];
  /** Why the name was not resolved; empty when it was, or when none was asked for. */
  readonly nameError: string;
}

/** Chooses a task and an attached container on each network, and what they try. `peerIds` are the nodes to reach. */
export function planContainerProbes(
  state: NetworkState,
  containers: readonly LocalContainer[],
  peerIds: ReadonlySet<string>,
): ContainerProbe[] {
  const sources = new Set<LocalContainer>();
  for (const network of state.networks) {
    const taskIds = new Set(network.endpoints.map(({ taskId }) => taskId));
    const members = containers.filter((container) => networksOf(container, [network]).length > 0);
    for (const [first] of Map.groupBy(members, ({ taskId }) => taskIds.has(taskId)).values()) {
      if (first !== undefined) sources.add(first);
    }
  }
  return [...sources].slice(0, SOURCES_MAX).map((source) => {
    const own = networksOf(source, state.networks);
    const others = containers.filter((other) => other !== source);
    const foreign = state.networks.filter((network) => !own.includes(network)).map(engineNetworkOf);
    const forbidden = [
      others.map(gatewayAddressOf).find(Boolean),
      others.flatMap(({ addresses }) => foreign.map((network) => addresses[network])).find(Boolean),
    ];
    const name = own.flatMap(({ services }) => services).find(({ virtualIp }) => virtualIp !== '')?.name;
    return {
      source,
      paths: own
        .flatMap(pathsIn)
        .filter(({ nodeId }) => peerIds.has(nodeId))
        .slice(0, PATHS_MAX),
      forbidden: forbidden.filter((address) => address !== undefined),
      ...(name === undefined ? {} : { name }),
    };
  });
}

/**
 * The paths to containers that are known to run. Endpoints alone do not show that, as they precede the task's start.
 */
function pathsIn({ name, endpoints, services, containers }: NodeNetwork): ContainerPath[] {
  const backends = new Set(services.flatMap((service) => service.backends));
  const kinds = [
    ['tasks', endpoints.filter(({ address }) => backends.has(address))],
    ['attached containers', containers],
  ] as const;
  return kinds.flatMap(([kind, members]) =>
    [...Map.groupBy<string, { nodeId: string; address: string }>(members, ({ nodeId }) => nodeId)].map(
      ([nodeId, onNode]): ContainerPath => {
        const addresses = onNode.slice(0, ADDRESSES_PER_PATH).map(({ address }) => address);
        return { network: name, nodeId, kind, addresses };
      },
    ),
  );
}

/** `state` is the one after the probe: a container that has ended meanwhile is not expected to have answered. */
export function probeFindings(probe: ContainerProbe, outcome: ProbeOutcome, state: NetworkState): NetworkFinding[] {
  const source = nameOfContainer(probe.source);
  const running = new Set(state.networks.flatMap(pathsIn).flatMap(({ addresses }) => addresses));
  const answered = (address: string): boolean => outcome.answered.includes(address);
  const findings = probe.paths
    .filter(({ addresses }) => !addresses.some(answered) && addresses.some((address) => running.has(address)))
    .map(({ network, nodeId, kind, addresses }): NetworkFinding => {
      const node = state.peers.find((peer) => peer.nodeId === nodeId)?.address ?? nodeId;
      const message =
        `${source} cannot reach the ${kind} on node ${node} in network ` + `"${network}" (${addresses.join(', ')}).`;
      const remedy =
        'Look for a firewall that drops forwarded or bridged traffic on the two nodes, or inside the containers.';
      return { ...finding('container-path-broken', 'error', message, remedy), peerNodeId: nodeId };
    });
  const reached = probe.forbidden.filter(answered);
  if (reached.length > 0) {
    const message =
      'Networks are not isolated: ' +
      `${source} reaches another container at ${reached.join(' and ')}, outside the networks they share.`;
    const remedy = 'The worker restores its rules within a minute. If this recurs, find the program that removes them.';
    findings.push(finding('isolation-broken', 'error', message, remedy));
  }
  if (outcome.nameError !== '') {
    const message = `The name "${probe.name}" does not resolve in ${source}: ${outcome.nameError}.`;
    const remedy = 'Look for a firewall on the node that drops port 53 from the bridges skep-gw* and skb-*.';
    findings.push(finding('container-names', 'error', message, remedy));
  }
  return findings;
}

export function nameOfContainer({ containerId }: LocalContainer): string {
  return `container ${containerId.slice(0, 12)}`;
}
