import { writeFile } from 'node:fs/promises';
import {
  buildTestImage,
  type ClusterNode,
  eventually,
  LabCluster,
  mustRunCommand,
  releasedProgram,
  runCommand,
  type WebAnswer,
} from '@skep/testing';
import { offerDashboard } from './dashboard.ts';

/** How long the cluster may take to mend what the demo breaks; the promises are shorter. */
const RECOVERY_TIMEOUT_MS = 60_000;
const PUBLISHED_PORT = 8080;
const HOST = 'web.test';

interface TaskRow {
  readonly id: string;
  readonly nodeId: string;
  readonly desiredState: string;
  readonly status: { readonly state: string; readonly container?: { readonly containerId: string } };
}

interface NodeRow {
  readonly id: string;
  readonly description?: { readonly hostname: string };
  readonly manager?: { readonly leader: boolean };
}

function heading(text: string): void {
  console.log(`\n\x1b[1m== ${text}\x1b[0m`);
}

/**
 * Shows the whole line: a cluster comes up, a service runs on it and is reached through its virtual address and its
 * published port, a replica, a worker and the leader are killed, and each time the cluster recovers. At the end, the
 * service gets a route.
 */
export async function runDemo(options: { readonly keep: boolean }): Promise<void> {
  const startedAtMs = performance.now();
  heading('Starting three managers and three workers, each on its own host');
  const image = await buildTestImage();
  const cluster = await LabCluster.create({
    name: 'demo',
    managerCount: 3,
    workerCount: 3,
    images: [image],
    log: (line) => console.log(`  ${line}`),
  });
  const interrupted = new Promise<void>((resolve) => {
    process.once('SIGINT', resolve);
    process.once('SIGTERM', resolve);
  });
  try {
    const shown = new Demo(cluster).show(image.reference).then(() => 'done' as const);
    const outcome = await Promise.race([shown, interrupted.then(() => 'interrupted' as const)]);
    if (outcome === 'interrupted') return;
    heading(`Done in ${Math.round((performance.now() - startedAtMs) / 1000)} s`);
    tryNext(cluster, options.keep);
    if (options.keep) await offerDashboard(cluster, interrupted);
  } finally {
    await cluster.destroy();
    console.log('Everything was removed.');
  }
}

class Demo {
  readonly #cluster: LabCluster;

  constructor(cluster: LabCluster) {
    this.#cluster = cluster;
  }

  async show(image: string): Promise<void> {
    await this.#run(['node', 'ls']);
    heading('Creating a service with three replicas');
    await this.#run(['service', 'create', '--name', 'web', '--replicas', '3', '-p', `${PUBLISHED_PORT}:80`, image]);
    await this.#showTasks();
    await this.#showDocker();
    await this.#showSpread();
    await this.#killReplica();
    await this.#killWorker();
    await this.#killLeader();
    await this.#showSpread();
    await this.#showRoute();
  }

  async #showRoute(): Promise<void> {
    heading('Giving the service a domain name with HTTPS');
    await this.#run(['proxy', 'enable']);
    await this.#run(['service', 'update', '--route-add', `${HOST}:80,tls=internal`, 'web']);
    const { client } = this.#cluster;
    const rootFile = `${client.directory}/routes-ca.pem`;
    console.log('$ swarmctl proxy ca > routes-ca.pem');
    await writeFile(rootFile, await this.#cluster.mustSwarmctl(['proxy', 'ca']));
    const resolve = `${HOST}:443:${this.#aliveWorkers()[0]?.host.address}`;
    const curl = ['curl', '--fail', '--noproxy', '*', '--cacert', rootFile, '--resolve', resolve, `https://${HOST}/`];
    const answer = await eventually(() => mustRunCommand([...client.enterCommand, ...curl]), {
      timeoutMs: RECOVERY_TIMEOUT_MS,
      what: 'the route is served',
    });
    await this.#run(['route', 'ls']);
    console.log(`$ curl --cacert routes-ca.pem --resolve ${resolve} https://${HOST}/\n${answer.trim()}`);
  }

  async #run(args: readonly string[]): Promise<void> {
    console.log(`$ swarmctl ${args.join(' ')}`);
    process.stdout.write(await this.#cluster.mustSwarmctl(args));
  }

  /** Runs the stock docker CLI against a manager's Docker API, and returns its output. */
  async #docker(args: readonly string[]): Promise<string> {
    console.log(`$ docker ${args.join(' ')}`);
    const manager = this.#cluster.managers.find((candidate) => candidate.isRunning);
    return mustRunCommand(['docker', '-H', `unix://${manager?.dockerApiSocketPath}`, ...args], { timeoutMs: 60_000 });
  }

  async #showDocker(): Promise<void> {
    heading('Using the docker CLI on the whole cluster');
    process.stdout.write(await this.#docker(['service', 'ls']));
    for (const task of await this.#running()) {
      const hostname = await this.#docker(['exec', shortContainerId(task), 'hostname']);
      console.log(`${hostname.trim()} (on ${(await this.#workerOf(task)).name})`);
    }
  }

  async #showTasks(): Promise<void> {
    await this.#run(['service', 'ls']);
    await this.#run(['service', 'ps', 'web']);
  }

  async #showSpread(): Promise<void> {
    heading('Sending 20 requests to the virtual IP from inside a container');
    const task = (await this.#running())[0];
    if (task === undefined) throw new Error('no replica is running');
    const inside = await this.#docker(['exec', shortContainerId(task), '/bin/get-many', 'http://web/', '20']);
    printSpread(inside.trim().split('\n'));
    heading('Sending 20 external requests to the published port, rotating through the workers');
    const answers: string[] = [];
    for (let index = 0; index < 20; index += 1) {
      const asked = this.#aliveWorkers()[index % this.#aliveWorkers().length];
      const url = `http://${asked?.host.address}:${PUBLISHED_PORT}/`;
      answers.push((await this.#cluster.client.probe().get(url)).body);
    }
    printSpread(answers);
  }

  async #killReplica(): Promise<void> {
    heading('Killing a replica outside Skep');
    const task = (await this.#running())[0];
    if (task === undefined) throw new Error('no replica is running');
    const worker = await this.#workerOf(task);
    const containerId = task.status.container?.containerId ?? '';
    await runCommand(['docker', '-H', `unix://${worker.host.dockerSocket}`, 'kill', containerId]);
    await this.#recovered(`container ${containerId.slice(0, 12)} on ${worker.name}`, [task.id]);
    await this.#run(['service', 'ps', 'web']);
  }

  async #killWorker(): Promise<void> {
    const running = await this.#running();
    const [task] = running;
    if (task === undefined) throw new Error('no replica is running');
    const worker = await this.#workerOf(task);
    heading(`Simulating a power failure on ${worker.name}`);
    await this.#cluster.lab.crash(worker.host);
    const lost = running.filter((one) => one.nodeId === task.nodeId).map((one) => one.id);
    await this.#recovered(`${lost.length} replica(s) on ${worker.name}`, lost);
    await this.#run(['node', 'ls']);
    await this.#run(['service', 'ps', 'web']);
  }

  async #killLeader(): Promise<void> {
    const nodes = await this.#cluster.swarmctlJson<readonly NodeRow[]>(['node', 'ls']);
    const leaderName = nodes.find((node) => node.manager?.leader === true)?.description?.hostname ?? '';
    heading(`Killing the leader, ${leaderName}`);
    const killedAtMs = performance.now();
    await this.#cluster.node(leaderName).kill();
    await eventually(
      async () => {
        const now = await this.#cluster.swarmctlJson<readonly NodeRow[]>(['node', 'ls']);
        const leader = now.find((node) => node.manager?.leader === true)?.description?.hostname;
        if (leader === undefined || leader === leaderName) throw new Error('no new leader yet');
      },
      { timeoutMs: RECOVERY_TIMEOUT_MS, what: 'a new leader is elected' },
    );
    console.log(
      `A new leader was elected after ${Math.round(performance.now() - killedAtMs)} ms, as observed by swarmctl.`,
    );
    await this.#run(['service', 'scale', 'web=4']);
    await this.#run(['node', 'ls']);
  }

  /** Waits until the service has its replicas again without the lost tasks. */
  async #recovered(what: string, lost: readonly string[]): Promise<void> {
    const startedAtMs = performance.now();
    await eventually(
      async () => {
        const running = await this.#running();
        if (running.some((task) => lost.includes(task.id))) throw new Error('the failure has not been detected yet');
        if (running.length < 3) throw new Error(`${running.length} of 3 replicas are running`);
      },
      { timeoutMs: RECOVERY_TIMEOUT_MS, what: `${what} replaced` },
    );
    console.log(`${what}: replaced and running after ${((performance.now() - startedAtMs) / 1000).toFixed(1)} s.`);
  }

  async #running(): Promise<readonly TaskRow[]> {
    const tasks = await this.#cluster.swarmctlJson<readonly TaskRow[]>(['task', 'ls']);
    return tasks.filter((task) => task.desiredState === 'running' && task.status.state === 'running');
  }

  async #workerOf(task: TaskRow): Promise<ClusterNode> {
    const nodes = await this.#cluster.swarmctlJson<readonly NodeRow[]>(['node', 'ls']);
    const node = nodes.find((candidate) => candidate.id === task.nodeId);
    return this.#cluster.node(node?.description?.hostname ?? '');
  }

  #aliveWorkers(): readonly ClusterNode[] {
    return this.#cluster.workers.filter((worker) => worker.isRunning);
  }
}

function shortContainerId({ status }: TaskRow): string {
  return status.container?.containerId.slice(0, 12) ?? '';
}

function printSpread(answers: readonly string[]): void {
  const counts = new Map<string, number>();
  for (const answer of answers) {
    const replica = answer.startsWith('{') ? (JSON.parse(answer) as WebAnswer).hostname : answer;
    counts.set(replica, (counts.get(replica) ?? 0) + 1);
  }
  for (const [replica, count] of [...counts].sort()) console.log(`  ${replica}  ${'#'.repeat(count)} ${count}`);
}

function tryNext(cluster: LabCluster, keep: boolean): void {
  if (!keep) {
    console.log('Run "npm run demo -- --keep" to keep the cluster running and explore it.');
    return;
  }
  const manager = cluster.managers.find((candidate) => candidate.isRunning);
  console.log(`The cluster is still running. Try these commands in another terminal:

  alias swarmctl=${releasedProgram('swarmctl')}
  export SKEP_HOST=unix://${manager?.socketPath}
  swarmctl node ls
  swarmctl service scale web=6
  swarmctl service ps web
  export DOCKER_HOST=unix://${manager?.dockerApiSocketPath}
  docker service ls
  docker ps
  ${cluster.client.enterCommand.join(' ')} curl http://${cluster.workers[0]?.host.address}:${PUBLISHED_PORT}/

Press Ctrl-C here to stop the cluster and remove everything.`);
}
