import { duplexPair } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { checkParser, inChunks, malformedBytes } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { Channel } from './channel.ts';
import { classicOffer, digestOf } from './image-offer.ts';
import { recordImage } from './recording.ts';
import { replayRecording } from './replay.ts';
import { TransferError } from './transfer-error.ts';

/** Records a source that sends these layers in pieces, and damages its first `damagedCount` ones. */
function record(layers, { pieceBytes = 100, damagedCount = 0 } = {}) {
  const [near, far] = duplexPair();
  const channel = new Channel(far);
  const config = Buffer.from(JSON.stringify({ rootfs: { diff_ids: layers.map(digestOf) } }));
  const serve = async () => {
    await channel.write({ offer: classicOffer(config, []) });
    for (let { want } = await channel.read(); want; { want } = await channel.read()) {
      for (const layer of want) {
        const data = Buffer.from((damagedCount -= 1) >= 0 ? 'damaged' : layers.find((one) => digestOf(one) === layer));
        await channel.write({ layer });
        for (let at = 0; at < data.length; at += pieceBytes)
          await channel.write({ data: data.subarray(at, at + pieceBytes) });
        await channel.write({ layerEnd: {} });
      }
    }
  };
  void serve();
  return buffer(recordImage(near));
}

/** What a target receives that asks for these layers, one after the other. */
async function replay(recording, wanted) {
  const [near, far] = duplexPair();
  const channel = new Channel(far);
  const receive = async () => {
    const received = [];
    for (const layer of wanted) {
      if (received.length === 0) await channel.read();
      await channel.write({ want: [digestOf(layer)] });
      for (let next = await channel.read(); !next.layerEnd; next = await channel.read()) {
        if (next.data) received.push(next.data.toString());
      }
    }
    channel.end({ loadedId: received.join() });
  };
  receive().catch((error) => channel.fail(error));
  return replayRecording(near, () => inChunks(recording));
}

it('replays only the wanted layers, in any order', async () => {
  expect(await replay(await record(['a', 'b', 'a', 'c']), ['c', 'a'])).toBe('c,a');
});

it('reads the format that repositories hold', async () => {
  const stored =
    `\0\0\0\0\x0c{"offer":{}}\0\0\0\0\x52{"blob":"${digestOf('a')}"}` + '\x01\0\0\0\x01a\0\0\0\0\x10{"blobEnd":true}';
  expect(await replay(Buffer.from(stored), ['a'])).toBe('a');
});

it('gives a layer the same bytes, however the source cuts it', async () => {
  const [first, second] = await Promise.all(
    [70_000, 600_000].map((pieceBytes) => record(['x'.repeat(2e6)], { pieceBytes })),
  );
  expect(first.equals(second)).toBe(true);
});

it('asks again for a damaged layer, and fails if it stays so', async () => {
  expect(await replay(await record(['a', 'b'], { damagedCount: 1 }), ['a', 'b', 'a'])).toBe('damaged,b,a');
  await expect(record(['a'], { damagedCount: 3 })).rejects.toThrow('is damaged');
});

it('refuses a recording that is cut off, or lacks a layer', async () => {
  const recording = await record(['a']);
  await expect(replay(recording.subarray(0, -1), ['a'])).rejects.toThrow('incomplete');
  await expect(replay(recording, ['b'])).rejects.toThrow('incomplete');
});

it('replays or refuses any bytes', async () =>
  checkParser(malformedBytes(await record(['a'])), (bytes) => replay(bytes, ['a']), TransferError));
