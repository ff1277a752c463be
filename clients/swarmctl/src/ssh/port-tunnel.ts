import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';

export const LOOPBACK = '127.0.0.1';

/**
 * Runs `use` while a port on loopback leads to what `dial` connects to. It is the preferred port if that is free.
 * `dial` gives undefined if it fails.
 */
export async function withPortTunnel(
  preferredPort: number,
  dial: () => Promise<Duplex | undefined>,
  use: (port: number) => Promise<unknown>,
): Promise<void> {
  const clients = new Set<Socket>();
  const server = createServer((client) => {
    clients.add(client.on('error', () => undefined).once('close', () => clients.delete(client)));
    void dial().then((remote) => {
      if (remote !== undefined && !client.destroyed)
        return void pipeline(client, remote, client, () => remote.destroy());
      remote?.destroy();
      client.destroy();
    });
  });
  const listen = (port: number): Promise<unknown> => once(server.listen(port, LOOPBACK), 'listening');
  await listen(preferredPort).catch(() => listen(0));
  try {
    await use((server.address() as AddressInfo).port);
  } finally {
    server.close();
    for (const client of clients) client.destroy();
  }
}
