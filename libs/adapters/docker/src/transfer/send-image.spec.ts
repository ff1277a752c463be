import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { duplexPair } from 'node:stream';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Channel, PIECE_BYTES } from './channel.ts';
import { ContentStore } from './content-store.ts';
import { describeRoot, digestOf, writeManifest } from './image-offer.ts';
import { readOffer } from './load-plan.ts';
import { sendImage } from './send-image.ts';
import { SharedLayers } from './shared-layers.ts';

const LAYER = Buffer.from(Array.from({ length: 600_000 }, (_, line) => line).join('\n'));
const DIGEST = digestOf(LAYER);

let directory;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/skep-send-`);
  return () => rmSync(directory, { recursive: true });
});

/** A containerd store. Its image has a layer for each architecture, but no blob for those in `lacking`. */
async function startEngine(layers, lacking = []) {
  const blobs = new Map();
  const manifests = Object.entries(layers).map(([architecture, layer]) => {
    const digest = digestOf(layer);
    const config = Buffer.from(JSON.stringify({ architecture, rootfs: { diff_ids: [digest] } }));
    const { root, manifest } = writeManifest(config, [{ mediaType: 'tar', digest, size: layer.length }]);
    if (!lacking.includes(architecture)) blobs.set(digest, Buffer.from(layer));
    blobs.set(root.digest, manifest).set(digestOf(config), config);
    return root;
  });
  const index = Buffer.from(JSON.stringify({ manifests }));
  const Id = describeRoot(index).digest;
  blobs.set(Id, index);
  const engine = { layerReads: 0 };
  const spy = vi.spyOn(ContentStore, 'open').mockImplementation(async (_, signal) => ({
    close() {},
    sizeOf: (digest) => blobs.get(digest)?.length,
    async *read(digest) {
      if (digest === DIGEST) engine.layerReads += 1;
      for (let at = 0; at < blobs.get(digest).length; at += PIECE_BYTES) {
        signal.throwIfAborted();
        yield blobs.get(digest).subarray(at, at + PIECE_BYTES);
      }
    },
  }));
  const answer = JSON.stringify({ Id, DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']] });
  const server = createServer((_, response) => response.end(answer)).listen(`${directory}/engine`);
  onTestFinished(() => {
    spy.mockRestore();
    server.close();
  });
  await once(server, 'listening');
  return engine;
}

/** A target that has read the offer. */
async function connect(shared) {
  const [near, far] = duplexPair();
  const options = { socketPath: `${directory}/engine`, reference: 'app', directory, compressionLevel: 1, shared };
  const sent = sendImage(far, options).catch(() => undefined);
  const cut = () => far.destroy() && sent;
  onTestFinished(cut);
  const channel = new Channel(near);
  const { offer } = await channel.read();
  const pieces = [];
  /** Reads so many pieces of the layer, and returns the digest of all that have arrived. */
  const take = async (count = Infinity) => {
    if (pieces.length === 0) await channel.write({ want: [DIGEST] });
    while (pieces.length < count) {
      const { data, layerEnd } = await channel.read();
      if (layerEnd) break;
      if (data) pieces.push(data);
    }
    return digestOf(Buffer.concat(pieces));
  };
  return { offer, take, cut };
}

describe('an image without all its blobs', () => {
  it('is refused for its layers, although its attestation is complete', async () => {
    await startEngine({ amd64: 'a', unknown: 'statement' }, ['amd64']);
    await expect(connect()).rejects.toThrow('lacks the archives of some of its layers');
  });

  it('goes only to a target whose own platform is complete', async () => {
    await startEngine({ amd64: 'a', arm64: 'b' }, ['amd64']);
    const { offer } = await connect();
    expect((await readOffer(offer, 'arm64')).main.architecture).toBe('arm64');
    await expect(readOffer(offer, 'amd64')).rejects.toThrow('lacks the archives');
  });
});

describe('a layer for several targets', () => {
  it('is read once, whatever their pace, and kept only while they are connected', async () => {
    const [engine, shared] = [await startEngine({ amd64: LAYER }), new SharedLayers(directory)];
    const [stalled, ...others] = await Promise.all([connect(shared), connect(shared), connect(shared)]);
    await stalled.take(1);
    expect(await Promise.all(others.map(({ take }) => take()))).toEqual([DIGEST, DIGEST]);
    expect([await stalled.take(), engine.layerReads]).toEqual([DIGEST, 1]);
    for (const { cut } of [stalled, ...others]) await cut();
    expect([await (await connect(shared)).take(), engine.layerReads]).toEqual([DIGEST, 2]);
  });

  it('arrives whole after the transfer that read it is cut', async () => {
    const [engine, shared] = [await startEngine({ amd64: LAYER }), new SharedLayers(directory)];
    const [first, second] = [await connect(shared), await connect(shared)];
    await first.take(1);
    await second.take(2);
    await first.cut();
    expect([await second.take(), engine.layerReads]).toEqual([DIGEST, 2]);
  });

  it('arrives although the source cannot write to its disk', async () => {
    await startEngine({ amd64: LAYER });
    expect(await (await connect(new SharedLayers('/dev/null/layers'))).take()).toBe(DIGEST);
  });
});
