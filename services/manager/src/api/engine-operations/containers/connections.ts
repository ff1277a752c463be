import {
  BodyFields,
  type ContainerInspection,
  DockerError,
  type Endpoint,
  engineNetworkName,
  GATEWAY_NETWORK,
  needsGateway,
  readEndpoint,
} from '@skep/docker-api';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import type { OperationCall } from '../operation-call.ts';
import { addGateway, allNetworks, joinNetwork, waitForNetworks } from './cluster-networks.ts';
import { recordOf, settle, withLease } from './standalone-records.ts';

export async function connectContainer(call: OperationCall, located: Located, endpoint: Endpoint): Promise<void> {
  const before = await inspect(call, located, endpoint);
  const record = await recordOf(call, located.id);
  if (record === undefined && endpoint.fixedAddresses.length > 0) {
    throw new DockerError(400, 'Only a container that was created through the cluster can have a fixed address.');
  }
  await withLease(call, record, { addresses: endpoint.fixedAddresses }, async () => {
    await waitForNetworks(call, located.engine, [endpoint]);
    await joinNetwork(call, located, endpoint);
    const hasGateway = Object.hasOwn(before.NetworkSettings?.Networks ?? {}, GATEWAY_NETWORK);
    if (!hasGateway && !before.State.Running) await addGateway(call, located, [endpoint]);
  });
}

export async function disconnectContainer(
  call: OperationCall,
  located: Located,
  { network, force }: { readonly network: string; readonly force: boolean },
): Promise<void> {
  const networks = await allNetworks(call, true);
  const endpoint = readEndpoint(networks, network, new BodyFields({}));
  const joined = Object.keys((await inspect(call, located, endpoint)).NetworkSettings?.Networks ?? {});
  const leave = (name: string): Promise<unknown> => {
    const json = { Container: located.id, Force: force };
    const path = `/networks/${encodeURIComponent(name)}/disconnect`;
    return located.engine.json({ method: 'POST', path, json, apiMinor: call.apiMinor, signal: call.signal });
  };
  await leave(endpoint.name);
  const remaining = networks.filter((one) => one !== endpoint.network && joined.includes(engineNetworkName(one)));
  if (endpoint.network !== undefined && joined.includes(GATEWAY_NETWORK) && !needsGateway(remaining)) {
    await leave(GATEWAY_NETWORK);
  }
  await settle(call, await recordOf(call, located.id));
}

/** Throws DockerError for a task's container and a cluster network, whose addresses the allocator gives out. */
async function inspect(call: OperationCall, { engine, id }: Located, endpoint: Endpoint): Promise<ContainerInspection> {
  const found = await engine.json<ContainerInspection>({ path: `/containers/${id}/json`, signal: call.signal });
  const service = found.Config.Labels?.['com.docker.swarm.service.name'];
  if (endpoint.network === undefined || service === undefined) return found;
  throw new DockerError(403, `Container ${found.Name.slice(1)} is a task. Update the networks of service ${service}.`);
}
