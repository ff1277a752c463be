import type { Server } from 'node:http';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Probe } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

/** Entering one's own network namespace changes nothing, but takes a right that only root has. */
describe('a probe', () => {
  const probe = new Probe('/proc/self/ns/net', 'this machine');
  let server: Server;
  let url = '';

  beforeAll(async () => {
    server = createServer((request, response) => {
      if (request.url !== '/hang') response.end(JSON.stringify({ path: request.url }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterAll(async () => {
    await probe.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  it('gets a page and says where the connection went', async () => {
    const answer = await probe.get(`${url}/a`);
    expect(answer).toMatchObject({ status: 200, body: '{"path":"/a"}', remoteAddress: '127.0.0.1' });
  });

  it('answers many requests with an outcome each', async () => {
    const outcomes = await probe.getMany(url, 20, { concurrency: 4 });
    expect(outcomes.filter((outcome) => 'status' in outcome)).toHaveLength(20);
  });

  it('tells a refusal from silence', async () => {
    await expect(probe.get('http://127.0.0.1:1/')).rejects.toMatchObject({
      code: 'probe',
      message: expect.stringContaining('ECONNREFUSED') as string,
    });
    await expect(probe.get(`${url}/hang`, { timeoutMs: 50 })).rejects.toMatchObject({
      message: expect.stringContaining('TIMEOUT') as string,
    });
  });

  it('counts what a load saw', async () => {
    const load = await probe.startLoad(url, { concurrency: 2, intervalMs: 1 });
    const summary = await load.stop({ atLeast: 50 });
    expect(summary.requests).toBeGreaterThan(0);
    expect(summary).toMatchObject({ failureCount: 0, badStatusCount: 0, bodies: { '{"path":"/"}': summary.requests } });
  });

  it('works again after its process has ended', async () => {
    await probe.close();
    expect((await probe.get(url)).status).toBe(200);
  });
});
