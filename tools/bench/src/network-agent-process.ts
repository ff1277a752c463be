/**
 * The network agent of a worker, alone as a process of a lab host, given states that no manager made: what it costs to
 * bring a node's kernel to them. Prints a line for each figure. Its arguments: see `parseArgs` below.
 */
import { parseArgs } from 'node:util';
import { DockerEngine } from '@skep/adapter-docker';
import { SystemClock } from '@skep/adapter-system';
import type { NetworkState, Task } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import { aTask, anId } from '@skep/objects/testing';
import { KernelNetworkAgent, kernelTools } from '@skep/worker/network';
import { quantile } from './latency.ts';

const NETWORK_ID = 'benchnetwork';
/** The other node of this cluster, where all replicas are. Nobody has the address. */
const PEER = { nodeId: 'node2', meshIndex: 2 };
const BACKENDS = 10;
const STARTED_AT_ONCE = 8;
const CHANGES = 7;
const SERVICE_COUNTS = [20, 250, 500, 1_000] as const;

const { values } = parseArgs({
  options: {
    address: { type: 'string', default: '' },
    peer: { type: 'string', default: '' },
    engine: { type: 'string', default: '' },
    directory: { type: 'string', default: '' },
    image: { type: 'string', default: '' },
    containers: { type: 'string', default: '50' },
  },
});

const quiet = { debug: ignore, info: ignore, warn: tell, error: tell, child: () => quiet };
const clock = new SystemClock();
const engine = new DockerEngine({ socketPath: values.engine, clock });
const agent = new KernelNetworkAgent(
  {
    ...kernelTools(quiet),
    engine,
    clock,
    logger: quiet,
  },
  { nodeAddress: values.address, directory: values.directory },
);
const { signal } = new AbortController();
const acknowledged = new Map<number, () => void>();
agent.onAcknowledge((version) => acknowledged.get(version)?.());
void agent.run(signal);
let version = 0;
await main();
process.exit(0);

async function main(): Promise<void> {
  const count = Number(values.containers);
  await apply(stateOf(20, BACKENDS));
  let left = count;
  await Promise.all(
    Array.from({ length: STARTED_AT_ONCE }, async () => {
      while (left > 0) {
        left -= 1;
        await startContainer(left);
      }
    }),
  );
  console.log(`${count} containers on the node, ${BACKENDS} endpoints per service`);
  console.log(
    `${'services'.padStart(10)}${'full sync'.padStart(12)}${'one endpoint: p50'.padStart(20)}${'max'.padStart(10)}`,
  );
  for (const services of SERVICE_COUNTS) {
    const wholeMs = await apply(stateOf(services, BACKENDS));
    const changes: number[] = [];
    for (let change = 0; change < CHANGES; change += 1) {
      changes.push(await apply(stateOf(services, change % 2 === 0 ? BACKENDS - 1 : BACKENDS)));
    }
    changes.sort((a, b) => a - b);
    const [p50, most] = [quantile(changes, 0.5), quantile(changes, 1)].map((took) => `${took.toFixed(0)} ms`);
    const whole = `${wholeMs.toFixed(0)} ms`;
    console.log(`${String(services).padStart(10)}${whole.padStart(12)}${p50?.padStart(20)}${most?.padStart(10)}`);
  }
}

/** Hands the agent a state and waits until the kernel carries it. */
async function apply(state: NetworkState): Promise<number> {
  const done = Promise.withResolvers<void>();
  acknowledged.set(state.version, done.resolve);
  const startedAtMs = performance.now();
  agent.applyState(state);
  await done.promise;
  return performance.now() - startedAtMs;
}

/** So many services in one network, of which the first has `first` replicas. */
function stateOf(services: number, first: number): NetworkState {
  version += 1;
  const places = Array.from({ length: services }, (_, service) =>
    Array.from({ length: BACKENDS }, (__, slot) => slot + service * 11),
  );
  return {
    version,
    vxlanPort: 7_789,
    meshIndex: 1,
    peers: [{ ...PEER, address: values.peer }],
    networks: [
      {
        networkId: NETWORK_ID,
        name: 'bench',
        vni: 4_097,
        subnet: '10.64.0.0/16',
        gateway: '10.64.0.1',
        internal: false,
        attachable: false,
        addressBlocks: [],
        containers: [],
        mtuBytes: 0,
        endpoints: [
          ...places.flat().map((place) => {
            return { taskId: `replica${place}`, nodeId: PEER.nodeId, address: replicaAddress(place), names: undefined };
          }),
          ...Array.from({ length: Number(values.containers) }, (_, index) => {
            return { taskId: clientTask(index).id, nodeId: 'node1', address: clientAddress(index) };
          }),
        ].map(({ taskId, nodeId, address }) => ({ taskId, nodeId, address })),
        services: places.map((list, service) => ({
          serviceId: `service${service}`,
          name: `service${service}`,
          aliases: [],
          mode: 'vip',
          virtualIp: replicaAddress(BACKENDS + service * 11),
          backends: (service === 0 ? list.slice(0, first) : list).map(replicaAddress),
        })),
      },
    ],
    ports: [],
  };
}

async function startContainer(index: number): Promise<void> {
  const task = clientTask(index);
  const { networks, resolvConf } = await agent.prepareTask(task, signal);
  const { container: spec } = task.spec;
  const labels = { [TASK_ID_LABEL]: task.id };
  const id = await engine.createContainer(
    { name: `bench.${index}`, spec, labels, env: [], networks, resolvConf, hostPorts: [] },
    signal,
  );
  await engine.startContainer(id, signal);
  const inspection = await engine.inspectContainer(id, signal);
  if (inspection === undefined) throw new Error(`container ${index} no longer exists`);
  await agent.taskStarted(task, inspection, signal);
}

function clientTask(index: number): Task {
  const networks = [{ networkId: NETWORK_ID, address: clientAddress(index), aliases: [] }];
  const id = anId(`client${index}x`);
  return aTask({ id, slot: index + 1, nodeId: 'node1', networks, spec: { container: { image: values.image } } });
}

function clientAddress(index: number): string {
  return `10.64.200.${index + 1}`;
}

function replicaAddress(place: number): string {
  const number = 256 + place;
  return `10.64.${number >> 8}.${number & 255}`;
}

function tell(event: string, fields?: unknown): void {
  console.log(`${event} ${JSON.stringify(fields ?? {})}`);
}

function ignore(): void {}
