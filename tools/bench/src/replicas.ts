import { buildTestImage, type EngineClient } from '@skep/testing';
import type { Orchestrator } from './orchestrators.ts';
import { waitForContainers, withSharedEngines } from './shared-engines.ts';
import { printTimings, takeTurns, timeStarts } from './turns.ts';

const SCENARIOS: readonly Scenario[] = [
  { name: '1, no --network', replicas: 1, rounds: 7 },
  { name: '1, overlay new to the node', replicas: 1, network: 'new', rounds: 7 },
  { name: '1, overlay in use on the node', replicas: 1, network: 'used', rounds: 7 },
  { name: '30, no --network', replicas: 30, rounds: 3 },
  { name: '30, overlay new to the nodes', replicas: 30, network: 'new', rounds: 3 },
];
const SERVICE = 'web';
/** Keeps the network `used` on every node. */
const RESIDENT_SERVICE = 'resident';
/** Containers a worker starts at once (services/worker); the bare engines are driven with as many. */
const PARALLEL_PER_ENGINE = 8;

interface Scenario {
  readonly name: string;
  readonly replicas: number;
  readonly network?: 'new' | 'used';
  readonly rounds: number;
}

/** One way to start containers on the engines. */
interface Starter {
  readonly name: string;
  start(scenario: Scenario): Promise<unknown>;
  /** How many containers the system reports as running. */
  running(): Promise<number>;
  remove(): Promise<unknown>;
}

/**
 * From the command until its containers have started, and until they are reported as running. Skep, Docker Swarm and
 * the bare Engine API take turns on the same three engines.
 */
export async function benchReplicas(): Promise<void> {
  console.log('\nReplicas: from the command until the containers have started (and are reported), median of rounds');
  const image = await buildTestImage();
  await withSharedEngines({ name: 'bench-replicas', images: [image] }, async ({ engines, orchestrators }) => {
    const starters: Starter[] = [];
    for (const orchestrator of orchestrators) starters.push(await serviceStarter(orchestrator, image.reference));
    await compare(engines, [...starters, bareStarter(engines, image.reference)]);
  });
}

async function compare(engines: readonly EngineClient[], starters: readonly Starter[]): Promise<void> {
  // One of Skep and one of Swarm on each engine.
  const onlyResidents = (): Promise<void> => waitForContainers(engines, 2);
  await onlyResidents();
  for (const scenario of SCENARIOS) {
    const results = await takeTurns(starters, scenario.rounds, async (starter) => {
      const timing = await timeStarts({
        engines,
        count: scenario.replicas,
        cause: () => starter.start(scenario),
        isReported: async () => (await starter.running()) === scenario.replicas,
      });
      await starter.remove();
      await onlyResidents();
      return timing;
    });
    console.log(`  ${scenario.name}`);
    printTimings(results);
  }
}

/** Sets up the networks and the resident service. */
async function serviceStarter(orchestrator: Orchestrator, image: string): Promise<Starter> {
  const networks = { new: await orchestrator.createOverlay('new'), used: await orchestrator.createOverlay('used') };
  await orchestrator.createService(RESIDENT_SERVICE, ['--mode', 'global', '--network', networks.used, image]);
  return {
    name: orchestrator.name,
    start: ({ replicas, network }) => {
      const attachment = network === undefined ? [] : ['--network', networks[network]];
      return orchestrator.createService(SERVICE, ['--replicas', String(replicas), ...attachment, image]);
    },
    running: () => orchestrator.runningTasks(SERVICE),
    remove: () => orchestrator.run(['service', 'rm', SERVICE]),
  };
}

/** The lower bound: no command line, no scheduler, and always the engine's default bridge. */
function bareStarter(engines: readonly EngineClient[], image: string): Starter {
  let started: (readonly [EngineClient, string])[] = [];
  const startOn = async (engine: EngineClient, count: number): Promise<void> => {
    let left = count;
    const startSome = async (): Promise<void> => {
      while (left > 0) {
        left -= 1;
        started.push([engine, await engine.run({ image })]);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL_PER_ENGINE }, startSome));
  };
  return {
    name: 'bare engine',
    start: ({ replicas }) => {
      started = [];
      const shareOf = (index: number): number => Math.ceil((replicas - index) / engines.length);
      return Promise.all(engines.map((engine, index) => startOn(engine, shareOf(index))));
    },
    running: () => Promise.resolve(started.length),
    remove: () => Promise.all(started.map(([engine, id]) => engine.remove(id))),
  };
}
