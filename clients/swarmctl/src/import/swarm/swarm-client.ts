import { text } from 'node:stream/consumers';
import type { Node } from '@skep/contracts';
import { parseExactJson } from '@skep/docker-api';
import { hostnameOf } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes, nodeNamer } from '../../client/listing.ts';
import type { RemoteEngine } from '../../client/node-engine.ts';
import { get, NodeEngine, waitUntil } from '../engines.ts';
import {
  type EngineContainer,
  isRunning,
  type Machine,
  SERVICE_ID_LABEL,
  type SwarmService,
  type SwarmServiceSpec,
  type SwarmState,
} from './swarm-state.ts';

/** Swarm writes to a service itself, as when it releases its ports. */
const UPDATE_ATTEMPTS_MAX = 10;

interface Member {
  readonly node: Node;
  readonly swarmNodeId: string;
}

interface EngineInfo {
  readonly Swarm?: {
    readonly NodeID?: string;
    readonly ControlAvailable?: boolean;
    readonly Cluster?: { readonly ID: string };
  };
}

/** The Swarm that the cluster's engines are in, reached through the workers. Only an admin may open these tunnels. */
export class SwarmClient {
  readonly members: readonly Member[];
  /** The node whose engine is the Swarm manager that takes all calls. */
  readonly managerId: string;
  private readonly connection: Connection;

  private constructor(connection: Connection, members: readonly Member[], managerId: string) {
    this.connection = connection;
    this.members = members;
    this.managerId = managerId;
  }

  static async find(connection: Connection): Promise<SwarmClient> {
    const { nodes } = await listNodes(connection.control);
    const ready = nodes.filter(({ status }) => status.state === 'ready');
    const found = await Promise.all(
      ready.map(async (node) => ({
        node,
        ...(await get<EngineInfo>(new NodeEngine(connection, node.id, hostnameOf(node)), '/info')).Swarm,
      })),
    );
    const managers = found.filter(({ ControlAvailable }) => ControlAvailable === true);
    const [manager] = managers;
    if (manager === undefined) {
      throw new CliError(
        'failed',
        'No engine of this cluster is an unlocked Swarm manager. ' +
          'Run "swarmctl join" on every machine of the Swarm that is not in this cluster yet.',
      );
    }
    if (managers.some(({ Cluster }) => Cluster?.ID !== manager.Cluster?.ID)) {
      const names = managers.map(({ node }) => hostnameOf(node)).join(', ');
      throw new CliError('failed', `The nodes ${names} manage different Swarms. Join and import one Swarm at a time.`);
    }
    const members = found.flatMap(({ node, NodeID }) => (NodeID ? [{ node, swarmNodeId: NodeID }] : []));
    return new SwarmClient(connection, members, manager.node.id);
  }

  get manager(): RemoteEngine {
    return this.engine(this.managerId);
  }

  engine(nodeId: string, deadlineMs?: number): RemoteEngine {
    const name = nodeNamer(this.members.map(({ node }) => node))(nodeId);
    return new NodeEngine(this.connection, nodeId, name, deadlineMs);
  }

  async read(): Promise<SwarmState> {
    const list = <Key extends keyof SwarmState>(key: Key): Promise<SwarmState[Key]> => get(this.manager, `/${key}`);
    const [nodes, services, tasks, networks, secrets, configs] = await Promise.all([
      list('nodes'),
      list('services'),
      list('tasks'),
      list('networks'),
      list('secrets'),
      list('configs'),
    ]);
    const members = this.members.filter(({ swarmNodeId }) => nodes.some(({ ID }) => ID === swarmNodeId));
    const machines = await Promise.all(members.map((member) => this.readMachine(member)));
    return { machines, nodes, services, tasks, networks, secrets, configs };
  }

  /** Reads the spec without defaults and keeps its large integers, because any difference would replace the tasks. */
  async update(serviceId: string, change: (spec: SwarmServiceSpec) => SwarmServiceSpec): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      const body = await text(await this.manager.open({ method: 'GET', path: `/services/${serviceId}` }));
      const { Version, Spec } = parseExactJson(body) as SwarmService;
      const path = `/services/${serviceId}/update?version=${Version.Index}`;
      try {
        return void (await this.manager.json({ method: 'POST', path, json: change(Spec) }));
      } catch (error) {
        if (attempt === UPDATE_ATTEMPTS_MAX || !String(error).includes('out of sequence')) throw error;
      }
    }
  }

  /** Waits until no engine runs a container of the service, which may be Swarm's or Skep's. */
  async waitForExit(serviceId: string, name: string, graceMs: number): Promise<void> {
    const filters = encodeURIComponent(JSON.stringify({ label: [`${SERVICE_ID_LABEL}=${serviceId}`] }));
    const hasExited = async ({ node }: Member): Promise<boolean> => {
      const containers = await get<EngineContainer[]>(this.engine(node.id), `/containers/json?filters=${filters}`);
      return !containers.some(isRunning);
    };
    const check = async (): Promise<boolean> => (await Promise.all(this.members.map(hasExited))).every(Boolean);
    await waitUntil(`the containers of ${name} to exit`, check, graceMs);
  }

  private async readMachine(member: Member): Promise<Machine> {
    const engine = this.engine(member.node.id);
    const containers = await get<EngineContainer[]>(engine, '/containers/json?all=1');
    const { Volumes } = await get<{ Volumes: readonly { Name: string }[] | null }>(engine, '/volumes');
    return { ...member, containers, volumes: (Volumes ?? []).map(({ Name }) => Name) };
  }
}
