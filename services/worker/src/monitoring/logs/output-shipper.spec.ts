import { once } from 'node:events';
import { RpcError } from '@skep/ports';
import { LoopClock } from '@skep/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { OutputShipper } from './output-shipper.ts';

const RUNNING = { id: 'c1', status: 'running' };
const EXITED = { id: 'c1', status: 'exited', labels: {} };
const leaders = [];
afterEach(() => Promise.all(leaders.splice(0).map(({ stop }) => stop())));

function setUp(log) {
  const engine = {
    async *logs(_id, { sinceMs = 0, tail = Number.POSITIVE_INFINITY }) {
      for (const [timestampMs, text] of log.filter(([atMs]) => atMs >= sinceMs).slice(-tail)) {
        yield { timestampMs, stream: 'stdout', data: Buffer.from(text) };
      }
    },
  };
  const observer = { observeOutputDrop: vi.fn() };
  const shipper = new OutputShipper({
    engine,
    observer,
    clock: LoopClock.inMemory(),
    logger: { debug: () => undefined },
  });
  const archive = { isDown: false, full: [], last: new Map() };
  const lead = (keepsFullLogs) => {
    const ended = new AbortController();
    const client = {
      async *watchArchiveMode(_request, { signal }) {
        yield { keepsFullLogs };
        if (!signal.aborted) await once(signal, 'abort');
      },
      getOutputPosition: async () => ({ positionMs: archive.full.at(-1)?.positionMs ?? 0 }),
      appendOutput: async ({ taskId, lines, isLast }) => {
        if (isLast) return void archive.last.set(taskId, lines);
        if (archive.isDown) throw new RpcError('unavailable', 'down');
        const rank = (line) => (line === undefined ? 0 : line.positionMs * 100 + line.positionCount);
        archive.full.push(...lines.filter((line) => rank(line) > rank(archive.full.at(-1))));
      },
    };
    const done = shipper.serve(client, ended.signal);
    const stop = () => {
      ended.abort();
      return done;
    };
    leaders.push({ stop });
    return stop;
  };
  return { shipper, archive, observer, lead };
}

const texts = (lines = []) => lines.map(({ data }) => Buffer.from(data).toString());

describe('the output shipper', () => {
  it('holds the last lines of a removed container until there is a leader', async () => {
    const { shipper, archive, lead } = setUp(Array.from({ length: 1_200 }, (_, at) => [at + 1, `${at}`]));
    await shipper.beforeRemove('t1', EXITED);
    lead(false);
    await vi.waitFor(() => expect(archive.last.get('t1')).toHaveLength(1_000));
    expect(texts(archive.last.get('t1')).at(-1)).toBe('1199');
    expect(archive.full).toEqual([]);
  });

  it('drops and counts the oldest output when the queue is full', async () => {
    const { shipper, archive, observer, lead } = setUp([1, 2, 3].map((atMs) => [atMs, 'x'.repeat(65_520)]));
    for (let task = 0; task < 130; task += 1) await shipper.beforeRemove(`t${task}`, EXITED);
    expect(observer.observeOutputDrop).toHaveBeenCalledTimes(2);
    lead(false);
    await vi.waitFor(() => expect(archive.last.size).toBe(128));
    expect(archive.last.has('t1')).toBe(false);
  });

  it('resumes a full log under a new leader without duplicates, even among lines of one millisecond', async () => {
    const log = [
      [1, 'a'],
      [2, 'b'],
    ];
    const { shipper, archive, lead } = setUp(log);
    shipper.note('t1', RUNNING);
    const stop = lead(true);
    await vi.waitFor(() => expect(texts(archive.full)).toEqual(['a', 'b']));
    await stop();
    log.push([2, 'c'], [3, 'd']);
    lead(true);
    await vi.waitFor(() => expect(texts(archive.full)).toEqual(['a', 'b', 'c', 'd']));
  });

  it('sends the last output while the archive of full logs is down', async () => {
    const { shipper, archive, lead } = setUp([[1, 'a']]);
    archive.isDown = true;
    shipper.note('t1', RUNNING);
    lead(true);
    await shipper.beforeRemove('t1', EXITED);
    await vi.waitFor(() => expect(texts(archive.last.get('t1'))).toEqual(['a']));
  });
});
