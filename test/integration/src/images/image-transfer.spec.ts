// Both ends of a transfer, between real engines of each kind.
import { createHash, randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { Duplex, duplexPair, Readable } from 'node:stream';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { ImageReceiver, relayTransfer, sendImage, SharedLayers, StagingArea } from '@skep/adapter-docker/transfer';
import { SystemClock } from '@skep/adapter-system';
import { Lab, type LabHost, mustRunCommand, useEngine, writeTar } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { aBase, build, BUSYBOX, importBase, MB } from '../layered-images.ts';

const KINDS = ['system', 'current', 'containerd'] as const;
/** Each engine at each end, and each image store to each. */
const PAIRS = [
  { from: 'system', to: 'current' },
  { from: 'current', to: 'containerd' },
  { from: 'containerd', to: 'system' },
  { from: 'containerd', to: 'containerd' },
];
const NEVER = new AbortController().signal;

let lab: Lab;
const sourceOf = (kind: string) => lab.host(`${kind.slice(0, 3)}1`);
const targetOf = (kind: string) => lab.host(`${kind.slice(0, 3)}2`);
const stagingOf = (host: LabHost) => `${host.directory}/layers`;

beforeAll(async () => {
  await useEngine('system');
  const names = KINDS.flatMap((kind) => [`${kind.slice(0, 3)}1`, `${kind.slice(0, 3)}2`]);
  lab = await Lab.create({ name: 'it-layers', hosts: [...names, 'small'].map((name) => ({ name, engine: {} })) });
  for (const kind of KINDS.slice(1)) {
    await useEngine(kind);
    await Promise.all([sourceOf(kind), targetOf(kind)].map((host) => host.stopEngine().then(() => host.startEngine())));
  }
});

afterAll(() => lab?.destroy());

async function outputOf({ engine }: LabHost, image: string) {
  const id = await engine.run({ image, hostConfig: { NetworkMode: 'none' } });
  await engine.json('POST', `/containers/${id}/wait`);
  const { body } = await engine.request('GET', `/containers/${id}/logs?stdout=1`);
  await engine.remove(id);
  return body.slice(8);
}

const imagesOf = async (host: LabHost) => (await host.engine.json('GET', '/images/json')).map(({ Id }) => Id).sort();
const inspect = (host: LabHost, image: string) => host.engine.json('GET', `/images/${image}/json`);

/** A socket that leads to the engine and records the requests. `intercept` runs first, and may answer by itself. */
async function proxyTo(host: LabHost, intercept = async (_path: string): Promise<unknown> => undefined) {
  const [socketPath, paths] = [`${host.dockerSocket}.${randomBytes(3).toString('hex')}`, [] as string[]];
  const options = ({ method, url, headers }) => ({ socketPath: host.dockerSocket, method, path: url, headers });
  const onRequest = async (incoming, response) => {
    paths.push(incoming.url);
    const answer = await intercept(incoming.url);
    if (answer !== undefined) return void response.end(JSON.stringify(answer));
    const relay = (reply) => reply.pipe(response.writeHead(reply.statusCode, reply.headers));
    incoming.pipe(request(options(incoming), relay).on('error', () => response.destroy()));
  };
  const onUpgrade = async (incoming, socket) => {
    if ((await intercept(incoming.url)) !== undefined) return void socket.end('HTTP/1.1 404 Not Found\r\n\r\n');
    const outgoing = request(options(incoming)).end();
    outgoing.once('upgrade', (_reply, engine, head) => {
      socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n');
      engine.unshift(head);
      for (const [from, to] of [
        [engine, socket],
        [socket, engine],
      ])
        from.on('error', () => to.destroy()).pipe(to);
    });
  };
  const server = createServer((...call) => void onRequest(...call)).on('upgrade', (...call) => void onUpgrade(...call));
  await new Promise((resolve) => server.listen(socketPath, resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return { socketPath, paths };
}

function receiverOf(host: LabHost, { socketPath = host.dockerSocket, directory = stagingOf(host) } = {}) {
  const receiver = new ImageReceiver({ socketPath, staging: new StagingArea(directory), clock: new SystemClock() });
  onTestFinished(() => receiver.close());
  return receiver;
}

/** `onWire` gets each chunk from the source with the count of those before it, and may change it or throw. */
async function transfer(from: LabHost, to: LabHost, reference: string, options = {}) {
  const { receiver = receiverOf(to), onWire = () => {}, ...sending } = options;
  const [[sender, source], [target, recipient]] = [duplexPair(), duplexPair()];
  const result = { id: '', wireBytes: 0, progress: [], fallbacks: [] };
  async function* carried() {
    for await (const chunk of source) {
      await onWire(chunk, result.wireBytes);
      result.wireBytes += chunk.length;
      yield chunk;
    }
  }
  const wire = Duplex.from({ readable: Readable.from(carried(), { objectMode: false }), writable: source });
  const onFallback = (problem: string) => result.fallbacks.push(problem);
  const local = {
    socketPath: from.dockerSocket,
    directory: stagingOf(from),
    mayCreateContainer: false,
    compressionLevel: 1,
    shared: new SharedLayers(stagingOf(from)),
  };
  const ends = [sendImage(sender, { ...local, reference, onFallback, ...sending }), receiver.receive(recipient, NEVER)];
  const settled = Promise.allSettled(ends);
  try {
    result.id = await relayTransfer(wire, target, (progress) => result.progress.push(progress));
    return result;
  } finally {
    for (const stream of [sender, recipient]) stream.destroy();
    await settled;
  }
}

describe.each(PAIRS)('from $from to $to', ({ from, to }) => {
  it('sends a changed line as a few kilobytes, and reads no more', async () => {
    const [source, target] = [sourceOf(from), targetOf(to)];
    const { socketPath, paths } = await proxyTo(source);
    const base = await importBase(source);
    const steps = 'RUN ["/busybox", "sh", "-c", "/busybox rm /removed && echo x >/a && /busybox ln /a /b"]';
    const odd = String.raw`RUN ["/busybox", "sh", "-c", "echo x >$(/busybox printf '\\377')"]`;
    const [first, second] = [
      await build(source, base, 'one', `${steps}\n${odd}`),
      await build(source, base, 'two', `${steps}\n${odd}`),
    ];

    const whole = await transfer(source, target, first, { socketPath });
    expect(await outputOf(target, whole.id)).toBe('one');
    // The random part and BusyBox. The text is compressed away.
    expect(whole.wireBytes).toBeGreaterThan(3 * MB);
    expect(whole.wireBytes).toBeLessThan(3.1 * MB + 0.7 * BUSYBOX.length);
    expect(whole.progress[0]).toMatchObject({ doneBytes: 0, presentBytes: expect.toSatisfy((size) => size < 10_000) });
    expect(whole.progress[0].totalBytes / whole.progress.at(-1).doneBytes).toBeCloseTo(1, 2);

    const line = await transfer(source, target, second, { socketPath });
    expect(await outputOf(target, line.id)).toBe('two');
    expect(line.wireBytes).toBeLessThan(5_000);
    const last = line.progress.at(-1);
    expect(last).toMatchObject({ doneBytes: last.totalBytes, presentBytes: expect.toSatisfy((size) => size > 3 * MB) });
    expect(last.totalBytes).toBeLessThan(5_000);
    expect(paths.filter((path) => /\/get|containers/.test(path))).toEqual([]);

    const [original, copy] = [await inspect(source, second), await inspect(target, line.id)];
    expect(copy).toMatchObject({ RootFS: original.RootFS, Created: original.Created });
    expect(copy.RepoTags ?? []).toEqual([]);
    expect(copy.Id === original.Id).toBe((from === 'containerd') === (to === 'containerd'));
    expect((await transfer(source, target, second)).id).toBe(line.id);
    expect(readdirSync(stagingOf(target))).toEqual([]);
  });

  it('uses a base image that the target has by itself, and leaves an image that can be saved', async () => {
    const [source, target, archive] = [sourceOf(from), targetOf(to), aBase()];
    await importBase(target, archive);
    const { id, wireBytes } = await transfer(
      source,
      target,
      await build(source, await importBase(source, archive), 'a'),
    );
    expect(wireBytes).toBeLessThan(5_000);
    expect(await outputOf(target, id)).toBe('a');
    expect((await target.engine.request('GET', `/images/${id}/get`)).body.length).toBeGreaterThan(2 * MB);
  });
});

describe.each(KINDS)('from an engine that gives no single layers: %s', (kind) => {
  it('reads the whole image, and still sends only what is lacking', async () => {
    const [source, target, archive] = [sourceOf(kind), targetOf(kind), aBase()];
    const { socketPath, paths } = await proxyTo(source, async (path) => {
      if (path === '/grpc') return {};
      return path === '/info' ? { ...(await source.engine.json('GET', '/info')), Driver: 'zfs' } : undefined;
    });
    await importBase(target, archive);
    const name = await build(source, await importBase(source, archive), 'a', 'COPY line /\nCOPY b /line', { b: 'b' });
    const { id, wireBytes } = await transfer(source, target, name, { socketPath });
    expect(paths.filter((path) => path.endsWith('/get'))).toHaveLength(1);
    expect(wireBytes).toBeLessThan(5_000);
    expect(await outputOf(target, id)).toBe('a');
    expect(readdirSync(stagingOf(source))).toEqual([]);
  });
});

/** An image with two large layers, which are sent in this order. */
async function twoLayers(kind: string) {
  const source = sourceOf('current');
  const name = await build(source, await importBase(source), 'a', 'COPY large /', { large: randomBytes(8 * MB) });
  return { source, target: targetOf(kind), name };
}

describe.each(KINDS)('into %s', (kind) => {
  const cutAt = (limit: number) => (_chunk: Buffer, count: number) => {
    if (count > limit) throw new Error('cut');
  };

  it('keeps the finished layers of a copy that is cut, and notices if one is damaged meanwhile', async () => {
    for (const isDamaged of [false, true]) {
      const { source, target, name } = await twoLayers(kind);
      const before = await imagesOf(target);
      await expect(transfer(source, target, name, { onWire: cutAt(6 * MB) })).rejects.toThrow('connection was lost');
      expect(await imagesOf(target)).toEqual(before);
      const [kept, ...others] = readdirSync(stagingOf(target)).map((file) => `${stagingOf(target)}/${file}`);
      expect([statSync(kept).mode & 0o077, statSync(stagingOf(target)).mode & 0o077, others]).toEqual([0, 0, []]);
      if (isDamaged) writeFileSync(kept, readFileSync(kept).fill(7, 3 * MB, 3 * MB + 10));

      const { id, wireBytes } = await transfer(source, target, name);
      expect(Math.floor(wireBytes / MB)).toBe(isDamaged ? 12 : 8);
      expect(await outputOf(target, id)).toBe('a');
      expect(await imagesOf(target)).toEqual([...before, id].sort());
    }
  });

  it('fetches a layer that is pruned just before the load', async () => {
    const [source, target, archive] = [sourceOf('current'), targetOf(kind), aBase()];
    const before = await imagesOf(target);
    const base = await importBase(target, archive);
    const { socketPath, paths } = await proxyTo(target, async (path) => {
      if (path.includes('/load')) await target.engine.request('DELETE', `/images/${base}`);
    });
    const name = await build(source, await importBase(source, archive), 'a');
    const { id, wireBytes } = await transfer(source, target, name, { receiver: receiverOf(target, { socketPath }) });
    expect(paths.filter((path) => path.includes('/load'))).toHaveLength(2);
    expect(wireBytes).toBeGreaterThan(3 * MB);
    expect(await outputOf(target, id)).toBe('a');
    expect(await imagesOf(target)).toEqual([...before, id].sort());
  });
});

it('asks again for a layer that was damaged on its way', async () => {
  const { source, target, name } = await twoLayers('current');
  let isDamaged = false;
  const onWire = (chunk: Buffer, count: number) => {
    if (isDamaged || count < 6 * MB || chunk.length < 2000) return;
    chunk.fill(0, 1000, 1010);
    isDamaged = true;
  };
  const { id, wireBytes, progress } = await transfer(source, target, name, { onWire });
  expect(progress.filter(({ doneBytes, totalBytes }) => doneBytes === totalBytes)).toEqual([progress.at(-1)]);
  expect(progress.at(-1).presentBytes).toBeLessThan(10_000);
  expect(Math.floor(wireBytes / MB)).toBe(4 + 8 + 8);
  expect(await outputOf(target, id)).toBe('a');
});

it('sends a base once for two images that arrive together', async () => {
  const [source, target] = [sourceOf('current'), targetOf('containerd')];
  const [base, receiver] = [await importBase(source), receiverOf(target)];
  const names = [await build(source, base, 'a'), await build(source, base, 'b')];
  const [a, b] = await Promise.all(names.map((name) => transfer(source, target, name, { receiver })));
  expect(Math.floor((a.wireBytes + b.wireBytes) / MB)).toBe(4);
  expect([await outputOf(target, a.id), await outputOf(target, b.id)]).toEqual(['a', 'b']);
});

it('does not wait for a stalled source of the same layers', async () => {
  const [source, target] = [sourceOf('current'), targetOf('current')];
  const [name, receiver] = [await build(source, await importBase(source), 'a'), receiverOf(target)];
  const [stalled, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const onWire = (_chunk: Buffer, count: number) => (count > MB ? (stalled.resolve(), released.promise) : undefined);
  const slow = transfer(source, target, name, { receiver, onWire });
  await stalled.promise;
  const { id } = await transfer(source, target, name, { receiver });
  released.resolve();
  expect((await slow).id).toBe(id);
});

it('reports a layer that is damaged at its source, and loads nothing', async () => {
  const [source, target] = [sourceOf('current'), targetOf('containerd')];
  const name = await build(source, await importBase(source), 'good');
  writeFileSync(`${(await inspect(source, name)).GraphDriver.Data.UpperDir}/line`, 'evil');
  const before = await imagesOf(target);
  await expect(transfer(source, target, name)).rejects.toThrow(/checksum failed|is damaged/);
  expect(await imagesOf(target)).toEqual(before);
});

it('leaves a reserve on the disk, and says that a whole copy may fit', async () => {
  const [source, target] = [sourceOf('current'), targetOf('current')];
  const directory = `${target.directory}/small`;
  mkdirSync(directory);
  await mustRunCommand(['mount', '-t', 'tmpfs', '-o', `size=${8 * MB}`, 'small', directory]);
  onTestFinished(async () => void (await mustRunCommand(['umount', directory])));
  const [name, receiver] = [await build(source, await importBase(source), 'a'), receiverOf(target, { directory })];
  const message = `the disk of ${directory} has no room for the image's layers, with 8 MiB free`;
  await expect(transfer(source, target, name, { receiver })).rejects.toMatchObject({ message, lacksRoom: true });
  expect(readdirSync(directory)).toEqual([]);
});

it.each(['current', 'containerd'])('lists nothing on a full disk, and keeps the layers for later: %s', async (kind) => {
  const [source, target] = [sourceOf('system'), lab.host('small')];
  const root = `${target.directory}/../engine`;
  const resize = (size: number) => mustRunCommand(['mount', '-o', `remount,size=${size}`, root]);
  await target.stopEngine();
  await mustRunCommand(['mount', '-t', 'tmpfs', '-o', `size=${12 * MB}`, 'small', root]);
  onTestFinished(async () => {
    await target.stopEngine();
    await mustRunCommand(['umount', '--recursive', root]);
  });
  await useEngine(kind);
  await target.startEngine();
  const name = await build(source, await importBase(source), 'a');

  const message = expect.stringMatching(/^the engine cannot load the image: no space left on device/);
  await expect(transfer(source, target, name)).rejects.toMatchObject({ message, lacksRoom: false });
  expect(await imagesOf(target)).toEqual([]);
  await resize(100 * MB);
  const { id, wireBytes } = await transfer(source, target, name);
  expect(wireBytes).toBeLessThan(5_000);
  expect(await outputOf(target, id)).toBe('a');
});

describe('an image for two platforms', () => {
  const digestOf = (bytes: Uint8Array) => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
  const own = process.arch === 'x64' ? 'amd64' : process.arch;

  /** Loads it into the containerd store, and returns its ID. `diffId` replaces the true one of each layer. */
  async function loadIndex(host: LabHost, { diffId, isZstd = false } = {}) {
    const members = [];
    const add = (type: string, value: object) => {
      const content = value instanceof Uint8Array ? value : Buffer.from(JSON.stringify(value));
      members.push({ kind: 'file', path: `blobs/${digestOf(content).replace(':', '/')}`, content });
      return { mediaType: `application/vnd.oci.image.${type}`, digest: digestOf(content), size: content.length };
    };
    const manifests = ['s390x', own].map((architecture) => {
      const [layer, platform] = [aBase(), { architecture, os: 'linux' }];
      const rootfs = { type: 'layers', diff_ids: [diffId ?? digestOf(layer)] };
      const config = add('config.v1+json', {
        ...platform,
        rootfs,
        config: { Cmd: ['/busybox', 'echo', architecture] },
      });
      const layers = [
        isZstd ? add('layer.v1.tar+zstd', zstdCompressSync(layer)) : add('layer.v1.tar+gzip', gzipSync(layer)),
      ];
      return { ...add('manifest.v1+json', { schemaVersion: 2, config, layers }), platform };
    });
    const root = add('index.v1+json', { schemaVersion: 2, manifests });
    members.push({ kind: 'file', path: 'oci-layout', content: '{"imageLayoutVersion":"1.0.0"}' });
    members.push({
      kind: 'file',
      path: 'index.json',
      content: JSON.stringify({ schemaVersion: 2, manifests: [root] }),
    });
    await host.engine.request('POST', '/images/load', writeTar(members), { contentType: 'application/x-tar' });
    return root.digest;
  }

  it.each(KINDS)('brings into %s the platforms that it can hold', async (kind) => {
    const [source, target] = [sourceOf('containerd'), targetOf(kind)];
    const original = await loadIndex(source);
    const { id, wireBytes } = await transfer(source, target, original);
    expect(await outputOf(target, id)).toBe(`${own}\n`);
    expect([Math.floor(wireBytes / MB), id === original]).toEqual(kind === 'containerd' ? [8, true] : [4, false]);
  });

  it('is refused with a remedy by an engine that cannot read its compression', async () => {
    const [source, old, current] = [sourceOf('containerd'), targetOf('system'), targetOf('current')];
    const original = await loadIndex(source, { isZstd: true });
    expect(await outputOf(current, (await transfer(source, current, original)).id)).toBe(`${own}\n`);
    const { Version } = await old.engine.json('GET', '/version');
    const outcome = await transfer(source, old, original).then(
      () => 'loaded',
      ({ message }) => message,
    );
    expect(outcome).toContain(Version.startsWith('20.') ? 'Build it with gzip' : 'loaded');
  });

  it.each(KINDS)('is not listed by %s if it cannot be unpacked', async (kind) => {
    const [source, target] = [sourceOf('containerd'), targetOf(kind)];
    const before = await imagesOf(target);
    const broken = await loadIndex(source, { diffId: digestOf(randomBytes(8)) });
    await expect(transfer(source, target, broken)).rejects.toThrow('the engine cannot load the image');
    expect(await imagesOf(target)).toEqual(before);
  });
});
