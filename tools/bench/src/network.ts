import { enterContainer, eventually, type LabHost, restartAccelerating } from '@skep/testing';
import { BenchCluster, enterTask, type RunningTask } from './bench-cluster.ts';
import { buildBenchImages } from './bench-image.ts';
import type { BenchOptions } from './bench-options.ts';
import { median } from './latency.ts';
import { startPlainWireguard } from './plain-wireguard.ts';
import { startDockerProxy, startHaproxy, startNginx } from './proxies.ts';
import { parseTimedMs, processorTimeMs, timed } from './processor-time.ts';
import { waitForQuiet } from './quiet.ts';
import { startSnatMesh } from './snat-mesh.ts';
import { errorCount, parseWrkReport, type WrkMode, wrkCommand } from './wrk.ts';

const MODES: readonly WrkMode[] = ['keep-alive', 'connection-per-request', 'bulk'];
const CONNECTIONS: Readonly<Record<WrkMode, number>> = { 'keep-alive': 32, 'connection-per-request': 32, bulk: 4 };
const SPREAD_REPLICAS = [3, 10] as const;
const SPREAD_CONNECTIONS = 1_000;
/** A run of wrk that hangs is ended. */
const WRK_TIMEOUT_MS = 20_000;
/**
 * A round goes from way to way in slices of this length. A virtual machine's speed changes by a fifth from one second
 * to the next, which hides a difference of some percent between ways that are measured for seconds at a time.
 */
const SLICE_SECONDS = 0.2;
/** wrk takes whole seconds only, but ends at the next tenth of one when it is interrupted. */
const FOR_A_SLICE = ['timeout', '--foreground', '--preserve-status', '--signal=INT', String(SLICE_SECONDS - 0.04)];
/** For the last replica that runs to be reached too. */
const ENTRY_TIMEOUT_MS = 30_000;
/** Before each round. A machine that is never quiet is measured all the same. */
const QUIET_WAIT_MAX_MS = 2_000;
/** The rounds that were disturbed least. */
const BEST_ROUNDS = 3;

/**
 * A way to the server. Each has a port of its own at the server: where two ways share one, a client that alternates
 * between them meets the other's connections in TIME_WAIT.
 */
interface Way {
  readonly name: string;
  readonly url: string;
  /** The process that connections pass through, if any. */
  readonly proxy?: number;
  /** Words before the client's command, where they are not those of the comparison. */
  readonly enter?: readonly string[];
}

/** Ways that are compared with each other, from one place; the first is what the others are divided by. */
interface Comparison {
  readonly title: string;
  readonly host: LabHost;
  readonly enter: readonly string[];
  readonly server: RunningTask;
  readonly ways: readonly Way[];
  /** Much of the work is done outside of the processes whose time is counted. */
  readonly isThroughputOnly?: true;
}

/**
 * How fast connections are through a virtual address and through the routing mesh, as a ratio to a direct one in the
 * same round, with proxies and a source-NAT mesh beside them; how evenly replicas are met; and how fast an
 * encrypted cluster is beside plain WireGuard.
 */
export async function benchNetwork(options: BenchOptions): Promise<void> {
  const { rounds, seconds } = options;
  console.log(
    `\nNetwork: ratio to the first path in the same round, median of ${rounds} interleaved rounds of ${seconds} s`,
  );
  const [image] = await buildBenchImages(['1']);
  const cluster = await BenchCluster.create({ name: 'bench-net', managerCount: 1, workerCount: 2, images: [image] });
  try {
    const [first] = cluster.lab.workers;
    if (first === undefined) throw new Error('no worker');
    const problem = await restartAccelerating(first);
    if (problem !== undefined) console.log(`  without the accelerator: ${problem}`);
    const published = [8_021, 8_022, 8_024, 8_025, 8_026].flatMap((port) => [
      '--publish',
      `published=${port},target=${port}`,
    ]);
    const place = (node: string): string[] => ['--constraint', `node.hostname==${node}`];
    const [server] = await cluster.createService('web', 1, [...place('w2'), ...published, image.reference]);
    const [client] = await cluster.createService('client', 1, [...place('w1'), image.reference]);
    if (server === undefined || client === undefined) throw new Error('no replica is running');
    const ways = await virtualAddressWays(cluster, client, server);
    // Only processes in the client's cgroup are accelerated; those of the other ways are in its network alone.
    const accelerated = { name: 'accelerator', url: `http://${await cluster.virtualIp('web')}:8006` };
    const enter = enterContainer(client.pid);
    await compare(problem === undefined ? { ...ways, ways: [...ways.ways, { ...accelerated, enter }] } : ways, options);
    await compare(await meshWays(cluster, server), options);
    for (const replicas of SPREAD_REPLICAS) await measureSpread(cluster, client, replicas, image.reference);
    await compare(await encryptedWays(cluster, client, server), options);
  } finally {
    await cluster.destroy();
  }
}

async function virtualAddressWays(
  cluster: BenchCluster,
  client: RunningTask,
  server: RunningTask,
): Promise<Comparison> {
  const { address } = server;
  const site = { host: client.node.host, enter: enterTask(client) };
  const virtualIp = await cluster.virtualIp('web');
  const proxied = (port: number) => ({ from: { address: '127.0.0.1', port: port + 1_000 }, to: { address, port } });
  const haproxy = await startHaproxy(site, proxied(8_003));
  const nginx = await startNginx(site, proxied(8_004));
  const dockerProxy = await startDockerProxy(site, proxied(8_005));
  return {
    title: 'from a container to a replica on another node',
    ...site,
    server,
    ways: [
      { name: 'direct', url: `http://${address}:8001` },
      { name: 'virtual IP', url: `http://${virtualIp}:8002` },
      // How far this is from 1 says how small a difference the run can tell.
      { name: 'direct (repeat)', url: `http://${address}:8007` },
      { name: 'haproxy', url: 'http://127.0.0.1:9003', proxy: haproxy },
      { name: 'nginx stream', url: 'http://127.0.0.1:9004', proxy: nginx },
      { name: 'docker-proxy', url: 'http://127.0.0.1:9005', proxy: dockerProxy },
    ],
  };
}

async function meshWays(cluster: BenchCluster, server: RunningTask): Promise<Comparison> {
  const [ingress, target] = cluster.lab.workers.map((worker) => worker.host);
  if (ingress === undefined || target === undefined) throw new Error('no worker');
  const container = { address: server.gatewayAddress, port: 8_023 };
  await startSnatMesh({ ingress, target, publishedPort: 8_123, container });
  // Proxies stand on the node that is called, and reach the container by what its own node publishes.
  const site = { host: ingress, enter: [] };
  const proxied = (port: number) => {
    return { from: { address: ingress.address, port: port + 100 }, to: { address: target.address, port } };
  };
  const haproxy = await startHaproxy(site, proxied(8_024));
  const nginx = await startNginx(site, proxied(8_025));
  const dockerProxy = await startDockerProxy(site, proxied(8_026));
  return {
    title: 'from outside to a published port, via a node without the replica',
    host: cluster.lab.client,
    enter: [],
    server,
    ways: [
      { name: "the replica's own node", url: `http://${target.address}:8021` },
      { name: 'mesh', url: `http://${ingress.address}:8022` },
      { name: 'source-NAT mesh', url: `http://${ingress.address}:8123` },
      { name: 'haproxy', url: `http://${ingress.address}:8124`, proxy: haproxy },
      { name: 'nginx stream', url: `http://${ingress.address}:8125`, proxy: nginx },
      { name: 'docker-proxy', url: `http://${ingress.address}:8126`, proxy: dockerProxy },
    ],
  };
}

async function encryptedWays(cluster: BenchCluster, client: RunningTask, server: RunningTask): Promise<Comparison> {
  await cluster.lab.mustSwarmctl(['cluster', 'update', '--encrypt']);
  const { address, kind } = await startPlainWireguard(client, server);
  const probe = await client.node.host.containerProbe(client.task.status.container?.containerId ?? '');
  await eventually(() => probe.get(`http://${address}:8011`), { timeoutMs: ENTRY_TIMEOUT_MS, what: 'plain WireGuard' });
  return {
    title: `from a container to a replica on another node, encrypted by ${kind}`,
    host: client.node.host,
    enter: enterTask(client),
    server,
    isThroughputOnly: true,
    ways: [
      { name: 'plain WireGuard', url: `http://${address}:8011` },
      { name: 'encrypted cluster', url: `http://${server.address}:8012` },
      { name: 'encrypted cluster, virtual IP', url: `http://${await cluster.virtualIp('web')}:8013` },
    ],
  };
}

/** One measurement: requests, or bytes in mode bulk. */
interface Measured {
  readonly perSecond: number;
  /** For each second that client, server and proxy have spent on a processor, the kernel's work for them included. */
  readonly perProcessorSecond: number;
}

/** What each way did in each round, by mode. */
type Measurements = ReadonlyMap<string, Readonly<Record<WrkMode, readonly Measured[]>>>;

async function compare(comparison: Comparison, options: BenchOptions): Promise<void> {
  const { ways } = comparison;
  const measured = new Map(
    ways.map(({ name }) => [name, { 'keep-alive': [], 'connection-per-request': [], bulk: [] }]),
  );
  let quiet = 0;
  for (let round = 0; round < options.rounds; round += 1) {
    for (const mode of MODES) {
      if (await waitForQuiet(QUIET_WAIT_MAX_MS)) quiet += 1;
      for (const [way, slices] of await measureRound(comparison, mode, options.seconds)) {
        const list: Measured[] | undefined = measured.get(way.name)?.[mode];
        list?.push(sumOf(slices));
      }
    }
  }
  console.log(`\n${comparison.title}`);
  console.log(`  ${quiet} of ${options.rounds * MODES.length} rounds started on an idle machine`);
  printRatios(ways, measured, 'throughput', ({ perSecond }) => perSecond);
  if (comparison.isThroughputOnly) return;
  printRatios(ways, measured, 'work per CPU second', ({ perProcessorSecond }) => perProcessorSecond);
}

/** What one way did in one slice: requests, or bytes in mode bulk. */
interface Slice {
  readonly work: number;
  readonly seconds: number;
  readonly processorSeconds: number;
}

async function measureRound(from: Comparison, mode: WrkMode, seconds: number): Promise<ReadonlyMap<Way, Slice[]>> {
  const { ways } = from;
  const slices = new Map(ways.map((way): [Way, Slice[]] => [way, []]));
  for (let pass = 0; pass < seconds / SLICE_SECONDS; pass += 1) {
    // Each pass begins with another way, and every other one goes backwards.
    const order = [...ways.slice(pass % ways.length), ...ways.slice(0, pass % ways.length)];
    for (const way of pass % 2 === 0 ? order : order.reverse()) slices.get(way)?.push(await measure(from, way, mode));
  }
  return slices;
}

function sumOf(slices: readonly Slice[]): Measured {
  const total = (part: keyof Slice): number => slices.reduce((sum, slice) => sum + slice[part], 0);
  return { perSecond: total('work') / total('seconds'), perProcessorSecond: total('work') / total('processorSeconds') };
}

async function measure(from: Comparison, way: Way, mode: WrkMode): Promise<Slice> {
  const words = [...FOR_A_SLICE, ...wrkCommand({ url: way.url, mode, seconds: 1, connections: CONNECTIONS[mode] })];
  const others = way.proxy === undefined ? [from.server.pid] : [from.server.pid, way.proxy];
  const beforeMs = processorTimeMs(others);
  const { stdout, stderr } = await from.host.exec([...(way.enter ?? from.enter), ...timed(words)], {
    timeoutMs: WRK_TIMEOUT_MS,
  });
  const spentMs = processorTimeMs(others) - beforeMs + parseTimedMs(stderr);
  const report = parseWrkReport(stdout);
  if (errorCount(report) > 0) console.log(`  ${way.name}, ${mode}: ${JSON.stringify(report.errors)}`);
  const perSecond = mode === 'bulk' ? report.bytesPerSecond : report.requestsPerSecond;
  const seconds = report.requests === 0 ? SLICE_SECONDS : report.requests / report.requestsPerSecond;
  return { work: perSecond * seconds, seconds, processorSeconds: spentMs / 1_000 };
}

function printRatios(
  ways: readonly Way[],
  measured: Measurements,
  what: string,
  valueOf: (one: Measured) => number,
): void {
  const valuesOf = (way: Way | undefined, mode: WrkMode): number[] =>
    (measured.get(way?.name ?? '')?.[mode] ?? []).map(valueOf);
  console.log(`  ${what.padEnd(34)}${MODES.map((mode) => mode.padStart(34)).join('')}`);
  for (const way of ways) {
    const cells = MODES.map((mode) => summary(valuesOf(way, mode), valuesOf(ways[0], mode)).padStart(34));
    console.log(`    ${way.name.padEnd(32)}${cells.join('')}`);
  }
  const absolute = MODES.map((mode) => {
    const value = median(valuesOf(ways[0], mode));
    return (mode === 'bulk' ? `${(value / 2 ** 30).toFixed(2)} GiB/s` : `${value.toFixed(0)}/s`).padStart(34);
  });
  console.log(`    ${'(baseline)'.padEnd(32)}${absolute.join('')}`);
}

/** The median of the rounds' ratios, their range, and the ratio of what each did in its best rounds. */
function summary(rates: readonly number[], first: readonly number[]): string {
  const ratios = rates.map((rate, round) => rate / (first[round] ?? Number.NaN));
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  return `${median(ratios).toFixed(2)} (${range}), best ${(bestOf(rates) / bestOf(first)).toFixed(2)}`;
}

function bestOf(rates: readonly number[]): number {
  const best = [...rates].sort((a, b) => b - a).slice(0, BEST_ROUNDS);
  return best.reduce((sum, rate) => sum + rate, 0) / best.length;
}

async function measureSpread(
  cluster: BenchCluster,
  client: RunningTask,
  replicas: number,
  image: string,
): Promise<void> {
  const name = `spread${replicas}`;
  const port = 8_030 + replicas;
  await cluster.createService(name, replicas, ['--publish', `published=${port},target=80`, image]);
  const inside = await client.node.host.containerProbe(client.task.status.container?.containerId ?? '');
  const outside = cluster.lab.client.probe();
  const even = SPREAD_CONNECTIONS / replicas;
  for (const [way, probe, url] of [
    ['virtual IP', inside, `http://${await cluster.virtualIp(name)}/`],
    ['published port', outside, `http://${cluster.lab.workers[0]?.host.address}:${port}/`],
  ] as const) {
    const reached = new Set<string>();
    await eventually(async () => reached.add((await probe.get(url)).body).size === replicas, {
      timeoutMs: ENTRY_TIMEOUT_MS,
      what: `every replica responds via the ${way}`,
    });
    const counts = new Map<string, number>();
    for (const outcome of await probe.getMany(url, SPREAD_CONNECTIONS)) {
      if ('error' in outcome) throw new Error(`a request failed: ${outcome.error}`);
      counts.set(outcome.body, (counts.get(outcome.body) ?? 0) + 1);
    }
    const seen = [...counts.values()].sort((a, b) => a - b);
    const off = Math.max(...seen.map((count) => Math.abs(count - even)), replicas > seen.length ? even : 0) / even;
    console.log(
      `  ${SPREAD_CONNECTIONS} connections over ${replicas} replicas, ${way}: ${seen.join(', ')}; ` +
        `max deviation ${(off * 100).toFixed(1)} %`,
    );
  }
}
