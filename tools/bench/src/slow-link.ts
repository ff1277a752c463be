import { connect, createServer, type Server, type Socket } from 'node:net';

/** A relay to a port of this host that delays both directions. As over TCP, connecting takes a round trip. */
export function createSlowLink(port: number, roundTripMs: number): Server {
  return createServer((client) => {
    client.on('error', () => {});
    setTimeout(() => {
      const server = connect(port, '127.0.0.1').on('error', () => {});
      relayLate(client, server, roundTripMs / 2);
      // The server hears of the connection half a round trip after the client.
      setTimeout(() => relayLate(server, client, roundTripMs / 2), roundTripMs / 2);
    }, roundTripMs);
  });
}

function relayLate(from: Socket, to: Socket, delayMs: number): void {
  if (from.destroyed) return void to.end();
  from.setNoDelay();
  from.on('data', (data) => setTimeout(() => to.write(data), delayMs));
  from.on('close', () => setTimeout(() => to.end(), delayMs));
}
