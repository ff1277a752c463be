import { Client } from '@grpc/grpc-js';
import type { CaMethods, ControlMethods, DispatcherMethods, RaftMethods, SessionRequest } from '@skep/contracts';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createPki } from '../testing/pki.ts';
import { allowAll, askCaller, countMessages, DEADLINE, RpcFixture, echoCaller } from '../testing/rpc-fixture.ts';
import type { ChannelState } from './channel.ts';
import { NodeCredentials } from './credentials.ts';
import { KEEPALIVE_PERIOD_MS } from './limits.ts';

const pki = await createPki();
const foreignPki = await createPki();
const fixture = new RpcFixture(pki);
afterEach(() => fixture.close());

const ACKNOWLEDGEMENT = { kind: 'heartbeat-acknowledgement', heartbeatPeriodMs: 1000 } as const;
const HEARTBEAT: SessionRequest = { kind: 'heartbeat' };

describe('cancellation', () => {
  it('of a call with one answer reaches the handler', async () => {
    const reached = Promise.withResolvers<void>();
    const started = Promise.withResolvers<void>();
    const { address } = await fixture.startServer((server) =>
      server.addService<CaMethods>(
        'Ca',
        {
          ...echoCaller(),
          async getRootCertificate(_request, context) {
            started.resolve();
            context.signal.addEventListener('abort', () => reached.resolve());
            return await new Promise(() => undefined);
          },
        },
        allowAll,
      ),
    );
    const client = (await fixture.connectAsManager(address)).client<CaMethods>('Ca');
    const controller = new AbortController();
    const call = client.getRootCertificate({}, { ...DEADLINE, signal: controller.signal });
    await started.promise;
    controller.abort();
    await expect(call).rejects.toMatchObject({ code: 'cancelled' });
    await reached.promise;
    await expect(client.getRootCertificate({}, { ...DEADLINE, signal: controller.signal })).rejects.toMatchObject({
      code: 'cancelled',
    });
  });

  it('by leaving the loop over a stream reaches the handler', async () => {
    const reached = Promise.withResolvers<string>();
    const { address } = await fixture.startServer((server) =>
      server.addService<ControlMethods>(
        'Control',
        endlessWatch((why) => reached.resolve(why)),
        allowAll,
      ),
    );
    const client = (await fixture.connectAsManager(address)).client<ControlMethods>('Control');
    for await (const response of client.watch({ kinds: [], sinceVersionIndex: 0 } as never, {})) {
      expect(response.events).toEqual([]);
      break;
    }
    expect(await reached.promise).toBe('cancelled');
  });
});

/** A handler that writes without end, and says with which code its writing ended. */
function endlessWatch(onEnd: (code: string, written: number) => void, onWritten: (count: number) => void = () => {}) {
  return {
    async watch(_request: unknown, _context: CallContext, out: { write(response: never): Promise<void> }) {
      let written = 0;
      try {
        for (;;) {
          await out.write({ events: [], versionIndex: written } as never);
          written += 1;
          onWritten(written);
        }
      } catch (error) {
        onEnd((error as RpcError).code, written);
        throw error;
      }
    },
  } as unknown as RpcHandlers<ControlMethods>;
}

describe('backpressure', () => {
  const chunk = { data: new Uint8Array(64 * 1024) };

  it('holds up a client that sends faster than the handler reads', async () => {
    const go = Promise.withResolvers<void>();
    let received = 0;
    const { address } = await fixture.startServer((server) =>
      server.addService<RaftMethods>(
        'Raft',
        {
          async deliver() {
            return {};
          },
          async sendSnapshot(requests) {
            await go.promise;
            received = await countMessages(requests);
            return {};
          },
        },
        allowAll,
      ),
    );
    const channel = await fixture.connectAsManager(address);
    const stream = channel.client<RaftMethods>('Raft').sendSnapshot({});
    const total = 400;
    let written = 0;
    const sending = (async () => {
      for (; written < total; written += 1) await stream.write(chunk);
    })();
    const stalledAt = await untilStable(() => written);
    // What Node, HTTP/2 and the reader hold between them, in chunks of 64 KiB.
    expect(stalledAt).toBeGreaterThan(0);
    expect(stalledAt).toBeLessThan(100);
    go.resolve();
    await sending;
    await stream.end();
    expect(received).toBe(total);
  });

  it('holds up a handler that sends faster than the client reads', async () => {
    let written = 0;
    const big = 'x'.repeat(64 * 1024);
    const { address } = await fixture.startServer((server) =>
      server.addService<DispatcherMethods>(
        'Dispatcher',
        {
          async session(_requests, context, out) {
            while (!context.signal.aborted) {
              await out.write({ kind: 'managers-changed', managerAddresses: [big] });
              written += 1;
            }
          },
        },
        allowAll,
      ),
    );
    const channel = await fixture.connectAsManager(address);
    const stream = channel.client<DispatcherMethods>('Dispatcher').session({});
    const stalledAt = await untilStable(() => written);
    expect(stalledAt).toBeGreaterThan(0);
    expect(stalledAt).toBeLessThan(100);
    const iterator = stream.responses[Symbol.asyncIterator]();
    for (let i = 0; i < stalledAt; i += 1) await iterator.next();
    await expect.poll(() => written).toBeGreaterThan(stalledAt);
    stream.cancel();
  });
});

/** The value once it has not changed in many turns of the event loop, in each of which both ends could do I/O. */
async function untilStable(read: () => number): Promise<number> {
  let last = 0;
  for (let quietTurns = 0; last === 0 || quietTurns < 1_000; quietTurns += 1) {
    if (read() !== last) [last, quietTurns] = [read(), 0];
    await new Promise((resolve) => setImmediate(resolve));
  }
  return last;
}

describe('streams', () => {
  it('carry messages both ways in order, and end from either side', async () => {
    const { address } = await fixture.startServer((server) =>
      server.addService<DispatcherMethods>(
        'Dispatcher',
        {
          async session(requests, _context, out) {
            for await (const request of requests) {
              expect(request.kind).toBe('heartbeat');
              await out.write(ACKNOWLEDGEMENT);
            }
          },
        },
        allowAll,
      ),
    );
    const channel = fixture.connect(address, new NodeCredentials(await pki.issue({ role: 'worker' })));
    const stream = channel.client<DispatcherMethods>('Dispatcher').session({});
    for (let i = 0; i < 50; i += 1) await stream.write(HEARTBEAT);
    stream.end();
    const kinds: string[] = [];
    for await (const response of stream.responses) kinds.push(response.kind);
    expect(kinds).toEqual(Array.from({ length: 50 }, () => 'heartbeat-acknowledgement'));
    await expect(stream.write(HEARTBEAT)).rejects.toBeInstanceOf(RpcError);
  });

  it('that fail in the handler still deliver what was written before', async () => {
    const { address } = await fixture.startServer((server) =>
      server.addService<DispatcherMethods>(
        'Dispatcher',
        {
          async session(_requests, _context, out) {
            await out.write(ACKNOWLEDGEMENT);
            throw new RpcError('aborted', 'enough');
          },
        },
        allowAll,
      ),
    );
    const channel = await fixture.connectAsManager(address);
    const stream = channel.client<DispatcherMethods>('Dispatcher').session({});
    const iterator = stream.responses[Symbol.asyncIterator]();
    expect((await iterator.next()).value).toEqual(ACKNOWLEDGEMENT);
    await expect(iterator.next()).rejects.toMatchObject({ code: 'aborted', message: 'enough' });
    await expect(stream.write(HEARTBEAT)).rejects.toMatchObject({ code: 'aborted' });
  });

  it('are told to end when the server stops, and calls with one answer are left to finish', async () => {
    const release = Promise.withResolvers<void>();
    const entered = Promise.withResolvers<void>();
    const { server, address } = await fixture.startServer((target) => {
      target.addService<CaMethods>(
        'Ca',
        {
          ...echoCaller(),
          async getRootCertificate() {
            entered.resolve();
            await release.promise;
            return { certificate: 'late' };
          },
        },
        allowAll,
      );
      target.addService<DispatcherMethods>(
        'Dispatcher',
        {
          async session(requests, context, out) {
            await out.write(ACKNOWLEDGEMENT);
            await countMessages(requests);
            expect(context.signal.aborted).toBe(false);
          },
        },
        allowAll,
      );
    });
    const channel = await fixture.connectAsManager(address);
    const iterator = channel.client<DispatcherMethods>('Dispatcher').session({}).responses[Symbol.asyncIterator]();
    await iterator.next();
    const call = channel.client<CaMethods>('Ca').getRootCertificate({}, DEADLINE);
    await entered.promise;
    const stopped = server.stop(60_000);
    await expect(iterator.next()).rejects.toMatchObject({ code: 'unavailable', message: 'The server is stopping.' });
    release.resolve();
    expect(await call).toEqual({ certificate: 'late' });
    await stopped;
  });
});

describe('a rotated certificate', () => {
  it('is shown by server and client on new connections, while running streams go on', async () => {
    const contexts: CallContext[] = [];
    const { address, credentials } = await fixture.startServer((server) => {
      server.addService<CaMethods>(
        'Ca',
        echoCaller((context) => contexts.push(context)),
        allowAll,
      );
      server.addService<DispatcherMethods>(
        'Dispatcher',
        {
          async session(requests, _context, out) {
            for await (const request of requests) {
              if (request.kind === 'heartbeat') await out.write(ACKNOWLEDGEMENT);
            }
          },
        },
        allowAll,
      );
    });
    const own = new NodeCredentials(await pki.issue({ nodeId: 'w1', role: 'worker' }));
    // The timers of the pings fire only when the test advances them.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const channel = fixture.connect(address, own);
    const stream = channel.client<DispatcherMethods>('Dispatcher').session({});
    const iterator = stream.responses[Symbol.asyncIterator]();
    await stream.write(HEARTBEAT);
    await iterator.next();

    const states: ChannelState[] = [];
    channel.onStateChange((state) => states.push(state));
    const close = vi.spyOn(Client.prototype, 'close');
    onTestFinished(() => close.mockRestore());
    own.update(await pki.issue({ nodeId: 'w1', role: 'manager' }));
    await expect.poll(async () => (await askCaller(channel)).caller).toMatchObject({ nodeId: 'w1', role: 'manager' });
    // Long enough for a keepalive ping on the old connection.
    for (let passedMs = 0; passedMs < 1.5 * KEEPALIVE_PERIOD_MS; passedMs += 1_000) {
      await vi.advanceTimersByTimeAsync(1_000);
      await stream.write(HEARTBEAT);
      expect((await iterator.next()).value).toEqual(ACKNOWLEDGEMENT);
    }
    expect(states).toEqual([]);
    stream.end();
    expect((await iterator.next()).done).toBe(true);
    await expect.poll(() => close.mock.calls).toHaveLength(1);
    vi.useRealTimers();

    // A new root for everyone: the server shows its new certificate, and knows callers under the new root.
    credentials.update(await foreignPki.issue({ nodeId: 'server' }));
    const underNewRoot = fixture.connect(address, new NodeCredentials(await foreignPki.issue({ nodeId: 'w2' })));
    expect((await askCaller(underNewRoot)).caller).toMatchObject({ kind: 'certificate', nodeId: 'w2' });
  });

  it('with other roots ends the streams to a server that was verified with the former ones', async () => {
    const session = async (requests, _context, out) => {
      for await (const _ of requests) await out.write(ACKNOWLEDGEMENT);
    };
    const { address } = await fixture.startServer((server) => server.addService('Dispatcher', { session }, allowAll));
    const identity = await pki.issue({ nodeId: 'w1', role: 'worker' });
    const own = new NodeCredentials(identity);
    const stream = fixture.connect(address, own).client<DispatcherMethods>('Dispatcher').session({});
    const iterator = stream.responses[Symbol.asyncIterator]();
    await stream.write(HEARTBEAT);
    await iterator.next();
    own.update({ ...identity, rootCertificatePem: identity.rootCertificatePem + foreignPki.rootCertificatePem });
    await expect(iterator.next()).rejects.toMatchObject({ code: 'unavailable' });
  });

  it('that is no node certificate is refused, and the present one stays', async () => {
    const identity = await pki.issue();
    const credentials = new NodeCredentials(identity);
    expect(() => credentials.update({ ...identity, certificatePem: pki.rootCertificatePem })).toThrow(RpcError);
    expect(credentials.identity).toBe(identity);
  });
});
