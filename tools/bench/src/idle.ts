import { buildTestImage, eventually, type LabHost, pause } from '@skep/testing';
import { eachOf, waitForContainers, withContest } from './contest.ts';
import { enginePid, type Orchestrator, Skep } from './orchestrators.ts';
import { type ProcessUsage, sumUsage, usageOfTree } from './process-usage.ts';
import { Table } from './table.ts';

const CONTAINERS = 30;
/** Memory is read after both spans, because V8 and Go return that of a burst of work only after about three minutes. */
const REST_MS = 90_000;
const MEASURE_MS = 120_000;
const TIMEOUT_MS = 60_000;

/** The CPU time and memory of idle manager nodes, with child processes. The systems rest side by side. */
export async function benchIdle(): Promise<void> {
  console.log(
    `\n## Idle nodes\n\nThree managers. The leader and one follower are empty, and one runs ${CONTAINERS} containers.`,
  );
  const image = await buildTestImage();
  await withContest({ images: [image], nodeCount: 3 }, async ({ systems }) => {
    await eachOf(systems, async (system) => {
      // Swarm's nodes all have this machine's name, but each lists its own ID.
      const { Swarm } = await system.last.engine.json<{ Swarm: { NodeID: string } }>('GET', '/info');
      const constraint = Swarm.NodeID === '' ? `node.hostname==${system.last.name}` : `node.id==${Swarm.NodeID}`;
      await system.createOverlay('apps');
      const flags = [`--replicas=${CONTAINERS}`, '--network=apps', `--constraint=${constraint}`];
      await system.createService('web', ...flags, image.reference);
      await waitForContainers([system.last.engine], CONTAINERS);
    });
    await pause(REST_MS);
    const earlier = await sample(systems);
    await pause(MEASURE_MS);
    const later = await sample(systems);
    const table = new Table(systems);
    for (const system of systems) {
      const [leader, follower, loaded] = system.hosts.map((host) => usageBetween(earlier.get(host), later.get(host)));
      if (leader === undefined || follower === undefined || loaded === undefined) throw new Error('a node is missing');
      const add = (row: string, value: number, unit: string): void => table.add(row, system, value, unit);
      if (system instanceof Skep) {
        add("Share of a core: the leader's node", leader.percent, '%');
        add("Share of a core: a follower's node", follower.percent, '%');
        add("PSS of a follower's node", follower.pssMb, 'MB');
        add('PSS for each container', (loaded.pssMb - follower.pssMb) / CONTAINERS, 'MB');
      }
      add("With the engine, share of a core: the leader's node", leader.totalPercent, '%');
      add("With the engine, share of a core: a follower's node", follower.totalPercent, '%');
      add(
        `With the engine, share of a core: a follower's node with ${CONTAINERS} containers`,
        loaded.totalPercent,
        '%',
      );
      // All hosts run the same files of the engine, which makes its PSS too small.
      add("With the engine, RSS of a follower's node", follower.totalRssMb, 'MB');
    }
    console.log(table.toString());
  });
}

type NodeUsage = Readonly<Record<'own' | 'total', ProcessUsage>>;
type Figures = Readonly<Record<'percent' | 'pssMb' | 'totalPercent' | 'totalRssMb', number>>;

function usageBetween(earlier?: NodeUsage, later?: NodeUsage): Figures | undefined {
  if (earlier === undefined || later === undefined) return undefined;
  return {
    percent: (100 * (later.own.cpuMs - earlier.own.cpuMs)) / MEASURE_MS,
    pssMb: later.own.pssBytes / 1e6,
    totalPercent: (100 * (later.total.cpuMs - earlier.total.cpuMs)) / MEASURE_MS,
    totalRssMb: later.total.rssBytes / 1e6,
  };
}

/** Tries again when a child ends while it is read, so that its time is counted exactly once. */
function sample(systems: readonly Orchestrator[]): Promise<Map<LabHost, NodeUsage>> {
  const read = (system: Orchestrator): [LabHost, NodeUsage][] =>
    system.hosts.map((host) => {
      const own = sumUsage(system.pidsOn(host).map(usageOfTree));
      return [host, { own, total: sumUsage([own, usageOfTree(enginePid(host))]) }];
    });
  return eventually(() => new Map(systems.flatMap(read)), { timeoutMs: TIMEOUT_MS, what: 'all processes can be read' });
}
