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

it('ends its requests when it is closed, except those that outlast a stall', async () => {
  const asked: PassThrough[] = [];
  const engine = new NodeEngine(aNode(), async () => {
    const replies = new PassThrough({ objectMode: true });
    const write = async ({ data }) => void (data.length > 0 && asked.push(replies));
    return new ByteStream({ input: replies[Symbol.asyncIterator](), write });
  });
  const signal = AbortSignal.timeout(5_000);
  const answers = [false, true].map((outlastsStall) =>
    engine.json({ path: '/', outlastsStall, signal }).catch(({ status }) => status),
  );
  await expect.poll(() => asked.length).toBe(2);
  engine.close();
  const data = Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1');
  for (const replies of asked) replies.write({ data, end: false });
  expect(await Promise.all(answers)).toEqual([503, 1]);
});
