import { Readable } from 'node:stream';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readFrames } from './stream-frames.ts';

it('separates the two output streams wherever the bytes are cut', async () => {
  const frames = fc.array(fc.tuple(fc.constantFrom(1, 2), fc.string()));
  await fc.assert(
    fc.asyncProperty(frames, fc.integer({ min: 1, max: 30 }), async (sent, size) => {
      const bytes = Buffer.concat(
        sent.map(([id, text]) => Buffer.from([id, 0, 0, 0, 0, 0, 0, text.length, ...Buffer.from(text)])),
      );
      const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
        bytes.subarray(at * size, (at + 1) * size),
      );
      const received = ['', '', ''];
      for await (const { stream, data } of readFrames(Readable.from(chunks))) received[stream] += data.toString();
      expect(received).toEqual([0, 1, 2].map((id) => sent.flatMap(([to, text]) => (to === id ? [text] : [])).join('')));
    }),
  );
});
