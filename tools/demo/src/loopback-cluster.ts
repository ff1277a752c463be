import { mkdtempSync, rmSync } from 'node:fs';
import { mustExist } from '@skep/base';
import type { Node } from '@skep/contracts';
import { eventually, mustRunCommand, releasedProgram } from '@skep/testing';
import { FakeWorker } from '@skep/worker/testing/fake-worker';
import { type DemoCluster, PUBLISHED_PORT, RECOVERY_TIMEOUT_MS, type Replica, REQUEST_COUNT } from './demo-cluster.ts';
import { freeAddress, LoopbackManager } from './loopback-manager.ts';
import { heading, printSpread } from './output.ts';

/** Real managers on 127.0.0.1, and workers on the fake engine in this process. It needs no privileges. */
export class LoopbackCluster implements DemoCluster {
  readonly image = 'skep/web:1';
  /** Not in TMPDIR, which may be too long for the path of a socket. */
  readonly #directory = mkdtempSync('/tmp/skep-demo-');
  readonly #managers = new Map(['m1', 'm2', 'm3'].map((name) => [name, new LoopbackManager(name, this.#directory)]));
  readonly #workers = new Map<string, FakeWorker>();

  static async start(): Promise<LoopbackCluster> {
    heading('Starting three managers on loopback, and three workers with simulated engines');
    const cluster = new LoopbackCluster();
    try {
      await cluster.#joinWorkers(await cluster.#joinManagers());
      return cluster;
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
  }

  get socketPath(): string {
    return mustExist(
      [...this.#managers.values()].find(({ isRunning }) => isRunning),
      'a running manager',
    ).socketPath;
  }

  swarmctl(args: readonly string[], socketPath = this.socketPath): Promise<string> {
    const options = { env: { SKEP_HOST: `unix://${socketPath}` }, timeoutMs: 4 * RECOVERY_TIMEOUT_MS };
    return mustRunCommand([releasedProgram('swarmctl'), ...args], options);
  }

  /** No packet is sent. Requests take turns among the backends that the managers have given a worker. */
  async showTraffic(replicas: readonly Replica[]): Promise<void> {
    const [name, worker] = mustExist([...this.#workers][0], 'a running worker');
    heading(`Simulating ${REQUEST_COUNT} requests to the published port of ${name}, from its table of backends`);
    const findBackends = (): readonly Replica[] | false => {
      const found = worker.backendsOf(PUBLISHED_PORT).map((id) => replicas.find(({ task }) => task.id === id));
      return found.length === replicas.length && found.every((one) => one !== undefined) && found;
    };
    const backends = await eventually(findBackends, {
      timeoutMs: RECOVERY_TIMEOUT_MS,
      what: 'a backend for each replica',
    });
    const names = backends.map(({ task, nodeName }) => `web.${task.slot} on ${nodeName}`);
    printSpread(Array.from({ length: REQUEST_COUNT }, (_, turn) => names[turn % names.length] ?? ''));
  }

  async killContainer({ nodeName, containerId }: Replica): Promise<void> {
    mustExist(this.#workers.get(nodeName), nodeName).engine.exit(containerId, 137);
  }

  async powerOff(workerName: string): Promise<void> {
    await mustExist(this.#workers.get(workerName), workerName).stop();
    this.#workers.delete(workerName);
  }

  killManager(name: string): Promise<void> {
    return mustExist(this.#managers.get(name), name).kill();
  }

  async destroy(): Promise<void> {
    await Promise.all([...this.#managers.values()].map((manager) => manager.kill()));
    rmSync(this.#directory, { recursive: true, force: true });
    await Promise.all([...this.#workers.values()].map((worker) => worker.stop()));
  }

  /** Returns the first one's address. */
  async #joinManagers(): Promise<string> {
    let first = '';
    for (const manager of this.#managers.values()) {
      await manager.start();
      const command = first === '' ? ['init'] : ['join', '--token', await this.#token('manager'), first];
      const address = await freeAddress();
      await this.swarmctl([...command, '--advertise-addr', address, '--listen-addr', address], manager.socketPath);
      first ||= address;
    }
    return first;
  }

  async #joinWorkers(managerAddress: string): Promise<void> {
    const token = await this.#token('worker');
    for (const number of [1, 2, 3]) {
      const hostname = `w${number}`;
      this.#workers.set(
        hostname,
        await FakeWorker.join({ hostname, address: `127.0.1.${number}`, managerAddress, token }),
      );
    }
    const areReady = async (): Promise<boolean> => {
      const nodes = JSON.parse(await this.swarmctl(['node', 'ls', '--format', 'json'])) as readonly Node[];
      return nodes.every(({ spec, status }) => spec.role === 'manager' || status.state === 'ready');
    };
    await eventually(areReady, { timeoutMs: RECOVERY_TIMEOUT_MS, what: 'every worker being ready' });
  }

  async #token(role: string): Promise<string> {
    return (await this.swarmctl(['join-token', role, '--quiet'])).trim();
  }
}
