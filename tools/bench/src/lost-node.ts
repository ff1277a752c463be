import { buildTestImage, chosenEngine, eventually } from '@skep/testing';
import { waitForContainers, waitForNodes, withSharedEngines } from './shared-engines.ts';
import { printTimings, takeTurns, timeStarts } from './turns.ts';

const SERVICE = 'web';
const REPLICAS_PER_NODE = 2;
const ROUNDS = 3;
const LOST_HOST = 'w3';
const TIMEOUT_MS = 120_000;

/** How long Skep and Docker Swarm take to replace the replicas of a worker that is cut off, with default settings. */
export async function benchLostNode(): Promise<void> {
  console.log(`
Lost node: ${REPLICAS_PER_NODE} replicas on each of three ${chosenEngine()} engines, median of ${ROUNDS} rounds
  Default settings, on an overlay. The node is a worker in both systems, and every engine has the image.
  From cutting the node's link until its replicas have started on the others, and until they are reported as running.`);
  const image = await buildTestImage();
  // Losing a Swarm manager could add an election, which Skep would not have.
  const options = { name: 'bench-lost-node', images: [image], swarmManagerCount: 1 };
  await withSharedEngines(options, async ({ lab, engines, orchestrators }) => {
    const replicas = REPLICAS_PER_NODE * engines.length;
    const survivors = engines.filter(({ socketPath }) => socketPath !== lab.host(LOST_HOST).engine.socketPath);
    const results = await takeTurns(orchestrators, ROUNDS, async (orchestrator, round) => {
      const runsAll = async (): Promise<boolean> => (await orchestrator.runningTasks(SERVICE)) === replicas;
      const network = await orchestrator.createOverlay(`round-${round}`);
      await orchestrator.createService(SERVICE, [
        '--replicas',
        String(replicas),
        '--network',
        network,
        image.reference,
      ]);
      await eventually(runsAll, { timeoutMs: TIMEOUT_MS, what: `${orchestrator.name} runs all replicas` });
      await waitForContainers(engines, REPLICAS_PER_NODE);
      const timing = await timeStarts({
        engines: survivors,
        count: REPLICAS_PER_NODE,
        cause: () => lab.partition(LOST_HOST),
        isReported: runsAll,
      });
      await lab.heal(LOST_HOST);
      await orchestrator.run(['service', 'rm', SERVICE]);
      await waitForContainers(engines, 0);
      await waitForNodes(orchestrators);
      return timing;
    });
    printTimings(results);
  });
}
