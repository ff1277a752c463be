import { mustExist } from '@skep/base';
import type { Node, Task } from '@skep/contracts';
import { eventually, releasedProgram } from '@skep/testing';
import { DATA_NODE, type DemoCluster, PUBLISHED_PORT, RECOVERY_TIMEOUT_MS, type Replica } from './demo-cluster.ts';
import { heading, showSwarmctl } from './output.ts';

/** Runs a service and sends it requests. Then kills a replica, a worker and the leader, and shows each recovery. */
export class Demo {
  readonly #cluster: DemoCluster;

  constructor(cluster: DemoCluster) {
    this.#cluster = cluster;
  }

  async show(): Promise<void> {
    await this.#run('node ls');
    // Both mostly wait, so they run at the same time.
    const [transcript] = await Promise.all([this.#cluster.rollBackWithData?.(), this.#showWebService()]);
    if (transcript !== undefined) {
      heading('Meanwhile, a release of another stack destroyed its data, and was taken back');
      process.stdout.write(transcript);
    }
    await this.#killLeader();
    await this.#cluster.showTraffic(await this.#replicas());
  }

  /** Prints commands to try, and a link to the dashboard. */
  async offerAccess(): Promise<void> {
    const commands = [
      `alias swarmctl='"${releasedProgram('swarmctl')}"'`,
      `export SKEP_HOST=unix://${this.#cluster.socketPath}`,
      'swarmctl node ls',
      'swarmctl service scale web=6',
      'swarmctl service ps web',
      ...(this.#cluster.moreCommands?.() ?? []),
    ];
    const link = new URL(await this.#cluster.swarmctl(['dashboard']));
    const { host } = link;
    link.host = (await this.#cluster.forward?.(link)) ?? host;
    const replacement = link.host === host ? '' : ` and replace ${host} with ${link.host}`;
    console.log(`The cluster is still running, without the two nodes that were killed. It reaches no registry.
Try these commands in another terminal, as the same user:

  ${commands.join('\n  ')}

Open the dashboard. The browser will warn, because the cluster signs its own certificates.

  ${link.href}

The link works once. For another, run "swarmctl dashboard"${replacement}.
Press Ctrl-C here to stop and remove the cluster.`);
  }

  async #showWebService(): Promise<void> {
    heading('Creating a service with three replicas');
    const flags = `--name web --replicas 3 --restart-delay 0s --update-monitor 100ms -p ${PUBLISHED_PORT}:80`;
    await this.#run(`service create ${flags} ${this.#cluster.image}`);
    await this.#run('service ls');
    await this.#run('service ps web');
    await this.#cluster.showTraffic(await this.#replicas());
    await this.#killReplica();
    await this.#killWorker();
    await this.#cluster.showMore?.(await this.#replicas());
  }

  async #killReplica(): Promise<void> {
    heading('Killing a replica outside Skep');
    const replica = mustExist((await this.#replicas())[0], 'a running replica');
    await this.#cluster.killContainer(replica);
    await this.#recovered(`container ${replica.containerId} on ${replica.nodeName}`, [replica]);
    await this.#run('service ps web');
  }

  async #killWorker(): Promise<void> {
    const replicas = await this.#replicas();
    const { nodeName } = mustExist(
      replicas.find((replica) => replica.nodeName !== DATA_NODE),
      'a running replica',
    );
    heading(`Cutting the power of ${nodeName}`);
    await this.#cluster.powerOff(nodeName);
    const lost = replicas.filter((replica) => replica.nodeName === nodeName);
    await this.#recovered(`${lost.length} replica(s) on ${nodeName}`, lost);
    await this.#run('node ls');
    await this.#run('service ps web');
  }

  async #killLeader(): Promise<void> {
    const leaderOtherThan = (former: string): Promise<string> => {
      const find = async (): Promise<string | false> => {
        const name = (await this.#list<Node>('node')).find(({ manager }) => manager?.leader)?.description?.hostname;
        return name !== undefined && name !== former && name;
      };
      return eventually(find, { timeoutMs: RECOVERY_TIMEOUT_MS, what: 'the election of a leader' });
    };
    const leader = await leaderOtherThan('');
    heading(`Killing the leader, ${leader}`);
    const killedAtMs = performance.now();
    await this.#cluster.killManager(leader);
    const successor = await leaderOtherThan(leader);
    console.log(
      `${successor} was elected after ${Math.round(performance.now() - killedAtMs)} ms, as observed by swarmctl.`,
    );
    await this.#run('service scale web=4');
    await this.#run('node ls');
  }

  /** Waits until the service has its replicas again without the lost ones. */
  async #recovered(what: string, lost: readonly Replica[]): Promise<void> {
    const startedAtMs = performance.now();
    await eventually(
      async () => {
        const running = (await this.#runningTasks()).map(({ id }) => id);
        if (lost.some(({ task }) => running.includes(task.id)))
          throw new Error('the failure has not been detected yet');
        if (running.length < 3) throw new Error(`${running.length} of 3 replicas are running`);
      },
      { timeoutMs: RECOVERY_TIMEOUT_MS, what: `${what} replaced` },
    );
    console.log(`${what}: replaced and running after ${((performance.now() - startedAtMs) / 1000).toFixed(1)} s.`);
  }

  async #runningTasks(): Promise<readonly Task[]> {
    const tasks = JSON.parse(await this.#cluster.swarmctl(['service', 'ps', 'web', '--format', 'json'])) as Task[];
    return tasks.filter((task) => task.desiredState === 'running' && task.status.state === 'running' && !task.stranded);
  }

  async #replicas(): Promise<readonly Replica[]> {
    const [tasks, nodes] = await Promise.all([this.#runningTasks(), this.#list<Node>('node')]);
    return tasks.map((task) => ({
      task,
      containerId: task.status.container?.containerId.slice(0, 12) ?? '',
      nodeName: nodes.find(({ id }) => id === task.nodeId)?.description?.hostname ?? '',
    }));
  }

  async #list<T>(kind: string): Promise<readonly T[]> {
    return JSON.parse(await this.#cluster.swarmctl([kind, 'ls', '--format', 'json'])) as readonly T[];
  }

  #run(line: string): Promise<void> {
    return showSwarmctl(this.#cluster, line.split(' '));
  }
}
