import { randomBytes } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { zstdCompressSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { framed } from '../grpc-frames.ts';
import { Channel, encode } from './channel.ts';

function reading(bytes: Buffer) {
  const [near, far] = duplexPair();
  for (let at = 0; at < bytes.length; at += 3) far.write(bytes.subarray(at, at + 3));
  far.end();
  return new Channel(near);
}

it('compresses only where that pays', async () => {
  const [text, noise] = [Buffer.alloc(5000, 'line\n'), randomBytes(5000)];
  const frames = [await encode({ data: text }), await encode({ data: noise }), await encode({ data: text }, false)];
  expect(frames.map(({ length }) => (length < 100 ? 'small' : length))).toEqual(['small', 5005, 5005]);
  const channel = reading(Buffer.concat(frames));
  for (const data of [text, noise, text]) expect(await channel.read()).toEqual({ data });
  await expect(channel.read()).rejects.toThrow('the connection was lost');
});

it('refuses a message past the limit, before it has arrived or is unpacked', async () => {
  await expect(reading(Buffer.from([0, 0, 0x80, 0, 1])).read()).rejects.toThrow('exceeds the limit of 8388608 bytes');
  await expect(reading(framed(zstdCompressSync(Buffer.alloc(9e6)), 3)).read()).rejects.toThrow('8388608');
});
