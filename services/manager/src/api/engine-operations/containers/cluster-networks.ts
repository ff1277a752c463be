import type { Network } from '@skep/contracts';
import { DockerError, type Endpoint, GATEWAY_NETWORK, NETWORK_ID_LABEL, needsGateway } from '@skep/docker-api';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { asManager } from '../as-manager.ts';
import { listNetworks } from '../lists.ts';
import type { OperationCall } from '../operation-call.ts';

/** For a new network to get its address blocks, and again for a worker to create it on its engine. */
const READY_DEADLINE_MS = 20_000;
const READY_POLL_MS = 25;

/** Those of other stacks too, which would otherwise be taken for networks of an engine. */
export function allNetworks(call: OperationCall, stale: boolean): Promise<Network[]> {
  return listNetworks({ cluster: call.cluster, context: asManager(call) }, { stale });
}

/** The result of `read`, once the cluster networks of its endpoints have their subnets and address blocks. */
export async function whenAllocated<T extends { readonly endpoints: readonly Endpoint[] }>(
  call: OperationCall,
  read: (networks: readonly Network[]) => T,
): Promise<T> {
  const deadlineMs = call.process.clock.monotonicMs() + READY_DEADLINE_MS;
  for (let stale = false; ; stale = true) {
    const result = read(await allNetworks(call, stale));
    const waiting = result.endpoints.find(({ network }) => network?.addressBlocks.length === 0)?.network;
    if (waiting === undefined) return result;
    const { name } = waiting.spec.annotations;
    const problem = waiting.allocationError;
    if (problem !== '') throw new DockerError(503, `Network "${name}" has no addresses: ${problem}`);
    await pause(call, deadlineMs, `Network "${name}" has no addresses yet. Try again.`);
  }
}

/** Waits until the node's worker has created the engine networks of these endpoints. */
export async function waitForNetworks(
  call: OperationCall,
  engine: NodeEngine,
  endpoints: readonly Endpoint[],
): Promise<void> {
  const deadlineMs = call.process.clock.monotonicMs() + READY_DEADLINE_MS;
  for (const { name, network } of endpoints) {
    if (network === undefined) continue;
    for (;;) {
      const request = { path: `/networks/${name}`, signal: call.signal };
      const found = await engine.find<{ Labels: Record<string, string> | null }>(request);
      if (found?.Labels?.[NETWORK_ID_LABEL] === network.id) break;
      const remedy = 'Run "swarmctl doctor network" to see why.';
      await pause(
        call,
        deadlineMs,
        `Node ${engine.name} has not set up network "${network.spec.annotations.name}". ${remedy}`,
      );
    }
  }
}

export async function joinNetwork(
  { apiMinor, signal }: OperationCall,
  { engine, id }: Located,
  { name, settings }: Pick<Endpoint, 'name' | 'settings'>,
): Promise<void> {
  const path = `/networks/${encodeURIComponent(name)}/connect`;
  await engine.json({ method: 'POST', path, json: { Container: id, EndpointConfig: settings }, apiMinor, signal });
}

/**
 * Gives a container that is not running the gateway network, if its networks have egress. The worker would add it
 * only after the start, too late for the program's first packets and for the engine to report a port in use.
 */
export async function addGateway(call: OperationCall, located: Located, endpoints: readonly Endpoint[]): Promise<void> {
  if (!needsGateway(endpoints.map(({ network }) => network))) return;
  await joinNetwork(call, located, { name: GATEWAY_NETWORK, settings: {} });
}

async function pause(
  { process: { clock }, signal }: OperationCall,
  deadlineMs: number,
  problem: string,
): Promise<void> {
  if (signal.aborted || clock.monotonicMs() >= deadlineMs) throw new DockerError(503, problem);
  await clock.sleep(READY_POLL_MS, signal);
}
