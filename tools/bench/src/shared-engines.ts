import { mustExist } from '@skep/base';
import { condaForgeProgram, type EngineClient, eventually, type Lab, type TestImage } from '@skep/testing';
import { BenchCluster } from './bench-cluster.ts';
import { type Orchestrator, Skep, Swarm } from './orchestrators.ts';
import { SwarmPeer } from './swarm.ts';

const ENGINE_COUNT = 3;
const TIMEOUT_MS = 120_000;

interface SharedEnginesOptions {
  /** Name of the lab. */
  readonly name: string;
  readonly images: readonly TestImage[];
  /** How many of the engines, from the first, are Swarm managers. Default: all. */
  readonly swarmManagerCount?: number;
}

interface SharedEngines {
  readonly lab: Lab;
  /** Of the hosts w1, w2 and w3. */
  readonly engines: readonly EngineClient[];
  /** Skep first. */
  readonly orchestrators: readonly Orchestrator[];
}

/**
 * Runs `measure` on three engines that are both Skep's workers and a Docker Swarm. Skep's three managers have hosts of
 * their own. Does nothing if Docker's command line cannot be installed.
 */
export async function withSharedEngines(
  { name, images, swarmManagerCount }: SharedEnginesOptions,
  measure: (shared: SharedEngines) => Promise<void>,
): Promise<void> {
  const docker = await condaForgeProgram('docker', 'docker-cli');
  if (docker === undefined) return;
  const cluster = await BenchCluster.create({ name, managerCount: 3, workerCount: ENGINE_COUNT, images });
  try {
    const hosts = cluster.lab.workers.map(({ host }) => host);
    const engines = hosts.map(({ engine }) => engine);
    (await SwarmPeer.start(hosts, 1, swarmManagerCount)).close();
    const orchestrators = [new Skep(cluster), new Swarm(docker, mustExist(engines[0], 'the first engine'))];
    await waitForNodes(orchestrators);
    await measure({ lab: cluster.lab.lab, engines, orchestrators });
  } finally {
    await cluster.destroy();
  }
}

export async function waitForNodes(orchestrators: readonly Orchestrator[]): Promise<void> {
  for (const orchestrator of orchestrators) {
    const what = `all nodes of ${orchestrator.name} are ready`;
    await eventually(() => orchestrator.areNodesReady(), { timeoutMs: TIMEOUT_MS, what });
  }
}

/** Waits until each engine has `count` running containers and no others. */
export async function waitForContainers(engines: readonly EngineClient[], count: number): Promise<void> {
  const haveOnlyThose = async (): Promise<boolean> => {
    const lists = await Promise.all(engines.map((engine) => engine.list([])));
    return lists.every((list) => list.length === count && list.every(({ State }) => State === 'running'));
  };
  await eventually(haveOnlyThose, { timeoutMs: TIMEOUT_MS, what: `each engine has ${count} containers, all running` });
}
