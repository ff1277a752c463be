import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { queryPrometheus, readAnswer } from './prometheus-query.ts';

const vector = (...values: string[]): string =>
  JSON.stringify({
    status: 'success',
    data: { resultType: 'vector', result: values.map((value) => ({ metric: {}, value: [1, value] })) },
  });

describe("Prometheus' answer", () => {
  it.each([
    ['one series', 200, vector('4.5'), { kind: 'value', value: 4.5 }],
    ['several series', 200, vector('4', '0.5'), { kind: 'value', value: 4.5 }],
    [
      'a scalar',
      200,
      '{"status":"success","data":{"resultType":"scalar","result":[1,"7"]}}',
      { kind: 'value', value: 7 },
    ],
    ['no series', 200, vector(), { kind: 'failed', reason: 'it returned no series' }],
    ['no number', 200, vector('NaN'), { kind: 'failed', reason: 'it returned NaN instead of a number of 0 or more' }],
    [
      'less than nothing',
      200,
      vector('-1'),
      { kind: 'failed', reason: 'it returned -1 instead of a number of 0 or more' },
    ],
    [
      'a range',
      200,
      '{"status":"success","data":{"resultType":"matrix","result":[]}}',
      { kind: 'failed', reason: 'it returned a matrix instead of a number' },
    ],
    [
      'a refusal',
      400,
      '{"status":"error","errorType":"bad_data","error":"parse error at char 3"}',
      { kind: 'failed', reason: 'Prometheus rejected the query: parse error at char 3' },
    ],
    [
      'a redirect',
      302,
      vector('1'),
      { kind: 'failed', reason: 'the server redirects (status 302), which is not followed' },
    ],
    ['something else', 502, '<html>', { kind: 'failed', reason: 'the response (status 502) is not from Prometheus' }],
  ])('of %s', (_what, status, text, want) => {
    expect(readAnswer(status, text)).toEqual(want);
  });
});

const disposals: (() => void)[] = [];
afterEach(() => {
  for (const dispose of disposals.splice(0)) dispose();
});

async function served(answer: RequestListener): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  disposals.push(
    () => server.close(),
    () => server.closeAllConnections(),
  );
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const { signal } = new AbortController();

describe('a query over HTTP', () => {
  it('asks below the path of the URL, with the query as it was written', async () => {
    const asked: (string | undefined)[] = [];
    const url = await served((request, response) => {
      asked.push(request.url);
      response.end(vector('3'));
    });
    const answer = await queryPrometheus(`${url}/prom/`, 'sum(rate(a{b="c"}[1m]))', { deadlineMs: 60_000, signal });
    expect(answer).toEqual({ kind: 'value', value: 3 });
    expect(asked).toEqual(['/prom/api/v1/query?query=sum%28rate%28a%7Bb%3D%22c%22%7D%5B1m%5D%29%29']);
  });

  it('says so when nobody listens, or nobody answers in time', async () => {
    const silent = await served(() => undefined);
    expect(await queryPrometheus(silent, 'q', { deadlineMs: 50, signal })).toEqual({
      kind: 'failed',
      reason: `${new URL(silent).host} could not be queried: no answer within 0.05 s`,
    });
    expect(await queryPrometheus('http://127.0.0.1:1', 'q', { deadlineMs: 60_000, signal })).toEqual({
      kind: 'failed',
      reason: expect.stringMatching(/^127\.0\.0\.1:1 could not be queried: ./) as unknown,
    });
  });

  it('does not read an endless answer', async () => {
    const url = await served((_request, response) => {
      const write = (): void => {
        if (!response.destroyed) response.write('x'.repeat(65_536), () => setImmediate(write));
      };
      write();
    });
    expect(await queryPrometheus(url, 'q', { deadlineMs: 20_000, signal })).toEqual({
      kind: 'failed',
      reason: expect.stringContaining('the response is longer than 1048576 bytes') as unknown,
    });
  });
});
