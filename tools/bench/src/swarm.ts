import { Agent, type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { chosenEngine, eventually, type LabHost } from '@skep/testing';

/** Of Swarm's own cluster traffic. Skep's managers listen on the same port, on other hosts. */
const SWARM_PORT = 2377;
const CALL_DEADLINE_MS = 30_000;
const SETTLE_TIMEOUT_MS = 120_000;
const NANOSECONDS_A_MS = 1_000_000;
/** Engine 20.10 knows nothing newer than 1.41, and an engine configured like 29 nothing older than 1.44. */
const API_VERSION = chosenEngine() === 'containerd' ? 'v1.44' : 'v1.41';

interface SwarmInspection {
  readonly JoinTokens: { readonly Manager: string; readonly Worker: string };
}

export interface SwarmServiceOptions {
  readonly replicas: number;
  readonly port: number;
  readonly image: string;
  /** How long an update watches each new replica. */
  readonly monitorMs: number;
}

interface SwarmService {
  readonly Version: { readonly Index: number };
  readonly Spec: { readonly TaskTemplate: { readonly ContainerSpec: { readonly Image: string } } };
  readonly UpdateStatus?: { readonly State: string };
}

interface SwarmNode {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: object;
  readonly Status: { readonly Addr: string };
}

/**
 * A stock Docker Swarm, made of the engines of lab hosts, and a client of the first one's Engine API
 * (https://docs.docker.com/reference/api/engine/version/v1.41/#tag/Config).
 */
export class SwarmPeer {
  readonly #leader: EngineCalls;
  #configs = 0;

  private constructor(leader: EngineCalls) {
    this.#leader = leader;
  }

  /** The first `managerCount` hosts become managers, and the rest workers. */
  static async start(hosts: readonly LabHost[], clients: number, managerCount = hosts.length): Promise<SwarmPeer> {
    const [first, ...others] = hosts;
    if (first === undefined) throw new Error('a swarm needs a host');
    const leader = new EngineCalls(first.engine.socketPath, clients);
    await leader.post('/swarm/init', swarmAddresses(first));
    const { JoinTokens } = JSON.parse(await leader.get('/swarm')) as SwarmInspection;
    for (const host of others) {
      const engine = new EngineCalls(host.engine.socketPath, 1);
      const JoinToken = hosts.indexOf(host) < managerCount ? JoinTokens.Manager : JoinTokens.Worker;
      const request = { RemoteAddrs: [`${first.address}:${SWARM_PORT}`], JoinToken };
      await engine.post('/swarm/join', { ...swarmAddresses(host), ...request });
      engine.close();
    }
    return new SwarmPeer(leader);
  }

  /** One write: a config of this content under a name of its own. */
  async createConfig(content: Uint8Array): Promise<void> {
    this.#configs += 1;
    const name = `bench-${this.#configs}`;
    await this.#leader.post('/configs/create', {
      Name: name,
      Labels: {},
      Data: Buffer.from(content).toString('base64'),
    });
  }

  /** A service with a port of each node, one replica a node. Returns its id once it is made. */
  async createService({ replicas, port, image, monitorMs }: SwarmServiceOptions): Promise<string> {
    const answer = await this.#leader.post('/services/create', {
      Name: 'web',
      TaskTemplate: {
        ContainerSpec: { Image: image, StopGracePeriod: 10_000 * NANOSECONDS_A_MS },
        Placement: { MaxReplicas: 1 },
        RestartPolicy: { Condition: 'any', Delay: 0 },
      },
      Mode: { Replicated: { Replicas: replicas } },
      UpdateConfig: { Parallelism: 1, Monitor: monitorMs * NANOSECONDS_A_MS, Order: 'stop-first' },
      EndpointSpec: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: port, PublishMode: 'host' }] },
    });
    return (JSON.parse(answer) as { ID: string }).ID;
  }

  /** A rolling update, to its end. */
  async updateImage(serviceId: string, image: string): Promise<void> {
    const { Version, Spec } = await this.#service(serviceId);
    const container = { ...Spec.TaskTemplate.ContainerSpec, Image: image };
    const spec = { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, ContainerSpec: container } };
    await this.#leader.post(`/services/${serviceId}/update?version=${Version.Index}`, spec);
    await eventually(
      async () => {
        const { UpdateStatus, Spec: now } = await this.#service(serviceId);
        const isDone = now.TaskTemplate.ContainerSpec.Image === image && UpdateStatus?.State === 'completed';
        if (!isDone) throw new Error(`the update is ${UpdateStatus?.State}`);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the update is done', intervalMs: 100 },
    );
  }

  /** Takes a node's replica away, waits until its container has stopped, and gives the node back. */
  async drain(host: LabHost): Promise<void> {
    const id = (JSON.parse(await this.#leader.get('/nodes')) as readonly SwarmNode[]).find(
      (node) => node.Status.Addr === host.address,
    )?.ID;
    if (id === undefined) throw new Error(`${host.name} is not in the swarm`);
    const setAvailability = async (Availability: string): Promise<void> => {
      const { Version, Spec } = JSON.parse(await this.#leader.get(`/nodes/${id}`)) as SwarmNode;
      await this.#leader.post(`/nodes/${id}/update?version=${Version.Index}`, { ...Spec, Availability });
    };
    await setAvailability('drain');
    await eventually(
      async () => {
        const running = (await host.engine.list([])).filter(({ State }) => State === 'running');
        if (running.length > 0) throw new Error(`${running.length} run`);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: `${host.name} is drained`, intervalMs: 100 },
    );
    await setAvailability('active');
  }

  close(): void {
    this.#leader.close();
  }

  async #service(id: string): Promise<SwarmService> {
    return JSON.parse(await this.#leader.get(`/services/${id}`)) as SwarmService;
  }
}

function swarmAddresses(host: LabHost): object {
  return { ListenAddr: `${host.address}:${SWARM_PORT}`, AdvertiseAddr: `${host.address}:${SWARM_PORT}` };
}

/** Requests to one engine over as many kept connections as there are clients. */
export class EngineCalls {
  readonly #socketPath: string;
  readonly #agent: Agent;

  constructor(socketPath: string, connections: number) {
    this.#socketPath = socketPath;
    this.#agent = new Agent({ keepAlive: true, maxSockets: connections, maxFreeSockets: connections });
  }

  async get(path: string): Promise<string> {
    return text(await this.#call('GET', path));
  }

  async post(path: string, body: object): Promise<string> {
    return text(await this.#call('POST', path, JSON.stringify(body)));
  }

  /** Reads a response and keeps only its size in bytes. */
  async sizeOf(path: string): Promise<number> {
    let bytes = 0;
    const response = await this.#call('GET', path);
    await finished(
      response.on('data', (part: Buffer) => {
        bytes += part.length;
      }),
    );
    return bytes;
  }

  close(): void {
    this.#agent.destroy();
  }

  async #call(method: string, path: string, body?: string): Promise<IncomingMessage> {
    const headers = body === undefined ? {} : { 'content-type': 'application/json' };
    const options = {
      socketPath: this.#socketPath,
      agent: this.#agent,
      method,
      path: `/${API_VERSION}${path}`,
      headers,
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...options, signal: AbortSignal.timeout(CALL_DEADLINE_MS) }, resolve)
        .on('error', reject)
        .end(body);
    });
    const { statusCode = 0 } = response;
    if (statusCode < 300) return response;
    throw new Error(`${method} ${path} returned ${statusCode}: ${(await text(response)).trim()}`);
  }
}
