import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { AnswerReader } from './answer-reader.ts';
import { TrafficTally } from './traffic-tally.ts';

const route = { name: 'a.test', serviceName: 'web' };
const slotsOf = (ids) => ids.map((id) => ({ backend: { id }, isRetired: false }));

function line(number, slot, { path = '/', isAnswered = false } = {}) {
  const outcome = isAnswered ? '500 5:p0:1 -' : `502 - ${number}`;
  const hex = Buffer.from(path).toString('hex').toUpperCase();
  return `<131>1 TIME - haproxy 7 - failed ${number} public p0_reuse ${slot} ${outcome} 60000 - - ${hex} GET -`;
}

function aProxy() {
  const clock = new VirtualClock();
  const tally = new TrafficTally(clock);
  const reader = new AnswerReader(tally, clock);
  reader.follow([{ name: 'p0', route, slots: slotsOf(['a', 'b']) }]);
  /** The new samples by task, given what HAProxy has. */
  const read = async ({ answers = {}, unanswered = 0, ring = [] }, nextPools?) => {
    const entries = Object.entries<number>(answers).map(
      ([key, count]) => `0x1: key=${key} use=0 http_req_cnt=${count}`,
    );
    const ask = async (question) => {
      if (question.includes('events')) return ring.join('\n');
      if (question.includes('pools')) return `0x1: key=p0 use=0 gpc0=9 gpc1=${unanswered}`;
      return ['# table: answers, used:9', ...entries].join('\n');
    };
    await (nextPools ? reader.handOver(ask, nextPools) : reader.read(ask, 'recent'));
    return Object.fromEntries(tally.take().flatMap(({ samples }) => samples.map((one) => [one.taskId, one])));
  };
  return { clock, tally, reader, read };
}

describe("a proxy's reports", () => {
  it('have the increase of an entry that was quiet meanwhile, for the task that has its slot now', async () => {
    const { reader, read } = aProxy();
    await read({ answers: { 's0:2:p0:4': 5 } });
    await read({});
    reader.follow([{ name: 'p0', route, slots: slotsOf(['c']) }]);
    const samples = await read({ answers: { 's0:2:p0:4': 7 } });
    expect(Object.values(samples)).toMatchObject([{ taskId: 'c', requestCount: 2, timeCounts: [0, 0, 0, 2] }]);
  });

  it('share a flood of 502s among the tasks that the ring still names, or leave it to the route', async () => {
    const { read } = aProxy();
    const ring = [line(997, 's1'), line(998, 's0'), line(999, 's0'), line(1_000, 's0')];
    const shared = { a: { serverErrorCount: 750 }, b: { serverErrorCount: 250 } };
    expect(await read({ unanswered: 1_000, ring })).toMatchObject(shared);
    expect(await read({ unanswered: 1_003, ring })).toMatchObject({ '': { serverErrorCount: 3 } });
  });

  it('count a 502 once that comes between reading the table and the ring', async () => {
    const { read } = aProxy();
    const ring = [line(1, 's0'), line(2, 's0')];
    expect((await read({ unanswered: 1, ring })).a.serverErrorCount).toBe(2);
    expect(await read({ unanswered: 2, ring })).toEqual({});
  });

  it('have the path of a response that ends after it was counted, as short and visible text', async () => {
    const { read } = aProxy();
    await read({ answers: { 's0:5:p0:1': 1 } });
    const { a } = await read({ ring: [line(1, 's0', { path: `/\u001b[2J\n é${'x'.repeat(190)}`, isAnswered: true })] });
    expect(a).toMatchObject({ requestCount: 0, failures: [{ path: '/%1B[2J%0A%20%C3%A9'.padEnd(200, 'x') }] });
  });

  it("never give the path of a slow response to the pool's next route", async () => {
    const { read } = aProxy();
    await read({ answers: { 's0:5:p0:1': 1 } });
    await read({});
    const ring = [line(1, 's0', { path: '/private', isAnswered: true })];
    const next = [{ name: 'p0', route: { name: 'b.test', serviceName: 'other' }, slots: slotsOf(['c']) }];
    expect(await read({ ring }, next)).toMatchObject({ a: { failures: [{ path: '/private' }] } });
    expect((await read({ answers: { 's0:5:p0:1': 2 }, ring })).c.failures).toEqual([]);
  });

  it('keep to their limits', () => {
    const { tally } = aProxy();
    for (let task = 0; task < 1_100; task += 1) {
      const source = { route, taskId: String(task) };
      tally.addAnswers(source, 5, 30);
      for (let at = 0; task < 30 && at < 30; at += 1) tally.addFailure(source, { method: 'GET', path: `/${at}` });
    }
    const sizes = tally
      .take()
      .map(({ samples }) => `${samples.length} ${samples.flatMap((one) => one.failures).length}`);
    expect(sizes).toEqual(['25 500', '1000 100', '75 0']);
  });

  it('come every 5 s without requests, and never pass old counts off as new', async () => {
    const { clock, tally } = aProxy();
    const countAfter = (ms) => clock.advance(ms).then(() => tally.take().length);
    expect([await countAfter(1_000), await countAfter(4_000), await countAfter(1_000)]).toEqual([1, 0, 1]);
    tally.addAnswers({ route, taskId: 'a' }, 5, 100);
    expect(await countAfter(13_000)).toBe(0);
  });

  it('are not made of an answer that is no table', async () => {
    await expect(aProxy().reader.read(async () => 'No such table', 'all')).rejects.toThrow('No such table');
  });
});
