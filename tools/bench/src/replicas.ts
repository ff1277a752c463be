import { RpcChannel } from '@skep/adapter-grpc';
import type { ControlMethods } from '@skep/contracts';
import {
  buildTestImage,
  condaForgeProgram,
  type EngineClient,
  eventually,
  LabCluster,
  mustRunCommand,
} from '@skep/testing';
import { ContainerStarts } from './container-starts.ts';
import { median } from './latency.ts';
import { waitForQuiet } from './quiet.ts';
import { SwarmPeer } from './swarm.ts';

const SCENARIOS: readonly Scenario[] = [
  { name: '1, no --network', replicas: 1, rounds: 7 },
  { name: '1, overlay new to the node', replicas: 1, network: 'new', rounds: 7 },
  { name: '1, overlay in use on the node', replicas: 1, network: 'used', rounds: 7 },
  { name: '30, no --network', replicas: 30, rounds: 3 },
  { name: '30, overlay new to the nodes', replicas: 30, network: 'new', rounds: 3 },
];
const SERVICE = 'web';
/** Keeps the network `used` on every node. */
const RESIDENT_SERVICE = 'resident';
const CREATE = ['service', 'create', '--detach', '--no-resolve-image'];
/** Containers a worker starts at once (services/worker); the bare engines are driven with as many. */
const PARALLEL_PER_ENGINE = 8;
const TIMEOUT_MS = 120_000;
const QUIET_WAIT_MS = 5_000;

interface Scenario {
  readonly name: string;
  readonly replicas: number;
  readonly network?: 'new' | 'used';
  readonly rounds: number;
}

/** One way to start containers on the engines. */
interface Starter {
  readonly name: string;
  start(scenario: Scenario): Promise<unknown>;
  /** How many containers the system reports as running. */
  running(): Promise<number>;
  remove(): Promise<unknown>;
}

interface Timing {
  readonly startedMs: number;
  readonly reportedMs: number;
}

/**
 * From the command until its containers have started, and until they are reported as running. Skep, Docker Swarm and
 * the bare Engine API take turns on the same three engines.
 */
export async function benchReplicas(): Promise<void> {
  console.log('\nReplicas: from the command until the containers have started (and are reported), median of rounds');
  const docker = await condaForgeProgram('docker', 'docker-cli');
  if (docker === undefined) return;
  const image = await buildTestImage();
  const cluster = await LabCluster.create({ name: 'bench-replicas', managerCount: 3, workerCount: 3, images: [image] });
  const channel = new RpcChannel({ address: `unix://${cluster.managers[0]?.socketPath}` });
  try {
    const hosts = cluster.workers.map(({ host }) => host);
    const engines = hosts.map(({ engine }) => engine);
    (await SwarmPeer.start(hosts, 1)).close();
    await compare(engines, [
      await skepStarter(cluster, channel, image.reference),
      await swarmStarter(docker, engines, image.reference),
      bareStarter(engines, image.reference),
    ]);
  } finally {
    channel.close();
    await cluster.destroy();
  }
}

async function compare(engines: readonly EngineClient[], starters: readonly Starter[]): Promise<void> {
  // One of Skep and one of Swarm on each engine.
  const onlyResidents = (): Promise<unknown> =>
    eventually(() => haveOnlyRunning(engines, 2), { timeoutMs: TIMEOUT_MS, what: 'only the resident services run' });
  await onlyResidents();
  const starts = await ContainerStarts.watch(engines.map(({ socketPath }) => socketPath));
  try {
    for (const scenario of SCENARIOS) {
      const timings = starters.map((): Timing[] => []);
      for (let round = 0; round < scenario.rounds; round += 1) {
        for (const [index, starter] of starters.entries()) {
          timings[index]?.push(await timeStart(starter, scenario, starts));
          await starter.remove();
          await onlyResidents();
        }
      }
      report(scenario, starters, timings);
    }
  } finally {
    starts.close();
  }
}

async function timeStart(starter: Starter, scenario: Scenario, starts: ContainerStarts): Promise<Timing> {
  await waitForQuiet(QUIET_WAIT_MS);
  const beganAtMs = performance.now();
  const [startedAtMs] = await Promise.all([
    starts.next(scenario.replicas, AbortSignal.timeout(TIMEOUT_MS)),
    starter.start(scenario),
  ]);
  await eventually(async () => (await starter.running()) === scenario.replicas, {
    timeoutMs: TIMEOUT_MS,
    what: `${starter.name} reports all replicas`,
    intervalMs: 10,
  });
  return { startedMs: startedAtMs - beganAtMs, reportedMs: performance.now() - beganAtMs };
}

/** Each ratio is that of the first starter to the one on the line. */
function report(scenario: Scenario, starters: readonly Starter[], timings: readonly (readonly Timing[])[]): void {
  console.log(`  ${scenario.name}`);
  const column = (index: number, key: keyof Timing): string => {
    const [ours, own] = [0, index].map((at) => median((timings[at] ?? []).map((timing) => timing[key])));
    return `${own?.toFixed(0).padStart(6)} ms  ratio ${((ours ?? 0) / (own ?? 1)).toFixed(2)}`;
  };
  for (const [index, { name }] of starters.entries()) {
    console.log(
      `    ${name.padEnd(11)} started ${column(index, 'startedMs')}   reported ${column(index, 'reportedMs')}`,
    );
  }
}

async function haveOnlyRunning(engines: readonly EngineClient[], count: number): Promise<boolean> {
  const lists = await Promise.all(engines.map((engine) => engine.list([])));
  return lists.every((list) => list.length === count && list.every(({ State }) => State === 'running'));
}

interface Orchestrator {
  readonly name: string;
  /** Skep and Swarm share the engines, so their networks need different subnets: the first two bytes of these. */
  readonly subnetPrefix: string;
  /** The last arguments of `service create`. */
  readonly image: readonly string[];
  readonly run: (args: readonly string[]) => Promise<unknown>;
  readonly running: Starter['running'];
}

/** Sets up the networks and the resident service. Both command lines take the same arguments. */
async function serviceStarter({ name, subnetPrefix, image, run, running }: Orchestrator): Promise<Starter> {
  const on = (network: string | undefined): string[] => (network ? ['--network', `${name}-${network}`] : []);
  for (const [index, network] of ['new', 'used'].entries()) {
    const subnet = `${subnetPrefix}.${index}.0/24`;
    await run(['network', 'create', '--driver', 'overlay', '--subnet', subnet, `${name}-${network}`]);
  }
  await run([...CREATE, '--name', RESIDENT_SERVICE, '--mode', 'global', ...on('used'), ...image]);
  return {
    name,
    start: ({ replicas, network }) =>
      run([...CREATE, '--name', SERVICE, '--replicas', String(replicas), ...on(network), ...image]),
    running,
    remove: () => run(['service', 'rm', SERVICE]),
  };
}

function skepStarter(cluster: LabCluster, channel: RpcChannel, image: string): Promise<Starter> {
  const control = channel.client<ControlMethods>('Control');
  return serviceStarter({
    name: 'skep',
    subnetPrefix: '10.71',
    image: [image],
    run: (args) => cluster.mustSwarmctl(args),
    running: async () => (await control.getService({ reference: SERVICE }, { deadlineMs: 5_000 })).status.runningTasks,
  });
}

/** Swarm's virtual IPs need IPVS, which not every kernel has. DNS round robin spares it that set-up. */
function swarmStarter(docker: string, [leader]: readonly EngineClient[], image: string): Promise<Starter> {
  if (leader === undefined) throw new Error('a swarm needs an engine');
  const list = `/services?status=true&filters=${encodeURIComponent(JSON.stringify({ name: [SERVICE] }))}`;
  return serviceStarter({
    name: 'swarm',
    subnetPrefix: '10.72',
    image: ['--endpoint-mode', 'dnsrr', image],
    run: (args) =>
      mustRunCommand([docker, '--host', `unix://${leader.socketPath}`, ...args], { timeoutMs: TIMEOUT_MS }),
    running: async () => {
      const [service] = await leader.json<{ ServiceStatus: { RunningTasks: number } }[]>('GET', list);
      return service?.ServiceStatus.RunningTasks ?? 0;
    },
  });
}

/** The lower bound: no command line, no scheduler, and always the engine's default bridge. */
function bareStarter(engines: readonly EngineClient[], image: string): Starter {
  let started: (readonly [EngineClient, string])[] = [];
  const startOn = async (engine: EngineClient, count: number): Promise<void> => {
    let left = count;
    const startSome = async (): Promise<void> => {
      while (left > 0) {
        left -= 1;
        started.push([engine, await engine.run({ image })]);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL_PER_ENGINE }, startSome));
  };
  return {
    name: 'bare engine',
    start: ({ replicas }) => {
      started = [];
      const shareOf = (index: number): number => Math.ceil((replicas - index) / engines.length);
      return Promise.all(engines.map((engine, index) => startOn(engine, shareOf(index))));
    },
    running: () => Promise.resolve(started.length),
    remove: () => Promise.all(started.map(([engine, id]) => engine.remove(id))),
  };
}
