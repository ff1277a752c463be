import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { ByteStream, NO_BYTES, type NodeCredentials, RpcChannel, splice } from '@skep/adapter-grpc';
import type { OpenTunnel, TunnelsMethods } from '@skep/contracts';
import type { Runnable } from '@skep/ports';
import { connectTarget, type TargetDependencies } from './tunnel-targets.ts';

/** Each tunnel holds a connection to the engine. */
const TUNNELS_MAX = 4_096;

export interface TunnelAgentDependencies extends TargetDependencies {
  readonly credentials: NodeCredentials;
}

interface ManagerLink {
  readonly channel: RpcChannel;
  tunnelCount: number;
}

/** Connects this node's engine and containers to the managers that ask. Tunnels to one manager share a connection. */
export class TunnelAgent implements Runnable {
  readonly name = 'tunnel-agent';
  private readonly dependencies: TunnelAgentDependencies;
  private readonly links = new Map<string, ManagerLink>();
  private readonly sockets = new Set<Duplex>();

  constructor(dependencies: TunnelAgentDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    if (!signal.aborted) await once(signal, 'abort');
    const closing = [...this.sockets].filter(({ closed }) => !closed).map((socket) => once(socket.destroy(), 'close'));
    for (const { channel } of this.links.values()) channel.close();
    // Wait for the watchdogs of one-off runs. If the worker runs in a container, they are killed when it exits.
    await Promise.allSettled(closing);
  }

  /** Resolves once the tunnel is attached. `signal` bounds the set-up only. */
  async open({ tunnelId, target, managerAddress }: OpenTunnel, signal: AbortSignal): Promise<void> {
    if (this.sockets.size >= TUNNELS_MAX) throw new Error(`it already has ${TUNNELS_MAX} open tunnels`);
    const socket = await connectTarget(this.dependencies, target, signal);
    const link = this.linkTo(managerAddress);
    this.sockets.add(socket);
    link.tunnelCount += 1;
    const release = (): void => {
      socket.destroy();
      this.sockets.delete(socket);
      link.tunnelCount -= 1;
    };
    const call = link.channel.client<TunnelsMethods>('Tunnels').attachTunnel({});
    const cancel = (): void => call.cancel();
    signal.addEventListener('abort', cancel);
    try {
      await call.write({ tunnelId, data: NO_BYTES, end: false });
      void splice(socket, await ByteStream.connect(call)).then(release);
    } catch (error) {
      cancel();
      release();
      throw error;
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  }

  /** An unused link that has failed is replaced, so that a restarted manager is reached without a back-off. */
  private linkTo(address: string): ManagerLink {
    for (const [other, { channel, tunnelCount }] of this.links) {
      if (tunnelCount > 0 || channel.state === 'ready') continue;
      channel.close();
      this.links.delete(other);
    }
    const { credentials } = this.dependencies;
    const link = this.links.get(address) ?? {
      channel: new RpcChannel({ address, credentials, keepConnected: false, pipelined: false }),
      tunnelCount: 0,
    };
    this.links.set(address, link);
    return link;
  }
}
