import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { eventually, Lab, nodeBinary, type TestImage } from '@skep/testing';
import { BenchCluster, enterTask, type RunningTask } from './bench-cluster.ts';
import { buildBenchImages } from './bench-image.ts';
import { quantile } from './latency.ts';
import { benchNetworkGrowth } from './network-growth.ts';

const CONTAINERS = 50;
const ENTRIES = 30;
const AGENT_TIMEOUT_MS = 900_000;
const SEEN_TIMEOUT_MS = 30_000;

/**
 * What it costs to tell kernels of a change: the leader's share, simulated; a node's share, by the real agent with
 * containers of a real engine; and the whole way in a cluster, from "healthy" to "in every virtual address".
 */
export async function benchProgramming(): Promise<void> {
  benchNetworkGrowth();
  const images = await buildBenchImages(['1', 'checked']);
  await benchPropagation(images);
  await benchNode(images[0]);
}

async function benchNode(image: TestImage): Promise<void> {
  console.log('\nNetwork programming: time from a new state until the node confirms that it is applied');
  const lab = await Lab.create({
    name: 'bench-agent',
    hosts: [{ name: 'e1', engine: true }],
    clients: ['peer'],
    images: [image],
  });
  try {
    const host = lab.host('e1');
    const script = fileURLToPath(new URL('./network-agent-process.ts', import.meta.url));
    const words = ['--address', host.address, '--peer', lab.host('peer').address, '--engine', host.dockerSocket];
    words.push(
      '--directory',
      `${host.directory}/worker`,
      '--image',
      image.reference,
      '--containers',
      String(CONTAINERS),
    );
    const node = [nodeBinary(), '--conditions=@skep/source', '--disable-warning=ExperimentalWarning', script];
    const agent = await host.spawn([...node, ...words], { what: 'network-agent' });
    const timer = setTimeout(() => agent.signal('SIGKILL'), AGENT_TIMEOUT_MS);
    const { code } = await agent.exited;
    clearTimeout(timer);
    console.log(agent.logTail());
    if (code !== 0) throw new Error(`the agent exited with ${code}`);
  } finally {
    await lab.destroy();
  }
}

async function benchPropagation(images: readonly TestImage[]): Promise<void> {
  const [plain, checked] = images;
  if (plain === undefined || checked === undefined) throw new Error('an image is missing');
  const cluster = await BenchCluster.create({ name: 'bench-prop', managerCount: 3, workerCount: 3, images });
  try {
    const clients = await cluster.createService('client', 3, ['--replicas-max-per-node', '1', plain.reference]);
    await cluster.createService('web', 1, [checked.reference]);
    const watches = clients.map((client) => new TableWatch(client));
    const tookMs: number[] = [];
    for (let entry = 0; entry < ENTRIES; entry += 1) {
      const before = new Set((await cluster.running('web', 1)).map(({ task }) => task.id));
      const scaledAtMs = Date.now();
      await cluster.lab.mustSwarmctl(['service', 'scale', '--detach', 'web=2']);
      const entered = (await cluster.running('web', 2)).find(({ task }) => !before.has(task.id));
      if (entered === undefined) throw new Error('no replica was added');
      const healthyAtMs = await firstHealthyAtMs(entered);
      const seenAtMs = await Promise.all(watches.map((watch) => watch.seenAtMs(entered.address, scaledAtMs)));
      tookMs.push(Math.max(...seenAtMs) - healthyAtMs);
      await cluster.lab.mustSwarmctl(['service', 'scale', '--detach', 'web=1']);
      await cluster.running('web', 1);
    }
    for (const watch of watches) watch.close();
    tookMs.sort((a, b) => a - b);
    const [p50, p99, least] = [quantile(tookMs, 0.5), quantile(tookMs, 0.99), quantile(tookMs, 0)];
    console.log(
      `\nPropagation: from the engine's "healthy" to the virtual IP in a container on each of three nodes, ` +
        `${ENTRIES} times: p50 ${p50.toFixed(0)} ms, p99 ${p99.toFixed(0)} ms, min ${least.toFixed(0)} ms`,
    );
  } finally {
    await cluster.destroy();
  }
}

/** When the engine's first good check ended: from then on it calls the container healthy. */
async function firstHealthyAtMs({ node, task }: RunningTask): Promise<number> {
  const { State } = await node.host.engine.json<{
    State: { Health: { Log: readonly { readonly End: string; readonly ExitCode: number }[] } };
  }>('GET', `/containers/${task.status.container?.containerId}/json`);
  const good = State.Health.Log.find((check) => check.ExitCode === 0);
  if (good === undefined) throw new Error('no health check passed');
  return Date.parse(good.End);
}

/** Follows the packet filter's tables in a container's network, and notes when addresses are heard of. */
class TableWatch {
  readonly #seen = new Map<string, number[]>();
  readonly #stop: () => void;
  #rest = '';

  constructor(client: RunningTask) {
    const [program = '', ...words] = [...enterTask(client), 'nft', 'monitor', 'new'];
    const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#stop = () => child.kill();
    child.stdout.setEncoding('utf8');
    child.stdout.on('data', (text: string) => this.#note(text, Date.now()));
  }

  /** The first time since then: the address may have been another replica's before. */
  async seenAtMs(address: string, sinceMs: number): Promise<number> {
    return await eventually(
      () => {
        const atMs = this.#seen.get(address)?.find((oneMs) => oneMs >= sinceMs);
        if (atMs === undefined) throw new Error('not yet');
        return atMs;
      },
      { timeoutMs: SEEN_TIMEOUT_MS, what: `${address} is a backend of a virtual IP` },
    );
  }

  close(): void {
    this.#stop();
  }

  #note(text: string, atMs: number): void {
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    for (const [address] of lines.join('\n').matchAll(/\d+\.\d+\.\d+\.\d+/g)) {
      this.#seen.set(address, [...(this.#seen.get(address) ?? []), atMs]);
    }
  }
}
