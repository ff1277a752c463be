import { PassThrough } from 'node:stream';
import { nextTurn } from '@skep/adapter-system';
import { RpcError } from '@skep/ports';
import { checkParser, malformedBytes } from '@skep/testing/malformed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { memoryArchive } from '../../../testing/memory-archive.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { encodeJson } from '../history/entry-codecs.ts';
import { toUsageValues } from '../usage/usage-history.ts';
import { readSeries } from './read-series.ts';
import { SeriesArchive } from './series-archive.ts';
import { parseFrame, SPANS } from './series-frames.ts';
import { toTrafficRows } from './traffic-history.ts';

const MINUTE_MS = 60_000;
const START_MS = Date.UTC(2026, 0, 10);
const SHOP = { kind: 'stack-traffic', id: 'shop' };

const aRoute = (requestCount, rest = {}) => ({
  ...{ serviceId: 'web', stack: 'shop', requestCount, clientErrorCount: 0, serverErrorCount: 0, timeCounts: [] },
  ...rest,
});
const served = (...routes) => ({ traffic: toTrafficRows({ routes, spanMs: 15_000 }) });
const atRate = (perSecond) => served(aRoute(15 * perSecond));

/** Times are minutes after START_MS. */
function aManager(external?) {
  let nowMs = START_MS;
  const stop = new AbortController();
  const { signal } = stop;
  onTestFinished(() => stop.abort());
  const embedded = memoryArchive();
  const clock = { wallTimeMs: () => nowMs, monotonicMs: () => nowMs };
  const series = new SeriesArchive({ embedded, archives: { external }, clock, logger: silentLogger() });
  const record = (minute, tables) => {
    nowMs = START_MS + minute * MINUTE_MS;
    return series.record({ atMs: nowMs, service: [], node: [], traffic: [], ...tables }, signal);
  };
  const read = (span, minute, subjects, stacks = []) =>
    readSeries(
      { span, subjects, afterAtMs: 0 },
      { history: { embedded, external }, principal: { stacks }, nowMs: START_MS + minute * MINUTE_MS, signal },
    );
  /** Each point as "MINUTE: REQUESTS A SECOND". */
  const rates = async (span, minute, subject = SHOP, stacks = []) =>
    (await read(span, minute, [subject], stacks)).series[0].points.map(
      ({ atMs, traffic }) => `${(atMs - START_MS) / MINUTE_MS}: ${traffic.requestsPerSecond}`,
    );
  const watchSeriesEntries = (request) => {
    const messages = new PassThrough({ objectMode: true });
    void series
      .watchEntries(request, { signal }, { write: async (one) => messages.write(one) })
      .then(() => messages.end());
    return messages;
  };
  return { embedded, record, read, rates, watchSeriesEntries, follow: (peer) => series.copyFrom(peer, signal) };
}

describe('series', () => {
  it('average over the measured time, and have no point where nothing was measured', async () => {
    const { record, rates } = aManager();
    await record(1, atRate(2));
    await record(2, atRate(4));
    await record(7, {});
    await record(12, atRate(0));
    await record(31, atRate(8));
    expect(await rates('hour', 32)).toEqual(['1: 2', '2: 4', '12: 0', '31: 8']);
    expect(await rates('day', 32)).toEqual(['5: 3', '15: 0', '32: 8']);
    expect(await rates('week', 32)).toEqual(['30: 2', '32: 8']);
    expect(await rates('week', 7 * 24 * 60 + 45)).toEqual(['60: 8']);
  });

  it('mark what lacks a proxy, and do not call it zero', async () => {
    const { record, read, rates } = aManager();
    const partly = (count) => ({
      traffic: toTrafficRows({ routes: [aRoute(count)], spanMs: 15_000, isPartial: true }),
    });
    await record(1, partly(30));
    await record(2, partly(0));
    await record(6, partly(0));
    await record(11, atRate(0));
    expect(await rates('hour', 15)).toEqual(['1: 2', '11: 0']);
    expect(await rates('day', 15)).toEqual(['5: 1', '15: 0']);
    expect((await read('day', 15, [SHOP])).series[0].points.map(({ partial }) => partial)).toEqual([true, undefined]);
  });

  it("take percentiles from all of a stack's responses", async () => {
    const { record, read } = aManager();
    await record(1, served(aRoute(45, { timeCounts: [45] }), aRoute(30, { timeCounts: [30], clientErrorCount: 30 })));
    await record(2, served(aRoute(0), aRoute(15, { serviceId: 'api', timeCounts: [0, 0, 15], serverErrorCount: 15 })));
    expect((await read('week', 3, [SHOP])).series[0].points[0].traffic).toEqual({
      ...{ requestCount: 90, clientErrorCount: 30, serverErrorCount: 15 },
      requestsPerSecond: 3,
      clientErrorsPerSecond: 1,
      serverErrorsPerSecond: 0.5,
      medianMs: 1,
      p95Ms: 3,
    });
  });

  it('leave unknown usage out of averages, and show no node to a user with stacks', async () => {
    const { record, read } = aManager();
    const machine = {
      nanoCpus: 1,
      totalNanoCpus: 2,
      memoryBytes: 3,
      totalMemoryBytes: 4,
      diskBytes: 6,
      totalDiskBytes: 8,
    };
    const used = (row) => ({ node: [['n1', '', toUsageValues({ taskCount: 1, ...row })]] });
    await record(1, used({ nanoCpus: 10, machine }));
    await record(2, used({ machine: { ...machine, diskBytes: 0, totalDiskBytes: 0 } }));
    await record(3, used({ nanoCpus: 20 }));
    const subjects = [{ kind: 'node-usage', id: 'n1' }];
    const [{ usage }] = (await read('day', 4, subjects)).series[0].points;
    expect([usage.nanoCpus, usage.memoryBytes, usage.machine]).toEqual([15, undefined, machine]);
    expect((await read('day', 4, subjects, ['shop'])).series).toEqual([{ points: [] }]);
  });

  it('show a user with stacks only what a service did while it was in one of them', async () => {
    const { record, rates } = aManager();
    await record(1, atRate(9));
    await record(2, served(aRoute(15, { stack: 'bank' })));
    expect(await rates('day', 5, SHOP, ['bank'])).toEqual([]);
    expect(await rates('day', 5, { kind: 'service-traffic', id: 'web' }, ['bank'])).toEqual(['5: 1']);
  });

  it('are copied to a follower, which completes the step that the leader had begun', async () => {
    const [leader, follower] = [aManager(), aManager()];
    await leader.record(1, atRate(1));
    void follower.follow(leader);
    await leader.record(6, atRate(2));
    await vi.waitFor(async () => expect(await follower.rates('hour', 6)).toHaveLength(2));
    await follower.record(7, atRate(4));
    await follower.record(11, {});
    expect(await follower.rates('day', 11)).toEqual(['5: 1', '10: 3']);
    expect(await follower.embedded.read(SPANS.day.stream, { limit: 9 })).toHaveLength(2);
  });

  it('are not recorded by a new leader that is still copying older frames', async () => {
    const [other, leader] = [aManager(), aManager()];
    await other.record(-3, atRate(1));
    void leader.follow(other);
    await nextTurn();
    await leader.record(0, atRate(9));
    await other.record(-2, atRate(2));
    await vi.waitFor(async () => expect(await leader.rates('hour', 0)).toEqual(['-3: 1', '-2: 2']));
  });

  it('are not copied from a manager that fails', async () => {
    const failing = {
      watchSeriesEntries: () => {
        throw new RpcError('unavailable', 'unavailable');
      },
    };
    await expect(aManager().follow(failing)).rejects.toThrow('unavailable');
  });

  it('go on after a leader whose clock was ahead', async () => {
    const { record, rates } = aManager();
    for (const minute of [9_001, 9_031, 1, 6, 31, 32]) await record(minute, atRate(1));
    expect(await rates('day', 33)).toEqual(['5: 1', '10: 1', '33: 1']);
    expect(await rates('week', 33)).toEqual(['30: 1', '33: 1']);
  });

  it('keep the week in the external archive, and do without it when it fails', async () => {
    const external = memoryArchive();
    const { record, read, rates } = aManager(external);
    for (const minute of [1, 31]) await record(minute, atRate(1));
    expect(await aManager(external).rates('week', 32)).toEqual(['30: 1']);
    external.append = external.read = () => Promise.reject(new Error('down'));
    await record(61, {});
    expect(await rates('week', 62)).toEqual(['30: 1', '60: 1']);
    expect((await read('week', 62, [SHOP])).warning).toContain('external archive is unavailable');
  });

  it('have a gap while the disk fails', async () => {
    const { embedded, record, rates } = aManager();
    vi.spyOn(embedded, 'append').mockRejectedValueOnce(new Error('full'));
    for (const minute of [1, 2]) await record(minute, atRate(1));
    expect(await rates('hour', 2)).toEqual(['2: 1']);
  });

  it('refuse too many subjects', async () => {
    await expect(aManager().read('hour', 0, Array(25).fill(SHOP))).rejects.toMatchObject({ code: 'invalid-argument' });
  });

  it('skip malformed entries', async () => {
    const parse = (data) => parseFrame({ position: [1, 0], atMs: 1, data });
    const tables = { service: [['a', '', [1, null]]], node: [], ...atRate(1) };
    expect(parse(encodeJson({ ...tables, node: [['a', '', ['1']]] }))).toBeUndefined();
    await checkParser(malformedBytes(encodeJson(tables)), parse);
  });
});
