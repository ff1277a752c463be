import { setTimeout as sleep } from 'node:timers/promises';
import { buildTestImage, chosenEngine, type EngineClient, eventually } from '@skep/testing';
import { waitForContainers, waitForNodes, withSharedEngines } from './shared-engines.ts';

const STALLS_MS = [8_000, 30_000];
const STALLED_HOST = 'w3';
/** How long a system gets to act on the node's return. */
const AFTERMATH_MS = 15_000;
const TIMEOUT_MS = 120_000;

/** Each has one task on every node. Only the last two have replacements that can start elsewhere. */
const SERVICES: Readonly<Record<string, readonly string[]>> = {
  global: ['--mode', 'global'],
  confined: ['--replicas', '3', '--replicas-max-per-node', '1'],
  slow: ['--replicas', '3', '--health-cmd', 'true', '--health-interval', '10s'],
  quick: ['--replicas', '3'],
};

/** Which tasks Skep and Docker Swarm restart after a worker has had no network for a while, with default settings. */
export async function benchStalls(): Promise<void> {
  console.log(`
Stalls: one of three ${chosenEngine()} engines has no network, with a task of each service
  "confined" fits on no other node, "slow" is healthy after 10 s, and "quick" has no health check.`);
  const image = await buildTestImage();
  const options = { name: 'bench-stalls', images: [image], swarmManagerCount: 1 };
  await withSharedEngines(options, async ({ lab, engines, orchestrators }) => {
    const { engine } = lab.host(STALLED_HOST);
    const names = Object.keys(SERVICES);
    for (const stallMs of STALLS_MS) {
      for (const orchestrator of orchestrators) {
        const network = await orchestrator.createOverlay(`stall-${stallMs}`);
        for (const [name, flags] of Object.entries(SERVICES)) {
          await orchestrator.createService(name, [...flags, '--network', network, image.reference]);
          const runsAll = async (): Promise<boolean> => (await orchestrator.runningTasks(name)) === engines.length;
          await eventually(runsAll, { timeoutMs: TIMEOUT_MS, what: `${orchestrator.name} runs ${name}` });
        }
        await waitForContainers(engines, names.length);
        const before = await runningOn(engine);
        await lab.partition(STALLED_HOST);
        await sleep(stallMs);
        await lab.heal(STALLED_HOST);
        await waitForNodes(orchestrators);
        await sleep(AFTERMATH_MS);
        const after = await runningOn(engine);
        const stopped = before.filter((name) => !after.includes(name)).map((name) => name.split('.')[0]);
        const label = `${stallMs / 1_000} s, ${orchestrator.name}`;
        console.log(
          `    ${label.padEnd(12)} restarted ${stopped.length} of ${before.length}  ${stopped.sort().join(' ')}`,
        );
        await orchestrator.run(['service', 'rm', ...names]);
        await waitForContainers(engines, 0);
      }
    }
  });
}

/** A task's container is named after its service, its slot and its ID. */
async function runningOn(engine: EngineClient): Promise<readonly string[]> {
  const containers = await engine.list([]);
  return containers.flatMap(({ Names, State }) => (State === 'running' ? (Names[0] ?? '').slice(1) : []));
}
