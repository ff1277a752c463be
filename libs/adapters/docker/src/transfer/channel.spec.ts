import { randomBytes } from 'node:crypto';
import { Duplex, duplexPair } from 'node:stream';
import { zstdCompressSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { framed } from '../api/grpc-frames.ts';
import { Channel, FrameEncoder, PIECE_BYTES } from './channel.ts';

function reading(bytes: Buffer) {
  const [near, far] = duplexPair();
  for (let at = 0; at < bytes.length; at += 3) far.write(bytes.subarray(at, at + 3));
  far.end();
  return new Channel(near);
}

it('compresses where that pays, and costs a few bytes where it does not', async () => {
  const [text, noise] = [Buffer.alloc(2_000_000, 'line\n'), randomBytes(5000)];
  const frames: Buffer[] = [];
  const writer = new Channel(
    new Duplex({ read() {}, write: (frame, _encoding, done) => done(void frames.push(frame)) }),
  );
  await writer.write({ data: text });
  await writer.write({ data: noise });
  await writer.write({ data: text.subarray(0, 5000) }, false);
  expect(frames.map(({ length }) => (length < 1000 ? 'small' : length))).toEqual(['small', 5008, 5005]);
  const channel = reading(Buffer.concat(frames));
  for (const data of [text, noise, text.subarray(0, 5000)]) expect(data.equals((await channel.read()).data)).toBe(true);
  await expect(channel.read()).rejects.toThrow('the connection was lost');
});

it("reads standalone frames of several encoders, also one that exactly fills the compressor's buffer", async () => {
  const [near, far] = duplexPair();
  const channel = new Channel(near);
  const noise = randomBytes(PIECE_BYTES);
  for (let headerBytes = 0; headerBytes < 32; headerBytes += 1) {
    const data = noise.subarray(headerBytes);
    far.write(await new FrameEncoder({ isStandalone: true }).encode({ data }, true));
    expect(data.equals((await channel.read()).data)).toBe(true);
  }
});

it('refuses what is not zstd', async () => {
  await expect(reading(framed(Buffer.from('plain text'), 3)).read()).rejects.toThrow('Unknown frame descriptor');
});

it('refuses a message past the limit, before it has arrived or is unpacked', async () => {
  await expect(reading(Buffer.from([0, 0, 0x80, 0, 1])).read()).rejects.toThrow('exceeds the limit of 8388608 bytes');
  await expect(reading(framed(zstdCompressSync(Buffer.alloc(9e6)), 3)).read()).rejects.toThrow('8388608');
});
