import { RpcChannel } from '@skep/adapter-grpc';
import type { ControlMethods } from '@skep/contracts';
import { buildTestImage, type ClusterNode, eventually, LabCluster, type TestImage } from '@skep/testing';
import { median } from './latency.ts';

const REPLICAS = 30;
const ROUNDS = 3;
/** Containers a worker starts at once (services/worker); the bare engines are driven with as many. */
const PARALLEL_PER_ENGINE = 8;
const TIMEOUT_MS = 120_000;

/**
 * From `service create --replicas 30` until all of them run, over three workers, beside the bare Engine API that
 * creates and starts ten containers on each of the same three engines with the same parallelism.
 */
export async function benchReplicas(): Promise<void> {
  console.log(`\nReplicas: time to start ${REPLICAS} on three engines vs. the bare Engine API, median of rounds`);
  const image = await buildTestImage();
  const cluster = await LabCluster.create({ name: 'bench-replicas', managerCount: 3, workerCount: 3, images: [image] });
  try {
    const ours: number[] = [];
    const bare: number[] = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      ours.push(await timeService(cluster, `web${round}`, image));
      bare.push(await timeBareEngines(cluster.workers, image));
    }
    const [skepMs, bareMs] = [median(ours), median(bare)];
    console.log(
      `  skep ${skepMs.toFixed(0)} ms   bare engines ${bareMs.toFixed(0)} ms   ratio ${(skepMs / bareMs).toFixed(2)}`,
    );
  } finally {
    await cluster.destroy();
  }
}

async function timeService(cluster: LabCluster, name: string, image: TestImage): Promise<number> {
  const manager = cluster.managers[0];
  const channel = new RpcChannel({ address: `unix://${manager?.socketPath}` });
  try {
    const control = channel.client<ControlMethods>('Control');
    const startedAtMs = performance.now();
    await cluster.mustSwarmctl([
      'service',
      'create',
      '--detach',
      '--name',
      name,
      '--replicas',
      String(REPLICAS),
      image.reference,
    ]);
    await eventually(
      async () => {
        const { status } = await control.getService({ reference: name }, { deadlineMs: 5_000 });
        if (status.runningTasks < REPLICAS) throw new Error(`${status.runningTasks} run`);
      },
      { timeoutMs: TIMEOUT_MS, what: `${REPLICAS} replicas are running`, intervalMs: 20 },
    );
    const tookMs = performance.now() - startedAtMs;
    await cluster.mustSwarmctl(['service', 'rm', name]);
    await eventually(() => noContainers(cluster.workers), { timeoutMs: TIMEOUT_MS, what: 'the containers are gone' });
    return tookMs;
  } finally {
    channel.close();
  }
}

async function noContainers(workers: readonly ClusterNode[]): Promise<void> {
  for (const worker of workers) {
    const left = await worker.host.engine.list([]);
    if (left.length > 0) throw new Error(`${left.length} on ${worker.name}`);
  }
}

async function timeBareEngines(workers: readonly ClusterNode[], image: TestImage): Promise<number> {
  const startedAtMs = performance.now();
  const made = await Promise.all(workers.map((worker) => startMany(worker, REPLICAS / workers.length, image)));
  const tookMs = performance.now() - startedAtMs;
  await Promise.all(
    workers.map((worker, index) => Promise.all((made[index] ?? []).map((id) => worker.host.engine.remove(id)))),
  );
  return tookMs;
}

async function startMany(worker: ClusterNode, count: number, image: TestImage): Promise<string[]> {
  const ids: string[] = [];
  let left = count;
  await Promise.all(
    Array.from({ length: PARALLEL_PER_ENGINE }, async () => {
      while (left > 0) {
        left -= 1;
        ids.push(await worker.host.engine.run({ image: image.reference }));
      }
    }),
  );
  return ids;
}
