import { AUDIT_SUCCESSES_MAX, FAILURE_BURST_MAX } from '@skep/access';
import { parseRouteList } from '@skep/compose/values';
import { planStack } from '@skep/deploy';
import { STACK_LABEL, watchOf } from '@skep/objects';
import { anId, aService } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { describe, expect, it, vi } from 'vitest';
import {
  aCall,
  auditLogOf,
  controlFixture,
  failureOf,
  operatorApiOf,
  RecordedOutput,
} from '../../../../testing/control-fixture.ts';
import { auditReaper } from '../../../monitoring/history/audit-reaper.ts';
import { auditedAuthorise, withAuditedDenials } from '../../audit/audited-denials.ts';
import { withAuditedJoins } from '../../audit/audited-joins.ts';
import { SUBSCRIPTIONS_MAX } from '../../../monitoring/logs/log-broker.ts';
import { CallQuotas, OPEN_MAX } from './call-quotas.ts';

const PAGE = { pageSize: 0, pageToken: '' };

function clusterWith(userSpec, overrides = {}) {
  const { store, clock, dependencies } = controlFixture();
  const spec = { annotations: { name: 'ci', labels: {} }, stacks: [], ...userSpec };
  const user = { id: 'u1', meta: {}, spec, certificateFingerprint: 'aa' };
  store.seed({ action: 'create', kind: 'user', object: user });
  const api = operatorApiOf(dependencies, overrides);
  const call = (fingerprint = 'aa') =>
    aCall({ caller: { kind: 'user', userId: 'u1', fingerprint, address: '192.0.2.7:5' } });
  const records = async () => (await api.Audit.listAuditRecords(PAGE, aCall())).records;
  return { store, clock, api, user, call, records };
}

function specWith(container) {
  const { spec } = aService();
  return { ...spec, task: { ...spec.task, networks: [], container: { ...spec.task.container, ...container } } };
}

it('refuses the history of a stack without saying that the stack exists', async () => {
  const { api, call } = clusterWith({ role: 'operator', stacks: ['shop'] });
  const { message } = await failureOf(api.Stacks.listRevisions({ stack: 'staging' }, call()));
  expect(message).toBe('No access to the stack "staging": ci is limited to the stack shop. Ask an admin to add it.');
});

describe('the audit log', () => {
  it("has a write's record in the same transaction", async () => {
    const { api, call, records } = clusterWith({ role: 'operator' });
    const { service } = await api.Control.createService({ spec: specWith({}) }, call());
    expect(await records()).toMatchObject([
      {
        meta: { versionIndex: service.meta.versionIndex },
        ...{ user: 'ci', source: '192.0.2.7', action: 'createService', outcome: 'succeeded' },
        objectName: service.spec.annotations.name,
      },
    ]);
  });

  it('keeps only the status of a failure, whose message may quote a value', async () => {
    const { api, call, records } = clusterWith({ role: 'operator' });
    const { message } = await failureOf(api.Control.createService({ spec: specWith({ env: ['=hunter2'] }) }, call()));
    expect(message).toContain('env[0]');
    expect(await records()).toMatchObject([{ outcome: 'failed', reason: 'invalid-argument' }]);
  });

  it('tells a write that changed nothing from one that did', async () => {
    const { api, call, records } = clusterWith({ role: 'operator' });
    const { service } = await api.Control.createService({ spec: specWith({}) }, call());
    const { id: serviceId, meta, spec } = service;
    await api.Control.updateService({ serviceId, versionIndex: meta.versionIndex, spec }, call());
    expect((await records()).map(({ reason }) => reason)).toEqual(['', 'nothing changed']);
  });

  it('does not make a plan stale', async () => {
    const { api, store, call, records } = clusterWith({ role: 'viewer' });
    const checkIndex = store.view.versionIndex;
    await failureOf(api.Control.getJoinTokens({}, call()));
    expect(await records()).toMatchObject([{ action: 'getJoinTokens', outcome: 'denied' }]);
    expect((await failureOf(api.Control.createService({ spec: specWith({}), checkIndex }, aCall()))).code).toBe('ok');
  });

  it.each([true, false])('has the denial in a plan once, with listRefusals %s', async (listRefusals) => {
    const { api, call, records } = clusterWith({ role: 'operator' });
    const spec = specWith({ capabilityAdd: ['CAP_SYS_ADMIN'] });
    await failureOf(api.Control.planChanges({ changes: [{ kind: 'service', spec }], listRefusals }, call()));
    expect(await records()).toMatchObject([
      { action: 'planChanges', objectKind: 'service', objectName: spec.annotations.name, outcome: 'denied' },
    ]);
  });

  it('has a change that a plan refuses as invalid, by its status', async () => {
    const { api, call, records } = clusterWith({ role: 'operator' });
    const spec = specWith({ env: ['=hunter2'] });
    await api.Control.planChanges({ changes: [{ kind: 'service', spec }], listRefusals: true }, call());
    expect(await records()).toMatchObject([
      { objectKind: 'service', objectName: spec.annotations.name, outcome: 'failed', reason: 'invalid-argument' },
    ]);
  });

  it("has the denials of the nodes' services, and a node's repeats only rarely", async () => {
    const { store, clock, call } = clusterWith({ role: 'viewer' });
    const stored = [];
    const audit = auditLogOf({ store, clock }, async (records) => void stored.push(...records));
    const refuse = () => {
      throw new RpcError('permission-denied', 'No.');
    };
    const { fetchImage } = withAuditedDenials({ fetchImage: async () => refuse() }, audit);
    const node = aCall({ caller: { kind: 'certificate', nodeId: 'w1', role: 'worker' } });
    for (let count = 0; count < 2; count += 1) {
      await failureOf(fetchImage({}, node));
      expect(() => auditedAuthorise(refuse, audit)(call().caller, 'session', call())).toThrow('No.');
    }
    await audit.flushed(60_000);
    expect(stored.map(({ user, action, outcome }) => `${user} ${action} ${outcome}`)).toEqual([
      'node:w1 fetchImage denied',
      'ci session denied',
      'ci session denied',
    ]);
  });

  it('cannot be written by an admin', async () => {
    const { api, call } = clusterWith({ role: 'admin' });
    expect((await failureOf(api.Audit.appendAuditRecords({ records: [] }, call()))).code).toBe('permission-denied');
  });

  it('is bounded', () => {
    const { store } = clusterWith({ role: 'admin' });
    const ids = Array.from({ length: AUDIT_SUCCESSES_MAX + 1 }, (_, index) => String(index).padStart(6, '0'));
    store.seed(...ids.map((id) => ({ action: 'create', kind: 'audit', object: { id, outcome: 'succeeded' } })));
    const { changes } = auditReaper().compute(store.view, 'audit', 0);
    expect(changes.flatMap(({ actions }) => actions)).toEqual([{ action: 'remove', kind: 'audit', id: '000000' }]);
  });
});

describe('an operator', () => {
  it('cannot roll back to a version that amounts to root', async () => {
    const { api, call } = clusterWith({ role: 'operator' });
    const { service } = await api.Control.createService(
      { spec: specWith({ capabilityAdd: ['CAP_SYS_ADMIN'] }) },
      aCall(),
    );
    const update = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec: specWith({}) };
    await api.Control.updateService(update, call());
    const rollback = await failureOf(api.Control.rollBackService({ reference: service.id, toVersion: 1 }, call()));
    expect(rollback).toMatchObject({ code: 'permission-denied', message: expect.stringContaining('amounts to root') });
  });

  it("cannot compare guesses with another stack's secret", async () => {
    const { api, call } = clusterWith({ role: 'operator', stacks: ['shop'] });
    const spec = { annotations: { name: 'key', labels: {} }, data: 'c2VjcmV0' };
    const { secret } = await api.Control.createSecret({ spec }, aCall());
    const guess = { secretId: secret.id, versionIndex: secret.meta.versionIndex, spec };
    expect((await failureOf(api.Control.updateSecret(guess, call()))).code).toBe('permission-denied');
  });
});

describe('an operator of one stack', () => {
  const annotationsOf = (name) => ({ name, labels: { [STACK_LABEL]: name.split('_')[0] } });
  const member = (name, { container = {}, route } = {}) => ({
    ...specWith(container),
    annotations: annotationsOf(name),
    ...(route && { routes: { items: parseRouteList(route).value } }),
  });

  async function besideBank() {
    const cluster = clusterWith({ role: 'operator', stacks: ['shop'] });
    const { api, store } = cluster;
    const file = (id) => ({
      id: anId(id),
      spec: { annotations: annotationsOf(id), data: btoa('not a password file') },
    });
    const bank = aService({ id: anId('bank'), spec: member('bank_web', { route: 'bank.test:80,tls=off' }) });
    store.seed(
      { action: 'create', kind: 'secret', object: { ...file('bank_key'), id: anId('key') } },
      { action: 'create', kind: 'config', object: { ...file('bank_conf'), id: anId('conf') } },
      { action: 'create', kind: 'service', object: bank },
    );
    const control = new Proxy({}, { get: (_, name) => (request) => api.Control[name](request, cluster.call()) });
    return { ...cluster, control };
  }

  it.each([
    ['password file', member('shop_web', { route: 'shop.test:80,basic-auth=bank_key' }), 'secret "bank_key"'],
    ['certificate', member('shop_web', { route: 'shop.test:80,cert=bank_key' }), 'secret "bank_key"'],
    ['host', member('shop_web', { route: 'bank.test/login:80,tls=off' }), 'host bank.test'],
  ])("is denied another stack's %s before it is validated", async (_, spec, object) => {
    const { control, records } = await besideBank();
    const message = expect.stringContaining(`The ${object} belongs to another stack`);
    expect(await failureOf(control.createService({ spec }))).toMatchObject({ code: 'permission-denied', message });
    const { id: serviceId, meta } = (await control.createService({ spec: member('shop_web') })).service;
    const update = control.updateService({ serviceId, versionIndex: meta.versionIndex, spec });
    expect(await failureOf(update)).toMatchObject({ code: 'permission-denied', message });
    const { refusals } = await control.planChanges({ changes: [{ kind: 'service', spec }], listRefusals: true });
    expect(refusals.items).toMatchObject([{ message: expect.stringContaining('belongs to another stack') }]);
    const outcomes = (await records()).map(({ outcome }) => outcome);
    expect(outcomes).toEqual(['denied', 'succeeded', 'denied', 'denied']);
  });

  it("cannot compare a guess with another stack's service in a plan", async () => {
    const { control } = await besideBank();
    const changes = [{ kind: 'service', spec: member('bank_web', { container: { env: ['=invalid'] } }) }];
    expect((await failureOf(control.planChanges({ changes }))).code).toBe('permission-denied');
  });

  it("can deploy with another stack's secret and config once an admin has added them", async () => {
    const { api, control } = await besideBank();
    const file = (source) => [{ source, name: '', target: `/${source}`, uid: 0, gid: 0 }];
    const files = { secrets: file('bank_key'), configs: file('bank_conf') };
    const services = [{ spec: member('shop_web', { container: { files, image: 'web:2' } }), modePlace: '' }];
    const plan = () =>
      planStack(control, { stack: 'shop', desired: { networks: [], volumes: [], files: [], services } });
    await expect(plan()).rejects.toThrow('secret bank_key: is external');
    await api.Control.createService({ spec: member('shop_web', { container: { files } }) }, aCall());
    await expect(plan()).resolves.toBeDefined();
    expect((await control.listConfigs(PAGE)).configs).toMatchObject([{ spec: { data: '' } }]);
  });
});

describe("a user's watch", () => {
  async function watching(userSpec) {
    const cluster = clusterWith(userSpec);
    const out = new RecordedOutput();
    const ended = failureOf(cluster.api.Control.watch(watchOf({}), cluster.call(), out));
    await out.received(1);
    return { ...cluster, out, ended };
  }

  it('shows a viewer no environment values', async () => {
    const { api, out } = await watching({ role: 'viewer' });
    await api.Control.createService({ spec: specWith({ env: ['KEY=hunter2'] }) }, aCall());
    const [, { events }] = await out.received(2);
    expect(events.map(({ object }) => object.object.spec.task.container.env)).toEqual([['KEY=<redacted>']]);
  });

  it('ends when the user expires', async () => {
    const { clock, ended } = await watching({ role: 'viewer', expiresAtMs: 5_000 });
    clock.pass(4_000);
    expect((await ended).message).toContain('expired at');
  });

  it('ends when its role changes', async () => {
    const { store, user, ended } = await watching({ role: 'admin' });
    store.seed({ action: 'update', kind: 'user', object: { ...user, spec: { ...user.spec, role: 'viewer' } } });
    expect((await ended).message).toContain('have changed');
  });
});

describe('repeated failures from one address', () => {
  it('throttle logins, without locking out a valid user', async () => {
    const { api, call, records } = clusterWith({ role: 'viewer' });
    const messages = [];
    for (let count = 0; count < FAILURE_BURST_MAX + 5; count += 1) {
      messages.push((await failureOf(api.Control.listNodes(PAGE, call('bb')))).message);
    }
    expect(messages.filter((message) => message.includes('too many failed logins from 192.0.2.7'))).toHaveLength(5);
    expect(await records()).toHaveLength(FAILURE_BURST_MAX);
    expect((await failureOf(api.Control.listNodes(PAGE, call()))).code).toBe('ok');
  });

  it('throttle joins before the token is compared', async () => {
    const issueNodeCertificate = vi.fn().mockRejectedValue(new RpcError('invalid-argument', 'The token is not valid.'));
    const ca = withAuditedJoins({ issueNodeCertificate }, auditLogOf(controlFixture()));
    const from = (remoteAddress) => aCall({ caller: { kind: 'anonymous' }, remoteAddress });
    const join = (address) => failureOf(ca.issueNodeCertificate({ token: 'guess', hostname: 'h' }, from(address)));
    for (let port = 1; port <= FAILURE_BURST_MAX; port += 1) await join(`192.0.2.7:${port}`);
    expect((await join('192.0.2.7:99')).code).toBe('resource-exhausted');
    expect(issueNodeCertificate).toHaveBeenCalledTimes(FAILURE_BURST_MAX);
    expect((await join('192.0.2.8:1')).code).toBe('invalid-argument');
  });
});

describe('shared resources', () => {
  const { perUser, total } = OPEN_MAX['log-streams'];
  const forever = () => new Promise(() => undefined);

  it('leave an admin log streams when a user has opened all of its own, and count a closed one as free', async () => {
    const open = [];
    const subscribeLogs = () => new Promise((resolve) => open.push(resolve));
    const { api, call } = clusterWith({ role: 'viewer' }, { subscribeLogs });
    const follow = (context) => api.Logs.subscribeLogs({ services: [], tasks: [] }, context, new RecordedOutput());
    const streams = Array.from({ length: perUser }, () => follow(call()));
    expect(await failureOf(follow(call()))).toMatchObject({ code: 'resource-exhausted' });
    void follow(aCall());
    open[0]();
    await streams[0];
    void follow(call());
    expect(open).toHaveLength(perUser + 2);
  });

  it('are limited for all users who are not admins together', () => {
    const quotas = new CallQuotas();
    const follow = (name, role = 'viewer') => void quotas.hold('log-streams', { name, role }, aCall().signal, forever);
    for (let count = 0; count < total; count += 1) follow(`user${count}`);
    expect(() => follow('another')).toThrow('Users who are not admins');
    expect(() => follow('root', 'admin')).not.toThrow();
    expect(SUBSCRIPTIONS_MAX - total).toBeGreaterThanOrEqual(perUser);
  });

  it("make an operator's requests to nodes wait, but not an admin's", async () => {
    const quotas = new CallQuotas();
    const started = [];
    const ask = (role) => quotas.hold('node-requests', { role }, aCall().signal, () => (started.push(role), forever()));
    for (let count = 0; count < 20; count += 1) void ask('operator');
    void ask('admin');
    await new Promise((resolve) => setImmediate(resolve));
    expect(started.toSorted()).toEqual(['admin', ...Array(6).fill('operator')]);
  });
});
