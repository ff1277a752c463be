import { once } from 'node:events';
import { connect } from 'node:http2';
import { Duplex } from 'node:stream';
import { expect, it } from 'vitest';
import { asPlainStream } from './grpc-frames.ts';

it('closes an HTTP/2 session whose peer has gone, although the socket cannot finish writing', async () => {
  const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done(), final() {} });
  const session = connect('http://localhost', { createConnection: () => asPlainStream(socket) });
  await once(session, 'connect');
  socket.push(null);
  await once(session, 'close');
  expect(socket.writableEnded).toBe(true);
});
