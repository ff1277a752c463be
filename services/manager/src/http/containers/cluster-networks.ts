import { Injectable } from '@nestjs/common';
import type { Network } from '@skep/contracts';
import {
  DockerError,
  type Endpoint,
  GATEWAY_NETWORK,
  NETWORK_ID_LABEL,
  NetworkNames,
  needsGateway,
} from '@skep/docker-api';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';
import { listNetworks } from '../swarm/lists.ts';

/** For a new network to get its address blocks, and again for a worker to create it on its engine. */
const READY_DEADLINE_MS = 20_000;
const READY_POLL_MS = 25;

/** The cluster's networks, as standalone containers use them. */
@Injectable()
export class ClusterNetworks {
  constructor(private readonly backend: Backend) {}

  /** Maps the engines' network names and IDs to those that clients see. */
  async names(call: DockerCall): Promise<NetworkNames> {
    return new NetworkNames(await listNetworks(this.backend, call, { stale: true }));
  }

  /** The result of `read`, once the cluster networks of its endpoints have their subnets and address blocks. */
  async whenAllocated<T extends { readonly endpoints: readonly Endpoint[] }>(
    call: DockerCall,
    read: (networks: readonly Network[]) => T,
  ): Promise<T> {
    const deadlineMs = this.backend.process.clock.monotonicMs() + READY_DEADLINE_MS;
    for (let stale = false; ; stale = true) {
      const result = read(await listNetworks(this.backend, call, { stale }));
      const waiting = result.endpoints.find(({ network }) => network?.addressBlocks.length === 0)?.network;
      if (waiting === undefined) return result;
      const { name } = waiting.spec.annotations;
      const problem = waiting.allocationError;
      if (problem !== '') throw new DockerError(503, `Network "${name}" has no addresses: ${problem}`);
      await this.pause(call, deadlineMs, `Network "${name}" has no addresses yet. Try again.`);
    }
  }

  /** Waits until the node's worker has created the engine networks of these endpoints. */
  async whenOn(engine: NodeEngine, endpoints: readonly Endpoint[], call: DockerCall): Promise<void> {
    const deadlineMs = this.backend.process.clock.monotonicMs() + READY_DEADLINE_MS;
    for (const { name, network } of endpoints) {
      if (network === undefined) continue;
      for (;;) {
        const request = { path: `/networks/${name}`, signal: call.signal };
        const found = await engine.find<{ Labels: Record<string, string> | null }>(request);
        if (found?.Labels?.[NETWORK_ID_LABEL] === network.id) break;
        const remedy = 'Run "swarmctl doctor network" to see why.';
        await this.pause(call, deadlineMs, `Node ${engine.name} has not set up network "${name}". ${remedy}`);
      }
    }
  }

  async connect(engine: NodeEngine, id: string, { name, settings }: Endpoint, call: DockerCall): Promise<void> {
    const { apiMinor, signal } = call;
    const json = { Container: id, EndpointConfig: settings };
    await engine.json({
      method: 'POST',
      path: `/networks/${encodeURIComponent(name)}/connect`,
      json,
      apiMinor,
      signal,
    });
  }

  /**
   * Gives a container that is not running the gateway network, if its networks have egress. The worker would add it
   * only after the start, too late for the program's first packets and for the engine to report a port in use.
   */
  async addGateway(engine: NodeEngine, id: string, endpoints: readonly Endpoint[], call: DockerCall): Promise<void> {
    if (!needsGateway(endpoints.map(({ network }) => network))) return;
    await this.connect(
      engine,
      id,
      { name: GATEWAY_NETWORK, network: undefined, settings: {}, fixedAddresses: [] },
      call,
    );
  }

  private async pause({ signal }: DockerCall, deadlineMs: number, complaint: string): Promise<void> {
    const { clock } = this.backend.process;
    if (signal.aborted || clock.monotonicMs() >= deadlineMs) throw new DockerError(503, complaint);
    await clock.sleep(READY_POLL_MS, signal);
  }
}
