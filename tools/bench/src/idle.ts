import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { buildTestImage, eventually, Lab, type LabHost, mustRunCommand, pause } from '@skep/testing';
import { median } from './latency.ts';
import { type ManagerNode, startManagerNode } from './manager-node.ts';
import { type ProcessUsage, sumUsage, usageOfTree } from './process-usage.ts';
import { SwarmPeer } from './swarm.ts';

const REPLICAS = 10;
/** V8 and Go return the memory of a burst of work only after two or three minutes. */
const SETTLE_MS = 180_000;
/** As in deploy/prometheus/prometheus.yml. */
const SCRAPE_PERIOD_MS = 15_000;
/** Two minutes, so that everything that runs once a minute is counted twice. */
const PERIODS = 8;
const TIMEOUT_MS = 60_000;

/** The memory and CPU time of an idle manager node, beside a Docker Swarm manager and an engine in no cluster. */
export async function benchIdle(): Promise<void> {
  console.log('\nIdle: a cluster of one manager node, including child processes');
  const image = await buildTestImage();
  const hosts = ['skep', 'swarm', 'bare'].map((name) => ({ name, engine: true }));
  const lab = await Lab.create({ name: 'bench-idle', hosts, images: [image] });
  try {
    const node = await startManagerNode(lab.host('skep'));
    (await SwarmPeer.start([lab.host('swarm')], 1)).close();
    const pids = {
      manager: node.managerPid,
      worker: node.workerPid,
      "Skep's engine": enginePid(lab.host('skep')),
      'Swarm with its engine': enginePid(lab.host('swarm')),
      'engine in no cluster': enginePid(lab.host('bare')),
    };
    await measure('no services', pids, () => Promise.resolve());

    const create = ['service', 'create', '--quiet', '--no-resolve-image', '--replicas', String(REPLICAS)];
    for (const client of [node.swarmctl, ['docker', '--host', `unix://${lab.host('swarm').dockerSocket}`]]) {
      await mustRunCommand([...client, ...create, '--name', 'web', image.reference], { timeoutMs: TIMEOUT_MS });
    }
    for (let count = 0; count < REPLICAS; count += 1) await lab.host('bare').engine.run({ image: image.reference });
    await scrape(lab.host('skep'), node);
    await measure(`${REPLICAS} replicas, and Skep's metrics are scraped`, pids, () => scrape(lab.host('skep'), node));
  } finally {
    await lab.destroy();
  }
}

/** Prints the median memory and the mean CPU share of each process tree. */
async function measure(
  title: string,
  pids: Readonly<Record<string, number>>,
  eachPeriod: () => Promise<void>,
): Promise<void> {
  await pause(SETTLE_MS);
  const startedAtMs = performance.now();
  const samples = [await sample(pids)];
  for (let period = 0; period < PERIODS; period += 1) {
    await Promise.all([eachPeriod(), pause(SCRAPE_PERIOD_MS)]);
    samples.push(await sample(pids));
  }
  const elapsedMs = performance.now() - startedAtMs;
  console.log(`  ${title}`);
  for (const names of [['manager', 'worker'], ...Object.keys(pids).map((name) => [name])]) {
    const series = samples.map((usages) => sumUsage(names.flatMap((name) => usages.get(name) ?? [])));
    const megabytes = (key: keyof ProcessUsage): string =>
      (median(series.map((usage) => usage[key])) / 1e6).toFixed(0).padStart(4);
    const share = ((series.at(-1)?.cpuMs ?? 0) - (series[0]?.cpuMs ?? 0)) / elapsedMs;
    const resident = `RSS ${megabytes('rssBytes')} MB   PSS ${megabytes('pssBytes')} MB`;
    const memory = `${resident}   anonymous ${megabytes('anonymousBytes')} MB`;
    console.log(`    ${names.join(' and ').padEnd(22)} ${memory}   ${(share * 100).toFixed(2)}% of a core`);
  }
}

/** Tries again when a child ends while it is read, so that its time is counted exactly once. */
function sample(pids: Readonly<Record<string, number>>): Promise<Map<string, ProcessUsage>> {
  return eventually(() => new Map(Object.entries(pids).map(([name, pid]) => [name, usageOfTree(pid)])), {
    timeoutMs: TIMEOUT_MS,
    what: 'all processes can be read',
  });
}

async function scrape(host: LabHost, node: ManagerNode): Promise<void> {
  for (const url of node.metricsUrls) await mustRunCommand([...host.enterCommand, 'busybox', 'wget', '-qO-', url]);
}

/** containerd is the daemon's child. Containers and their shims are not. */
function enginePid(host: LabHost): number {
  return Number(readFileSync(`${dirname(host.dockerSocket)}/docker.pid`, 'utf8'));
}
