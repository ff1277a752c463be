import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { aNode, aService, aTask } from '@skep/objects/testing';
import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { aCall, failureOf, RecordedOutput } from '../../../testing/control-fixture.ts';
import { tagImage } from '../pool/engine-images.ts';
import { lacksRoomForLayers } from '../../../testing/fake-pool.ts';
import { EnginePool } from '../pool/engine-pool.ts';
import { imageFetchHandlers } from './image-fetch-handlers.ts';
import { ImageSupply } from './image-supply.ts';

const ID = `sha256:${'a'.repeat(64)}`;
const silent = { debug() {}, info() {}, warn() {}, error() {}, child: () => silent };
const NEVER = new AbortController().signal;

interface Engine {
  /** How it sends the image. Absent: it does not have it. */
  readonly save?: (response: ServerResponse) => void;
  readonly name?: string;
  readonly digests?: string[];
  readonly architecture?: string;
  readonly failsPings?: boolean;
  /** It reads nothing of an archive. */
  readonly isStuck?: boolean;
  readonly loadOutput?: string[];
}

/** HTTP servers that answer as engines do. The last one is the target. */
async function poolOf(...engines: Engine[]) {
  const journal: string[] = [];
  const servers = engines.map(({ save, name = 'app', digests = [], failsPings, isStuck, loadOutput = [] }, index) =>
    createServer((request, response) => {
      const action = new URL(request.url ?? '', 'http://engine').pathname.split('/').at(-1);
      if (action === '_ping') return void response.writeHead(failsPings ? 500 : 200).end();
      const found = JSON.stringify({ Id: ID, Image: ID, RepoTags: [`${name}:latest`], RepoDigests: digests });
      if (action === 'json') return void response.writeHead(save ? 200 : 404).end(found);
      if (action === 'load' && isStuck) return;
      if (action === 'load') {
        const output = loadOutput.map((stream) => `${JSON.stringify({ stream })}\n`).join('');
        const loaded = (body: Buffer) => void (journal.push(`loaded ${body.toString()}`), response.end(output));
        return void buffer(request).then(loaded, () => undefined);
      }
      journal.push(`${action} on ${index}`);
      if (action === 'get') save?.(response);
      else response.end();
    }).listen(0, '127.0.0.1'),
  );
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const nodes = engines.map(({ architecture = 'amd64' }, index) =>
    aNode({
      id: String(index),
      description: { platform: { architecture }, engine: { version: '1' } },
    }),
  );
  const dial = async ({ nodeId }: { nodeId: string }) =>
    connect((servers[Number(nodeId)]?.address() as AddressInfo).port, '127.0.0.1');
  const pool = new EnginePool({ selfNodeId: '', nodes: () => nodes, dial });
  onTestFinished(() => {
    pool.close();
    for (const server of servers) server.close().closeAllConnections();
  });
  const clock = new VirtualClock();
  const images = new ImageSupply({
    pool,
    clock,
    logger: silent,
    dial: lacksRoomForLayers,
    neededIds: () => new Set(),
    listNames: async () => [],
    backups: { restore: async () => undefined },
  });
  const target = pool.engine(String(engines.length - 1));
  const ensure = (signal = NEVER, isForTask = false) => images.ensure(target, 'app', { signal, isForTask });
  return { journal, clock, pool, images, ensure };
}

const whole = (response: ServerResponse) => void response.end('whole');

it('replaces a source whose connection breaks', async () => {
  const { journal, ensure } = await poolOf(
    { save: (out) => out.write('half', () => out.destroy()) },
    { save: whole },
    {},
  );
  expect(await ensure()).toBe(true);
  expect(journal).toEqual(['get on 0', 'get on 1', 'loaded whole', 'tag on 2']);
});

it('waits for a source that is only slow, and replaces one that stops answering', async () => {
  let slow: ServerResponse | undefined;
  const frozen = { save: (out: ServerResponse) => out.write('half'), failsPings: true };
  const { journal, clock, ensure } = await poolOf(frozen, { save: (out) => (slow = out) }, {});
  const ensured = ensure();
  await vi.waitFor(async () => {
    await clock.advance(2_000);
    expect(slow !== undefined && clock.monotonicMs() > 30_000).toBe(true);
  }, 10_000);
  slow?.end('whole');
  expect(await ensured).toBe(true);
  expect(journal).toEqual(['get on 0', 'get on 1', 'loaded whole', 'tag on 2']);
});

it('shares a copy, which goes on when the caller that started it gives up', async () => {
  let source: ServerResponse | undefined;
  const { journal, pool, images } = await poolOf({ save: (out) => (source = out).write('who') }, {});
  const impatient = new AbortController();
  const heard = new Set<string>();
  const ensure = (who: string, signal: AbortSignal) =>
    images.ensure(pool.engine('1'), 'app', { signal, onProgress: () => heard.add(who) });
  const [first, second] = [ensure('first', impatient.signal), ensure('second', NEVER)];
  await vi.waitFor(() => {
    source?.write(' ');
    expect(heard.size).toBe(2);
  }, 10_000);
  impatient.abort();
  await expect(first).rejects.toThrow('cancelled');
  source?.end('le');
  expect(await second).toBe(true);
  expect(journal).toEqual(['get on 0', expect.stringMatching(/^loaded who +le$/), 'tag on 1']);
});

it('takes no more from the source than the target reads', async () => {
  const totalBytes = 256 * 2 ** 20;
  let sentBytes = 0;
  const save = (out: ServerResponse) => {
    const chunk = Buffer.alloc(2 ** 16);
    do sentBytes += chunk.length;
    while (out.write(chunk) && sentBytes < totalBytes);
    if (sentBytes < totalBytes) out.once('drain', () => save(out));
  };
  const { ensure } = await poolOf({ save }, { isStuck: true });
  const stop = new AbortController();
  const ensured = ensure(stop.signal);
  const samples: number[] = [];
  await vi.waitUntil(() => samples.push(sentBytes) && sentBytes > 0 && samples.at(-5) === sentBytes, 10_000);
  expect(sentBytes).toBeLessThan(totalBytes / 4);
  stop.abort();
  await expect(ensured).rejects.toThrow('cancelled');
});

it('gives a task no image that another node pulled with its own credentials', async () => {
  const { journal, ensure } = await poolOf({ save: whole, digests: [`app@sha256:${'b'.repeat(64)}`] }, {});
  expect([await ensure(NEVER, true), journal]).toEqual([false, []]);
});

it('pulls a registry image on a node of another architecture', async () => {
  const source = { save: whole, digests: [`app@sha256:${'b'.repeat(64)}`] };
  const { journal, ensure } = await poolOf(source, { architecture: 'arm64' });
  expect([await ensure(), journal]).toEqual([true, ['create on 1']]);
});

it('copies an image to a node only for a task of that node', async () => {
  const { journal, ...parts } = await poolOf({ save: whole }, {});
  const task = aTask({ nodeId: '1', spec: { container: { image: 'app' } } });
  const { fetchImage } = imageFetchHandlers({
    ...parts,
    tasksOf: () => [],
    taskOf: async () => task,
    serviceOf: () => undefined,
  });
  const fetchAs = (nodeId: string) => {
    const caller = { kind: 'certificate', nodeId, role: 'worker', clusterId: '' } as const;
    return fetchImage({ taskId: task.id }, aCall({ caller }), new RecordedOutput());
  };
  expect([(await failureOf(fetchAs('0'))).code, journal]).toEqual(['permission-denied', []]);
  await fetchAs('1');
  expect(journal).toEqual(['get on 0', 'loaded whole', 'tag on 1']);
});

it("copies the image that is to replace a task's, and no other", async () => {
  const { journal, ...parts } = await poolOf({ save: whole }, {});
  const task = aTask({ nodeId: '1', spec: { container: { image: 'former' } } });
  const service = aService({ spec: { task: { container: { image: 'app' } } } });
  const { fetchImage } = imageFetchHandlers({
    ...parts,
    tasksOf: () => [],
    taskOf: async () => task,
    serviceOf: () => service,
  });
  const caller = { kind: 'certificate', nodeId: '1', role: 'worker', clusterId: '' } as const;
  const fetch = (image: string) => fetchImage({ taskId: task.id, image }, aCall({ caller }), new RecordedOutput());
  expect([(await failureOf(fetch('other'))).code, journal]).toEqual(['permission-denied', []]);
  await fetch('app');
  expect(journal).toEqual(['get on 0', 'loaded whole', 'tag on 1']);
});

it('copies from a holder of the same architecture', async () => {
  const { journal, ensure } = await poolOf({ save: whole, architecture: 'arm64' }, { save: whole }, {});
  await ensure();
  expect(journal).toEqual(['get on 1', 'loaded whole', 'tag on 2']);
});

it.each([
  { name: 'team/app', reference: 'team/app', digest: ID, isCopied: false },
  { name: 'team/app', reference: ID, digest: ID, isCopied: false },
  { name: 'r.test/app', reference: ID, digest: `sha256:${'b'.repeat(64)}`, isCopied: false },
  { name: 'app', reference: 'app', digest: ID, isCopied: true },
])('gives a task no image that may be private: $name as $reference', async ({ name, reference, digest, isCopied }) => {
  const { pool, images } = await poolOf({ save: whole, name, digests: [`${name}@${digest}`] }, {});
  expect(await images.ensure(pool.engine('1'), reference, { signal: NEVER, isForTask: true })).toBe(isCopied);
});

const PINNED = `r.test/app:1@sha256:${'b'.repeat(64)}`;

/** A task on node 1 asks for a private image that node 0 has pulled. `ran` is the service's task on node 0. */
async function fetchPrivate({ image = PINNED, ran = {}, architecture = 'amd64', acceptsUnnamed = true }) {
  const source = { save: whole, name: 'r.test/app', digests: [PINNED.replace(':1@', '@')], architecture };
  const { journal, ...parts } = await poolOf(source, {});
  const spec = { container: { image } };
  const task = aTask({ nodeId: '1', spec });
  const tasksOf = () => [task, aTask({ nodeId: '0', spec, status: { container: { containerId: 'c' } }, ...ran })];
  const { fetchImage } = imageFetchHandlers({
    ...parts,
    tasksOf,
    taskOf: async () => task,
    serviceOf: () => undefined,
  });
  const caller = { kind: 'certificate', nodeId: '1', role: 'worker', clusterId: '' } as const;
  let imageId: string | undefined;
  const out = { write: async (message) => void (imageId = message.imageId) };
  const code = await fetchImage({ taskId: task.id, acceptsUnnamed }, aCall({ caller }), out).catch((e) => e.code);
  return { journal, outcome: code ?? imageId };
}

it.each([PINNED, 'r.test/app'])('copies %s without a name from a node that ran it for the service', async (image) => {
  expect(await fetchPrivate({ image })).toEqual({ journal: ['get on 0', 'loaded whole'], outcome: ID });
});

it.each([
  { what: 'the service had no container there', ran: { status: { state: 'rejected' } } },
  { what: 'the service ran another image there', ran: { spec: { container: { image: 'other' } } } },
  { what: 'that node has another architecture', architecture: 'arm64' },
  { what: 'the worker needs a name', acceptsUnnamed: false },
])('copies no private image if $what', async (given) => {
  expect(await fetchPrivate(given)).toEqual({ journal: [], outcome: 'not-found' });
});

it('fails a whole copy that the engine lists but cannot unpack, and removes it', async () => {
  const output = [`Loaded image ID: ${ID}\n`, `Error unpacking image ${ID}: no space left on device\n`];
  const { journal, ensure } = await poolOf({ save: whole }, { loadOutput: output });
  await expect(ensure()).rejects.toThrow('no space left on device');
  expect(journal).toEqual(['get on 0', 'loaded whole', `${encodeURIComponent(ID)} on 1`]);
});

it('leaves a permit to tasks while prefetches stall, also for a copy that a prefetch has queued', async () => {
  let sentCount = 0;
  const save = (out: ServerResponse) => ((sentCount += 1) > 3 ? whole(out) : out.write('stalls'));
  const { pool, images, journal } = await poolOf({ save }, {}, {}, {}, {}, {});
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  const copy = (nodeId: string, isLowPriority: boolean) =>
    images.copyPinned(pool.engine(nodeId), 'app', ID, { signal: ended.signal, isLowPriority });
  for (const nodeId of '12345') copy(nodeId, true).catch(() => undefined);
  await vi.waitFor(() => expect(sentCount).toBe(3));
  expect(await copy('5', false)).toBe(ID);
  expect(journal).toEqual([...Array(4).fill('get on 0'), 'loaded whole']);
});

it("tells a node of a transfer's start and end at once, and of the rest once a second", async () => {
  const task = aTask({ nodeId: '0' });
  const { clock, pool } = await poolOf({});
  const ensure = async (_engine, _image, { onProgress }) => {
    for (const doneBytes of [0, 1, 2, 3, 4]) {
      onProgress({ copiedBytes: doneBytes, transfer: { doneBytes, totalBytes: 4, presentBytes: 0 } });
      await clock.advance(0);
      await clock.advance(400);
    }
    return true;
  };
  const parts = { pool, clock, images: { ensure }, taskOf: async () => task, serviceOf: () => undefined };
  const reported: number[] = [];
  const caller = { kind: 'certificate', nodeId: '0', role: 'worker', clusterId: '' } as const;
  const out = { write: async ({ transfer }) => void reported.push(transfer.doneBytes) };
  await imageFetchHandlers(parts).fetchImage({ taskId: task.id }, aCall({ caller }), out);
  expect(reported).toEqual([0, 3, 4]);
});

it('gives an engine one name at a time', async () => {
  let [openCount, openMax] = [0, 0];
  const json = async () => {
    openMax = Math.max(openMax, (openCount += 1));
    await Promise.resolve();
    openCount -= 1;
  };
  const engine = { json };
  await Promise.all([tagImage(engine, ID, 'app:1', NEVER), tagImage(engine, ID, 'app:1', NEVER)]);
  expect(openMax).toBe(1);
});
