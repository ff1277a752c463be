import { buildTestImage } from '@skep/testing';
import type { BenchOptions } from './bench-options.ts';
import { eachOf, waitForContainers, withContest } from './contest.ts';
import { Table } from './table.ts';
import { timeStarts } from './turns.ts';

const REPLICAS_PER_NODE = 2;
const REPLICAS = 3 * REPLICAS_PER_NODE;

/** How long it takes to replace the replicas of a worker that is cut off. */
export async function benchLostNode({ slowRounds }: BenchOptions): Promise<void> {
  console.log(`\n## Lost node\n\n${REPLICAS} replicas on a manager and two workers, median of ${slowRounds} rounds.`);
  const image = await buildTestImage();
  await withContest({ images: [image], nodeCount: 3, managerCount: 1 }, async ({ lab, systems }) => {
    const table = new Table(systems);
    for (let round = 0; round < slowRounds; round += 1) {
      await eachOf(systems, async (system) => {
        await waitForContainers(system.engines, 0);
        await system.waitForNodes();
        await system.createOverlay(`round${round}`);
        await system.createService('web', `--replicas=${REPLICAS}`, `--network=round${round}`, image.reference);
        await system.waitForTasks('web', REPLICAS);
        await waitForContainers(system.engines, REPLICAS_PER_NODE);
      });
      for (const system of systems) {
        const survivors = system.engines.slice(0, -1);
        const seconds = await timeStarts(survivors, REPLICAS_PER_NODE, () => lab.partition(system.last));
        table.add("From cutting a worker's link until its replicas have started elsewhere", system, seconds, 's');
      }
      await eachOf(systems, async (system) => {
        await system.run('service', 'rm', 'web');
        await lab.heal(system.last);
      });
    }
    console.log(table.toString());
  });
}
