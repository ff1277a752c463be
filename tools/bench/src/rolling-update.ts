import { buildTestImage, chosenEngine, eventually } from '@skep/testing';
import { withSharedEngines } from './shared-engines.ts';
import { printTimings, takeTurns, timeStarts } from './turns.ts';

const SERVICE = 'web';
const REPLICAS = 6;
const ROUNDS = 3;
const TIMEOUT_MS = 120_000;

/** How long Skep and Docker Swarm take to replace a service's image with their default settings. */
export async function benchRollingUpdate(): Promise<void> {
  console.log(`
Rolling update: ${REPLICAS} replicas on an overlay, three ${chosenEngine()} engines, median of ${ROUNDS} rounds
  Default settings: one replica at a time, stop-first, monitored for 5 s. Every engine has both images, which have no
  health check and exit promptly on SIGTERM.
  From the start of "service update --image" until the last new container has started, and until the update is
  reported as completed.`);
  const [first, second] = await Promise.all([buildTestImage({ version: '1' }), buildTestImage({ version: '2' })]);
  await withSharedEngines({ name: 'bench-update', images: [first, second] }, async ({ engines, orchestrators }) => {
    for (const orchestrator of orchestrators) {
      const network = await orchestrator.createOverlay(SERVICE);
      await orchestrator.createService(SERVICE, [
        '--replicas',
        String(REPLICAS),
        '--network',
        network,
        first.reference,
      ]);
      await eventually(async () => (await orchestrator.runningTasks(SERVICE)) === REPLICAS, {
        timeoutMs: TIMEOUT_MS,
        what: `${orchestrator.name} runs all replicas`,
      });
    }
    const results = await takeTurns(orchestrators, ROUNDS, (orchestrator, round) => {
      const { reference } = round % 2 === 0 ? second : first;
      return timeStarts({
        engines,
        count: REPLICAS,
        cause: () =>
          orchestrator.run(['service', 'update', '--detach', '--no-resolve-image', '--image', reference, SERVICE]),
        isReported: async () => (await orchestrator.updateState(SERVICE)) === 'completed',
      });
    });
    printTimings(results);
  });
}
