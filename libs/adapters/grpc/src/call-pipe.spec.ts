import type { CaMethods } from '@skep/contracts';
import { type CallContext, type Caller, RpcError, type RpcHandlers } from '@skep/ports';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createPki } from '../testing/pki.ts';
import { allowAll, askCaller, DEADLINE, RpcFixture, echoCaller } from '../testing/rpc-fixture.ts';
import { NodeCredentials } from './credentials.ts';
import { CALLS_OUTSTANDING_MAX, KEEPALIVE_PERIOD_MS } from './limits.ts';

const pki = await createPki();
const fixture = new RpcFixture(pki);
afterEach(() => fixture.close());

type GetRootCertificate = RpcHandlers<CaMethods>['getRootCertificate'];
type Issue = RpcHandlers<CaMethods>['issueNodeCertificate'];

/** A server whose `issueNodeCertificate` echoes the host name after `handle`, and a channel to it. */
async function echo(handle: (hostname: string, context: CallContext) => Promise<void>) {
  const issueNodeCertificate: Issue = async ({ hostname }, context) => {
    await handle(hostname, context);
    return {
      nodeId: hostname,
      clusterId: '',
      role: 'worker',
      certificate: '',
      rootCertificate: '',
      managerAddresses: [],
    };
  };
  const started = await fixture.startServer((server) =>
    server.addService<CaMethods>('Ca', { ...echoCaller(), issueNodeCertificate }, allowAll),
  );
  const channel = await fixture.connectAsManager(started.address);
  const ca = channel.client<CaMethods>('Ca');
  const ask = async (hostname: string, options: { deadlineMs: number; signal?: AbortSignal } = DEADLINE) => {
    return (await ca.issueNodeCertificate({ certificateRequest: '', token: '', hostname }, options)).nodeId;
  };
  return { ...started, channel, ask };
}

/** Resolves from outside, for handlers that wait for the test. */
function gate(): { opened: Promise<void>; open: () => void } {
  const { promise: opened, resolve: open } = Promise.withResolvers<void>();
  return { opened, open };
}

describe('calls on a shared stream', () => {
  it('are answered as they end, each with its own answer', async () => {
    const slow = gate();
    const { ask } = await echo((hostname) => (hostname === 'slow' ? slow.opened : Promise.resolve()));
    const first = ask('slow');
    expect(await Promise.all(['a', 'b', 'c'].map((name) => ask(name)))).toEqual(['a', 'b', 'c']);
    slow.open();
    expect(await first).toBe('slow');
  });

  it('fail alone, with the code and the message of what the handler threw', async () => {
    const { ask, logger } = await echo(async (hostname) => {
      if (hostname === 'bad') throw new RpcError('failed-precondition', 'Größe passt nicht: 5 wanted.');
      if (hostname === 'broken') throw new Error('secret detail');
    });
    const [good, bad, broken] = await Promise.allSettled([ask('good'), ask('bad'), ask('broken')]);
    expect(good).toMatchObject({ value: 'good' });
    expect(bad).toMatchObject({ reason: { code: 'failed-precondition', message: 'Größe passt nicht: 5 wanted.' } });
    expect(broken).toMatchObject({
      reason: { code: 'internal', message: expect.stringMatching(/^Internal error [0-9a-f]{8} in/) as unknown },
    });
    expect(logger.lines).toMatchObject([{ event: 'rpc-failed', fields: { error: { message: 'secret detail' } } }]);
  });

  it('are those of whoever holds the certificate, or of the one a manager passes them on for', async () => {
    const { address } = await fixture.startServer((server) =>
      server.addService<CaMethods>('Ca', echoCaller(), allowAll),
    );
    const worker = fixture.connect(address, new NodeCredentials(await pki.issue({ nodeId: 'w1', role: 'worker' })));
    const caller: Caller = { kind: 'certificate', nodeId: 'w1', role: 'worker', clusterId: 'cluster1' };
    expect(await askCaller(worker)).toEqual({ caller });
    const context: CallContext = { caller, signal: new AbortController().signal, remoteAddress: 'x' };
    await expect(askCaller(worker, context)).rejects.toMatchObject({ code: 'permission-denied' });
    const manager = fixture.connect(address, new NodeCredentials(await pki.issue({ nodeId: 'm2' })));
    expect(await askCaller(manager, context)).toEqual({ caller, forwardedBy: 'm2' });
    const again = askCaller(manager, { ...context, forwardedBy: 'm3' });
    await expect(again).rejects.toMatchObject({ code: 'resource-exhausted' });
  });

  it('are asked one by one whether they are let in', async () => {
    const { address } = await fixture.startServer((server) =>
      server.addService<CaMethods>('Ca', echoCaller(), (_caller, method) => {
        if (method === 'issueNodeCertificate') throw new RpcError('permission-denied', 'Not you.');
      }),
    );
    const ca = (await fixture.connectAsManager(address)).client<CaMethods>('Ca');
    const request = { certificateRequest: '', token: '', hostname: '' };
    const [refused, answered] = await Promise.allSettled([
      ca.issueNodeCertificate(request, DEADLINE),
      ca.getRootCertificate({}, DEADLINE),
    ]);
    expect(refused).toMatchObject({ reason: { code: 'permission-denied', message: 'Not you.' } });
    expect(answered).toMatchObject({ status: 'fulfilled' });
  });

  it('that are given up, or are late, abort in the handler while others go on', async () => {
    const aborted: string[] = [];
    const other = gate();
    const seen = gate();
    const all = gate();
    const { ask } = await echo(async (hostname, { signal }) => {
      if (hostname === 'first') return;
      if (hostname === 'other') return other.opened;
      // The last of the three to be sent.
      if (hostname === 'late') seen.open();
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      aborted.push(hostname);
      if (aborted.length === 2) all.open();
    });
    // Connected first, so that the connection's own timers are real.
    await ask('first');
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const running = ask('other');
    const controller = new AbortController();
    const cancelled = ask('cancelled', { ...DEADLINE, signal: controller.signal });
    const late = ask('late', { deadlineMs: 50 });
    const lateOutcome = expect(late).rejects.toMatchObject({
      code: 'deadline-exceeded',
      message: expect.stringMatching(/did not answer before the deadline/) as unknown,
    });
    await seen.opened;
    controller.abort();
    await expect(cancelled).rejects.toMatchObject({ code: 'cancelled' });
    vi.advanceTimersByTime(50);
    vi.useRealTimers();
    await lateOutcome;
    await all.opened;
    other.open();
    expect(await running).toBe('other');
    expect(aborted.sort()).toEqual(['cancelled', 'late']);
  });

  it('that are given up before they were sent are never made', async () => {
    const made: string[] = [];
    const { ask } = await echo(async (hostname) => void made.push(hostname));
    const controller = new AbortController();
    const cancelled = ask('cancelled', { ...DEADLINE, signal: controller.signal });
    controller.abort();
    await expect(cancelled).rejects.toMatchObject({ code: 'cancelled' });
    await ask('after');
    expect(made).toEqual(['after']);
  });

  it('fail when the connection is lost, and abort in the handler; the next one gets a new stream', async () => {
    const seen = gate();
    const gone = gate();
    const { server, ask, address, credentials } = await echo(async (hostname, { signal }) => {
      if (hostname !== 'held') return;
      signal.addEventListener('abort', gone.open);
      seen.open();
      await gone.opened;
    });
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const held = ask('held');
    await seen.opened;
    const ended = Promise.all([server.stop(0), expect(held).rejects.toMatchObject({ code: 'unavailable' })]);
    // No ping is ever sent, so only the server can end the connection.
    await vi.advanceTimersByTimeAsync(KEEPALIVE_PERIOD_MS / 2);
    await ended;
    await gone.opened;
    await server.listenTls({ address, credentials });
    const askLater = () => vi.advanceTimersByTimeAsync(200).then(() => ask('next'));
    await expect.poll(() => askLater().catch(() => undefined)).toBe('next');
    vi.useRealTimers();
  });

  it('come to their end when the server stops, while new ones are refused', async () => {
    const seen = gate();
    const finish = gate();
    const { server, ask } = await echo(async () => {
      seen.open();
      await finish.opened;
    });
    const running = ask('running');
    await seen.opened;
    const stopped = server.stop(60_000);
    await expect(ask('new')).rejects.toMatchObject({ code: 'unavailable', message: 'The server is stopping.' });
    finish.open();
    expect(await running).toBe('running');
    await stopped;
  });

  it('are refused when too many are unanswered', async () => {
    const finish = gate();
    const { ask } = await echo(() => finish.opened);
    const answers = Array.from({ length: CALLS_OUTSTANDING_MAX }, (_, i) => ask(`n${i}`));
    await expect(ask('one too many')).rejects.toMatchObject({ code: 'resource-exhausted' });
    finish.open();
    await Promise.all(answers);
  });

  it('go on their own when they are large, and answers that are too large are refused', async () => {
    const { ask } = await echo(async () => undefined);
    const large = 'x'.repeat(300_000);
    expect(await ask(large)).toBe(large);
    const getRootCertificate: GetRootCertificate = async () => ({ certificate: 'x'.repeat(3_000_000) });
    const { address } = await fixture.startServer((server) =>
      server.addService<CaMethods>('Ca', { ...echoCaller(), getRootCertificate }, allowAll),
    );
    const ca = (await fixture.connectAsManager(address)).client<CaMethods>('Ca');
    await expect(ca.getRootCertificate({}, DEADLINE)).rejects.toMatchObject({ code: 'resource-exhausted' });
  });

  it('move to a new connection with a new certificate, and what runs on the old one is answered', async () => {
    const held = gate();
    const seen = gate();
    const callers: string[] = [];
    const { address } = await fixture.startServer((server) =>
      server.addService<CaMethods>(
        'Ca',
        {
          ...echoCaller(),
          async getRootCertificate(_request, { caller }) {
            callers.push(caller.kind === 'certificate' ? caller.nodeId : caller.kind);
            if (callers.length > 1) return { certificate: 'second' };
            seen.open();
            await held.opened;
            return { certificate: 'first' };
          },
        },
        allowAll,
      ),
    );
    const credentials = new NodeCredentials(await pki.issue({ nodeId: 'before' }));
    const ca = fixture.connect(address, credentials).client<CaMethods>('Ca');
    const first = ca.getRootCertificate({}, DEADLINE);
    await seen.opened;
    credentials.update(await pki.issue({ nodeId: 'after' }));
    await expect
      .poll(async () => {
        await ca.getRootCertificate({}, DEADLINE);
        return callers.at(-1);
      })
      .toBe('after');
    held.open();
    expect((await first).certificate).toBe('first');
  });
});
