import type { GetNetworkResponse, Network } from '@skep/contracts';
import { findPredefinedNetwork, NETWORK_ID_LABEL } from '@skep/docker-api';
import { isObjectId, type PredefinedNetwork } from '@skep/objects';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import type { DockerCall } from '../docker-call.ts';
import { about } from './errors.ts';

const ENGINE_ID = /^[0-9a-f]{64}$/;

/** An engine's reply to GET /networks/{id}. */
interface EngineNetwork {
  readonly Name: string;
  readonly IPAM: unknown;
  readonly Options: unknown;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly Containers: Readonly<Record<string, { readonly Name: string }>> | null;
}

/** A network as the engines have it now. The store learns of containers a moment later. */
export interface NetworkOnEngines {
  /** On the first engine that has it. */
  readonly sample: EngineNetwork | undefined;
  /** By container id. */
  readonly containers: Readonly<Record<string, { readonly Name: string }>>;
  readonly warnings: readonly string[];
}

export async function inspectOnEngines(
  pool: EnginePool,
  network: Network | PredefinedNetwork,
  signal: AbortSignal,
): Promise<NetworkOnEngines> {
  const { answers, silent } = await pool.askAll(async (engine, within) => {
    if (typeof network === 'string')
      return engine.find<EngineNetwork>({ path: `/networks/${network}`, signal: within });
    const query = { filters: JSON.stringify({ label: [`${NETWORK_ID_LABEL}=${network.id}`] }) };
    const [own] = await engine.json<{ Id: string }[]>({ path: '/networks', query, signal: within });
    return own && engine.find<EngineNetwork>({ path: `/networks/${own.Id}`, signal: within });
  }, signal);
  const found = answers.flatMap(({ value }) => value ?? []);
  return {
    sample: found[0],
    containers: Object.fromEntries(found.flatMap(({ Containers }) => Object.entries(Containers ?? {}))),
    warnings: silent.map(({ warning }) => warning),
  };
}

/** Throws DockerError if there is no such network. */
export async function findNetwork(call: DockerCall, given: string): Promise<GetNetworkResponse | PredefinedNetwork> {
  const reference = await referenceOfEngineId(call.cluster.pool, given, call.signal);
  return (
    findPredefinedNetwork(reference) ??
    about('network', given, call.api.Control.getNetwork({ reference }, call.context))
  );
}

/** A network that only the engine of this node has, such as the gateway network in the details of its containers. */
export async function findLocalNetwork(
  { cluster, apiMinor, signal }: DockerCall,
  id: string,
): Promise<object | undefined> {
  if (!ENGINE_ID.test(id)) return undefined;
  const found = await cluster.pool
    .engine(cluster.nodeId)
    .find<EngineNetwork>({ path: `/networks/${id}`, apiMinor, signal });
  return isObjectId(found?.Labels?.[NETWORK_ID_LABEL] ?? '') ? undefined : found;
}

/** The cluster's reference for an engine's own network id, which the details of a container can show. */
async function referenceOfEngineId(pool: EnginePool, id: string, signal: AbortSignal): Promise<string> {
  if (!ENGINE_ID.test(id)) return id;
  const path = `/networks/${id}`;
  const { answers } = await pool.askAll(
    (engine, within) => engine.find<EngineNetwork>({ path, signal: within }),
    signal,
  );
  const [found] = answers.flatMap(({ value }) => value ?? []);
  return found === undefined ? id : (found.Labels?.[NETWORK_ID_LABEL] ?? found.Name);
}
