import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import path from 'node:path';
import type { CaMethods, DispatcherMethods } from '@skep/contracts';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { createPki } from '../testing/pki.ts';
import { type ChannelState, RpcChannel } from './channel.ts';
import { NodeCredentials, type NodeIdentity } from './credentials.ts';
import { CONNECT_TIMEOUT_MS, RECONNECT_BACKOFF_MS_MAX } from './limits.ts';

const pki = await createPki();
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function startProcess(identity: NodeIdentity, port = 0): Promise<{ child: ChildProcess; port: number }> {
  const file = path.join(import.meta.dirname, '../testing/server-process.ts');
  const child = fork(file, { execArgv: ['--conditions=@skep/source'], stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  cleanups.push(() => child.kill('SIGKILL'));
  child.send({ identity, port });
  const [listening] = (await once(child, 'message')) as [number];
  return { child, port: listening };
}

async function openChannel(port: number, failsFast = false) {
  const credentials = new NodeCredentials(await pki.issue({ nodeId: 'caller' }));
  const channel = new RpcChannel({ address: `127.0.0.1:${port}`, credentials, failsFast });
  cleanups.push(() => channel.close());
  const states: ChannelState[] = [];
  channel.onStateChange((state) => states.push(state));
  return { channel, states, credentials };
}

/** Timers that start from now on, those of the pings among them, fire only when the test advances them. */
function holdTimers(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  cleanups.push(() => vi.useRealTimers());
}

describe('a channel', () => {
  it('notices a killed server at once, fails its calls, and comes back when the server does', async () => {
    const identity = await pki.issue({ nodeId: 'server' });
    const { child, port } = await startProcess(identity);
    // No ping is ever sent, so only the closed connection can tell.
    holdTimers();
    const { channel, states } = await openChannel(port);
    await channel.whenReady({ deadlineMs: 60_000 });
    const responses = channel.client<DispatcherMethods>('Dispatcher').session({}).responses[Symbol.asyncIterator]();
    await responses.next();

    states.length = 0;
    const lost = new Promise((resolve) => channel.onStateChange(resolve));
    const exited = once(child, 'exit');
    child.kill('SIGKILL');
    await expect(responses.next()).rejects.toMatchObject({ code: 'unavailable' });
    await lost;
    vi.useRealTimers();

    const call = (on: RpcChannel) => on.client<CaMethods>('Ca').getRootCertificate({}, { deadlineMs: 60_000 });
    const unreachable = (reason: string) => ({
      code: 'unavailable',
      message: expect.stringMatching(`^Cannot reach 127.0.0.1:${port}: ${reason}`) as unknown,
    });
    // The reconnect can reach the dying process's listener, and then fails at any point of the TLS handshake.
    await expect(call(channel)).rejects.toMatchObject(unreachable('\\w'));
    await exited;
    await expect(call((await openChannel(port)).channel)).rejects.toMatchObject(unreachable('.*ECONNREFUSED'));

    await startProcess(identity, port);
    await channel.whenReady({ deadlineMs: 60_000 });
    expect(states[0]).not.toBe('ready');
    expect(states.at(-1)).toBe('ready');
  });

  it('notices a server that stops in good order', async () => {
    const { child, port } = await startProcess(await pki.issue({ nodeId: 'server' }));
    const { channel, states } = await openChannel(port);
    await channel.whenReady({ deadlineMs: 60_000 });
    states.length = 0;
    child.kill('SIGTERM');
    await expect.poll(() => states.length).toBeGreaterThan(0);
    expect(states[0]).not.toBe('ready');
  });

  it.each([
    { failsFast: true, survivesMs: 1_000 },
    { failsFast: false, survivesMs: 19_000 },
  ])('notices a frozen server by its unanswered ping, after more than $survivesMs ms', async (given) => {
    const { child, port } = await startProcess(await pki.issue({ nodeId: 'server' }));
    holdTimers();
    const { channel, states } = await openChannel(port, given.failsFast);
    await channel.whenReady({ deadlineMs: 60_000 });
    states.length = 0;
    const lost = new Promise((resolve) => channel.onStateChange(resolve));
    child.kill('SIGSTOP');
    await vi.advanceTimersByTimeAsync(given.survivesMs);
    expect(states).toEqual([]);
    // At once, so that no answer can arrive in between.
    vi.advanceTimersByTime(given.failsFast ? 4_000 : 12_000);
    expect(await lost).not.toBe('ready');
  });

  it('gives up an attempt that gets no answer, and makes another beside it', async () => {
    // Takes connections and says nothing, as a machine does that vanished between SYN and handshake.
    const silent = await listenSilently();
    holdTimers();
    const connected = once(silent.server, 'connection');
    const { channel } = await openChannel(silent.port);
    await connected;
    await vi.advanceTimersByTimeAsync(CONNECT_TIMEOUT_MS + RECONNECT_BACKOFF_MS_MAX);
    vi.useRealTimers();
    await expect.poll(() => silent.sockets.length).toBeGreaterThan(1);
    const waiting = channel.whenReady({ deadlineMs: 50 });
    await expect(waiting).rejects.toMatchObject({ code: 'deadline-exceeded' });
  });

  it('moves to a certificate that was renewed during its handshake', async () => {
    const { port } = await startProcess(await pki.issue({ nodeId: 'server' }));
    const renewed = await pki.issue({ nodeId: 'caller' });
    const relay = await listenSilently();
    const pass = (socket) => socket.pipe(connect(port, '127.0.0.1').on('error', () => undefined)).pipe(socket);
    const { channel, credentials } = await openChannel(relay.port);
    const onReplacement = vi.fn();
    channel.onReplacement(onReplacement);
    const [first] = await once(relay.server, 'connection');
    await once(first, 'readable');

    credentials.update(renewed);
    pass(first);
    await channel.whenReady({ deadlineMs: 60_000 });
    relay.sockets.slice(1).forEach(pass);
    relay.server.on('connection', pass);
    await expect.poll(() => onReplacement).toHaveBeenCalled();
  });

  it('refuses calls once it is closed', async () => {
    const silent = await listenSilently();
    const { channel, states } = await openChannel(silent.port);
    channel.close();
    channel.close();
    const call = channel.client<CaMethods>('Ca').getRootCertificate({}, { deadlineMs: 1_000 });
    await expect(call).rejects.toMatchObject({ code: 'cancelled' });
    expect(states.at(-1)).toBe('closed');
  });
});

async function listenSilently(): Promise<{ port: number; sockets: Socket[]; server: Server }> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    sockets.push(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  cleanups.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = server.address();
  return { port: typeof address === 'object' && address !== null ? address.port : 0, sockets, server };
}
