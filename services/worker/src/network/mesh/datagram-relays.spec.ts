import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { Logger } from '@skep/ports';
import { afterEach, expect, it } from 'vitest';
import { DatagramRelays } from './datagram-relays.ts';

const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => logger,
};

const ending: (() => void)[] = [];

afterEach(() => {
  for (const end of ending.splice(0)) end();
});

async function open(kind: 'udp4' | 'udp6', address: string): Promise<Socket> {
  const socket = createSocket(kind);
  ending.push(() => socket.close());
  socket.bind(0, address);
  await once(socket, 'listening');
  return socket;
}

/** Starts a server that echoes each datagram with the number of clients that it has seen. */
async function startServer(): Promise<number> {
  const clients = new Set<number>();
  const socket = await open('udp4', '127.0.0.1');
  socket.on('message', (datagram, { port }) => {
    clients.add(port);
    socket.send(`${datagram.toString()} ${clients.size}`, port, '127.0.0.1');
  });
  return socket.address().port;
}

async function ask(socket: Socket, port: number, text: string): Promise<string> {
  const answer = once(socket, 'message') as Promise<[Buffer]>;
  socket.send(text, port, '::1');
  return (await answer)[0].toString();
}

it('relays datagrams to 127.0.0.1 and back, with a separate socket per client', async () => {
  const to = await startServer();
  const relays = new DatagramRelays(logger);
  ending.push(() => relays.close());
  await relays.reconcile(new Set([to]));
  const port = relays.sockets.get(to) ?? 0;
  const [one, other] = [await open('udp6', '::1'), await open('udp6', '::1')];
  expect(await ask(one, port, 'first')).toBe('first 1');
  expect(await ask(other, port, 'second')).toBe('second 2');
  expect(await ask(one, port, 'third')).toBe('third 2');
  await relays.reconcile(new Set());
  expect(relays.sockets.size).toBe(0);
});
