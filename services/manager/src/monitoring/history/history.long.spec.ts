import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedArchive, KeyRing, NodeFileSystem } from '@skep/adapter-log-store';
import { watchOf } from '@skep/objects';
import { anId, aService, aTask } from '@skep/objects/testing';
import { HISTORY_EVENTS_MAX } from '@skep/store';
import { checkParser, malformedBytes } from '@skep/testing/malformed';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { aCall, controlFixture, RecordedOutput } from '../../../testing/control-fixture.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { auditHandlers } from '../../api/operator/audit/audit-handlers.ts';
import { StoreAccess } from '../../api/operator/base/store-access.ts';
import { createControlHandlers } from '../../api/operator/control-handlers.ts';
import { logLines } from '../../api/operator/pipeline/response-filters.ts';
import { ArchiveFeeds } from './archive-feeds.ts';
import { ArchiveHolder } from './archive-holder.ts';
import { encodeJson, encodeLine, EVENTS, gapMarker, parseJson, parseLine } from './entry-codecs.ts';
import { encodeEventBlocks, parseEvents } from './event-entries.ts';
import { HistoryReader } from './history-reader.ts';
import { OutputIntake } from './output-intake.ts';
import { TaskDirectory } from './task-directory.ts';

const WAIT = { timeout: 20_000, interval: 5 };
const LINE = {
  positionMs: 5,
  positionCount: 0,
  timestampMs: 5,
  stream: 'stderr',
  data: Buffer.from('x\n'),
  details: 'a=b',
};
const cleanUps = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

function setUp() {
  const { store, clock, dependencies } = controlFixture();
  const stop = new AbortController();
  const { signal } = stop;
  const openArchive = () => {
    const directory = mkdtempSync(join(tmpdir(), 'skep-history-'));
    const dataKeys = async () => KeyRing.of(new Uint8Array(32));
    const limits = { ageMsMax: 1e9, sizeBytesMax: 1e8 };
    const archive = new EmbeddedArchive({
      fileSystem: new NodeFileSystem(),
      directory,
      dataKeys,
      clock,
      logger: silentLogger(),
      ...limits,
    });
    cleanUps.push(() => archive.close().then(() => rmSync(directory, { recursive: true })));
    return archive;
  };
  const history = { embedded: openArchive(), external: undefined };
  const observer = { observeArchiveDrop: vi.fn() };
  const parts = {
    store,
    clock,
    embedded: history.embedded,
    archives: new ArchiveHolder(),
    logger: silentLogger(),
    observer,
  };
  const feeds = new ArchiveFeeds(parts);
  Object.defineProperty(history, 'recordedVersion', { get: () => feeds.recordedVersion });
  const running = feeds.run(signal);
  cleanUps.push(() => {
    stop.abort();
    return running;
  });
  const recorded = (archive = history.embedded) =>
    vi.waitFor(async () => {
      clock.pass(1_000);
      expect(feeds.recordedVersion).toBe(store.view.versionIndex);
      const [newest] = await archive.read(EVENTS, { newestFirst: true, limit: 1 }, signal);
      expect(newest?.position[0]).toBe(store.view.versionIndex);
    }, WAIT);
  const addService = (name) =>
    store.seed({
      action: 'create',
      kind: 'service',
      object: aService({ id: anId(name), spec: { annotations: { name } } }),
    });
  let floodCount = 0;
  /** Pushes everything before it out of the store's recent changes. */
  const flood = () => {
    const tasks = Array.from({ length: HISTORY_EVENTS_MAX }, () => aTask({ id: anId(`t${(floodCount += 1)}x`) }));
    store.seed(...tasks.map((object) => ({ action: 'create', kind: 'task', object })));
  };
  const watch = (request) => {
    const out = new RecordedOutput();
    const { watch: run } = createControlHandlers({ ...dependencies, history });
    void run({ ...watchOf({ kinds: ['service'] }), ...request }, aCall({ signal }), out);
    const names = () =>
      out.messages.flatMap(({ events }) => events.map(({ object }) => object.object.spec.annotations.name));
    return { out, sees: (...expected) => vi.waitFor(() => expect(names()).toEqual(expected), WAIT) };
  };
  return { store, clock, signal, history, parts, observer, openArchive, recorded, addService, flood, watch };
}

const entriesOf = (archive) => archive.read(EVENTS, { limit: 100 }, new AbortController().signal);

describe('past events', { timeout: 60_000 }, () => {
  it('continue from the archive into the store and then live, by time or by tail', async () => {
    const { store, clock, history, recorded, addService, flood, watch } = setUp();
    addService('old');
    await recorded();
    const sinceAtMs = clock.wallTimeMs();
    addService('a');
    addService('b');
    await recorded();
    const removedAtMs = clock.wallTimeMs();
    store.seed({ action: 'remove', kind: 'service', id: anId('a') });
    await recorded();
    flood();
    await recorded();
    addService('recent');
    expect(store.view.changes.floor).toBeGreaterThan(4);
    history.external = { read: () => Promise.reject(new Error('down')) };
    const [byTime, byTail] = [watch({ sinceAtMs }), watch({ sinceAtMs: 0, tail: 2 })];
    await byTime.sees('a', 'b', 'a', 'recent');
    await byTail.sees('a', 'recent');
    addService('live');
    await byTime.sees('a', 'b', 'a', 'recent', 'live');
    expect(byTime.out.messages[0]).toMatchObject({
      completeSinceAtMs: sinceAtMs,
      warning: expect.stringContaining('external archive is unavailable'),
    });
    expect(byTime.out.messages[3]).toMatchObject({ atMs: removedAtMs, events: [{ action: 'removed' }] });
  });

  it("include an update that removed the selected label, without a second copy of the service's versions", async () => {
    const { store, history, recorded, flood, watch } = setUp();
    const versions = { version: 2, sinceAtMs: 1, former: [{ version: 1, changes: [], sinceAtMs: 0, specVersion: 1 }] };
    const labelled = (labels) => ({ ...aService({ spec: { annotations: { name: 'a', labels } } }), history: versions });
    store.seed({ action: 'create', kind: 'service', object: labelled({ tier: 'web' }) });
    store.seed({ action: 'update', kind: 'service', object: labelled({}) });
    await recorded();
    const update = (await entriesOf(history.embedded)).flatMap(parseEvents).at(-1).change;
    expect([update.object.history, update.previous.history]).toEqual([versions, undefined]);
    flood();
    await recorded();
    await watch({ sinceAtMs: 0, labels: { tier: 'web' } }).sees('a', 'a');
  });

  it('count and report a gap when the store forgot changes before they were archived', async () => {
    const { clock, observer, recorded, addService, flood, watch } = setUp();
    addService('a');
    await recorded();
    addService('lost');
    const gapAtMs = clock.wallTimeMs();
    flood();
    addService('b');
    await recorded();
    const { out, sees } = watch({ sinceAtMs: 0 });
    await sees('a', 'b');
    expect(out.messages[0].completeSinceAtMs).toBe(gapAtMs);
    expect(observer.observeArchiveDrop.mock.calls).toEqual([['events', 2]]);
  });

  it('reach an external archive that is chosen later', async () => {
    const { parts, history, openArchive, recorded, addService } = setUp();
    addService('before');
    await recorded();
    const external = openArchive();
    await parts.archives.use(external);
    addService('after');
    await recorded(external);
    expect(await entriesOf(external)).toEqual(await entriesOf(history.embedded));
    const formats = new Set((await entriesOf(external)).flatMap(({ data }) => [...data.subarray(0, 1)]));
    expect([...formats]).toEqual([2]);
  });

  it('report what the store has dropped while the archive is still writing it, and then have it', async () => {
    const { clock, history, observer, recorded, addService, flood, watch } = setUp();
    await recorded();
    const append = history.embedded.append.bind(history.embedded);
    const disk = Promise.withResolvers();
    let isWriting = false;
    history.embedded.append = async (batches, stop) => {
      isWriting ||= batches.length > 0;
      if (isWriting) await disk.promise;
      return append(batches, stop);
    };
    addService('slow');
    await vi.waitFor(() => {
      clock.pass(1_000);
      expect(isWriting).toBe(true);
    }, WAIT);
    flood();
    const { out } = watch({ sinceAtMs: 0 });
    await out.received(1);
    disk.resolve();
    expect(out.messages[0].completeSinceAtMs).toBe(clock.wallTimeMs());
    await recorded();
    await watch({ sinceAtMs: 0 }).sees('slow');
    expect(observer.observeArchiveDrop).not.toHaveBeenCalled();
  });
});

describe('a copy to an archive that a former leader fed', { timeout: 60_000 }, () => {
  /** `formerOf` makes that archive's entries from the events of three new services, which share a block here. */
  async function copyAfter(formerOf) {
    const { parts, history, observer, openArchive, recorded, addService } = setUp();
    await recorded();
    for (const name of ['a', 'b', 'c']) addService(name);
    await recorded();
    const events = parseEvents((await entriesOf(history.embedded)).at(-1));
    expect(events).toHaveLength(3);
    const external = openArchive();
    const former = formerOf(events);
    await external.append([{ stream: EVENTS, entries: former }], new AbortController().signal);
    await parts.archives.use(external);
    await recorded(external);
    expect(observer.observeArchiveDrop).not.toHaveBeenCalled();
    return { events, copied: (await entriesOf(external)).slice(former.length).flatMap(parseEvents) };
  }

  it('starts inside a block', async () => {
    const { events, copied } = await copyAfter(([first]) => [...encodeEventBlocks([first])]);
    expect(copied).toEqual(events.slice(1));
  });

  it('does not reach back over a gap marker', async () => {
    const { events, copied } = await copyAfter(([, { position, atMs }]) => [gapMarker(position[0], atMs)]);
    expect(copied).toEqual(events.slice(2));
  });
});

describe('a commit of many large tasks', { timeout: 60_000 }, () => {
  const TASK_BYTES = 400_000;
  const ids = Array.from({ length: 40 }, (_, at) => anId(`large${at}x`));
  const tasks = ids.map((id) =>
    aTask({ id, serviceId: id, spec: { container: { env: [`A=${'0'.repeat(TASK_BYTES)}`] } } }),
  );
  const seedTasks = (store) => store.seed(...tasks.map((object) => ({ action: 'create', kind: 'task', object })));
  const bytesOf = (entries) => entries.reduce((sum, { data }) => sum + data.length, 0);

  it('is archived, copied and replayed in small pieces', async () => {
    const { store, parts, history, openArchive, recorded, addService, flood, watch } = setUp();
    const external = openArchive();
    const spies = [history.embedded, external].map((archive) => vi.spyOn(archive, 'append'));
    await recorded();
    seedTasks(store);
    await recorded();
    await parts.archives.use(external);
    addService('last');
    await recorded(external);
    const appended = spies.flatMap(({ mock }) =>
      mock.calls.map(([batches]) => batches.flatMap(({ entries }) => entries)),
    );
    expect(Math.max(...appended.map(bytesOf))).toBeLessThan(4 * TASK_BYTES);

    flood();
    await recorded();
    const { out } = watch({ kinds: ['task'], ids, sinceAtMs: 0 });
    await vi.waitFor(() => expect(out.messages.at(-1)?.replayEnded).toBe(true), WAIT);
    const responses = out.messages.slice(1, -1);
    expect(responses.flatMap(({ events }) => events.map(({ object }) => object.object.id))).toEqual(ids);
    expect(Math.max(...responses.map(({ events }) => events.length))).toBeLessThanOrEqual(3);
    expect(responses.findIndex(({ continues }) => continues !== true)).toBe(responses.length - 1);
  });

  it('is archived whole after a write fails halfway', async () => {
    const { store, signal, history, recorded } = setUp();
    await recorded();
    const append = history.embedded.append.bind(history.embedded);
    let hasFailed = false;
    history.embedded.append = async (batches, stop) => {
      if (hasFailed || !batches.some(({ entries }) => entries.some(({ position }) => position[1] >= 20))) {
        return append(batches, stop);
      }
      hasFailed = true;
      throw new Error('disk full');
    };
    const { versionIndex } = seedTasks(store);
    await recorded();
    const pages = await Array.fromAsync(new HistoryReader(history, signal).events({ before: [versionIndex + 1, 0] }));
    const events = pages.flat().filter(({ change }) => change?.kind === 'task');
    expect(events.map(({ change }) => change.object.id)).toEqual(ids);
    expect(hasFailed).toBe(true);
  });

  it('is split for a watcher before it is encoded', async () => {
    const { store, watch } = setUp();
    const { out } = watch(watchOf({ kinds: ['task'] }));
    await out.received(1);
    seedTasks(store);
    await vi.waitFor(() => expect(out.messages.flatMap(({ events }) => events)).toHaveLength(40), WAIT);
    expect(out.messages.slice(1).map(({ events, continues }) => [events.length, continues])).toEqual([
      [10, true],
      [10, true],
      [10, true],
      [10, undefined],
    ]);
  });
});

it('lists audit records that the store has dropped, page by page', async () => {
  const { store, clock, history, recorded, addService } = setUp();
  const ids = [];
  let sinceAtMs = 0;
  for (let batch = 0; batch < 5; batch += 1) {
    clock.pass(600_000);
    const atMs = clock.wallTimeMs();
    if (batch === 1) sinceAtMs = atMs;
    const made = Array.from(
      { length: 400 },
      (_, at) => atMs.toString(36).padStart(9, '0') + String(at).padStart(16, '0'),
    );
    store.seed(...made.map((id) => ({ action: 'create', kind: 'audit', object: { id, atMs, user: 'u', meta: {} } })));
    ids.push(...made);
  }
  store.seed(...ids.slice(0, 1_800).map((id) => ({ action: 'remove', kind: 'audit', id })));
  addService('last');
  await recorded();
  const { listAuditRecords } = auditHandlers(
    new StoreAccess(store, clock),
    { flushed: async () => undefined },
    history,
  );
  const first = await listAuditRecords({ sinceAtMs, pageToken: '' }, aCall());
  const second = await listAuditRecords({ sinceAtMs, pageToken: first.nextPageToken }, aCall());
  expect([...first.records, ...second.records].map(({ id }) => id)).toEqual(ids.slice(400));
  expect(second.nextPageToken).toBe('');
});

it("takes a removed task's output only from its node, and shows it only to its stack", async () => {
  const { store, parts, signal, history } = setUp();
  const tasks = new TaskDirectory(store);
  cleanUps.push(tasks.follow());
  const service = aService({ spec: { annotations: { labels: { 'com.docker.stack.namespace': 'shop' } } } });
  const task = aTask({ serviceId: service.id, nodeId: 'n1' });
  store.seed({ action: 'create', kind: 'service', object: service }, { action: 'create', kind: 'task', object: task });
  store.seed({ action: 'remove', kind: 'service', id: service.id });
  store.seed({ action: 'remove', kind: 'task', id: task.id });
  const { appendOutput } = new OutputIntake({ ...parts, tasks, onStored: () => undefined }).handlers();
  const send = (nodeId, lines) =>
    appendOutput(
      { taskId: task.id, lines, isLast: true },
      aCall({ caller: { kind: 'certificate', role: 'worker', nodeId } }),
    );
  await expect(send('n2', [LINE])).rejects.toMatchObject({ code: 'not-found' });
  await expect(send('n1', [LINE, LINE])).rejects.toMatchObject({ code: 'invalid-argument' });
  await send('n1', [LINE]);
  const lines = await history.embedded.findTasks({ service: service.id }, signal);
  const seenBy = (...stacks) =>
    logLines({ lines, warning: '' }, { view: store.view, principal: { name: 'u', role: 'viewer', stacks } }).lines
      .length;
  expect([seenBy(), seenBy('shop'), seenBy('other')]).toEqual([1, 1, 0]);
});

it('counts as dropped only the last lines that the external archive does not have from the full log', async () => {
  const { store, parts, observer, openArchive } = setUp();
  const task = aTask({ nodeId: 'n1' });
  store.seed({ action: 'create', kind: 'task', object: task });
  const tasks = new TaskDirectory(store);
  const lead = () => new OutputIntake({ ...parts, tasks, onStored: () => undefined }).handlers();
  const call = aCall({ caller: { kind: 'certificate', role: 'worker', nodeId: 'n1' } });
  const lines = [1, 2, 3].map((positionMs) => ({ ...LINE, positionMs }));
  const [first, second] = [openArchive(), openArchive()];
  const droppedBy = async (intake) => {
    const append = vi.spyOn(parts.archives.external, 'append').mockRejectedValue(new Error('down'));
    observer.observeArchiveDrop.mockClear();
    await intake.appendOutput({ taskId: task.id, lines, isLast: true }, call);
    await vi.waitFor(() => expect(observer.observeArchiveDrop).toHaveBeenCalledOnce(), WAIT);
    append.mockRestore();
    return observer.observeArchiveDrop.mock.calls[0];
  };
  await parts.archives.use(first);
  const intake = lead();
  await intake.appendOutput({ taskId: task.id, lines: lines.slice(0, 2), isLast: false }, call);
  expect(await droppedBy(intake)).toEqual(['logs', 1]);

  const successor = lead();
  await successor.getOutputPosition({ taskId: task.id }, call);
  expect(await droppedBy(successor)).toEqual(['logs', 1]);

  await intake.appendOutput({ taskId: task.id, lines, isLast: false }, call);
  await parts.archives.use(second);
  expect(await droppedBy(intake)).toEqual(['logs', 3]);
});

it('reads the entries that it wrote, and skips malformed ones', async () => {
  const entry = encodeLine(LINE);
  expect(parseLine(entry)).toEqual(LINE);
  await checkParser(malformedBytes(entry.data, encodeJson({ kind: 'task' })), (data) => [
    parseLine({ ...entry, data }),
    parseJson({ ...entry, data }),
  ]);
});
