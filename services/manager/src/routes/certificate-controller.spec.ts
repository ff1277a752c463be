import { X509Certificate } from 'node:crypto';
import { createRouteRoot, isIssuedBy, X509Signer } from '@skep/adapter-x509';
import { EMPTY_META } from '@skep/objects';
import { AcmeError } from '@skep/ports';
import { aCluster, aService, SimRandom, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { FakeAcme } from '../../testing/fake-acme.ts';
import { MemoryReplicatedStore } from '../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../testing/no-failures.ts';
import { silentLogger } from '../../testing/silent-logger.ts';
import { planRetry } from '../api/operator/routes/retry-plan.ts';
import { dnsRecordProblems } from '../monitoring/problems/data-problems.ts';
import { presentObject } from '../state/presentation.ts';
import { CertificateController } from './certificate-controller.ts';
import { certificateStatusOf } from './certificate-status.ts';

const DAY_MS = 86_400_000;
const APP = { host: 'app.test', path: '' };
const signer = new X509Signer();

let stopLeader;
afterEach(() => stopLeader());

function setUp(...routes) {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const acme = new FakeAcme(clock);
  const proxy = { enabled: true, email: 'a@example.com', acmeDirectory: 'https://staging.test' };
  store.seed(
    { action: 'create', kind: 'cluster', object: { ...aCluster(), proxy } },
    { action: 'create', kind: 'service', object: serviceWith(routes) },
  );
  const errors = [];
  const logger = { ...silentLogger(), error: (_, { error }) => errors.push(error) };
  const context = {
    failures: NO_FAILURES,
    store,
    clock,
    signer,
    logger,
    random: new SimRandom(1),
    observer: { observeAcmeAttempt() {} },
  };
  const lead = () => {
    const term = new AbortController();
    const running = new CertificateController({ ...context, loadAcme: async () => acme.adapter() }).run(term.signal);
    stopLeader = () => (term.abort(), running);
  };
  lead();
  const certificate = (host = APP.host) => store.view.get('certificate', host);
  /** Keys are made in other threads, so the virtual time that this takes is not fixed. */
  const until = async (holds) => {
    while (!holds()) {
      await clock.advance(100);
      expect(errors).toEqual([]);
    }
  };
  return {
    ...{ clock, store, acme, lead, certificate, until },
    issuedAfter: (before) => until(() => certificate()?.issued?.chainPem !== before?.chainPem),
    status: (route = APP) => certificateStatusOf(store.view, route, clock.wallTimeMs()),
    retry: (host = APP.host) => {
      const plan = planRetry(store.view, host, clock.wallTimeMs());
      if (plan.kind === 'change') store.seed(...plan.change.actions);
      return plan.kind;
    },
    setRoutes: (...next) => store.seed({ action: 'update', kind: 'service', object: serviceWith(next) }),
    setProxy: (change) => {
      const cluster = store.view.cluster();
      store.seed({ action: 'update', kind: 'cluster', object: { ...cluster, proxy: { ...cluster.proxy, ...change } } });
    },
  };
}

function serviceWith(items) {
  const service = aService();
  return { ...service, spec: { ...service.spec, routes: { items } } };
}

describe('an ACME order', () => {
  it.each(['register', 'createOrder', 'readOrder', 'startChallenge', 'finalize', 'download'])(
    'is placed and finalized once if the leader dies before it hears the answer to %s',
    async (call) => {
      const { acme, lead, until, issuedAfter, status } = setUp(APP);
      let stopped;
      acme.afterCall = (name) => {
        if (name !== call || stopped !== undefined) return;
        stopped = stopLeader();
        throw new AcmeError('Aborted.');
      };
      await until(() => stopped !== undefined);
      await stopLeader();
      lead();
      await issuedAfter();
      expect(acme.calls.filter((name) => /createOrder|finalize/.test(name))).toEqual(['createOrder', 'finalize']);
      expect(status()).toEqual({ state: 'valid', expiresAtMs: expect.any(Number), error: '' });
    },
  );

  it('is placed for a cluster that cannot reach itself, after the user has been told', async () => {
    const { acme, until, issuedAfter, status } = setUp(APP);
    acme.checkProblem = 'no answer within 5 s';
    await until(() => status().error !== '');
    expect(status()).toMatchObject({ state: 'pending', error: expect.stringContaining('http://app.test: no answer') });
    expect(acme.calls).not.toContain('register');
    await issuedAfter();
    expect(status().error).toBe('');
  });

  it('waits after a refusal, also under a new leader and for a route that was added again', async () => {
    const { clock, acme, lead, until, issuedAfter, certificate, status, setRoutes } = setUp(APP);
    acme.validationProblem = 'Connection refused';
    await until(() => status().error !== '');
    const { error, retryAtMs } = status();
    expect(error).toBe('The ACME authority refused the order: Connection refused.');
    acme.validationProblem = '';
    setRoutes();
    await until(() => certificate().unusedSinceMs !== undefined);
    await stopLeader();
    setRoutes(APP);
    lead();
    await clock.advance(retryAtMs - clock.wallTimeMs() - 1);
    expect(acme.orders).toHaveLength(1);
    await issuedAfter();
  });

  it('obeys Retry-After', async () => {
    const { clock, acme, until, issuedAfter, status } = setUp(APP);
    acme.failures.set('createOrder', new AcmeError('Too many.', { status: 429, retryAfterMs: 3_600_000 }));
    await until(() => status().error !== '');
    await clock.advance(3_590_000);
    expect(acme.orders).toEqual([]);
    await issuedAfter();
  });

  it('is continued after a network error, and dropped if its request is rejected', async () => {
    const { acme, until, certificate, status } = setUp(APP);
    acme.failures.set('startChallenge', new AcmeError('Unreachable.'));
    acme.failures.set('finalize', new AcmeError('Bad CSR.', { status: 400 }));
    await until(() => status().error === 'Bad CSR.');
    expect(acme.orders).toHaveLength(1);
    expect(certificate().acme.order).toBeUndefined();
  });

  it.each(['readOrder', 'readAuthorization', 'startChallenge', 'finalize', 'download'])(
    'is continued after a lagging authority answers %s with 404',
    async (call) => {
      const { acme, issuedAfter } = setUp(APP);
      acme.failures.set(call, new AcmeError('Not found.', { status: 404 }));
      await issuedAfter();
      expect([acme.failures.size, acme.orders.length]).toEqual([0, 1]);
    },
  );

  it('is dropped once the authority has not found it for five minutes', async () => {
    const { clock, acme, until, certificate } = setUp(APP);
    acme.afterCall = (name) => {
      if (name === 'readOrder') throw new AcmeError('Not found.', { status: 404 });
    };
    await until(() => certificate()?.acme.backoff?.refusalCount === 1);
    expect(certificate().acme.order).toBeUndefined();
    expect(Math.floor((clock.wallTimeMs() - certificate().acme.orderedAtMs[0]) / 60_000)).toBe(5);
  });

  it.each([
    ['pending', false],
    ['processing', true],
  ])('gives up its turn with the reason if a failed challenge stays %s', async (failedChallenge, isKept) => {
    const { acme, until, certificate, status } = setUp(APP);
    Object.assign(acme, { failedChallenge, validationProblem: 'Connection refused' });
    await until(() => status().error !== '');
    expect(status().error).toBe('The ACME authority could not validate the host: Connection refused.');
    expect(acme.calls.filter((name) => name === 'readOrder')).toHaveLength(2);
    expect(certificate().acme.order !== undefined).toBe(isKept);
  });

  it('stops blaming a name that is repaired during the wait', async () => {
    const { clock, acme, until, certificate, status } = setUp(APP);
    Object.assign(acme, { checkProblem: 'the name has no address', validationProblem: 'NXDOMAIN' });
    await until(() => certificate()?.acme.backoff !== undefined);
    acme.checkProblem = undefined;
    await until(() => !status().error.includes('no address'));
    const { failedAtMs, waitMs } = certificate().acme.backoff;
    expect([acme.orders.length, clock.wallTimeMs() < failedAtMs + waitMs]).toEqual([1, true]);
  });

  it('registers again if the authority has lost the account', async () => {
    const { acme, issuedAfter } = setUp(APP);
    acme.failures.set('createOrder', new AcmeError('Unknown.', { status: 400, type: 'accountDoesNotExist' }));
    await issuedAfter();
    expect(acme.contacts).toHaveLength(2);
  });
});

describe('a retry', () => {
  const refusal = (code, text) => expect.objectContaining({ code, message: expect.stringContaining(text) });

  it('orders once, despite the wait and a failing check, up to five times in an hour', async () => {
    const { store, acme, until, certificate, status, retry } = setUp(APP);
    Object.assign(acme, { checkProblem: 'no answer within 5 s', validationProblem: 'Timeout' });
    await until(() => status().error !== '');
    for (let count = 1; count <= 5; count += 1) {
      expect(retry('App.test')).toBe('change');
      expect(status().retryAtMs).toBeUndefined();
      await until(() => certificate().acme.backoff?.refusalCount === count);
      expect([acme.orders.length, certificate().acme.retryRequested]).toEqual([count, undefined]);
    }
    expect(retry).toThrow(refusal('resource-exhausted', '5 orders in an hour'));
    const [firstMs, , , , lastMs] = certificate().acme.orderedAtMs;
    expect(lastMs - firstMs).toBeLessThan(10 * 60_000);
    expect(planRetry(store.view, APP.host, firstMs + 3_600_000).kind).toBe('change');
  });

  it('continues an interrupted order, leaves a running one alone, and orders nothing for a valid one', async () => {
    const { acme, until, issuedAfter, status, retry } = setUp(APP);
    acme.failures.set('startChallenge', new AcmeError('Unreachable.'));
    let during;
    acme.afterCall = (name) => void (name === 'createOrder' && (during = retry()));
    await until(() => status().error !== '');
    expect([during, retry()]).toEqual(['unchanged', 'change']);
    await issuedAfter();
    expect(acme.orders).toHaveLength(1);
    expect(retry).toThrow(refusal('failed-precondition', 'has a valid certificate'));
  });

  it.each([429, 403])('obeys Retry-After with status %i', async (status) => {
    const { acme, until, certificate, retry } = setUp(APP);
    acme.failures.set('createOrder', new AcmeError('Too many.', { status, retryAfterMs: 3_600_000 }));
    await until(() => certificate()?.acme.backoff !== undefined);
    expect(retry).toThrow(refusal('resource-exhausted', 'Too many. Try again after 2'));
  });
});

it('uses one account for all hosts, and follows a changed email address', async () => {
  const routes = Array.from({ length: 10 }, (_, index) => ({ host: `h${index}.test`, path: '' }));
  const { acme, until, status, setProxy } = setUp(...routes, { ...routes[0], path: '/api' });
  await until(() => routes.every((route) => status(route).state === 'valid'));
  setProxy({ email: 'b@example.com' });
  await until(() => acme.contacts.length > 1);
  expect(acme.contacts).toEqual(['a@example.com', 'b@example.com']);
  expect(acme.orders).toHaveLength(10);
});

it("serves the old authority's certificate until the new one has issued", async () => {
  const { acme, until, issuedAfter, certificate, status, setProxy } = setUp(APP);
  await issuedAfter();
  const { issued } = certificate();
  acme.failures.set('register', new AcmeError('Unreachable.'));
  setProxy({ acmeDirectory: 'https://production.test' });
  await until(() => status().error !== '');
  expect([certificate().issued, status().state]).toEqual([issued, 'pending']);
  await issuedAfter(issued);
  expect(acme.orders[1]).toMatchObject({ directory: 'https://production.test', replaces: undefined });
});

it("renews in the authority's window, and names the certificate that it replaces", async () => {
  const { clock, acme, until, issuedAfter, certificate } = setUp(APP);
  const startMs = clock.wallTimeMs() + 10 * DAY_MS;
  acme.window = { startMs, endMs: startMs + DAY_MS };
  await until(() => certificate()?.acme.renewal !== undefined);
  clock.jump(11 * DAY_MS);
  await issuedAfter(certificate().issued);
  expect(acme.orders.map(({ replaces }) => replaces)).toEqual([undefined, expect.stringMatching(/^[\w-]+\.[\w-]+$/)]);
});

it('issues and renews internal certificates, also for the dashboard, and contacts nobody', async () => {
  const { clock, store, acme, until, issuedAfter, certificate, setProxy } = setUp(
    { ...APP, tls: 'internal' },
    { host: 'plain.test', path: '', tls: 'off' },
  );
  setProxy({ dashboard: { host: 'admin.test', path: '', tls: 'internal' } });
  await until(() => certificate()?.issued && certificate('admin.test')?.issued);
  clock.jump(61 * DAY_MS);
  await issuedAfter(certificate().issued);
  const cluster = store.view.cluster();
  expect(isIssuedBy(certificate().issued.chainPem, cluster.proxyKeys.internalCaPem)).toBe(true);
  expect(new X509Certificate(certificate().issued.chainPem).subjectAltName).toBe('DNS:app.test');
  expect([acme.calls, certificate('plain.test')]).toEqual([[], undefined]);

  expect(JSON.stringify(presentObject({ kind: 'cluster', object: cluster }, store))).not.toContain('PRIVATE KEY');
  expect(presentObject({ kind: 'certificate', object: certificate() }, store)).toBeUndefined();
});

it("keeps a user's last good pair, and drops its copy with the route", async () => {
  const { clock, store, until, issuedAfter, certificate, status, setRoutes } = setUp();
  const nowMs = clock.wallTimeMs();
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const root = await createRouteRoot('user', nowMs);
  const chain = await signer.issueForServer(root, requestPem, ['app.test'], { nowMs, durationMs: DAY_MS });
  for (const [name, text] of Object.entries({ good: chain + privateKeyPem, bad: chain + root.privateKeyPem })) {
    const spec = { annotations: { name, labels: {} }, data: btoa(text) };
    store.seed({ action: 'create', kind: 'secret', object: { id: name, meta: EMPTY_META, spec } });
  }
  const [good, bad] = ['good', 'bad'].map((name) => ({ ...APP, certificate: { source: name, name } }));
  setRoutes(good);
  await issuedAfter();
  setRoutes(bad);
  await until(() => status(bad).error !== '');
  expect(status(bad)).toMatchObject({ state: 'valid', error: expect.stringMatching(/secret bad: .* does not match/) });
  expect(certificate().issued).toMatchObject({ chainPem: chain, keyPem: privateKeyPem });
  setRoutes(good);
  await until(() => status(good).error === '');
  clock.jump(2 * DAY_MS);
  expect(status(good).state).toBe('expired');
  setRoutes();
  await until(() => certificate() === undefined);
});

describe('DNS-01', () => {
  const WILD = { host: '*.app.test', path: '' };
  const WWW = { host: 'www.app.test', path: '' };
  const dnsWith = (source, rest) => ({ zones: ['app.test'], provider: 'one', secret: { source, name: '' }, ...rest });

  function setUpDns(...routes) {
    const world = setUp(...routes);
    for (const name of ['right', 'next']) {
      const spec = { annotations: { name, labels: {} }, data: btoa(`user:${name}\n`) };
      world.store.seed({ action: 'create', kind: 'secret', object: { id: name, meta: EMPTY_META, spec } });
    }
    world.setProxy({ dns: dnsWith('right') });
    const isDone = (route) => world.status(route).state === 'valid' && !world.certificate(route.host).challengeRecords;
    return {
      ...world,
      done: (...wanted) => world.until(() => wanted.every(isDone)),
      orderedHosts: () => world.acme.orders.map(({ host }) => host),
      untilWaiting: () => {
        world.acme.isPropagated = false;
        return world.until(() => world.acme.calls.includes('isPropagated'));
      },
    };
  }

  it.each(['createOrder', 'addRecord', 'isPropagated', 'startChallenge', 'download', 'deleteRecord'])(
    'places one order and leaves no record if the leader dies during %s',
    async (call) => {
      const { acme, lead, until, done } = setUpDns(WILD);
      let stopped;
      acme.afterCall = (name) => {
        if (name === 'startChallenge') expect(acme.records.size).toBe(1);
        if (name !== call || stopped !== undefined) return;
        stopped = stopLeader();
        throw new AcmeError('Aborted.');
      };
      await until(() => stopped !== undefined);
      await stopLeader();
      lead();
      await done(WILD);
      expect([acme.orders.length, acme.records.size, acme.calls.includes('checkHost')]).toEqual([1, 0, false]);
    },
  );

  it('waits five minutes for the name servers under any leader, and holds up no other order', async () => {
    const routes = [APP, WILD, ...[1, 2, 3, 4].map((index) => ({ host: `h${index}.x.app.test`, path: '' }))];
    const { clock, acme, lead, until, done, status } = setUpDns(...routes);
    acme.isPropagated = false;
    await until(() => acme.records.size === 6);
    expect([...acme.records].filter((record) => record.includes(' _acme-challenge.app.test '))).toHaveLength(2);
    await clock.advance(200_000);
    expect([acme.calls.includes('startChallenge'), status()]).toEqual([false, { state: 'pending', error: '' }]);
    await stopLeader();
    lead();
    await clock.advance(120_000);
    expect(acme.calls).toContain('startChallenge');
    await done(...routes);
  });

  it.each([
    ['a.other.test', 'a.other.test'],
    ['a.foreign.test', '_acme-challenge.app.test'],
  ])('publishes the record for a CNAME to %s at %s', async (target, name) => {
    const { acme, setProxy, untilWaiting } = setUpDns(WILD);
    setProxy({ dns: dnsWith('right', { zones: ['app.test', 'other.test'] }) });
    acme.aliases.set('_acme-challenge.app.test', target);
    await untilWaiting();
    expect([...acme.records]).toEqual([expect.stringContaining(` ${name} `)]);
  });

  it.each([
    ['the route is removed', ({ setRoutes }) => setRoutes()],
    ['the route leaves ACME', ({ setRoutes }) => setRoutes({ ...WILD, tls: 'internal' })],
    ['the proxy is disabled', ({ setProxy }) => setProxy({ enabled: false })],
    ['DNS-01 is turned off', ({ setProxy }) => setProxy({ dns: undefined })],
    ['the authority changes', ({ setProxy }) => setProxy({ acmeDirectory: 'https://other.test' })],
    ['the provider changes', ({ setProxy }) => setProxy({ dns: dnsWith('next', { provider: 'two' }) })],
    ['the order is refused', ({ acme }) => Object.assign(acme, { isPropagated: true, validationProblem: 'No' })],
  ])('removes the record when %s', async (_, change) => {
    const world = setUpDns(WILD);
    await world.untilWaiting();
    const [record] = world.acme.records;
    change(world);
    await world.clock.advance(20_000);
    expect(world.acme.records).not.toContain(record);
  });

  it('reports a revoked token, and continues the same order at once with a new one', async () => {
    const { clock, acme, until, done, status, certificate, setProxy } = setUpDns(APP);
    acme.credentials = ['user:next'];
    await until(() => certificate()?.acme.backoff?.interruptionCount === 4);
    expect([status().error, certificate().challengeRecords.items.length]).toEqual(['Wrong password.', 1]);
    setProxy({ dns: dnsWith('next') });
    await clock.advance(2_000);
    expect(acme.records.size).toBe(1);
    await done(APP);
    expect(acme.orders).toHaveLength(1);
  });

  it('reports a record that it cannot remove, and removes it with the next token', async () => {
    const { store, acme, until, done, status, setProxy, untilWaiting } = setUpDns(APP);
    await untilWaiting();
    Object.assign(acme, { isPropagated: true, credentials: ['user:next'] });
    await until(() => dnsRecordProblems(store.view).length === 1);
    expect(status()).toMatchObject({ state: 'valid', error: '' });
    setProxy({ dns: dnsWith('next') });
    await done(APP);
    expect([acme.records.size, dnsRecordProblems(store.view)]).toEqual([0, []]);
  });

  it('serves covered hosts from the wildcard, through its renewal and after its route is gone', async () => {
    const { clock, until, done, certificate, status, retry, setRoutes, orderedHosts } = setUpDns(WWW, WILD);
    await done(WWW, WILD);
    expect(() => retry(WWW.host)).toThrow('shares the certificate of *.app.test');
    const { chainPem } = certificate(WWW.host).issued;
    clock.jump(61 * DAY_MS);
    await until(() => certificate(WWW.host).issued.chainPem !== chainPem);
    expect(certificate(WWW.host).issued).toEqual(certificate(WILD.host).issued);
    setRoutes(WWW);
    await clock.advance(60_000);
    expect([status(WWW).state, orderedHosts()]).toEqual(['valid', [WILD.host, WILD.host]]);
    clock.jump(61 * DAY_MS);
    await until(() => orderedHosts().includes(WWW.host));
  });

  it('orders for a covered host if the authority refuses the wildcard', async () => {
    const { acme, done, orderedHosts } = setUpDns(WWW, WILD);
    acme.failures.set('createOrder', new AcmeError('No wildcards.', { status: 400 }));
    await done(WWW);
    expect(orderedHosts()[0]).toBe(WWW.host);
  });

  it('keeps every certificate while it is turned on and off', async () => {
    const own = { ...WILD, tls: 'internal' };
    const { acme, until, done, certificate, status, retry, setProxy, setRoutes, untilWaiting } = setUpDns(WWW, own);
    const served = () => [WWW, WILD].map(({ host }) => certificate(host).issued.chainPem);
    setProxy({ dns: undefined });
    await done(WWW, own);
    const before = served();
    setProxy({ dns: dnsWith('right') });
    setRoutes(WWW, WILD);
    await untilWaiting();
    expect(served()).toEqual(before);
    acme.isPropagated = true;
    await until(() => new Set(served()).size === 1);
    setProxy({ dns: undefined });
    await until(() => status(WILD).error.includes('--dns-zone'));
    expect([status(WILD).state, status(WWW).state, status(WWW).error]).toEqual(['valid', 'valid', '']);
    expect(() => retry(WILD.host)).toThrow('--dns-zone');
    setProxy({ dns: dnsWith('right') });
    await until(() => status(WILD).error === '');
    expect(acme.orders).toHaveLength(2);
  });

  it('ends the wait and the errors of a host that HTTP-01 could not validate', async () => {
    const { clock, acme, until, certificate, status, setProxy } = setUpDns(APP);
    setProxy({ dns: undefined });
    Object.assign(acme, { checkProblem: 'no answer', validationProblem: 'Timeout', isPropagated: false });
    await until(() => certificate()?.acme.backoff !== undefined);
    setProxy({ dns: dnsWith('right') });
    await clock.advance(5_000);
    expect([acme.orders.length, status().error]).toEqual([2, '']);
  });
});
