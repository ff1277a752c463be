import type { CaMethods, ControlMethods } from '@skep/contracts';
import { type CallContext, type Caller, RpcError } from '@skep/ports';
import { afterEach, assert, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createPki } from '../testing/pki.ts';
import { allowAll, askCaller, DEADLINE, RpcFixture, echoCaller } from '../testing/rpc-fixture.ts';
import { NodeCredentials } from './credentials.ts';
import { CALLS_RUNNING_MAX, REQUEST_ENTRIES_MAX } from './limits.ts';

const pki = await createPki();
const foreignPki = await createPki();

describe.each([
  { way: 'a stream that all share', pipelined: true },
  { way: 'a stream for each', pipelined: false },
])('calls over $way', ({ pipelined }) => {
  const fixture = new RpcFixture(pki, { pipelined });
  afterEach(() => fixture.close());

  it('wait at the caller once the server works on as many as it may, and none is lost', async () => {
    let running = 0;
    let most = 0;
    const full = Promise.withResolvers<void>();
    const rest = Promise.withResolvers<void>();
    const getRootCertificate = async () => {
      running += 1;
      most = Math.max(most, running);
      if (running === CALLS_RUNNING_MAX) full.resolve();
      await rest.promise;
      running -= 1;
      return { certificate: '{}' };
    };
    const { address } = await fixture.startServer((server) =>
      server.addService<CaMethods>('Ca', { ...echoCaller(), getRootCertificate }, allowAll),
    );
    const channel = await fixture.connectAsManager(address);
    const answers = Promise.all(Array.from({ length: CALLS_RUNNING_MAX + 500 }, () => askCaller(channel)));
    await full.promise;
    rest.resolve();
    expect(await answers).toHaveLength(CALLS_RUNNING_MAX + 500);
    expect(most).toBe(CALLS_RUNNING_MAX);
  });

  it('are refused before the handler when they have too many entries', async () => {
    const { address } = await fixture.startServer((server) =>
      server.addService<Pick<ControlMethods, 'listServices'>>(
        'Control',
        { listServices: async () => assert.fail() },
        allowAll,
      ),
    );
    const labels = Object.fromEntries(Array.from({ length: REQUEST_ENTRIES_MAX + 1 }, (_, at) => [`a${at}`, '']));
    const control = (await fixture.connectAsManager(address)).client<ControlMethods>('Control');
    await expect(control.listServices({ labels }, DEADLINE)).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringContaining('ListServicesRequest.labels: the request has over 150000'),
    });
  });

  it('deliver the start and the end of an error that quotes a long request', async () => {
    const refusal = new RpcError('not-found', `No "${'😀€'.repeat(1_000_000)}" exists.`);
    const { address } = await fixture.startServer((server) =>
      server.addService<CaMethods>(
        'Ca',
        { ...echoCaller(), getRootCertificate: () => Promise.reject(refusal) },
        allowAll,
      ),
    );

    await expect(askCaller(await fixture.connectAsManager(address))).rejects.toMatchObject({
      code: 'not-found',
      message: expect.stringMatching(/^No "😀€.*….*😀€" exists\.$/u) as unknown,
    });
  });

  describe('identity', () => {
    it.each(['worker', 'manager'] as const)('of a %s is read from its certificate', async (role) => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const channel = fixture.connect(address, new NodeCredentials(await pki.issue({ nodeId: 'n7', role })));
      expect((await askCaller(channel)).caller).toEqual({
        kind: 'certificate',
        nodeId: 'n7',
        role,
        clusterId: 'cluster1',
      });
    });

    it('is anonymous with no certificate, an expired one, a foreign one, or one of another cluster', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const foreign = { ...(await foreignPki.issue()), rootCertificatePem: pki.rootCertificatePem };
      const callers = [
        { kind: 'anonymous' as const, rootCertificatePem: pki.rootCertificatePem },
        { kind: 'unverified' as const },
        new NodeCredentials(await pki.issue({ expired: true })),
        new NodeCredentials(foreign),
      ];
      for (const credentials of callers) {
        expect((await askCaller(fixture.connect(address, credentials))).caller).toEqual({ kind: 'anonymous' });
      }
    });

    it('of a server that is a worker, of another root, or of another cluster is refused by the caller', async () => {
      const worker = new NodeCredentials(await pki.issue({ role: 'worker' }));
      const { server } = await fixture.startServer((target) =>
        target.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const workerListener = await server.listenTls({ address: '127.0.0.1:0', credentials: worker });
      const { address } = await fixture.startServer((target) =>
        target.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );

      const own = new NodeCredentials(await pki.issue());
      const fromWorker = askCaller(fixture.connect(`127.0.0.1:${workerListener.port}`, own));
      await expect(fromWorker).rejects.toMatchObject({
        code: 'unavailable',
        message: expect.stringMatching(/not a manager/) as unknown,
      });
      const foreign = askCaller(fixture.connect(address, new NodeCredentials(await foreignPki.issue())));
      await expect(foreign).rejects.toMatchObject({
        code: 'unavailable',
        message: expect.stringMatching(/certificate/) as unknown,
      });
      const otherCluster = askCaller(
        fixture.connect(address, new NodeCredentials(await pki.issue({ clusterId: 'cluster2' }))),
      );
      await expect(otherCluster).rejects.toMatchObject({
        code: 'unavailable',
        message: expect.stringMatching(/belongs to cluster cluster1/) as unknown,
      });
    });

    it('decides before the request is looked at whether the call is let in', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), (caller, method) => {
          if (caller.kind !== 'certificate' || caller.role !== 'manager') {
            throw new RpcError('permission-denied', `${method} is for managers.`);
          }
        }),
      );
      const worker = fixture.connect(address, new NodeCredentials(await pki.issue({ role: 'worker' })));
      await expect(askCaller(worker)).rejects.toMatchObject({
        code: 'permission-denied',
        message: 'getRootCertificate is for managers.',
      });
      expect(await askCaller(await fixture.connectAsManager(address))).toBeDefined();
    });
  });

  describe('a forwarded call', () => {
    const original: Caller = { kind: 'certificate', nodeId: 'w1', role: 'worker', clusterId: 'cluster1' };
    const context: CallContext = { caller: original, signal: new AbortController().signal, remoteAddress: 'x' };

    it('counts as that of the original caller when a manager passes it on', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const manager = fixture.connect(address, new NodeCredentials(await pki.issue({ nodeId: 'm2' })));
      expect(await askCaller(manager, context)).toEqual({ caller: original, forwardedBy: 'm2' });
      const local = { ...context, caller: { kind: 'local' } as const };
      expect(await askCaller(manager, local)).toEqual({ caller: { kind: 'local' }, forwardedBy: 'm2' });
    });

    it('is refused from a worker and from nobody', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      for (const credentials of [
        new NodeCredentials(await pki.issue({ role: 'worker' })),
        { kind: 'anonymous', rootCertificatePem: pki.rootCertificatePem } as const,
      ]) {
        const refused = askCaller(fixture.connect(address, credentials), context);
        await expect(refused).rejects.toMatchObject({ code: 'permission-denied' });
      }
    });

    it('is not passed on a second time', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const manager = await fixture.connectAsManager(address);
      const again = askCaller(manager, { ...context, forwardedBy: 'm3' });
      await expect(again).rejects.toMatchObject({ code: 'resource-exhausted' });
    });

    it('may not speak for a node of another cluster', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const manager = await fixture.connectAsManager(address);
      const other = askCaller(manager, { ...context, caller: { ...original, clusterId: 'cluster2' } });
      await expect(other).rejects.toMatchObject({ code: 'invalid-argument' });
    });
  });

  describe('errors of a handler', () => {
    it('reach the caller whole if they are or map to an RpcError, and otherwise only as an id', async () => {
      const failures: Error[] = [
        new RpcError('failed-precondition', 'Größe passt nicht: 5 wanted.'),
        new TypeError('mapped'),
        new Error('secret detail'),
      ];
      const { address, logger } = await fixture.startServer(
        (server) =>
          server.addService<CaMethods>(
            'Ca',
            {
              ...echoCaller(),
              getRootCertificate: () => Promise.reject(failures.shift() ?? new Error('asked too often')),
            },
            allowAll,
          ),
        { mapError: (error) => (error instanceof TypeError ? new RpcError('unavailable', 'try later') : undefined) },
      );
      const channel = await fixture.connectAsManager(address);
      await expect(askCaller(channel)).rejects.toMatchObject({
        code: 'failed-precondition',
        message: 'Größe passt nicht: 5 wanted.',
      });
      await expect(askCaller(channel)).rejects.toMatchObject({ code: 'unavailable', message: 'try later' });
      const internal = await askCaller(channel).catch((error: RpcError) => error);
      expect(internal).toMatchObject({
        code: 'internal',
        message: expect.stringMatching(/^Internal error [0-9a-f]{8} in getRootCertificate/) as unknown,
      });
      expect(logger.lines).toMatchObject([{ event: 'rpc-failed', fields: { error: { message: 'secret detail' } } }]);
    });

    it('say whether nothing was done for want of leadership', async () => {
      const failures = [true, false].map((notLeader) => new RpcError('unavailable', 'Not now.', { notLeader }));
      const getRootCertificate = () => Promise.reject(failures.shift() ?? new Error('asked too often'));
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', { ...echoCaller(), getRootCertificate }, allowAll),
      );
      const channel = await fixture.connectAsManager(address);
      await expect(askCaller(channel)).rejects.toMatchObject({ code: 'unavailable', notLeader: true });
      await expect(askCaller(channel)).rejects.toMatchObject({ code: 'unavailable', notLeader: false });
    });

    it('are invalid-argument for a request that lacks what the contract promises', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const control = (await fixture.connectAsManager(address)).client<ControlMethods>('Control');
      const call = control.createService({} as Parameters<typeof control.createService>[0], DEADLINE);
      await expect(call).rejects.toMatchObject({
        code: 'invalid-argument',
        message: expect.stringMatching(/^CreateServiceRequest\.spec/) as unknown,
      });
    });

    it('say unimplemented for a service that is not served', async () => {
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>('Ca', echoCaller(), allowAll),
      );
      const control = (await fixture.connectAsManager(address)).client<ControlMethods>('Control');
      await expect(control.getCluster({}, DEADLINE)).rejects.toMatchObject({ code: 'unimplemented' });
    });
  });

  describe('a deadline', () => {
    it('ends the call for the caller and aborts the handler', async () => {
      const aborted = Promise.withResolvers<RpcError>();
      const entered = Promise.withResolvers<CallContext>();
      const { address } = await fixture.startServer((server) =>
        server.addService<CaMethods>(
          'Ca',
          {
            ...echoCaller(),
            async getRootCertificate(_request, context) {
              entered.resolve(context);
              context.signal.addEventListener('abort', () => aborted.resolve(context.signal.reason as RpcError));
              return await new Promise(() => undefined);
            },
          },
          allowAll,
        ),
      );
      const channel = await fixture.connectAsManager(address);
      // Connected first, so that the connection's own timers are real.
      await channel.whenReady(DEADLINE);
      const client = channel.client<CaMethods>('Ca');
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
      onTestFinished(() => void vi.useRealTimers());
      const call = client.getRootCertificate({}, { deadlineMs: 150 });
      expect((await entered.promise).deadlineAtMs).toBe(Date.now() + 150);
      vi.advanceTimersByTime(150);
      vi.useRealTimers();
      await expect(call).rejects.toMatchObject({
        code: 'deadline-exceeded',
        message: `${address} did not answer before the deadline.`,
      });
      expect(await aborted.promise).toMatchObject({ code: 'cancelled' });
    });
  });

  describe('the size limit', () => {
    it('refuses larger requests with resource-exhausted and lets the connection live', async () => {
      const { address } = await fixture.startServer(
        (server) =>
          server.addService<CaMethods>(
            'Ca',
            { ...echoCaller(), issueNodeCertificate: async () => ({}) as never },
            allowAll,
          ),
        { messageSizeBytesMax: 10_000 },
      );
      const channel = await fixture.connectAsManager(address);
      const request = { certificateRequest: 'x'.repeat(20_000), token: '', hostname: '' };
      const call = channel.client<CaMethods>('Ca').issueNodeCertificate(request, DEADLINE);
      await expect(call).rejects.toMatchObject({ code: 'resource-exhausted' });
      expect(await askCaller(channel)).toBeDefined();
    });
  });
});
