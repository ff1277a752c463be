import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { mustExist } from '@skep/base';
import type { GetManagerStatusResponse } from '@skep/contracts';
import {
  type ClusterNode,
  ensureDebianPackages,
  eventually,
  Lab,
  LabCluster,
  type LabHost,
  mustRunCommand,
  releasedProgram,
} from '@skep/testing';
import { SwarmPeer } from './swarm.ts';

/** Of one command, which may move gigabytes. */
export const TRANSFER_TIMEOUT_MS = 15 * 60_000;
const SETTLE_TIMEOUT_MS = 60_000;
const NODE_NAMES = ['w1', 'w2', 'w3'];
const LAPTOP_NAME = 'w4';
const REGISTRY_PORT = 5000;

/** The paths of Docker's command line and of its buildx plugin. Without the plugin, builds use the classic builder. */
export interface DockerPrograms {
  readonly docker: string;
  readonly buildx: string | undefined;
}

/** Skep, or Docker Swarm with a registry: three nodes and a laptop, each with an engine that no other rival uses. */
export abstract class Rival {
  abstract readonly name: string;
  /** Of `service create` and of `service update --image`. */
  abstract readonly resolveFlags: readonly string[];
  /** The Docker API of the whole cluster, on the building node. */
  abstract readonly apiSocket: string;
  readonly lab: Lab;
  readonly nodes: readonly LabHost[];
  /** The first node, which is also a manager. */
  readonly builder: LabHost;
  readonly laptop: LabHost;
  readonly #docker: string;
  readonly #env: Readonly<Record<string, string>>;

  constructor(lab: Lab, { docker, buildx }: DockerPrograms) {
    this.lab = lab;
    this.nodes = NODE_NAMES.map((name) => lab.host(name));
    this.builder = lab.host('w1');
    this.laptop = lab.host(LAPTOP_NAME);
    const config = `${this.laptop.directory}/config`;
    mkdirSync(`${config}/cli-plugins`, { recursive: true });
    if (buildx !== undefined) symlinkSync(buildx, `${config}/cli-plugins/docker-buildx`);
    this.#docker = docker;
    this.#env = { DOCKER_CONFIG: config, SKEP_CONFIG: `${config}/skep`, DOCKER_BUILDKIT: buildx ? '1' : '0' };
  }

  /** The name under which the nodes can get an image. */
  abstract referenceOf(image: string): string;

  /** What a user must do between a build in the cluster and its deploy. */
  abstract publish(reference: string): Promise<unknown>;

  abstract pushFromLaptop(reference: string): Promise<unknown>;

  /** Runs Docker's command line against the cluster. */
  docker(args: readonly string[]): Promise<string> {
    return this.run(this.builder, [this.#docker, '--host', `unix://${this.apiSocket}`, ...args]);
  }

  /** Runs Docker's command line against the host's own engine. */
  dockerOn(host: LabHost, args: readonly string[]): Promise<string> {
    return this.run(host, [this.#docker, '--host', `unix://${host.dockerSocket}`, ...args]);
  }

  run(host: LabHost, argv: readonly string[]): Promise<string> {
    return mustRunCommand([...host.enterCommand, ...argv], { env: this.#env, timeoutMs: TRANSFER_TIMEOUT_MS });
  }
}

export class SkepRival extends Rival {
  readonly name = 'skep';
  /** A name without a registry would be looked up on Docker Hub. */
  readonly resolveFlags = ['--no-resolve-image'];
  readonly apiSocket: string;
  readonly #cluster: LabCluster;
  readonly #managers: readonly ClusterNode[];

  private constructor(cluster: LabCluster, programs: DockerPrograms, managerCount: number) {
    super(cluster.lab, programs);
    this.#cluster = cluster;
    this.#managers = cluster.workers.slice(0, managerCount);
    this.apiSocket = cluster.node(this.builder.name).dockerApiSocketPath;
  }

  /** The first `managerCount` nodes are also the managers. */
  static async start(programs: DockerPrograms, managerCount: number): Promise<SkepRival> {
    const counts = { managerCount: 1, workerCount: NODE_NAMES.length, spareWorkerCount: 1 };
    const cluster = await LabCluster.create({ name: 'bench-copy-skep', ...counts });
    return await setUp(cluster.lab, async () => {
      const rival = new SkepRival(cluster, programs, managerCount);
      await rival.#moveManagersToNodes();
      await rival.#setUpLaptop();
      return rival;
    });
  }

  referenceOf(image: string): string {
    return image;
  }

  publish(): Promise<void> {
    return Promise.resolve();
  }

  pushFromLaptop(reference: string): Promise<unknown> {
    const push = ['image', 'push', '--from', `unix://${this.laptop.dockerSocket}`, reference];
    return this.run(this.laptop, [releasedProgram('swarmctl'), '--context', 'lab', ...push]);
  }

  processes(): { readonly name: string; readonly pid: number }[] {
    const managerPid = ({ host }: ClusterNode): number => Number(readFileSync(`${host.directory}/manager.pid`, 'utf8'));
    return [
      ...this.#managers.map((node) => ({ name: `manager on ${node.name}`, pid: managerPid(node) })),
      ...this.#cluster.workers.map((node) => ({ name: `worker on ${node.name}`, pid: node.process.pid })),
    ];
  }

  /** Such as "w1 in term 3". Waits if there is no leader. */
  leadership(): Promise<string> {
    const find = async (): Promise<string | false> => {
      for (const node of this.#managers) {
        const { role, term } = await this.#statusOf(node);
        if (role === 'leader') return `${node.name} in term ${term}`;
      }
      return false;
    };
    return eventually(find, { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a node leads' });
  }

  async #statusOf({ promoted }: ClusterNode): Promise<GetManagerStatusResponse> {
    type Inspection = [{ readonly managerStatus: GetManagerStatusResponse }];
    const [{ managerStatus }] = await this.#cluster.swarmctlJson<Inspection>(['cluster', 'inspect'], promoted);
    return managerStatus;
  }

  /** A lab's first manager has a host of its own, which would add a hop that Swarm does not have. */
  async #moveManagersToNodes(): Promise<void> {
    const founder = mustExist(this.#cluster.managers[0], 'the first manager');
    const { promoted } = this.#cluster.node(this.builder.name);
    for (const node of this.#managers) {
      await this.#cluster.mustSwarmctl(['node', 'promote', node.name], founder.isRunning ? founder : promoted);
      const votes = async (): Promise<boolean> => {
        const { members, raftId } = await this.#statusOf(node);
        return members.some((member) => member.raftId === raftId && member.voter);
      };
      await eventually(votes, { timeoutMs: SETTLE_TIMEOUT_MS, what: `${node.name} votes` });
      if (!founder.isRunning) continue;
      await this.#cluster.mustSwarmctl(['node', 'demote', founder.name], promoted);
      const isAlone = async (): Promise<boolean> => (await this.#statusOf(node)).members.length === 1;
      await eventually(isAlone, { timeoutMs: SETTLE_TIMEOUT_MS, what: `${founder.name} has left` });
      await founder.stop();
    }
    await this.leadership();
  }

  /** The laptop is a spare worker's host. It reaches the manager over the network, with a user's certificate. */
  async #setUpLaptop(): Promise<void> {
    await this.#cluster.node(LAPTOP_NAME).stop();
    const bundle = `${this.laptop.directory}/user.tar`;
    const { promoted } = this.#cluster.node(this.builder.name);
    await this.#cluster.mustSwarmctl(['user', 'create', 'laptop', '--role', 'admin', '--output', bundle], promoted);
    await this.run(this.laptop, [releasedProgram('swarmctl'), 'context', 'import', 'lab', bundle]);
  }
}

export class SwarmRival extends Rival {
  readonly name = 'swarm';
  readonly resolveFlags = [];
  readonly apiSocket = this.builder.dockerSocket;
  readonly #registry = `${this.builder.address}:${REGISTRY_PORT}`;

  /** The building node is the manager, and runs the registry. */
  static async start(programs: DockerPrograms): Promise<SwarmRival> {
    await ensureDebianPackages(['docker-registry']);
    const engine = { arguments: ['--insecure-registry', '10.201.0.0/16'] };
    const hosts = [...NODE_NAMES, LAPTOP_NAME].map((name) => ({ name, engine }));
    const lab = await Lab.create({ name: 'bench-copy-swarm', hosts });
    return await setUp(lab, async () => {
      const rival = new SwarmRival(lab, programs);
      (await SwarmPeer.start(rival.nodes, 1, 1)).close();
      await rival.#startRegistry();
      return rival;
    });
  }

  referenceOf(image: string): string {
    return `${this.#registry}/${image}`;
  }

  publish(reference: string): Promise<unknown> {
    return this.docker(['push', reference]);
  }

  pushFromLaptop(reference: string): Promise<unknown> {
    return this.dockerOn(this.laptop, ['push', reference]);
  }

  async #startRegistry(): Promise<void> {
    const directory = this.builder.directory;
    const storage = { filesystem: { rootdirectory: `${directory}/registry` } };
    const config = { version: '0.1', storage, http: { addr: this.#registry } };
    writeFileSync(`${directory}/registry.yml`, JSON.stringify(config));
    await this.builder.spawn(['docker-registry', 'serve', `${directory}/registry.yml`]);
    await eventually(() => this.builder.probe().get(`http://${this.#registry}/v2/`), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the registry answers',
    });
  }
}

/** Destroys the lab if its set-up fails. */
async function setUp<Result>(lab: Lab, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    await lab.destroy();
    throw error;
  }
}
