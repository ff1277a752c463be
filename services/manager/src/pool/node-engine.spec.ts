import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { ByteStream, NO_BYTES } from '@skep/adapter-grpc';
import { aNode } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { NodeEngine } from './node-engine.ts';

it('keeps a tunnel for later requests, until the engine closes it for being idle', async () => {
  const tunnels: { stream: ByteStream; replies: PassThrough }[] = [];
  const engine = new NodeEngine(aNode(), async () => {
    const replies = new PassThrough({ objectMode: true });
    const reply = { data: Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1'), end: false };
    const stream = new ByteStream({
      input: replies[Symbol.asyncIterator](),
      write: async ({ data }) => void (data.length > 0 && replies.write(reply)),
    });
    tunnels.push({ stream, replies });
    return stream;
  });
  const ask = async () => {
    const answer = await engine.json({ path: '/', signal: AbortSignal.timeout(5_000) });
    await new Promise(setImmediate);
    return answer;
  };
  expect([await ask(), await ask(), tunnels.length]).toEqual([1, 1, 1]);
  const { stream, replies } = tunnels[0] ?? expect.unreachable();
  replies.write({ data: NO_BYTES, end: true });
  await once(stream, 'end');
  expect([await ask(), tunnels.length]).toEqual([1, 2]);
});
