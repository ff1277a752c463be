import { buildTestImage } from '@skep/testing';
import type { BenchOptions } from './bench-options.ts';
import { eachOf, waitForContainers, withContest } from './contest.ts';
import { Table } from './table.ts';
import { timeStarts, turns } from './turns.ts';

const SCENARIOS = [
  { name: '1, no `--network`', replicas: 1, flags: [] },
  { name: '1, on an overlay that is new to the node', replicas: 1, flags: ['--network=new'] },
  { name: '1, on an overlay in use', replicas: 1, flags: ['--network=used'] },
  { name: '3, on an overlay in use', replicas: 3, flags: ['--network=used'] },
  { name: '30, on an overlay in use', replicas: 30, flags: ['--network=used'], isSlow: true },
];

/** From the start of `service create --detach` until the engines have started its containers. */
export async function benchReplicas(options: BenchOptions): Promise<void> {
  const [rounds, slowRounds] = [Math.min(options.rounds, 5), options.slowRounds];
  console.log(`\n## Starting containers\n\nThree managers, median of ${rounds} rounds, or ${slowRounds} for 30.`);
  const image = await buildTestImage();
  await withContest({ images: [image], nodeCount: 3 }, async ({ systems }) => {
    await eachOf(systems, async (system) => {
      await system.createOverlay('new');
      await system.createOverlay('used');
      await system.createService('resident', '--mode=global', '--network=used', image.reference);
      await system.waitForTasks('resident', system.hosts.length);
    });
    const table = new Table(systems);
    for (const { name, replicas, flags, isSlow } of SCENARIOS) {
      for (const [system] of turns(systems, isSlow ? slowRounds : rounds)) {
        const create = (): Promise<string> =>
          system.createService('web', `--replicas=${replicas}`, ...flags, image.reference);
        table.add(name, system, await timeStarts(system.engines, replicas, create), 's');
        await system.waitForTasks('web', replicas);
        await system.run('service', 'rm', 'web');
        await waitForContainers(system.engines, 1);
      }
    }
    console.log(table.toString());
  });
}
