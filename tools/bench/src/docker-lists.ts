import { loadavg } from 'node:os';
import { eventually, LabCluster, pause } from '@skep/testing';
import { measureLoad, median, quantile } from './latency.ts';
import { enginePid } from './orchestrators.ts';
import { processorTimeMs } from './processor-time.ts';
import { EngineCalls, SwarmPeer } from './swarm.ts';

const SERVICES = 1_000;
const REPLICAS = 10;
const CLIENTS = 4;
const PATHS = ['/services', '/services?status=true', '/tasks', '/nodes'];
const ROUNDS = 3;
const ROUND_MS = 3_000;
const PING_PERIOD_MS = 20;
const SETTLE_TIMEOUT_MS = 10 * 60_000;

interface Side {
  readonly name: string;
  readonly pid: number;
  readonly calls: EngineCalls;
}

/** Lists per second through the Docker API of one manager, beside a Docker Swarm with the same objects. */
export async function benchDockerLists(): Promise<void> {
  console.log(`\nDocker API: lists of ${SERVICES} services and ${SERVICES * REPLICAS} tasks, median of rounds`);
  const cluster = await LabCluster.create({
    name: 'bench-lists',
    managerCount: 1,
    workerCount: 0,
    spareWorkerCount: 1,
  });
  const [manager, { host }] = [cluster.node('m1'), cluster.node('w1')];
  const sides: readonly Side[] = [
    { name: 'skep', pid: manager.process.pid, calls: new EngineCalls(manager.dockerApiSocketPath, CLIENTS + 1) },
    { name: 'swarm', pid: enginePid(host), calls: new EngineCalls(host.dockerSocket, CLIENTS + 1) },
  ];
  try {
    (await SwarmPeer.start([host], 1)).close();
    await Promise.all(sides.map(fill));
    for (const path of PATHS) await compare(path, sides);
  } finally {
    for (const { calls } of sides) calls.close();
    await cluster.destroy();
  }
}

/** The tasks get addresses and then stay pending, because no machine could run them all. */
async function fill({ name, calls }: Side): Promise<void> {
  const IPAM = { Config: [{ Subnet: '10.99.0.0/16' }] };
  await calls.post('/networks/create', { Name: 'apps', Driver: 'overlay', IPAM });
  for (let index = 0; index < SERVICES; index += 1) {
    await calls.post('/services/create', {
      Name: `app-${index}`,
      Labels: { team: `team-${index % 20}` },
      TaskTemplate: {
        ContainerSpec: { Image: `registry.example/app-${index}:1`, Env: ['MODE=production'] },
        Placement: { Constraints: ['node.labels.absent==true'] },
        Networks: [{ Target: 'apps' }],
      },
      Mode: { Replicated: { Replicas: REPLICAS } },
    });
  }
  await eventually(
    async () => {
      const tasks = JSON.parse(await calls.get('/tasks')) as readonly { Status: { State: string; Err?: string } }[];
      const pending = tasks.filter(({ Status }) => Status.State === 'pending' && Status.Err !== undefined).length;
      if (pending !== SERVICES * REPLICAS) throw new Error(`${pending} are pending`);
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: `the scheduler of ${name} has seen all tasks`, intervalMs: 2_000 },
  );
}

async function compare(path: string, sides: readonly Side[]): Promise<void> {
  const rounds = sides.map((): Round[] => []);
  // The first round only warms up.
  for (let round = 0; round <= ROUNDS; round += 1) {
    for (const [index, side] of sides.entries()) rounds[index]?.push(await measure(path, side));
  }
  const middle = (index: number, key: keyof Round): number =>
    median(rounds[index]?.slice(1).map((one) => one[key]) ?? []);
  console.log(`  ${path} (load average ${loadavg()[0]?.toFixed(1)})`);
  for (const [index, { name }] of sides.entries()) {
    const [rate, cpu, kb, ping] = (['perSecond', 'cpuMs', 'kilobytes', 'pingMs'] as const).map((key) =>
      middle(index, key).toFixed(1),
    );
    const ratio = (middle(index, 'perSecond') / middle(sides.length - 1, 'perSecond')).toFixed(2);
    console.log(
      `    ${name.padEnd(6)}${rate?.padStart(7)}/s   ratio ${ratio}   cpu ${cpu} ms   ${kb} kB   ping p99 ${ping} ms`,
    );
  }
}

interface Round {
  readonly perSecond: number;
  /** Of the server, for one list. */
  readonly cpuMs: number;
  readonly kilobytes: number;
  /** The p99 of /_ping meanwhile: how long other work, such as Raft's, waits behind the lists. */
  readonly pingMs: number;
}

async function measure(path: string, { pid, calls }: Side): Promise<Round> {
  const pings: number[] = [];
  const sizes: number[] = [];
  const startMs = performance.now();
  const cpuBeforeMs = processorTimeMs([pid]);
  let isOver = false;
  const pinging = (async () => {
    while (!isOver) {
      const sentAtMs = performance.now();
      await calls.get('/_ping');
      pings.push(performance.now() - sentAtMs);
      await pause(PING_PERIOD_MS);
    }
  })();
  await measureLoad(CLIENTS, ROUND_MS, async () => void sizes.push(await calls.sizeOf(path)));
  // Every list counts, because Swarm finishes too few within a round to leave out those at its edges.
  const perSecond = (1_000 * sizes.length) / (performance.now() - startMs);
  const cpuMs = (processorTimeMs([pid]) - cpuBeforeMs) / sizes.length;
  isOver = true;
  await pinging;
  return {
    perSecond,
    cpuMs,
    kilobytes: median(sizes) / 1_000,
    pingMs: quantile(
      pings.sort((a, b) => a - b),
      0.99,
    ),
  };
}
