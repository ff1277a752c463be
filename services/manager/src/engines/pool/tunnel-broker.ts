import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { ByteStream, NO_BYTES, splice } from '@skep/adapter-grpc';
import { Permits } from '@skep/adapter-system';
import type { EnginesMethods, RequestTunnelRequest, TunnelsMethods, TunnelTarget } from '@skep/contracts';
import { type CallContext, type Clock, type Random, RpcError, type RpcHandlers } from '@skep/ports';

/** A node takes 16 requests of the leader at a time, from all managers together. */
const DIALS_PER_NODE_MAX = 4;
/** Longer than an election, and than the nodes take to find its winner. */
const REDIAL_WINDOW_MS = 4_000;
const REDIAL_PERIOD_MS = 200;

export interface TunnelBrokerDependencies {
  readonly random: Random;
  readonly clock: Clock;
  /** NodeArrivals.isExpected. */
  readonly isExpected: (nodeId: string) => boolean;
  /** Engines.RequestTunnel, on the leader. Resolves after the node has attached the tunnel. */
  readonly requestTunnel: (request: RequestTunnelRequest, signal: AbortSignal) => Promise<unknown>;
  /** Calls `dial`, or rejects with RpcError when the caller of DialNode may not reach the target. */
  readonly authorised: (target: TunnelTarget, context: CallContext, dial: () => Promise<Duplex>) => Promise<Duplex>;
}

interface PendingTunnel {
  readonly nodeId: string;
  socket?: Duplex;
}

/** This manager's end of the tunnels to nodes; see proto/skep/v1/engines.proto. */
export class TunnelBroker {
  private readonly dependencies: TunnelBrokerDependencies;
  private readonly pending = new Map<string, PendingTunnel>();
  private readonly dials = new Map<string, { readonly permits: Permits; count: number }>();

  constructor(dependencies: TunnelBrokerDependencies) {
    this.dependencies = dependencies;
  }

  /** Opens a connection to the target. `signal` bounds the set-up only. Rejects with RpcError. */
  async dial(target: TunnelTarget, signal: AbortSignal): Promise<Duplex> {
    const { clock, isExpected } = this.dependencies;
    const endsAtMs = clock.monotonicMs() + REDIAL_WINDOW_MS;
    for (;;) {
      try {
        return await this.dialOnce(target, signal);
      } catch (error) {
        // A container that refuses a connection gives the same code, and its caller must hear that at once.
        const mayPass = error instanceof RpcError && error.code === 'unavailable' && target.containerId === undefined;
        if (!mayPass || !isExpected(target.nodeId) || clock.monotonicMs() >= endsAtMs) throw error;
        await clock.sleep(REDIAL_PERIOD_MS, signal);
        if (signal.aborted) throw error;
      }
    }
  }

  private async dialOnce(target: TunnelTarget, signal: AbortSignal): Promise<Duplex> {
    const { nodeId } = target;
    const tunnelId = this.dependencies.random.objectId();
    const tunnel: PendingTunnel = { nodeId };
    const dials = this.dials.get(nodeId) ?? { permits: new Permits(DIALS_PER_NODE_MAX), count: 0 };
    this.dials.set(nodeId, dials);
    this.pending.set(tunnelId, tunnel);
    dials.count += 1;
    try {
      await dials.permits.hold(signal, () => this.dependencies.requestTunnel({ tunnelId, target }, signal));
      if (tunnel.socket?.destroyed === false) return tunnel.socket;
      throw new RpcError('unavailable', `Node ${nodeId} closed the tunnel at once. Try again.`);
    } catch (error) {
      tunnel.socket?.destroy();
      throw error;
    } finally {
      this.pending.delete(tunnelId);
      dials.count -= 1;
      if (dials.count === 0) this.dials.delete(nodeId);
    }
  }

  /** The use case behind Engines.DialNode. */
  readonly dialNode: RpcHandlers<EnginesMethods>['dialNode'] = async (requests, context, out) => {
    const { signal } = context;
    const input = requests[Symbol.asyncIterator]();
    const first = await input.next();
    if (first.done === true || first.value.target === undefined || first.value.data.length > 0 || first.value.end) {
      throw new RpcError('invalid-argument', 'The first request must name the target and contain nothing else.');
    }
    const { target } = first.value;
    const tunnel = await this.dependencies.authorised(target, context, () => this.dial(target, signal));
    const caller = new ByteStream({ input, write: (chunk) => out.write(chunk) });
    destroyOnAbort(caller, signal);
    out.write({ data: NO_BYTES, end: false }).catch(() => caller.destroy());
    if (!(await splice(caller, tunnel))) throw new RpcError('unavailable', 'The connection on the node was closed.');
  };

  /** Handlers for nodes. */
  readonly handlers: RpcHandlers<TunnelsMethods> = {
    attachTunnel: async (requests, { caller, signal }, out) => {
      const input = requests[Symbol.asyncIterator]();
      const first = await input.next();
      const tunnel = first.done === true ? undefined : this.pending.get(first.value.tunnelId ?? '');
      if (caller.kind !== 'certificate' || tunnel?.nodeId !== caller.nodeId || tunnel.socket !== undefined) {
        throw new RpcError('not-found', 'This manager is not waiting for that tunnel from this node.');
      }
      const socket = new ByteStream({ input, write: (chunk) => out.write(chunk) });
      tunnel.socket = socket;
      destroyOnAbort(socket, signal);
      const closed = once(socket, 'close').catch(() => undefined);
      await out.write({ data: NO_BYTES, end: false });
      await closed;
    },
  };
}

export function destroyOnAbort(socket: Duplex, signal: AbortSignal): void {
  if (signal.aborted) socket.destroy();
  signal.addEventListener('abort', () => socket.destroy(signal.reason as Error), { once: true });
}
