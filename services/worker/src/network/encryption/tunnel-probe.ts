import { createSocket, type Socket } from 'node:dgram';
import type { Clock } from '@skep/ports';
import { PROBE_PAYLOAD } from '../model/data-plane-names.ts';

/** The interval between datagrams to a peer that has not answered. */
const ROUND_MS = 200;

/** The peers to probe, and for how long. Nothing listens on the port. */
export interface TunnelProbe {
  /** A name for the path, such as its node's ID -> address inside the tunnel. */
  readonly destinations: ReadonlyMap<string, string>;
  readonly port: number;
  readonly durationMs: number;
}

/**
 * Sends datagrams through tunnels, and returns the names of the paths that did not answer. The peer's worker is not
 * involved: the answer is its kernel's ICMP port unreachable. A path is left out if this node's firewall refuses the
 * datagram before it enters the tunnel, because that says nothing about the tunnel.
 */
export async function findSilentTunnels(
  { destinations, port, durationMs }: TunnelProbe,
  clock: Clock,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const silent = new Map<string, Socket>();
  const dismiss = (name: string): void => {
    silent.get(name)?.close();
    silent.delete(name);
  };
  const noteError = (name: string, error: NodeJS.ErrnoException | null): void => {
    if (error?.code === 'ECONNREFUSED' || error?.code === 'EPERM') dismiss(name);
  };
  for (const [name, address] of destinations) {
    const socket = createSocket('udp4');
    silent.set(name, socket);
    socket.on('message', () => dismiss(name));
    socket.on('error', (error) => noteError(name, error));
    socket.connect(port, address);
  }
  const until = clock.monotonicMs() + durationMs;
  while (silent.size > 0 && clock.monotonicMs() < until && !signal.aborted) {
    for (const [name, socket] of silent) sendProbe(socket, (error) => noteError(name, error));
    await clock.sleep(ROUND_MS, signal);
  }
  const names = [...silent.keys()];
  for (const name of names) dismiss(name);
  return names;
}

function sendProbe(socket: Socket, onSent: (error: Error | null) => void): void {
  try {
    socket.send(PROBE_PAYLOAD, onSent);
  } catch {
    // The socket is not connected yet, or has failed to connect.
  }
}
