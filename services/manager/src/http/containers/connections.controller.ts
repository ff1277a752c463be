import { Controller, Param, Post } from '@nestjs/common';
import { networkJoinDenial } from '@skep/access';
import {
  BodyFields,
  type ContainerInspection,
  DockerError,
  type Endpoint,
  findNetwork,
  GATEWAY_NETWORK,
  needsGateway,
  readEndpoint,
} from '@skep/docker-api';
import { deny } from '../access/denial.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { listNetworks } from '../swarm/lists.ts';
import { ClusterNetworks } from './cluster-networks.ts';
import { ContainerLocator, type Located } from './container-locator.ts';
import { StandaloneRecords } from './standalone-records.ts';

/** Connects containers to networks, and disconnects them. */
@Controller('networks/:network')
export class ConnectionsController {
  constructor(
    private readonly backend: Backend,
    private readonly locator: ContainerLocator,
    private readonly records: StandaloneRecords,
    private readonly networks: ClusterNetworks,
  ) {}

  @Post('connect')
  async connect(@Call() call: DockerCall, @Param('network') reference: string): Promise<void> {
    const body = new BodyFields(await call.json());
    const { endpoints } = await this.networks.whenAllocated(call, (networks) => {
      return { endpoints: [readEndpoint(networks, reference, body.object('EndpointConfig'))] as const };
    });
    const [endpoint] = endpoints;
    deny(networkJoinDenial(call.principal, endpoint));
    const located = await this.locator.container(body.text('Container'), call);
    const { engine, id } = located;
    const before = await inspect(located, endpoint, call);
    const record = await this.records.of(id, call);
    if (record === undefined && endpoint.fixedAddresses.length > 0) {
      throw new DockerError(400, 'Only a container that was created through the pool can have a fixed address.');
    }
    await this.records.during(record, { addresses: endpoint.fixedAddresses }, call, async () => {
      await this.networks.whenOn(engine, endpoints, call);
      await this.networks.connect(engine, id, endpoint, call);
      const hasGateway = Object.hasOwn(before.NetworkSettings?.Networks ?? {}, GATEWAY_NETWORK);
      if (!hasGateway && !before.State.Running) await this.networks.addGateway(engine, id, endpoints, call);
    });
    call.reply(200);
  }

  @Post('disconnect')
  async disconnect(@Call() call: DockerCall, @Param('network') reference: string): Promise<void> {
    const body = new BodyFields(await call.json());
    const networks = await listNetworks(this.backend, call, { stale: true });
    const endpoint = readEndpoint(networks, reference, new BodyFields({}));
    const located = await this.locator.container(body.text('Container'), call);
    const joined = Object.keys((await inspect(located, endpoint, call)).NetworkSettings?.Networks ?? {});
    const leave = (name: string): Promise<unknown> => {
      const json = { Container: located.id, Force: body.flag('Force') };
      const path = `/networks/${encodeURIComponent(name)}/disconnect`;
      return located.engine.json({ method: 'POST', path, json, apiMinor: call.apiMinor, signal: call.signal });
    };
    await leave(endpoint.name);
    const remaining = joined.filter((name) => name !== endpoint.name).map((name) => findNetwork(networks, name));
    if (endpoint.network !== undefined && joined.includes(GATEWAY_NETWORK) && !needsGateway(remaining)) {
      await leave(GATEWAY_NETWORK);
    }
    await this.records.settle(await this.records.of(located.id, call), call);
    call.reply(200);
  }
}

/** Throws DockerError for a task's container and a cluster network, whose addresses the allocator gives out. */
async function inspect({ engine, id }: Located, { network }: Endpoint, call: DockerCall): Promise<ContainerInspection> {
  const found = await engine.json<ContainerInspection>({ path: `/containers/${id}/json`, signal: call.signal });
  const service = found.Config.Labels?.['com.docker.swarm.service.name'];
  if (network === undefined || service === undefined) return found;
  throw new DockerError(403, `Container ${found.Name.slice(1)} is a task. Update the networks of service ${service}.`);
}
