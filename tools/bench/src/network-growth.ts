import { encode } from '@skep/adapter-grpc';
import {
  NetworkDifferences,
  NetworkModelCache,
  NO_EXPOSURES,
  isSameSelection,
  selectForNode,
  toNetworkState,
} from '@skep/assignments';
import { atOnce } from '@skep/base';
import { aCluster, aNetwork, aNode, anId, aService, aTask } from '@skep/objects/testing';
import { type ChangeEvent, Store, type StoreAction } from '@skep/store';
import { median } from './latency.ts';

const REPLICAS = 10;
const CHANGES = 7;

interface Size {
  readonly nodes: number;
  readonly services: number;
  /** Services that share a network; the others cannot see them. */
  readonly servicesPerNetwork: number;
}

const SIZES: readonly Size[] = [
  { nodes: 125, services: 1_000, servicesPerNetwork: 20 },
  { nodes: 250, services: 1_000, servicesPerNetwork: 20 },
  { nodes: 500, services: 1_000, servicesPerNetwork: 20 },
  { nodes: 1_000, services: 1_000, servicesPerNetwork: 20 },
  { nodes: 1_000, services: 500, servicesPerNetwork: 20 },
  { nodes: 1_000, services: 2_000, servicesPerNetwork: 20 },
  { nodes: 1_000, services: 1_000, servicesPerNetwork: 1_000 },
];

/**
 * What the leader does when one replica of one service ends, in a cluster that exists in memory only: the model
 * follows, and what each node concerned is to hold is compared with what it was told. No exposures, network or log.
 */
export function benchNetworkGrowth(): void {
  console.log(`\nNetwork state on the leader: one of ${REPLICAS} replicas changes, CPU time, median of ${CHANGES}`);
  console.log(
    `${'nodes'.padStart(7)}${'services'.padStart(10)}${'per net'.padStart(11)}${'model'.padStart(10)}` +
      `${'all states'.padStart(12)}${'notified'.padStart(12)}${'bytes/node'.padStart(14)}${'full state'.padStart(11)}`,
  );
  for (const size of SIZES) measure(size);
}

function measure(size: Size): void {
  const store = storeOf(size);
  const keeper = new NetworkModelCache();
  atOnce(keeper.initialSync(store, NO_EXPOSURES));
  keeper.update(store, NO_EXPOSURES);
  const told = new Map(store.list('node').map(({ id }) => [id, selectForNode(keeper.model, id)]));
  const modelMs: number[] = [];
  const statesMs: number[] = [];
  let changed: string[] = [];
  let changeBytes = 0;
  const differences = new NetworkDifferences();
  for (let change = 0; change < CHANGES; change += 1) {
    const events = endReplica(store, change);
    const startedAtMs = performance.now();
    for (const event of events) keeper.follow(event, store);
    const { everyone, nodeIds } = keeper.update(store, NO_EXPOSURES);
    const modelledAtMs = performance.now();
    changed = [];
    for (const nodeId of everyone ? told.keys() : nodeIds) {
      const before = told.get(nodeId);
      const parts = selectForNode(keeper.model, nodeId);
      if (before !== undefined && isSameSelection(before, parts)) continue;
      changed.push(nodeId);
      told.set(nodeId, parts);
      if (before === undefined) continue;
      const difference = differences.between(before, parts);
      if (changed.length === 1) {
        changeBytes = encode('NetworkChange', { ...difference, appliesTo: 1, version: 2 }).length;
      }
    }
    modelMs.push(modelledAtMs - startedAtMs);
    statesMs.push(performance.now() - modelledAtMs);
  }
  const [first = ''] = changed;
  const { length } = encode('NetworkState', {
    ...toNetworkState(selectForNode(keeper.model, first)),
    version: 1,
  });
  console.log(
    `${String(size.nodes).padStart(7)}${String(size.services).padStart(10)}` +
      `${String(size.servicesPerNetwork).padStart(11)}${`${median(modelMs).toFixed(2)} ms`.padStart(10)}` +
      `${`${median(statesMs).toFixed(2)} ms`.padStart(12)}${String(changed.length).padStart(12)}` +
      `${String(changeBytes).padStart(14)}${String(length).padStart(11)}`,
  );
}

/** One replica of another service each time is told to stop. */
function endReplica(store: Store, service: number): readonly ChangeEvent[] {
  const task = store.get('task', taskIdOf(service, 0));
  if (task === undefined) throw new Error('the replica is missing');
  const object = { ...task, desiredState: 'shutdown' as const };
  const change = { preconditions: [], actions: [{ action: 'update', kind: 'task', object } as const], atMs: 1 };
  const outcome = store.apply(store.versionIndex + 1, change);
  if (outcome.kind !== 'applied') throw new Error('the change was rejected');
  return outcome.commit.events;
}

function storeOf({ nodes, services, servicesPerNetwork }: Size): Store {
  const actions: StoreAction[] = [{ action: 'create', kind: 'cluster', object: aCluster() }];
  for (let node = 0; node < nodes; node += 1) {
    const status = { address: `192.168.${node >> 8}.${node & 255}` };
    actions.push({
      action: 'create',
      kind: 'node',
      object: aNode({ id: idOf('n', node), meshIndex: node + 1, status }),
    });
  }
  for (let network = 0; network * servicesPerNetwork < services; network += 1) {
    const object = aNetwork({
      id: idOf('w', network),
      vni: 4_097 + network,
      spec: { annotations: { name: `w${network}` } },
    });
    actions.push({ action: 'create', kind: 'network', object });
  }
  for (let service = 0; service < services; service += 1) {
    const networkId = idOf('w', Math.floor(service / servicesPerNetwork));
    const virtualIps = [{ networkId, address: addressOf(service % servicesPerNetwork, REPLICAS) }];
    const name = `service${service}`;
    const spec = { annotations: { name } };
    const endpoint = { ports: [], virtualIps };
    actions.push({ action: 'create', kind: 'service', object: aService({ id: idOf('s', service), spec, endpoint }) });
    for (let slot = 0; slot < REPLICAS; slot += 1) {
      const networks = [{ networkId, address: addressOf(service % servicesPerNetwork, slot), aliases: [] }];
      const nodeId = idOf('n', (service * REPLICAS + slot * 7) % nodes);
      const task = { id: taskIdOf(service, slot), serviceId: idOf('s', service), serviceName: name, slot, nodeId };
      const object = aTask({ ...task, networks, status: { state: 'running' } });
      actions.push({ action: 'create', kind: 'task', object });
    }
  }
  const store = new Store();
  if (store.apply(1, { preconditions: [], actions, atMs: 1 }).kind !== 'applied')
    throw new Error('the cluster was not created');
  return store;
}

function idOf(kind: string, number: number): string {
  return anId(`${kind}${number}x`);
}

function taskIdOf(service: number, slot: number): string {
  return anId(`t${service}x${slot}x`);
}

/** Eleven addresses a service, the last one its virtual address. */
function addressOf(service: number, place: number): string {
  const number = 256 + service * (REPLICAS + 1) + place;
  return `10.${64 + (number >> 16)}.${(number >> 8) & 255}.${number & 255}`;
}
