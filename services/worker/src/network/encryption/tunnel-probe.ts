import { createSocket, type Socket } from 'node:dgram';
import type { Clock } from '@skep/ports';

/** The interval between datagrams to a peer that has not answered. */
const ROUND_MS = 200;

/** The peers to probe, and for how long. Nothing listens on the port. */
export interface TunnelProbe {
  /** Node id -> address inside the tunnels. */
  readonly destinations: ReadonlyMap<string, string>;
  readonly port: number;
  readonly durationMs: number;
}

/**
 * Sends datagrams through the WireGuard tunnels, and returns the IDs of the nodes that did not answer. The peer's
 * worker is not involved: the answer is its kernel's ICMP port unreachable.
 */
export async function findSilentTunnels(
  { destinations, port, durationMs }: TunnelProbe,
  clock: Clock,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const silent = new Map<string, Socket>();
  for (const [nodeId, address] of destinations) {
    const socket = createSocket('udp4');
    silent.set(nodeId, socket);
    const answered = (): void => {
      if (silent.delete(nodeId)) socket.close();
    };
    socket.on('message', answered);
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED') answered();
    });
    socket.connect(port, address);
  }
  const until = clock.monotonicMs() + durationMs;
  while (silent.size > 0 && clock.monotonicMs() < until && !signal.aborted) {
    for (const socket of silent.values()) sendProbe(socket);
    await clock.sleep(ROUND_MS, signal);
  }
  for (const socket of silent.values()) socket.close();
  return [...silent.keys()];
}

/** Ignores send errors. They show up as a missing answer. */
function sendProbe(socket: Socket): void {
  try {
    socket.send('skep');
  } catch {
    // The socket is not connected yet, or has failed to connect.
  }
}
