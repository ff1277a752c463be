import { cpSync } from 'node:fs';
import { PREVIOUS_RELEASE as PREVIOUS } from '@skep/store';
import { CURRENT_RELEASE, type EngineClient, eventually, Lab, type LabHost, type TestImage } from '@skep/testing';
import { cachedRelease, PREVIOUS_RELEASE } from '@skep/testing/releases';
import { type Orchestrator, releaseOn, Skep, Swarm } from './orchestrators.ts';

const TIMEOUT_MS = 120_000;

interface ContestOptions {
  readonly images: readonly TestImage[];
  /** Of each system. */
  readonly nodeCount: number;
  /** Default: all nodes. */
  readonly managerCount?: number;
}

export interface Contest {
  /** Its client `laptop` is in no cluster. */
  readonly lab: Lab;
  /** This tree, the previous release and Docker Swarm. */
  readonly systems: readonly [Skep, Skep, Swarm];
}

/** Runs `measure` on three clusters of the same shape, each with engines of its own. */
export async function withContest(
  { images, nodeCount, managerCount = nodeCount }: ContestOptions,
  measure: (contest: Contest) => Promise<void>,
): Promise<void> {
  const previousRelease = await cachedRelease(PREVIOUS_RELEASE);
  const namesOf = (prefix: string): string[] => Array.from({ length: nodeCount }, (_, at) => `${prefix}${at + 1}`);
  const hosts = ['skep', 'previous', 'swarm'].flatMap(namesOf).map((name) => ({ name, engine: true }));
  const lab = await Lab.create({ name: `bench-${process.pid}`, hosts, clients: ['laptop'], images });
  try {
    const hostsOf = (prefix: string): LabHost[] => namesOf(prefix).map((name) => lab.host(name));
    for (const host of hostsOf('skep')) cpSync(CURRENT_RELEASE, releaseOn(host), { recursive: true });
    for (const host of hostsOf('previous')) cpSync(previousRelease, releaseOn(host), { recursive: true });
    // What swarmctl keeps between runs goes with the lab.
    process.env['XDG_CACHE_HOME'] = process.env['SKEP_CONFIG'] = lab.host('laptop').directory;
    const systems = [
      new Skep('Skep', hostsOf('skep')),
      new Skep(`Skep ${PREVIOUS.version}`, hostsOf('previous')),
      new Swarm('Swarm', hostsOf('swarm')),
    ] as const;
    await eachOf(systems, async (system) => {
      await system.start(managerCount);
      await system.waitForNodes();
    });
    await measure({ lab, systems });
  } finally {
    await lab.destroy();
  }
}

/** Runs `act` on all systems at once, for work such as set-up. */
export async function eachOf<System extends Orchestrator>(
  systems: readonly System[],
  act: (system: System) => Promise<unknown>,
): Promise<void> {
  await Promise.all(systems.map(act));
}

/** Waits until each engine has `count` running containers and no others. */
export async function waitForContainers(engines: readonly EngineClient[], count: number): Promise<void> {
  const haveOnlyThose = async (): Promise<boolean> => {
    const lists = await Promise.all(engines.map((engine) => engine.list([])));
    return lists.every((list) => list.length === count && list.every(({ State }) => State === 'running'));
  };
  await eventually(haveOnlyThose, { timeoutMs: TIMEOUT_MS, what: `each engine has ${count} containers, all running` });
}
