import type { NodeDescription, Service } from '@skep/contracts';
import { DEFAULT_NODE_DOWN_GRACE_MS } from '@skep/objects';
import { aCluster, aNetwork, aNode, aService, anId } from '@skep/objects/testing';
import { FEATURE_LEVEL_SUPPORTED, PREVIOUS_RELEASE, type StoreAction } from '@skep/store';

const GIB = 1024 ** 3;
const POOLS = 8;
const ZONES = 10;
/**
 * Services that share a network, as a stack does. A /23 has room for their tasks, and for those that replace them while
 * the addresses of lost ones are not free yet.
 */
export const SERVICES_PER_NETWORK = 6;

/** The objects that there are before anything runs: cluster, nodes, and networks for services to come. */
export function seedActions(
  nodeIds: readonly string[],
  networkCount: number,
  graceMs = DEFAULT_NODE_DOWN_GRACE_MS,
): readonly StoreAction[] {
  const cluster = aCluster({ spec: { nodeDownGraceMs: graceMs }, featureLevel: FEATURE_LEVEL_SUPPORTED });
  return [
    { action: 'create', kind: 'network', object: aNetwork({ subnet: '10.0.0.0/20', gateway: '10.0.0.1' }) },
    { action: 'create', kind: 'cluster', object: cluster },
    ...nodeIds.map((id, at) => {
      const labels = { zone: `z${at % ZONES}`, pool: `p${at % POOLS}` };
      const status = { state: 'unknown', address: addressOf(at) } as const;
      const object = aNode({ id, spec: { labels }, meshIndex: at + 1, status, description: descriptionOf(at) });
      return { action: 'create', kind: 'node', object } as const;
    }),
    ...Array.from({ length: networkCount }, (_, at) => {
      const number = 2 * at + 256;
      const subnet = `${10 + (number >> 16)}.${(number >> 8) & 255}.${number & 255}.0/23`;
      const annotations = { name: `stack-${at}`, labels: {} };
      const parts = { id: networkId(at), spec: { annotations }, vni: 5_000 + at, subnet };
      const object = aNetwork({ ...parts, gateway: subnet.replace('.0/23', '.1') });
      return { action: 'create', kind: 'network', object } as const;
    }),
  ];
}

export function descriptionOf(node: number): NodeDescription {
  const { description } = aNode({
    description: {
      hostname: `host-${node}`,
      resources: { nanoCpus: 64e9, memoryBytes: 512 * GIB },
      skepVersion: PREVIOUS_RELEASE.version,
    },
  });
  if (description === undefined) throw new Error('the generated node has no description');
  return description;
}

export function addressOf(node: number): string {
  return `172.16.${node >> 8}.${node & 255}`;
}

/** `constrained`: to one of eight pools, and with replicas spread over ten zones. */
export function serviceOf(at: number, replicas: number, constrained: boolean): Service {
  const { task } = aService().spec;
  const placement = {
    constraints: constrained ? [`node.labels.pool == p${at % POOLS}`] : [],
    preferences: constrained ? [{ spreadDescriptor: 'node.labels.zone' }] : [],
    maxReplicasPerNode: 0,
    platforms: [],
    affinities: [],
  };
  const reservations = { nanoCpus: 1e7 * (1 + (at % 3)), memoryBytes: GIB / 8, pids: 0 };
  const target = networkId(Math.floor(at / SERVICES_PER_NETWORK));
  return aService({
    id: anId(`s${at}x`),
    spec: {
      annotations: { name: `service-${at}`, labels: {} },
      mode: { kind: 'replicated', replicas },
      task: { ...task, placement, resources: { reservations }, networks: [{ target, aliases: [] }] },
    },
  });
}

function networkId(at: number): string {
  return anId(`net${at}x`);
}
