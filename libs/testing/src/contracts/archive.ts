import { deepEqual, ok, rejects } from 'node:assert/strict';
import type { Archive, ArchivedTask, ArchiveEntry, ArchiveRange, ArchiveStream } from '@skep/ports';
import { eventually } from '../lab/eventually.ts';

const HOUR_MS = 3_600_000;
const LIMITS = { ageMsMax: 24 * HOUR_MS, sizeBytesMax: 64 * 1024 * 1024 };
const EVENTS: ArchiveStream = { kind: 'events' };
const AUDIT: ArchiveStream = { kind: 'audit' };
const TRIMMED = { timeoutMs: 5_000, what: 'the archive to drop entries' };
const { signal } = new AbortController();

interface ArchiveUnderTest {
  /**
   * Opens the archive, which is empty at the start of a case and keeps its content when opened again. `sizeBytesMax`
   * bounds at least each stream. The clock is the real one.
   */
  readonly open: (limits: { readonly ageMsMax: number; readonly sizeBytesMax: number }) => Promise<Archive>;
}

export interface ArchiveContractCase {
  readonly title: string;
  readonly run: (given: ArchiveUnderTest) => Promise<void>;
}

/** What every Archive promises. A spec turns each case into a test. */
export const archiveContract: readonly ArchiveContractCase[] = [
  { title: 'returns entries unchanged, and keeps streams apart', run: (given) => using(given, keepsStreamsApart) },
  { title: 'skips entries that are not after the newest one', run: (given) => using(given, skipsRepeats) },
  { title: 'stores concurrent appends of the same entries once', run: (given) => using(given, mergesWriters) },
  { title: 'reads ranges in both directions', run: (given) => using(given, readsRanges) },
  { title: 'finds tasks by service ID, service name and task ID', run: (given) => using(given, findsTasks) },
  { title: 'rejects a call whose signal has aborted', run: (given) => using(given, rejectsAborted) },
  { title: 'drops entries that are too old', run: (given) => using(given, dropsOld) },
  { title: 'drops the oldest entries when it is full', run: dropsOldest },
  { title: 'drops nothing else to make room for series', run: keepsSeriesApart },
  { title: 'keeps its content when it is opened again', run: survivesReopening },
];

async function using(
  given: ArchiveUnderTest,
  use: (archive: Archive) => Promise<void>,
  limits = LIMITS,
): Promise<void> {
  const archive = await given.open(limits);
  try {
    await use(archive);
  } finally {
    await archive.close();
  }
}

function entry(major: number, minor = 0, data: Uint8Array = Buffer.from(`${major}-${minor}`)): ArchiveEntry {
  return { position: [major, minor], atMs: Date.now(), data };
}

function logsOf(taskId: string, serviceId = 's1', serviceName = 'Shop_web'): ArchiveStream & { task: ArchivedTask } {
  const task = { taskId, taskName: `${serviceName}.1`, serviceId, serviceName, nodeId: 'n1', stack: 'Shop' };
  return { kind: 'logs', task };
}

async function positions(
  archive: Archive,
  stream: ArchiveStream,
  range: Partial<ArchiveRange> = {},
): Promise<string[]> {
  const entries = await archive.read(stream, { limit: 10_000, ...range }, signal);
  return entries.map(({ position }) => position.join('-'));
}

async function keepsStreamsApart(archive: Archive): Promise<void> {
  const batches = [
    { stream: EVENTS, entries: [entry(1), entry(2, 0, Buffer.alloc(0))] },
    { stream: AUDIT, entries: [entry(1, 1)] },
    { stream: logsOf('t1'), entries: [entry(Date.now(), 0, Buffer.from([0, 255, 13, 10, 0xc3]))] },
    { stream: logsOf('t2'), entries: [] },
  ];
  await archive.append(batches, signal);
  for (const { stream, entries } of batches) {
    const found = await archive.read(stream, { limit: 10 }, signal);
    deepEqual(
      found.map(({ position, atMs, data }) => ({ position, atMs, data: Buffer.from(data) })),
      entries,
    );
  }
}

async function skipsRepeats(archive: Archive): Promise<void> {
  for (const stream of [EVENTS, logsOf('t1')]) {
    await archive.append([{ stream, entries: [entry(2), entry(2, 1)] }], signal);
    await archive.append([{ stream, entries: [entry(1), entry(2), entry(2, 1), entry(2, 2), entry(10)] }], signal);
    await archive.append([{ stream, entries: [entry(9)] }], signal);
    deepEqual(await positions(archive, stream), ['2-0', '2-1', '2-2', '10-0']);
  }
}

async function mergesWriters(archive: Archive): Promise<void> {
  const batch = { stream: EVENTS, entries: [entry(1), entry(2), entry(3)] };
  await Promise.all([archive.append([batch, batch], signal), archive.append([batch], signal)]);
  deepEqual(await positions(archive, EVENTS), ['1-0', '2-0', '3-0']);
}

async function readsRanges(archive: Archive): Promise<void> {
  await archive.append([{ stream: EVENTS, entries: [entry(1), entry(2), entry(2, 9)] }], signal);
  await archive.append([{ stream: EVENTS, entries: [entry(2, 10), entry(11)] }], signal);
  const cases: readonly (readonly [Partial<ArchiveRange>, readonly string[]])[] = [
    [{ limit: 2 }, ['1-0', '2-0']],
    [{ limit: 3, newestFirst: true }, ['11-0', '2-10', '2-9']],
    [{ bytesMax: 1 }, ['1-0']],
    [{ bytesMax: 6 }, ['1-0', '2-0']],
    [{ bytesMax: 9, newestFirst: true }, ['11-0', '2-10', '2-9']],
    [{ after: [0, 0], before: [2, 0] }, ['1-0']],
    [{ after: [2, 0], before: [11, 0] }, ['2-9', '2-10']],
    [{ after: [1, 5], before: [2, 10], newestFirst: true }, ['2-9', '2-0']],
    [{ after: [2, Number.MAX_SAFE_INTEGER] }, ['11-0']],
    [{ after: [11, 0] }, []],
  ];
  for (const [range, expected] of cases) deepEqual(await positions(archive, EVENTS, range), expected);
}

async function findsTasks(archive: Archive): Promise<void> {
  const [first, second, other] = [logsOf('aa1'), logsOf('ab2', 's2'), logsOf('b3', 's3', 'db')];
  for (const major of [1, 2]) {
    await archive.append(
      [first, second, other].map((stream) => ({ stream, entries: [entry(major)] })),
      signal,
    );
  }
  const find = async (query: Parameters<Archive['findTasks']>[0]): Promise<readonly ArchivedTask[]> =>
    (await archive.findTasks(query, signal)).toSorted((one, another) => one.taskId.localeCompare(another.taskId));
  deepEqual(await find({ service: 's1' }), [first.task]);
  deepEqual(await find({ service: 'shop_WEB' }), [first.task, second.task]);
  deepEqual(await find({ service: 'shop' }), []);
  deepEqual(await find({ taskIdPrefix: 'a' }), [first.task, second.task]);
  deepEqual(await find({ taskIdPrefix: 'b3' }), [other.task]);
  deepEqual(await find({ taskIdPrefix: '*' }), []);
}

async function rejectsAborted(archive: Archive): Promise<void> {
  const aborted = AbortSignal.abort();
  await rejects(archive.append([{ stream: EVENTS, entries: [entry(1)] }], aborted));
  await rejects(archive.read(EVENTS, { limit: 1 }, aborted));
  await rejects(archive.findTasks({ service: 's1' }, aborted));
}

async function dropsOld(archive: Archive): Promise<void> {
  const atMs = Date.now() - 2 * LIMITS.ageMsMax;
  await archive.append([{ stream: EVENTS, entries: [{ ...entry(1), atMs }] }], signal);
  await archive.append([{ stream: EVENTS, entries: [entry(2)] }], signal);
  await eventually(async () => deepEqual(await positions(archive, EVENTS), ['2-0']), TRIMMED);
}

async function dropsOldest(given: ArchiveUnderTest): Promise<void> {
  const fill = async (archive: Archive): Promise<void> => {
    for (let major = 1; major <= 40; major += 1) {
      const entries = Array.from({ length: 25 }, (_, minor) =>
        entry(major, minor, crypto.getRandomValues(new Uint8Array(1024))),
      );
      await archive.append([{ stream: EVENTS, entries }], signal);
    }
    await eventually(async () => {
      const kept = await positions(archive, EVENTS);
      ok(kept.length >= 25 && kept.length <= 512, `${kept.length} KiB are kept`);
      deepEqual(kept.at(-1), '40-24');
    }, TRIMMED);
  };
  await using(given, fill, { ...LIMITS, sizeBytesMax: 256 * 1024 });
}

async function keepsSeriesApart(given: ArchiveUnderTest): Promise<void> {
  const stream: ArchiveStream = { kind: 'series-week' };
  const others = [EVENTS, AUDIT, logsOf('t1')];
  const flood = async (archive: Archive): Promise<void> => {
    for (const other of others) await archive.append([{ stream: other, entries: [entry(1)] }], signal);
    for (let major = 1; major <= 40; major += 1) {
      const entries = [entry(major, 0, crypto.getRandomValues(new Uint8Array(16 * 1024)))];
      await archive.append([{ stream, entries }], signal);
    }
    const kept = await positions(archive, stream);
    ok(kept.length <= 16 && kept.at(-1) === '40-0', `${kept.join()} are kept`);
    for (const other of others) deepEqual(await positions(archive, other), ['1-0']);
  };
  await using(given, flood, { ...LIMITS, sizeBytesMax: 256 * 1024 });
}

async function survivesReopening(given: ArchiveUnderTest): Promise<void> {
  const stream = logsOf('t1');
  await using(given, (archive) => archive.append([{ stream, entries: [entry(1), entry(2)] }], signal));
  await using(given, async (archive) => {
    await archive.append([{ stream, entries: [entry(2), entry(3)] }], signal);
    deepEqual(await positions(archive, stream), ['1-0', '2-0', '3-0']);
    deepEqual(await archive.findTasks({ service: 's1' }, signal), [stream.task]);
  });
}
