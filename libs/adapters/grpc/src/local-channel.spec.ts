import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { RpcError } from '@skep/ports';
import { checkParser, malformedBytes } from '@skep/testing/malformed';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MemoryLogger } from '../testing/memory-logger.ts';
import { allowAll, DEADLINE, echoCaller } from '../testing/rpc-fixture.ts';
import { encode } from './codec.ts';
import { callsSocketBeside, LocalChannel } from './local-channel.ts';
import { RpcServer } from './server.ts';

let directory, socketPath, server, channel, ca, handle;

async function startServer() {
  server = new RpcServer({ logger: new MemoryLogger() });
  const issueNodeCertificate = async ({ hostname }, context) => {
    await handle(context);
    return {
      nodeId: hostname,
      clusterId: '',
      role: 'worker',
      certificate: '',
      rootCertificate: '',
      managerAddresses: [],
    };
  };
  server.addService('Ca', { ...echoCaller(), issueNodeCertificate }, (_, method) => {
    if (method === 'confirmRoot') throw new RpcError('permission-denied', 'Not you.', { isUsageError: true });
  });
  const dialDockerApi = async (requests, _, out) => {
    for await (const request of requests) await out.write(request);
  };
  server.addService('DockerApi', { dialDockerApi }, allowAll);
  await server.listenUnix(socketPath);
}

const echo = async (hostname) =>
  (await ca.issueNodeCertificate({ certificateRequest: '', token: '', hostname }, DEADLINE)).nodeId;

/** Starts a call whose handler waits for `finish`. */
async function startSlowCall() {
  const [started, finished] = [Promise.withResolvers(), Promise.withResolvers()];
  handle = (context) => (started.resolve(context), finished.promise);
  const answer = echo('slow').catch((error) => error);
  return { answer, finish: finished.resolve, context: await started.promise };
}

beforeEach(async () => {
  directory = mkdtempSync(`${tmpdir()}/skep-local-`);
  socketPath = `${directory}/manager.sock`;
  handle = () => undefined;
  await startServer();
  channel = new LocalChannel(socketPath);
  ca = channel.client('Ca');
});
afterEach(async () => {
  channel.close();
  await server.stop(0);
  rmSync(directory, { recursive: true });
});

describe('a local channel', () => {
  it('calls as a local caller without the gRPC socket, and is authorised like any other', async () => {
    rmSync(socketPath);
    expect(statSync(callsSocketBeside(socketPath)).mode & 0o777).toBe(0o600);
    expect(await ca.getRootCertificate({}, DEADLINE)).toEqual({ certificate: '{"caller":{"kind":"local"}}' });
    await expect(ca.confirmRoot({}, DEADLINE)).rejects.toMatchObject({ code: 'permission-denied', isUsageError: true });
  });

  it('carries many calls at once, of any size that gRPC takes', async () => {
    const texts = [...Array(100).keys(), 70_000, 250_000, 3_000_000].map((length) => 'x'.repeat(length));
    expect((await Promise.all(texts.map(echo))).map(({ length }) => length)).toEqual(texts.map(({ length }) => length));
  });

  it('streams, also what is written before gRPC is loaded', async () => {
    const call = channel.client('DockerApi').dialDockerApi({});
    for (const text of ['a', 'b']) void call.write({ data: Buffer.from(text), end: false });
    call.end();
    expect(await Array.fromAsync(call.responses, ({ data }) => String(Buffer.from(data)))).toEqual(['a', 'b']);
  });

  it('has its running calls cancelled when it closes, and makes no more', async () => {
    const { context } = await startSlowCall();
    channel.close();
    await once(context.signal, 'abort');
    await expect(echo('late')).rejects.toMatchObject({ code: 'cancelled' });
    await expect(channel.client('DockerApi').dialDockerApi({}).write({})).rejects.toMatchObject({ code: 'cancelled' });
  });

  it('gets its answer from a server that stops, and reaches the next one', async () => {
    const { answer, finish } = await startSlowCall();
    const stopped = server.stop(60_000);
    finish();
    expect(await answer).toBe('slow');
    await stopped;
    const unsent = { code: 'unavailable', isUnanswered: true, isInterrupted: false };
    await vi.waitFor(() => expect(echo('early')).rejects.toMatchObject(unsent));
    await startServer();
    expect(await echo('again')).toBe('again');
  });

  it('says that a call may have taken effect when its connection is lost', async () => {
    const { answer } = await startSlowCall();
    await server.stop(0);
    expect(await answer).toMatchObject({ code: 'unavailable', isUnanswered: true, isInterrupted: true });
  });
});

it('the calls socket closes on any bytes, and goes on serving', async () => {
  const path = '/skep.v1.Ca/GetRootCertificate';
  const calls = [{ id: 1, path, request: new Uint8Array(0), deadlineMs: 1_000 }];
  const message = encode('ExchangeRequest', { calls, cancelled: [] });
  await checkParser(malformedBytes(Buffer.concat([Buffer.from([0, 0, 0, message.length]), message])), (bytes) => {
    const socket = connect(callsSocketBeside(socketPath)).on('error', () => undefined);
    return new Promise((resolve) => socket.end(bytes).resume().once('close', resolve));
  });
  expect(await echo('still')).toBe('still');
});
