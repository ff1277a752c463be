import { mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { CaMethods } from '@skep/contracts';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryLogger } from '../testing/memory-logger.ts';
import { RpcChannel } from './channel.ts';
import { RpcServer } from './server.ts';

let directory = '';
let socketPath = '';
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'skep-sock-'));
  socketPath = path.join(directory, 'run', 'manager.sock');
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function createCaServer(): RpcServer {
  const server = new RpcServer({ logger: new MemoryLogger() });
  server.addService<CaMethods>(
    'Ca',
    {
      confirmRoot: async () => ({}),
      getRootCertificate: async (_request, context) => ({
        certificate: `${context.caller.kind} ${context.remoteAddress}`,
      }),
      issueNodeCertificate: () => Promise.reject(new Error('not asked')),
    },
    () => undefined,
  );
  return server;
}

async function ask(): Promise<string> {
  const channel = new RpcChannel({ address: `unix://${socketPath}`, keepConnected: false });
  try {
    return (await channel.client<CaMethods>('Ca').getRootCertificate({}, { deadlineMs: 60_000 })).certificate;
  } finally {
    channel.close();
  }
}

describe('a unix socket', () => {
  it('serves local callers, with a mode that lets in nobody else, and is gone after the stop', async () => {
    const server = createCaServer();
    await server.listenUnix(socketPath);
    expect(await ask()).toBe('local local');
    expect(statSync(socketPath).mode & 0o777).toBe(0o600);
    expect(statSync(path.dirname(socketPath)).mode & 0o777).toBe(0o700);
    expect(readdirSync(path.dirname(socketPath))).toEqual(['manager-calls.sock', 'manager.sock']);
    await server.stop(1_000);
    expect(readdirSync(path.dirname(socketPath))).toEqual([]);
  });

  it('left behind by a dead process is replaced', async () => {
    const server = createCaServer();
    await server.listenUnix(socketPath);
    await server.stop(1_000);
    const dead = createServer().listen(socketPath);
    await new Promise((resolve) => dead.once('listening', resolve));
    // Closing removes the file; a killed process would leave it, so it is put back under another name first.
    renameSync(socketPath, `${socketPath}.kept`);
    await new Promise((resolve) => dead.close(resolve));
    renameSync(`${socketPath}.kept`, socketPath);

    const next = createCaServer();
    await next.listenUnix(socketPath);
    expect(await ask()).toBe('local local');
    await next.stop(1_000);
  });

  it('on which another process serves is left alone', async () => {
    const first = createCaServer();
    await first.listenUnix(socketPath);
    const refused = createCaServer().listenUnix(socketPath);
    await expect(refused).rejects.toMatchObject({
      code: 'failed-precondition',
      message: expect.stringMatching(/another process is listening/) as unknown,
    });
    expect(await ask()).toBe('local local');
    await first.stop(1_000);
  });

  it('is not made where a file of another kind is', async () => {
    const file = path.join(directory, 'plain');
    writeFileSync(file, 'precious');
    const refused = createCaServer().listenUnix(file);
    await expect(refused).rejects.toMatchObject({
      code: 'failed-precondition',
      message: expect.stringMatching(/is not a socket/) as unknown,
    });
  });

  it('is not made where its path would be cut off', async () => {
    const refused = createCaServer().listenUnix(path.join(directory, 'x'.repeat(100), 'manager.sock'));
    await expect(refused).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/too long/) as unknown,
    });
    expect(readdirSync(path.join(directory, 'x'.repeat(100)))).toEqual([]);
  });

  it('shares its services with the TLS listener, also those added later', async () => {
    const server = new RpcServer({ logger: new MemoryLogger() });
    await server.listenUnix(socketPath);
    await expect(ask()).rejects.toMatchObject({ code: 'unimplemented' });
    server.addService<CaMethods>(
      'Ca',
      {
        confirmRoot: async () => ({}),
        getRootCertificate: async () => ({ certificate: 'late' }),
        issueNodeCertificate: () => Promise.reject(new Error('not asked')),
      },
      () => undefined,
    );
    expect(await ask()).toBe('late');
    await server.stop(1_000);
  });
});
