import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import { X509Signer } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import type {
  CaMethods,
  ControlMethods,
  DispatcherMethods,
  ServiceSpec,
  SessionRequest,
  SessionResponse,
} from '@skep/contracts';
import { type DuplexStream, type RpcClient, RpcError } from '@skep/ports';
import { eventually, mustRunCommand, releasedProgram } from '@skep/testing';
import { descriptionOf, serviceOf } from './scale-objects.ts';
import { SimulatedWorkers } from './simulated-workers.ts';

const CALL = { deadlineMs: 120_000 };
const CALLS_IN_FLIGHT = 16;
const SETTLE_TIMEOUT_MS = 10 * 60_000;

/** A released manager on loopback, with simulated workers that join and connect over TLS as real ones do. */
export class SimulatedCluster implements AsyncDisposable {
  private readonly socket: string;
  private readonly metricsAddress: string;
  private readonly manager: ChildProcess;
  private readonly local: RpcChannel;
  private readonly control: RpcClient<ControlMethods>;
  private readonly channels = new Map<number, RpcChannel>();
  private readonly sessions = new Map<number, DuplexStream<SessionRequest, SessionResponse>>();
  private readonly workers = new SimulatedWorkers((node, request) => {
    if (request.kind === 'register') void this.openSession(node);
    // A failed write also ends the responses, and the worker then reconnects.
    this.sessions
      .get(node)
      ?.write(request)
      .catch(() => undefined);
  });

  private constructor(directory: string, metricsAddress: string, tlsAddress: string, env: NodeJS.ProcessEnv) {
    this.socket = `unix://${directory}/manager.sock`;
    this.metricsAddress = metricsAddress;
    const paths = ['--state-dir', `${directory}/state`, '--socket', `${directory}/manager.sock`];
    const addresses = ['--metrics-address', metricsAddress, '--docker-api-address', tlsAddress];
    const options = [...paths, ...addresses, '--hostname', 'manager', '--log-level', 'error'];
    this.manager = spawn(releasedProgram('skep-manager'), options, { env, stdio: ['ignore', 'inherit', 'inherit'] });
    this.local = new RpcChannel({ address: this.socket });
    this.control = this.local.client<ControlMethods>('Control');
  }

  /** Starts the manager's process. `init` makes it a cluster. */
  static async start(directory: string, environment: NodeJS.ProcessEnv = {}): Promise<SimulatedCluster> {
    return new SimulatedCluster(directory, await freeAddress(), await freeAddress(), {
      ...process.env,
      ...environment,
    });
  }

  get pid(): number {
    return mustExist(this.manager.pid, 'the process of the manager');
  }

  async init(nodeCount: number): Promise<void> {
    const address = await freeAddress();
    await this.local.whenReady(CALL);
    await this.swarmctl('init', '--listen-addr', address, '--advertise-addr', address);
    // All workers share one event loop, which a busy machine can keep waiting.
    await this.swarmctl('cluster', 'update', '--node-down-grace', '2m');
    await this.join(address, nodeCount);
    await forEachIndex(nodeCount, async (node) => {
      await this.channels.get(node)?.whenReady(CALL);
      this.workers.connect(node);
    });
    await settle('all workers are ready', async () => {
      const states = await this.swarmctl('node', 'ls');
      return (states.match(/^.*\bhost-\d+\s+ready\b/gim)?.length ?? 0) === nodeCount;
    });
  }

  /** Uses the network none, because one process cannot decode the network states of all workers in time. */
  async createService(spec: ServiceSpec): Promise<void> {
    await this.control.createService(
      { spec: { ...spec, task: { ...spec.task, networks: [{ target: 'none', aliases: [] }] } } },
      CALL,
    );
  }

  /** Only a few services start at once: a burst on a busy machine would make the workers miss their keepalives. */
  async runServices(count: number, replicas: number): Promise<void> {
    await forEachIndex(count, async (at) => {
      const { spec } = serviceOf(at, replicas, false);
      await this.createService(spec);
      await settle(`${spec.annotations.name} is running`, async () => {
        const { status } = await this.control.getService({ reference: spec.annotations.name }, CALL);
        return status.runningTasks === replicas;
      });
    });
  }

  /** Replaces the tasks of the first `count` services, `parallelism` at a time in each. */
  async rollOut(count: number, parallelism: number): Promise<void> {
    const read = (at: number): ReturnType<typeof this.control.getService> =>
      this.control.getService({ reference: serviceOf(at, 0, false).spec.annotations.name }, CALL);
    await forEachIndex(count, async (at) => {
      const { id, meta, spec } = (await read(at)).service;
      const task = { ...spec.task, forceUpdate: spec.task.forceUpdate + 1 };
      const changed = { ...spec, task, update: { parallelism, delayMs: 0, maxFailureRatio: 0, monitorMs: 1_000 } };
      await this.control.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec: changed }, CALL);
    });
    await forEachIndex(count, (at) =>
      settle('the rollout is complete', async () => (await read(at)).service.updateStatus?.state === 'completed'),
    );
  }

  /** Removes the first `count` services, and waits until the cluster has no tasks. */
  async removeServices(count: number): Promise<void> {
    await forEachIndex(count, async (at) => {
      await this.control.removeService({ reference: serviceOf(at, 0, false).spec.annotations.name }, CALL);
    });
    const request = { services: [], nodes: [], desiredStates: [], pageSize: 1, pageToken: '' };
    await settle('all tasks are removed', async () => (await this.control.listTasks(request, CALL)).tasks.length === 0);
  }

  async swarmctl(...words: readonly string[]): Promise<string> {
    const command = [releasedProgram('swarmctl'), ...words, '--host', this.socket];
    return (await mustRunCommand(command, { timeoutMs: CALL.deadlineMs })).trim();
  }

  /** The longest delay of the manager's event loop since the last call. */
  async takeStallMs(): Promise<number> {
    return (await this.metric('nodejs_eventloop_lag_max_seconds')) * 1_000;
  }

  async metric(name: string): Promise<number> {
    const metrics = await (await fetch(`http://${this.metricsAddress}/metrics`)).text();
    return Number(new RegExp(`^${name}\\S* (\\S+)$`, 'm').exec(metrics)?.[1]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const [node, channel] of this.channels) {
      this.workers.vanish(node);
      channel.close();
    }
    this.local.close();
    if (this.manager.kill('SIGKILL')) await once(this.manager, 'exit');
  }

  /** The workers share one key and one connection for this, which saves thousands of TLS handshakes. */
  private async join(address: string, nodeCount: number): Promise<void> {
    const token = await this.swarmctl('join-token', '--quiet', 'worker');
    const rootCertificatePem = await this.swarmctl('cluster', 'ca');
    const { privateKeyPem, requestPem } = await new X509Signer().createRequest();
    const anonymous = new RpcChannel({ address, credentials: { kind: 'anonymous', rootCertificatePem } });
    const ca = anonymous.client<CaMethods>('Ca');
    await forEachIndex(nodeCount, async (node) => {
      const request = { certificateRequest: requestPem, token, hostname: descriptionOf(node).hostname };
      const { certificate } = await ca.issueNodeCertificate(request, CALL);
      const credentials = new NodeCredentials({ certificatePem: certificate, privateKeyPem, rootCertificatePem });
      this.channels.set(node, new RpcChannel({ address, credentials, keepConnected: false }));
    }).finally(() => anonymous.close());
  }

  private async openSession(node: number): Promise<void> {
    try {
      const session = this.channels.get(node)?.client<DispatcherMethods>('Dispatcher').session({});
      if (session === undefined) return;
      this.sessions.set(node, session);
      for await (const response of session.responses) {
        if (response.kind === 'network-state' || response.kind === 'network-change') {
          this.workers.acknowledge(node, response.version);
        } else this.workers.receive(node, response);
      }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
    }
    this.workers.reconnect(node);
  }
}

async function settle(what: string, holds: () => Promise<boolean>): Promise<void> {
  const check = async (): Promise<void> => {
    if (!(await holds())) throw new Error('not yet');
  };
  await eventually(check, { what, timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 250 });
}

export async function forEachIndex(count: number, work: (at: number) => Promise<void>): Promise<void> {
  const indexes = Array.from({ length: count }).keys();
  await Promise.all(
    Array.from({ length: CALLS_IN_FLIGHT }, async () => {
      for (const at of indexes) await work(at);
    }),
  );
}

async function freeAddress(): Promise<string> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
