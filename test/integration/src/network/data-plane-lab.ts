import { rm } from 'node:fs/promises';
import { createConnection } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type {
  Balancing,
  NetworkService,
  NetworkState,
  NodeNetwork,
  PublishedPort,
  ServiceNaming,
  Task,
} from '@skep/contracts';
import type { ContainerInspection } from '@skep/ports';
import {
  aTask,
  eventually,
  type HttpOutcome,
  type LabHost,
  type LabProcess,
  nodeBinary,
  type Probe,
  type WebAnswer,
} from '@skep/testing';
import type { AgentReply, AgentRequest } from './data-plane-agent.ts';
import { firewalldBus } from '../firewalls.ts';

type Environment = Readonly<Record<string, string>>;

/** A network agent on a lab host, which is a node of a cluster that the test makes up. */
export class AgentNode {
  readonly host: LabHost;
  readonly nodeId: string;
  readonly meshIndex: number;
  process: LabProcess;
  private readonly startProcess: () => Promise<LabProcess>;

  private constructor(host: LabHost, meshIndex: number, start: () => Promise<LabProcess>, process: LabProcess) {
    this.host = host;
    this.nodeId = `node${meshIndex}`;
    this.meshIndex = meshIndex;
    this.startProcess = start;
    this.process = process;
  }

  /** `options` and `env` are those of the agent's program beyond what every host has. */
  static async start(
    host: LabHost,
    meshIndex: number,
    options: readonly string[] = [],
    env: Environment = {},
  ): Promise<AgentNode> {
    const start = (): Promise<LabProcess> => startProcess(host, options, env);
    return new AgentNode(host, meshIndex, start, await start());
  }

  async restart(): Promise<void> {
    this.process = await this.startProcess();
  }

  async applyState(state: NetworkState): Promise<void> {
    await this.ask({ do: 'apply', state });
  }

  async startTask(task: Task): Promise<ContainerInspection> {
    return (await this.ask({ do: 'start', task })) as ContainerInspection;
  }

  async stopTask(taskId: string): Promise<void> {
    await this.ask({ do: 'stop', taskId });
  }

  ask(request: AgentRequest): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const connection = createConnection(socketOf(this.host));
      connection.once('error', reject);
      createInterface({ input: connection }).once('line', (line) => {
        connection.end();
        const reply = JSON.parse(line) as AgentReply;
        if (reply.ok) resolve(reply.value);
        else reject(new Error(reply.error));
      });
      connection.write(`${JSON.stringify(request)}\n`);
    });
  }
}

function socketOf(host: LabHost): string {
  return `${host.directory}/agent.sock`;
}

async function startProcess(host: LabHost, options: readonly string[], env: Environment): Promise<LabProcess> {
  const socket = socketOf(host);
  const script = fileURLToPath(new URL('./data-plane-agent.ts', import.meta.url));
  const args = ['--address', host.address, '--engine', host.dockerSocket, '--directory', `${host.directory}/worker`];
  await rm(socket, { force: true });
  const process = await host.spawn(
    [
      nodeBinary(),
      '--conditions=@skep/source',
      '--disable-warning=ExperimentalWarning',
      script,
      ...args,
      '--socket',
      socket,
      ...options,
    ],
    { what: 'network-agent', env: { ...firewalldBus(host), ...env } },
  );
  await eventually(
    () =>
      new Promise<boolean>((resolve) => {
        const attempt = createConnection(socket, () => {
          attempt.destroy();
          resolve(true);
        });
        attempt.once('error', () => resolve(false));
      }),
    { timeoutMs: 15_000, what: `the agent on ${host.name} listening` },
  );
  return process;
}

/** A task's place as the test's "manager" has decided it. */
export interface Placement {
  readonly task: Task;
  readonly node: AgentNode;
  readonly address: string;
}

/** The address in a network's IPv6 subnet beside an IPv4 one; the made-up ones end alike: 10.0.9.11 and fd00:9::11. */
function ipv6Beside(network: { readonly ipv6?: { readonly subnet: string } }, address: string): string | undefined {
  return network.ipv6?.subnet.replace(/\/\d+$/, address.slice(address.lastIndexOf('.') + 1));
}

/** A service on one network of the made-up cluster. */
export interface MadeUpService {
  readonly name: string;
  readonly networkId: string;
  /** Empty for mode dnsrr. */
  readonly virtualIp: string;
  readonly balancing?: Balancing;
  readonly naming?: ServiceNaming;
}

/** The made-up cluster: networks, services on them, and the states that follow for each node. */
export class MadeUpCluster {
  readonly nodes: readonly AgentNode[];
  placements: Placement[] = [];
  /** Task ids that are in their service's virtual address and published ports. */
  readonly active = new Set<string>();
  ports: Omit<PublishedPort, 'backends'>[] = [];
  private readonly image: string;
  private version = 0;
  private readonly networks: readonly Omit<NodeNetwork, 'endpoints' | 'services'>[];
  services: readonly MadeUpService[];

  constructor(
    nodes: readonly AgentNode[],
    image: string,
    networks: MadeUpCluster['networks'],
    services: readonly MadeUpService[],
  ) {
    this.nodes = nodes;
    this.image = image;
    this.networks = networks;
    this.services = services;
  }

  /** Gives a task its place. The service's name is its id too. */
  place(
    service: string,
    slot: number,
    node: AgentNode,
    address: string,
    container: Partial<Task['spec']['container']> = {},
    ports: Task['ports'] = [],
  ): Placement {
    const found = this.services.find((candidate) => candidate.name === service);
    if (found === undefined) throw new Error(`there is no service "${service}"`);
    const task = aTask({
      id: `${service}${slot}on${node.nodeId}`.padEnd(25, '0'),
      serviceId: service,
      serviceName: service,
      slot,
      nodeId: node.nodeId,
      networks: [{ networkId: found.networkId, address, aliases: [], ...this.ipv6Of(found.networkId, address) }],
      ports,
      spec: { container: { image: this.image, hostname: `${service}-${slot}`, ...container } },
    });
    const placement = { task, node, address };
    this.placements.push(placement);
    return placement;
  }

  private ipv6Of(networkId: string, address: string): { readonly ipv6Address?: string } {
    const network = this.networks.find((one) => one.networkId === networkId);
    const ipv6Address = network === undefined ? undefined : ipv6Beside(network, address);
    return ipv6Address === undefined ? {} : { ipv6Address };
  }

  /** Starts a placed task, tells every node first, and lets its service lead to it. */
  async start(...placements: readonly Placement[]): Promise<void> {
    await this.publish();
    for (const { task, node } of placements) {
      await node.startTask(task);
      this.active.add(task.id);
    }
    await this.publish();
  }

  /** Ends a task as a manager would: out of its service first, then stopped, then forgotten. */
  async stop(placement: Placement): Promise<void> {
    this.active.delete(placement.task.id);
    await this.publish();
    await placement.node.stopTask(placement.task.id);
    this.placements = this.placements.filter((other) => other !== placement);
    await this.publish();
  }

  /** Gives every node the state as it now is, and waits until every kernel carries it. */
  async publish(): Promise<void> {
    this.version += 1;
    await Promise.all(this.nodes.map((node) => node.applyState(this.stateFor(node))));
  }

  private stateFor(node: AgentNode): NetworkState {
    const localIds = new Set(
      this.placements.filter((placement) => placement.node === node).flatMap(({ task }) => networkIdsOf(task)),
    );
    return {
      version: this.version,
      vxlanPort: 7789,
      meshIndex: node.meshIndex,
      peers: this.nodes
        .filter((other) => other !== node)
        .map(({ nodeId, meshIndex, host: { address, ipv6Address } }) => ({ nodeId, meshIndex, address, ipv6Address })),
      networks: this.networks
        .filter((network) => localIds.has(network.networkId))
        .map((network) => this.networkState(network)),
      ports: this.ports.map((port) => ({
        ...port,
        backends: this.activeOf(port.serviceId).map(({ task, node: at }) => ({
          taskId: task.id,
          nodeId: at.nodeId,
          ...(task.networks.some(({ ipv6Address }) => ipv6Address !== undefined) ? { hasIpv6: true } : {}),
        })),
      })),
    };
  }

  private networkState(network: Omit<NodeNetwork, 'endpoints' | 'services'>): NodeNetwork {
    return {
      ...network,
      endpoints: this.placements
        .filter(({ task }) => networkIdsOf(task).includes(network.networkId))
        .map(({ task, node, address }) => {
          const names = [`${task.serviceName}.${task.slot}`, task.spec.container.hostname];
          const ipv6 = this.ipv6Of(network.networkId, address);
          return {
            taskId: task.id,
            nodeId: node.nodeId,
            address,
            ...ipv6,
            names: { serviceId: task.serviceId, names },
          };
        }),
      services: this.services
        .filter((service) => service.networkId === network.networkId)
        .map(({ name, virtualIp, balancing, naming }) => ({
          serviceId: name,
          name,
          aliases: [],
          mode: virtualIp === '' ? 'dnsrr' : 'vip',
          virtualIp,
          backends: this.activeOf(name).map((placement) => placement.address),
          ...(balancing === undefined ? {} : { balancing }),
          ...(naming === undefined ? {} : { naming }),
          ...this.serviceIpv6(network, name, virtualIp),
        })),
    };
  }

  private serviceIpv6(
    network: Pick<NodeNetwork, 'ipv6'>,
    name: string,
    virtualIp: string,
  ): Pick<NetworkService, 'ipv6'> {
    if (network.ipv6 === undefined) return {};
    const backends = this.activeOf(name).map((placement) => ipv6Beside(network, placement.address) ?? '');
    return { ipv6: { virtualIp: virtualIp === '' ? '' : (ipv6Beside(network, virtualIp) ?? ''), backends } };
  }

  private activeOf(serviceId: string): Placement[] {
    return this.placements.filter(({ task }) => task.serviceId === serviceId && this.active.has(task.id));
  }
}

function networkIdsOf(task: Task): string[] {
  return task.networks.map((attachment) => attachment.networkId);
}

/** The engine's name for a placed task's container. */
export function containerOf({ task }: Placement): string {
  return `${task.serviceName}.${task.slot}.${task.id}`;
}

export function probeOf(placement: Placement): Promise<Probe> {
  return placement.node.host.containerProbe(containerOf(placement));
}

/** What replicas said; throws when a request was not answered. */
export function answersOf(outcomes: readonly HttpOutcome[]): WebAnswer[] {
  return outcomes.map((outcome) => {
    if ('error' in outcome) throw new Error(`a request failed: ${outcome.error}`);
    return JSON.parse(outcome.body) as WebAnswer;
  });
}

export function countBy(answers: readonly WebAnswer[], key: 'hostname' | 'client'): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const answer of answers) counts[answer[key]] = (counts[answer[key]] ?? 0) + 1;
  return counts;
}

/** Names of the replicas that answered, in order of name. */
export function replicasIn(answers: readonly WebAnswer[]): string[] {
  return Object.keys(countBy(answers, 'hostname')).sort();
}
