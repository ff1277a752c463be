import { buildTestImage } from '@skep/testing';
import type { BenchOptions } from './bench-options.ts';
import { eachOf, withContest } from './contest.ts';
import { Table } from './table.ts';
import { timeStarts, turns } from './turns.ts';

const REPLICAS = 6;

/** How long it takes to replace a service's image: by default one replica at a time, stop-first. */
export async function benchRollingUpdate({ slowRounds }: BenchOptions): Promise<void> {
  console.log(`\n## Rolling update\n\n${REPLICAS} replicas on three managers, median of ${slowRounds} rounds.`);
  const [first, second] = await Promise.all([buildTestImage({ version: '1' }), buildTestImage({ version: '2' })]);
  await withContest({ images: [first, second], nodeCount: 3 }, async ({ systems }) => {
    await eachOf(systems, async (system) => {
      await system.createOverlay('apps');
      await system.createService('web', `--replicas=${REPLICAS}`, '--network=apps', first.reference);
      await system.waitForTasks('web', REPLICAS);
    });
    const table = new Table(systems);
    for (const [system, round] of turns(systems, slowRounds)) {
      const { reference } = round % 2 === 0 ? second : first;
      const seconds = await timeStarts(system.engines, REPLICAS, () =>
        system.run('service', 'update', '--detach', '--no-resolve-image', '--image', reference, 'web'),
      );
      const startedAtMs = performance.now();
      await system.waitForUpdate('web');
      table.add('From `service update --image` until the last new container has started', system, seconds, 's');
      table.add('Until it is reported as complete', system, seconds + (performance.now() - startedAtMs) / 1_000, 's');
    }
    console.log(table.toString());
  });
}
