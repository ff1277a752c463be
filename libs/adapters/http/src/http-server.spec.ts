import { createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { admits, startHttpServer } from './http-server.ts';

function freePort(): Promise<number> {
  return new Promise((resolve) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address() as { port: number };
      server.close(() => resolve(port));
    });
  });
}

describe('the HTTP side of a process', () => {
  it('answers scrapes, and tells whether it can do its work', async () => {
    const port = await freePort();
    let reason = '';
    const server = await startHttpServer(`127.0.0.1:${port}`, {
      metrics: { metrics: () => Promise.resolve('skep_probe 1\n') },
      health: () => reason,
    });
    try {
      const metrics = await fetch(`http://127.0.0.1:${port}/metrics`);
      expect(metrics.headers.get('content-type')).toContain('text/plain');
      expect(await metrics.text()).toBe('skep_probe 1\n');
      expect((await fetch(`http://127.0.0.1:${port}/healthz`)).status).toBe(200);
      reason = 'no leader';
      const unhealthy = await fetch(`http://127.0.0.1:${port}/healthz`);
      expect(unhealthy.status).toBe(503);
      expect(await unhealthy.json()).toEqual({ message: 'no leader', error: 'Service Unavailable', statusCode: 503 });
    } finally {
      await server.close();
    }
  });

  it.each([
    ['0.0.0.0', '127.0.0.1', true],
    ['0.0.0.0', '172.31.0.9', true],
    ['0.0.0.0', '100.101.0.9', true],
    ['0.0.0.0', '172.32.0.9', false],
    ['0.0.0.0', '203.0.113.9', false],
    ['0.0.0.0', '', false],
    ['192.0.2.10', '203.0.113.9', true],
  ])('listening on %s, admits the client "%s": %s', (host, client, isAdmitted) => {
    expect(admits(host, client)).toBe(isAdmitted);
  });

  it('answers each path with its status, and refuses a port that is taken', async () => {
    const port = await freePort();
    const parts = { metrics: { metrics: () => Promise.reject(new Error('broken')) }, health: () => '' };
    const server = await startHttpServer(`localhost:${port}`, parts);
    try {
      const paths = ['healthz?probe=1', 'metrics', 'other'];
      const answers = await Promise.all(paths.map((path) => fetch(`http://127.0.0.1:${port}/${path}`)));
      expect(answers.map(({ status }) => status)).toEqual([200, 500, 404]);
      await expect(startHttpServer(`127.0.0.1:${port}`, parts)).rejects.toThrow('EADDRINUSE');
    } finally {
      await server.close();
    }
  });
});
