import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { mustExist } from '@skep/base';
import {
  buildTestImage,
  type ClusterNode,
  eventually,
  LabCluster,
  mustRunCommand,
  tryDebianPackages,
  type WebAnswer,
} from '@skep/testing';
import { rollBackWithData } from './data-rollback.ts';
import { type DemoCluster, PUBLISHED_PORT, RECOVERY_TIMEOUT_MS, type Replica, REQUEST_COUNT } from './demo-cluster.ts';
import { heading, printSpread, showSwarmctl } from './output.ts';

const HOST = 'web.test';

/** Runs inside the lab, and relays a unix socket to a TCP port. */
const RELAY = `
const [, path, host, port] = process.argv;
const { pipeline } = require('node:stream');
const net = require('node:net');
net.createServer((socket) => pipeline(socket, net.connect(port, host), socket, () => {})).listen(path);`;

/** Each node in a network namespace, and each worker with a Docker Engine of its own. */
export class RealCluster implements DemoCluster {
  readonly image: string;
  readonly #cluster: LabCluster;

  private constructor(cluster: LabCluster, image: string) {
    this.#cluster = cluster;
    this.image = image;
  }

  static async start(): Promise<RealCluster> {
    heading('Starting three managers and three workers, each on its own host');
    const image = await buildTestImage();
    const cluster = await LabCluster.create({
      name: `demo-${process.pid}`,
      managerCount: 3,
      workerCount: 3,
      images: [image],
      log: (line) => console.log(`  ${line}`),
    });
    return new RealCluster(cluster, image.reference);
  }

  get socketPath(): string {
    return this.#manager().socketPath;
  }

  swarmctl(args: readonly string[]): Promise<string> {
    return this.#cluster.mustSwarmctl(args);
  }

  async showTraffic([replica]: readonly Replica[]): Promise<void> {
    heading(`Sending ${REQUEST_COUNT} requests to the virtual IP from inside a container`);
    const { nodeName, containerId } = mustExist(replica, 'a running replica');
    const getMany = ['/bin/get-many', 'http://web/', String(REQUEST_COUNT)];
    const { output } = await this.#cluster.node(nodeName).host.engine.exec(containerId, getMany);
    printSpread(output.trim().split('\n').map(replicaOf));
    heading(`Sending ${REQUEST_COUNT} external requests to the published port, rotating through the workers`);
    const answers: string[] = [];
    for (let index = 0; index < REQUEST_COUNT; index += 1) {
      answers.push(
        (await this.#cluster.client.probe().get(`http://${this.#workerAddress(index)}:${PUBLISHED_PORT}/`)).body,
      );
    }
    printSpread(answers.map(replicaOf));
  }

  async killContainer({ nodeName, containerId }: Replica): Promise<void> {
    await this.#cluster.node(nodeName).host.engine.json('POST', `/containers/${containerId}/kill`);
  }

  powerOff(workerName: string): Promise<void> {
    return this.#cluster.lab.crash(workerName);
  }

  async killManager(name: string): Promise<void> {
    await this.#cluster.node(name).kill();
  }

  async showMore(replicas: readonly Replica[]): Promise<void> {
    heading('Using the docker CLI on the whole cluster');
    if (await obtain(['docker-cli'])) await this.#showDocker(replicas);
    heading('Giving the service a domain name with HTTPS');
    if (await obtain(['haproxy', 'curl'])) await this.#showRoute();
  }

  async rollBackWithData(): Promise<string> {
    const obstacle = await tryDebianPackages(['restic', 'rsync']);
    return obstacle === undefined ? await rollBackWithData(this, this.#cluster.client.directory) : skipped(obstacle);
  }

  moreCommands(): readonly string[] {
    return [
      `export DOCKER_HOST=unix://${this.#manager().dockerApiSocketPath}`,
      'docker service ls',
      'docker ps',
      `${this.#cluster.client.enterCommand.join(' ')} curl http://${this.#workerAddress()}:${PUBLISHED_PORT}/`,
    ];
  }

  async forward({ hostname, port }: URL): Promise<string> {
    const { client } = this.#cluster;
    const socketPath = `${client.directory}/dashboard.sock`;
    await client.spawn([process.execPath, '--eval', RELAY, socketPath, hostname, port]);
    const server = createServer((socket) => pipeline(socket, connect(socketPath), socket, () => undefined));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  destroy(): Promise<void> {
    return this.#cluster.destroy();
  }

  async #showDocker(replicas: readonly Replica[]): Promise<void> {
    const docker = (...args: string[]): Promise<string> => {
      console.log(`$ docker ${args.join(' ')}`);
      const host = `unix://${this.#manager().dockerApiSocketPath}`;
      return mustRunCommand(['docker', '-H', host, ...args], { timeoutMs: RECOVERY_TIMEOUT_MS });
    };
    process.stdout.write(await docker('service', 'ls'));
    for (const { containerId, nodeName } of replicas) {
      console.log(`${(await docker('exec', containerId, 'hostname')).trim()} (on ${nodeName})`);
    }
  }

  async #showRoute(): Promise<void> {
    await showSwarmctl(this, ['proxy', 'enable']);
    await showSwarmctl(this, ['service', 'update', '--route-add', `${HOST}:80,tls=internal`, 'web']);
    const { client } = this.#cluster;
    const rootFile = `${client.directory}/routes-ca.pem`;
    console.log('$ swarmctl proxy ca > routes-ca.pem');
    await writeFile(rootFile, await this.swarmctl(['proxy', 'ca']));
    const resolve = `${HOST}:443:${this.#workerAddress()}`;
    const curl = ['curl', '--fail', '--noproxy', '*', '--cacert', rootFile, '--resolve', resolve, `https://${HOST}/`];
    const answer = await eventually(() => mustRunCommand([...client.enterCommand, ...curl]), {
      timeoutMs: RECOVERY_TIMEOUT_MS,
      what: 'the route is served',
    });
    await showSwarmctl(this, ['route', 'ls']);
    console.log(`$ curl --cacert routes-ca.pem --resolve ${resolve} https://${HOST}/\n${answer.trim()}`);
  }

  #manager(): ClusterNode {
    return mustExist(
      this.#cluster.managers.find(({ isRunning }) => isRunning),
      'a running manager',
    );
  }

  #workerAddress(turn = 0): string {
    const running = this.#cluster.workers.filter(({ isRunning }) => isRunning);
    return mustExist(running[turn % running.length], 'a running worker').host.address;
  }
}

/** Installs what one part of the demo needs. If it cannot, it says why, and only that part is left out. */
async function obtain(packages: readonly string[]): Promise<boolean> {
  const obstacle = await tryDebianPackages(packages);
  if (obstacle !== undefined) process.stdout.write(skipped(obstacle));
  return obstacle === undefined;
}

function skipped(obstacle: string): string {
  return `This part is skipped. ${obstacle}\n`;
}

function replicaOf(answer: string): string {
  if (!answer.startsWith('{')) throw new Error(`A request was not answered by a replica: ${answer}`);
  return (JSON.parse(answer) as WebAnswer).hostname;
}
