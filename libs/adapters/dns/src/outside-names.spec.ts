import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { addressRecords, encodeReply, parseQuery } from './message.ts';
import { OutsideNames } from './outside-names.ts';

it('follows the upstream server, and keeps its last answer while it fails', async () => {
  let reply;
  const socket = createSocket('udp4', (message, { port, address }) => {
    socket.send(encodeReply(parseQuery(message), { ttlSeconds: 1, ...reply }, 512), port, address);
  }).bind(0, '127.0.0.1');
  onTestFinished(() => void socket.close());
  await once(socket, 'listening');
  const names = new OutsideNames();
  const steps = [['failure'], ['ok', '192.0.2.1'], ['failure'], ['no-such-name'], ['failure'], ['ok']];
  const found = [];
  for (const [minute, [code, ...addresses]] of steps.entries()) {
    reply = { code, records: addressRecords(addresses) };
    found.push(await names.hasAny(['db.example.com'], [`127.0.0.1#${socket.address().port}`], minute * 60_000));
  }
  expect(found).toEqual([false, true, true, false, false, false]);
});
