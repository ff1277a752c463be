import { once } from 'node:events';
import { joinCluster, NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import { PinoLogger, RunnableGroup, SystemClock, SystemRandom } from '@skep/adapter-system';
import { parseJoinToken, rootDigest, X509Signer } from '@skep/adapter-x509';
import type { LogBrokerMethods } from '@skep/contracts';
import type { Runnable } from '@skep/ports';
import { FakeEngine } from '@skep/testing';
import { createNodeAgent } from '../src/process/agent/node-agent.ts';
import { noticingLeader } from '../src/cluster/session/leader-notice.ts';
import { LogAgent } from '../src/monitoring/logs/log-agent.ts';
import { GrpcDispatcherConnector } from '../src/cluster/session/grpc-connector.ts';
import { ManagerList } from '../src/cluster/session/manager-list.ts';
import { VERSION } from '../src/version.ts';
import { WakeSignal } from '../src/base/wake-signal.ts';
import { fakeMachineParts } from './fake-machine.ts';
import { SimNetworkAgent } from './sim-network-agent.ts';

const JOIN_DEADLINE_MS = 30_000;

export interface FakeWorkerOptions {
  readonly hostname: string;
  /** Advertised, but never bound. */
  readonly address: string;
  readonly managerAddress: string;
  readonly token: string;
}

/** Every image can be pulled, and every health check passes. */
class PermissiveEngine extends FakeEngine {
  override pullImage(image: string, registryAuth: string): Promise<void> {
    this.registry.add(image);
    return super.pullImage(image, registryAuth);
  }

  override async startContainer(id: string): Promise<void> {
    await super.startContainer(id);
    if ((await this.inspectContainer(id))?.health === 'starting') this.setHealth(id, 'healthy');
  }
}

/** The worker's agent, in a session with real managers. It drives the fake engine, and touches no file or kernel. */
export class FakeWorker {
  readonly engine: FakeEngine = new PermissiveEngine();
  readonly #clock = new SystemClock();
  readonly #network = new SimNetworkAgent(this.#clock);
  readonly #end = new AbortController();
  #running: Promise<void> | undefined;

  static async join(options: FakeWorkerOptions): Promise<FakeWorker> {
    const worker = new FakeWorker();
    worker.#running = (await worker.#assemble(options)).run(worker.#end.signal);
    return worker;
  }

  /** The IDs of the tasks to which this node would send a published port's connections. */
  backendsOf(port: number): readonly string[] {
    const published = this.#network.carried?.ports.find(({ publishedPort }) => publishedPort === port);
    return published?.backends.map(({ taskId }) => taskId) ?? [];
  }

  /** Ends it without notice to the managers. */
  async stop(): Promise<void> {
    this.#end.abort();
    await this.#running;
  }

  async #assemble({ hostname, address, managerAddress, token }: FakeWorkerOptions): Promise<Runnable> {
    const { nodeId, clusterId, identity, managerAddresses } = await joinCluster({
      managerAddresses: [managerAddress],
      token,
      hostname,
      tokens: { parse: parseJoinToken, rootDigest },
      signer: new X509Signer(),
      deadlineMs: JOIN_DEADLINE_MS,
      signal: this.#end.signal,
    });
    const credentials = new NodeCredentials(identity);
    const managers = new ManagerList(managerAddresses);
    const logger = new PinoLogger({ level: 'error', fields: { hostname } });
    const common = { engine: this.engine, clock: this.#clock, random: new SystemRandom(), logger };
    const logs = new LogAgent({
      ...common,
      connect: (leader) => {
        const channel = new RpcChannel({ address: leader, credentials, keepConnected: false });
        return {
          client: channel.client<LogBrokerMethods>('LogBroker'),
          shipOutput: async (signal) => void (signal.aborted || (await once(signal, 'abort'))),
          close: () => channel.close(),
        };
      },
    });
    const connector = new GrpcDispatcherConnector(credentials, () => undefined);
    const agent = await createNodeAgent({
      ...common,
      ...fakeMachineParts(this.engine),
      network: this.#network,
      networkSink: this.#network,
      assignmentFile: { load: async () => [], save: async () => undefined },
      contactFile: { load: async () => undefined, save: async () => undefined },
      identity: { nodeId, clusterId },
      hostname,
      connector: noticingLeader(connector, (leader) => logs.followLeader(leader)),
      managers,
      onManagersChanged: (addresses) => managers.replace(addresses),
      describeMachine: async () => ({
        skepVersion: VERSION,
        proxy: { problem: 'This node is simulated, and runs no proxy.' },
      }),
      descriptionChanged: new WakeSignal(this.#clock),
      advertiseAddress: address,
      bootClock: { bootId: nodeId, sinceBootMs: () => performance.now() },
    });
    const dataPlane: Runnable = { name: 'network-agent', run: (signal) => this.#network.run(signal) };
    return new RunnableGroup('worker', [dataPlane, ...agent.runnables, logs], logger);
  }
}
