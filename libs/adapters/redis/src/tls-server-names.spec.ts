import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import tls from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createClient } from './client.ts';

const text = (value: string) => `$${value.length}\r\n${value}\r\n`;
const ANSWERS = [
  [/hello/i, "-ERR unknown command 'HELLO'\r\n"],
  [/slots/i, `*1\r\n*3\r\n:0\r\n:16383\r\n*2\r\n${text('found.test')}:6379\r\n`],
  [/get-master-addr-by-name/i, `*2\r\n${text('found.test')}${text('6379')}`],
] as const;

/** Sends every TLS connection to one local server without TLS, and records the server name that each asked for. */
async function recordServerNames() {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (data) => {
      const commands = data.toString().split(/^\*\d+\r\n/m);
      for (const one of commands.slice(1)) socket.write(ANSWERS.find(([is]) => is.test(one))?.[1] ?? '+OK\r\n');
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const asked = new Set<string>();
  const spy = vi.spyOn(tls, 'connect').mockImplementation(({ host, servername, ca }) => {
    asked.add(`${host} as ${servername} with ${ca}`);
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    return socket.once('connect', () => socket.emit('secureConnect'));
  });
  onTestFinished(() => {
    spy.mockRestore();
    server.close();
  });
  return asked;
}

it.each([
  { mode: 'cluster', host: 'given.test', name: 'given.test' },
  { mode: 'sentinel', host: 'given.test', name: 'given.test' },
  { mode: 'cluster', host: '127.0.0.1', name: undefined },
  { mode: 'sentinel', host: '::1', name: undefined },
])('sends each server its own name, and no address: $mode at $host', async ({ mode, host, name }) => {
  const asked = await recordServerNames();
  const address = { mode, hosts: [{ host, port: 1 }], usesTls: true, masterName: 'main', database: 0 };
  const client = createClient({ address, ca: 'roots' });
  onTestFinished(() => client.disconnect());
  await client.connect();
  await client.get('key');
  expect([...asked]).toEqual([`${host} as ${name} with roots`, 'found.test as found.test with roots']);
});
