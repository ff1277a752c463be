import { setTimeout as sleep } from 'node:timers/promises';
import { buildTestImage, chosenEngine, type EngineClient } from '@skep/testing';
import { waitForContainers, withContest } from './contest.ts';

const STALLS_MS = [8_000, 30_000];
/** How long a system gets to act on the node's return. */
const AFTERMATH_MS = 15_000;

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
  await withContest({ images: [image], nodeCount: 3, managerCount: 1 }, async ({ lab, systems }) => {
    const names = Object.keys(SERVICES);
    for (const stallMs of STALLS_MS) {
      for (const system of systems) {
        await system.createOverlay(`stall-${stallMs}`);
        for (const [name, flags] of Object.entries(SERVICES)) {
          await system.createService(name, ...flags, `--network=stall-${stallMs}`, image.reference);
          await system.waitForTasks(name, system.hosts.length);
        }
        await waitForContainers(system.engines, names.length);
        const before = await runningOn(system.last.engine);
        await lab.partition(system.last);
        await sleep(stallMs);
        await lab.heal(system.last);
        await system.waitForNodes();
        await sleep(AFTERMATH_MS);
        const after = await runningOn(system.last.engine);
        const stopped = before.filter((name) => !after.includes(name)).map((name) => name.split('.')[0]);
        const label = `${stallMs / 1_000} s, ${system.name}`;
        console.log(
          `    ${label.padEnd(17)} restarted ${stopped.length} of ${before.length}  ${stopped.sort().join(' ')}`,
        );
        await system.run('service', 'rm', ...names);
        await waitForContainers(system.engines, 0);
      }
    }
  });
}

/** A task's container is named after its service, its slot and its ID. */
async function runningOn(engine: EngineClient): Promise<readonly string[]> {
  const containers = await engine.list([]);
  return containers.flatMap(({ Names, State }) => (State === 'running' ? (Names[0] ?? '').slice(1) : []));
}
