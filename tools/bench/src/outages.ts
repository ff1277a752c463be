import { setTimeout as delay } from 'node:timers/promises';
import { TASK_ID_LABEL } from '@skep/objects';
import {
  buildTestImage,
  type ClusterNode,
  eventually,
  LabCluster,
  type Load,
  type LoadSummary,
  type Probe,
} from '@skep/testing';
import { median } from './latency.ts';

const PORT = 8080;
const REPLICAS = 3;
const ROUNDS = 3;
const CUT_SECONDS = [10, 30];
const LONG_CUT_SECONDS = 300;
/** Gentle enough for the client, the replicas and the cluster to share a small machine. */
const PACE = { concurrency: 2, intervalMs: 10, timeoutMs: 2_000 } as const;
/** How long a process of the cluster is away, and how long its return is watched. */
const AWAY_MS = 2_000;
const AFTER_MS = 5_000;
const SETTLE_TIMEOUT_MS = 90_000;
const LOOK_PERIOD_MS = 50;
/** As many looks in a row must find all well before a node is taken for back. */
const GOOD_LOOKS = 10;
/** Where containers ask for names, on every node. */
const NAME_SERVER = '10.199.0.1';

interface Way {
  readonly name: string;
  readonly probe: Probe;
  readonly url: string;
}

interface Fault {
  readonly name: string;
  /** Breaks something of worker `node`, and resolves when the effects may be counted. */
  readonly strike: (outages: Outages, node: ClusterNode) => Promise<void>;
}

const FAULTS: readonly Fault[] = [
  {
    name: 'replica killed (SIGKILL)',
    strike: async (outages, node) => {
      const before = await outages.containers(node, 'web');
      const { State } = await node.host.engine.inspect(before[0] ?? '');
      process.kill(State.Pid, 'SIGKILL');
      await eventually(
        async () => {
          const all = await Promise.all(outages.cluster.workers.map((worker) => outages.containers(worker, 'web')));
          const ids = all.flat();
          if (ids.length !== REPLICAS || ids.includes(before[0] ?? '')) throw new Error(`${ids.length} run`);
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a new replica' },
      );
      await delay(AFTER_MS);
    },
  },
  {
    name: 'worker killed, restarted',
    strike: async (_outages, node) => {
      await node.kill();
      await delay(AWAY_MS);
      await node.start();
      await delay(AFTER_MS);
    },
  },
  {
    name: 'engine killed, restarted',
    strike: async (_outages, { host }) => {
      await host.killEngine();
      await delay(AWAY_MS);
      await host.startEngine();
      await delay(AFTER_MS);
    },
  },
  {
    name: 'engine restarted',
    strike: async (_outages, { host }) => {
      await host.stopEngine();
      await delay(AWAY_MS);
      await host.startEngine();
      await delay(AFTER_MS);
    },
  },
];

/**
 * What clients notice when parts of a cluster die: requests without end through every node's published port from
 * outside, and through the virtual address from a container of a node that nothing happens to. Engines run with
 * live-restore. Then nodes are cut off, and it is timed how soon after their return everything works there.
 */
export async function benchOutages(): Promise<void> {
  await withOutages(async (outages) => {
    for (const fault of FAULTS) await outages.measure(fault);
    for (const seconds of CUT_SECONDS) await outages.cutOff(seconds);
  });
}

export async function benchLongOutage(): Promise<void> {
  await withOutages((outages) => outages.cutOff(LONG_CUT_SECONDS));
}

async function withOutages(work: (outages: Outages) => Promise<void>): Promise<void> {
  console.log(`\nOutages: three managers, three workers, ${REPLICAS} replicas, four network paths`);
  const image = await buildTestImage();
  const cluster = await LabCluster.create({
    name: 'bench-outages',
    managerCount: 3,
    workerCount: 3,
    liveRestore: true,
    images: [image],
  });
  try {
    // One on each node, so that a replica is always where it is wanted.
    const create = ['service', 'create', '--detach', '--mode', 'global', '--restart-delay', '1s'];
    await cluster.mustSwarmctl([...create, '--name', 'web', '--publish', `${PORT}:80`, image.reference]);
    // It outlasts a cut: else the time until the network works again would be that of the engine making another.
    await cluster.mustSwarmctl([...create, '--name', 'asker', '--on-node-down', 'never', image.reference]);
    const outages = new Outages(cluster, image.reference);
    await outages.settle();
    await work(outages);
  } finally {
    await cluster.destroy();
  }
}

class Outages {
  readonly cluster: LabCluster;
  private readonly image: string;

  constructor(cluster: LabCluster, image: string) {
    this.cluster = cluster;
    this.image = image;
  }

  /** Ids of a service's running containers on a worker. */
  async containers({ host }: ClusterNode, service: string): Promise<string[]> {
    const filters = encodeURIComponent(JSON.stringify({ label: [TASK_ID_LABEL], status: ['running'] }));
    const found = await host.engine.json<{ Id: string; Names: string[] }[]>(
      'GET',
      `/containers/json?filters=${filters}`,
    );
    return found.filter(({ Names }) => Names.some((name) => name.startsWith(`/${service}.`))).map(({ Id }) => Id);
  }

  /** Waits until every way works on every node. */
  async settle(): Promise<void> {
    const everywhere = async (): Promise<void> => {
      for (const worker of this.cluster.workers) {
        if ((await this.containers(worker, 'web')).length !== 1) throw new Error(`no replica on ${worker.name}`);
        await this.lookAt(worker);
      }
    };
    await eventually(everywhere, { timeoutMs: SETTLE_TIMEOUT_MS, what: 'every path to the replicas' });
  }

  async measure({ name, strike }: Fault): Promise<void> {
    const failures: number[] = [];
    const gaps: number[] = [];
    const spans: number[] = [];
    let requests = 0;
    for (let round = 0; round < ROUNDS; round += 1) {
      const node = this.mustWorker(round % 2);
      const loads = await this.startLoads(await this.ways(this.mustWorker(2)));
      await strike(this, node);
      for (const { load } of loads) {
        const summary = await load.stop();
        const { failureCount, badStatusCount, requests: count } = summary;
        failures.push(failureCount + badStatusCount);
        gaps.push(summary.longestGapMs);
        spans.push(spanOf(summary));
        requests += count;
      }
      await this.settle();
    }
    const failed = failures.reduce((sum, count) => sum + count, 0);
    const most = Math.max(...gaps).toFixed(0);
    console.log(
      `  ${name.padEnd(26)} ${failed} of ${requests} requests failed within ${Math.max(...spans).toFixed(0)} ms; ` +
        `response gap on any path: max ${most} ms, p50 ${median(gaps).toFixed(0)} ms`,
    );
  }

  /** Cuts a node off for so long. A service is made meanwhile, so that what the node knew before is not enough. */
  async cutOff(seconds: number): Promise<void> {
    const { lab } = this.cluster;
    const cut = this.mustWorker(0);
    const elsewhere = (await this.ways(this.mustWorker(2))).filter(({ name }) => name !== cut.name);
    const loads = await this.startLoads(elsewhere);
    const atMs = performance.now();
    await lab.partition(cut.host);
    const missed = `missed-${seconds}`;
    const options = ['--name', missed, '--constraint', `node.hostname!=${cut.name}`];
    await Promise.all([
      delay(seconds * 1_000),
      this.cluster.mustSwarmctl(['service', 'create', '--detach', ...options, this.image]),
    ]);
    const summaries = await Promise.all(loads.map(({ load }) => load.stop()));
    await lab.heal(cut.host);
    const tookMs = await this.timeUntilBack(cut, missed);
    for (const [index, summary] of summaries.entries()) {
      const { failureCount, requests, longestGapMs } = summary;
      console.log(
        `  ${seconds} s partition, other nodes via ${elsewhere[index]?.name}: ${failureCount} of ${requests} failed ` +
          `within ${spanOf(summary).toFixed(0)} ms; response gap: max ${longestGapMs.toFixed(0)} ms`,
      );
    }
    const wholeSeconds = ((performance.now() - atMs) / 1_000).toFixed(0);
    console.log(
      `  ${seconds} s partition: node recovered ${tookMs.toFixed(0)} ms after reconnecting (${wholeSeconds} s total)`,
    );
    await this.settle();
  }

  /** From now until names, virtual address and published port work on a node and go on to. */
  private async timeUntilBack(node: ClusterNode, missed: string): Promise<number> {
    const fromMs = performance.now();
    let sinceMs = fromMs;
    let good = 0;
    while (good < GOOD_LOOKS && performance.now() - fromMs < SETTLE_TIMEOUT_MS) {
      try {
        const inside = await this.asker(node);
        await inside.get(`http://${await this.virtualIp(inside, missed)}/`, { timeoutMs: 1_000 });
        await this.lookAt(node);
        if (good === 0) sinceMs = performance.now();
        good += 1;
      } catch {
        good = 0;
      }
      await delay(LOOK_PERIOD_MS);
    }
    return good === GOOD_LOOKS ? sinceMs - fromMs : Number.POSITIVE_INFINITY;
  }

  /** Tries names, virtual address and published port on one node; throws unless all of it works. */
  private async lookAt(node: ClusterNode): Promise<void> {
    const inside = await this.asker(node);
    const virtualIp = await this.virtualIp(inside);
    const outside = `http://${node.host.address}:${PORT}/`;
    for (let count = 0; count < REPLICAS; count += 1) {
      for (const [probe, url] of [
        [inside, `http://${virtualIp}/`] as const,
        [this.cluster.client.probe(), outside] as const,
      ]) {
        await probe.get(url, { timeoutMs: 1_000 });
      }
    }
  }

  private async ways(asking: ClusterNode): Promise<Way[]> {
    const inside = await this.asker(asking);
    const outside = this.cluster.client.probe();
    return [
      ...this.cluster.workers.map(({ name, host }) => ({
        name,
        probe: outside,
        url: `http://${host.address}:${PORT}/`,
      })),
      { name: 'the virtual IP', probe: inside, url: `http://${await this.virtualIp(inside)}/` },
    ];
  }

  private async startLoads(ways: readonly Way[]): Promise<{ readonly load: Load }[]> {
    const loads: { load: Load }[] = [];
    for (const { probe, url } of ways) loads.push({ load: await probe.startLoad(url, PACE) });
    return loads;
  }

  private async asker(node: ClusterNode): Promise<Probe> {
    const [container] = await this.containers(node, 'asker');
    if (container === undefined) throw new Error(`no container on ${node.name} to send requests from`);
    return await node.host.containerProbe(container);
  }

  private async virtualIp(inside: Probe, service = 'web'): Promise<string> {
    const { addresses } = await inside.lookUp(service, NAME_SERVER, { timeoutMs: 1_000 });
    const [first] = addresses;
    if (first === undefined) throw new Error('the service name did not resolve');
    return first;
  }

  private mustWorker(index: number): ClusterNode {
    const worker = this.cluster.workers[index];
    if (worker === undefined) throw new Error(`no worker ${index + 1}`);
    return worker;
  }
}

/** From the first failed request to the last, as far as the load remembers them. */
function spanOf({ failures }: LoadSummary): number {
  return (failures.at(-1)?.atMs ?? 0) - (failures[0]?.atMs ?? 0);
}
