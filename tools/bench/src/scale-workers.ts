/** The workers of one run of the scale benchmark, in a process of their own. */
import { Socket } from 'node:net';
import { decode, encode } from '@skep/adapter-grpc';
import { countBuffersAsHeap } from '@skep/adapter-system';
import type { SessionRequest, SessionResponse } from '@skep/contracts';
import { exchangeFrames, FIRST_PIPE, PIPE_COUNT } from './frames.ts';
import { SimulatedWorkers } from './simulated-workers.ts';

countBuffersAsHeap();
const nodes = Number(process.argv[2]);
const pipes = Array.from({ length: PIPE_COUNT }, (_, at) => new Socket({ fd: FIRST_PIPE + at }));
const workers = new SimulatedWorkers((node, request) => {
  send(node, encode('SessionRequest', request satisfies SessionRequest));
});
const send = exchangeFrames(pipes, ({ node, message }) => {
  if (message === 'gone') workers.vanish(node);
  else if (message === 'ended') workers.reconnect(node);
  else if (!Buffer.isBuffer(message)) workers.acknowledge(node, message.version);
  else workers.receive(node, decode('SessionResponse', message) as SessionResponse);
});
// They end with the leader.
for (const pipe of pipes) pipe.on('end', () => process.exit()).on('error', () => process.exit());
for (let node = 0; node < nodes; node += 1) workers.connect(node);
