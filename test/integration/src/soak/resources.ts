import { readdirSync } from 'node:fs';
import { TASK_ID_LABEL } from '@skep/objects';
import { type ClusterNode, EngineClient, type MemoryProbe, runCommand } from '@skep/testing';
import type { ClusterFixture } from '../cluster-fixture.ts';
import { SURVIVORS } from './faults.ts';
import type { Resource, Series } from './level-off.ts';
import type { Run } from './run.ts';

const LIST_RULES = 'nft list ruleset; iptables-save; ip rule; ip -o link; ip route show table all';

/** What the cluster uses whenever it is at rest. */
export class Resources {
  /** The index of the Raft log at each sample. A manager's histories grow with it. */
  readonly logIndexes: number[] = [];
  readonly #run: Run;
  readonly #fixture: ClusterFixture;
  readonly #memory: MemoryProbe;
  readonly #series = new Map<string, Series>();

  constructor(run: Run, fixture: ClusterFixture, memory: MemoryProbe) {
    this.#run = run;
    this.#fixture = fixture;
    this.#memory = memory;
  }

  get series(): Series[] {
    return [...this.#series.values()];
  }

  /** A manager loads the code of its Docker API at the first request. Late in a run, that would look like a leak. */
  async warmUp(): Promise<void> {
    for (const { name, dockerApiSocketPath } of this.#run.cluster.managers) {
      if (SURVIVORS.includes(name)) await new EngineClient(dockerApiSocketPath).json('GET', '/services');
    }
  }

  /** Waits until the cluster has no work in progress, and no operation has left a helper or a volume behind. */
  async awaitRest(): Promise<void> {
    await this.#run.until('a cluster at rest', async () => {
      const { stdout } = await this.#run.swarmctl(['status', '--format', 'json']);
      const { inProgress } = JSON.parse(stdout) as { inProgress: unknown[] };
      const left = inProgress.map((activity) => JSON.stringify(activity));
      for (const node of this.#run.cluster.workers) {
        const helpers = await node.host.engine.list(['com.skep.volume-operation']);
        const staged = (await volumesOf(node)).filter((name) => name.includes('staging'));
        left.push(...[...helpers.flatMap(({ Names }) => Names), ...staged].map((name) => `${name} on ${node.name}`));
      }
      if (left.length > 0) throw new Error(`left: ${left.join(', ')}`);
    });
  }

  async sample(): Promise<void> {
    const { managers, workers } = this.#run.cluster;
    this.logIndexes.push((await this.#fixture.status(await this.#fixture.leader())).appliedIndex);
    for (const name of SURVIVORS) {
      const { pid } = this.#run.cluster.node(name).process;
      const { retainedMib, heapMib, externalMib } = await this.#memory.measure(pid);
      // Before the collection, garbage and the heap's free space vary by more than the allowance.
      this.#add('resident memory (MiB)', name, retainedMib);
      this.#add('live heap (MiB)', name, heapMib);
      this.#add('live buffers (MiB)', name, externalMib);
      this.#add('descriptors', name, readdirSync(`/proc/${pid}/fd`).length);
    }
    for (const node of [...managers, ...workers]) {
      this.#add('state on disk (MiB)', node.name, await mebibytesIn(node.stateDirectory));
    }
    // Tasks and data change their node, so only the sum over all workers can be compared.
    const addSum = async (resource: Resource, measure: (node: ClusterNode) => Promise<number>): Promise<void> => {
      const total = (await Promise.all(workers.map(measure))).reduce((sum, value) => sum + value);
      this.#add(resource, 'all workers', total);
    };
    // An ended task keeps its container, and how many there are depends on the last removal of the stack.
    await addSum('containers without a task', async ({ name, host }) => {
      const containers = await host.engine.list();
      const taskIds = new Set((await this.#run.read<{ id: string }[]>('node', 'ps', name)).map(({ id }) => id));
      return containers.filter(({ Labels }) => !taskIds.has(Labels[TASK_ID_LABEL] ?? '')).length;
    });
    await addSum('tasks', async ({ name }) => (await this.#run.read<unknown[]>('node', 'ps', name)).length);
    await addSum('volumes', async (node) => (await volumesOf(node)).length);
    await addSum('rules and links', async ({ host }) => {
      return (await host.exec(['sh', '-c', LIST_RULES])).stdout.split('\n').length;
    });
    await addSum('engine on disk (MiB)', async ({ host }) => {
      return mebibytesIn((await host.engine.json<{ DockerRootDir: string }>('GET', '/info')).DockerRootDir);
    });
    const latest = this.series.map(({ resource, owner, values }) => `${resource} of ${owner}: ${values.at(-1)}\n`);
    this.#run.note('sampled the resources', latest.join(''));
  }

  #add(resource: Resource, owner: string, value: number): void {
    const key = `${resource} ${owner}`;
    this.#series.set(key, { resource, owner, values: [...(this.#series.get(key)?.values ?? []), value] });
  }
}

async function volumesOf({ host }: ClusterNode): Promise<string[]> {
  const { Volumes } = await host.engine.json<{ Volumes: { Name: string }[] | null }>('GET', '/volumes');
  return (Volumes ?? []).map(({ Name }) => Name);
}

/** du fails if a file vanishes meanwhile, but still prints the sum. */
async function mebibytesIn(directory: string): Promise<number> {
  return Number.parseInt((await runCommand(['du', '-smx', directory], { timeoutMs: 120_000 })).stdout, 10);
}
