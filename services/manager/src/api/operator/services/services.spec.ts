import type { ServiceSpec } from '@skep/contracts';
import { formerVersions } from '@skep/objects';
import { aNetwork, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { ReplicationError } from '../../../state/replicated-store.ts';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

const call = aCall();
const port = { name: '', targetPort: 80, publishedPort: 8080 };

function aSpec(overrides: DeepPartial<ServiceSpec> = {}): ServiceSpec {
  return aService({ spec: overrides }).spec;
}

async function withService(overrides: DeepPartial<ServiceSpec> = {}) {
  const fixture = controlFixture();
  const { service } = await fixture.handlers.createService({ spec: aSpec(overrides) }, call);
  return { ...fixture, service };
}

const AUTOSCALED = { autoscale: { minReplicas: 2, maxReplicas: 5, query: { query: 'q', targetPerReplica: 1 } } };

describe('an autoscaled service', () => {
  const mode = (replicas?: number): ServiceSpec['mode'] => ({
    kind: 'replicated',
    ...(replicas === undefined ? {} : { replicas }),
  });

  it('begins with its minimum, and keeps its number when a request leaves it open', async () => {
    const { handlers, store } = controlFixture();
    const spec = { ...aSpec(AUTOSCALED), mode: mode() };
    const { service } = await handlers.createService({ spec }, call);
    expect([service.spec.mode, service.spec.autoscale]).toMatchObject([mode(2), { scaleDownCooldownMs: 300_000 }]);
    const scaled = { ...service, spec: { ...service.spec, mode: mode(4) } };
    store.seed({ action: 'update', kind: 'service', object: scaled });
    const versionIndex = store.view.get('service', service.id)?.meta.versionIndex ?? 0;
    const again = await handlers.updateService({ serviceId: service.id, versionIndex, spec }, call);
    expect(again.service.meta.versionIndex).toBe(versionIndex);
    expect(again.service.spec.mode).toEqual(mode(4));
    const narrower = { ...spec, autoscale: { ...AUTOSCALED.autoscale, maxReplicas: 3 } };
    const changed = await handlers.updateService({ serviceId: service.id, versionIndex, spec: narrower }, call);
    expect(changed.service.spec.mode).toEqual(mode(3));
  });

  it('refuses a number outside of its bounds, unless it is the one there is', async () => {
    const { handlers, service } = await withService({ mode: mode(4), ...AUTOSCALED });
    const { id: serviceId, meta } = service;
    const { versionIndex } = meta;
    const scaled = { ...service.spec, mode: mode(6) };
    const failure = await failureOf(handlers.updateService({ serviceId, versionIndex, spec: scaled }, call));
    expect(failure).toMatchObject({
      code: 'invalid-argument',
      message:
        "mode.replicas: 6 is outside the service's autoscaling range of 2 to 5. " +
        'Change the range with --autoscale-min and --autoscale-max, or turn it off with --no-autoscale.',
    });
    const narrower = { ...service.spec, autoscale: { ...AUTOSCALED.autoscale, maxReplicas: 3 } };
    const changed = await handlers.updateService({ serviceId, versionIndex, spec: narrower }, call);
    expect(changed.service.spec.mode).toEqual(mode(4));
  });

  it('has no more of its decisions once autoscaling is ended', async () => {
    const { handlers, store, service } = await withService({ mode: mode(2), ...AUTOSCALED });
    const autoscaleStatus = { outcome: 'steady', reason: 'r', decidedAtMs: 1 } as const;
    store.seed({ action: 'update', kind: 'service', object: { ...service, autoscaleStatus } });
    const { autoscale: _, ...spec } = service.spec;
    const versionIndex = store.view.get('service', service.id)?.meta.versionIndex ?? 0;
    const ended = await handlers.updateService({ serviceId: service.id, versionIndex, spec }, call);
    expect(ended.service).not.toHaveProperty('autoscaleStatus');
    expect(ended.service.spec.mode).toEqual(mode(2));
  });
});

describe('createService', () => {
  it('stores the spec with defaults and the default network, stamped and at spec version 1', async () => {
    const { store, service } = await withService({ task: { container: { image: 'nginx' } } });
    expect(service).toMatchObject({
      id: anId('made1'),
      meta: { versionIndex: store.view.versionIndex, createdAtMs: 1_000, updatedAtMs: 1_000 },
      specVersion: 1,
      endpoint: { ports: [], virtualIps: [] },
      spec: {
        task: { container: { image: 'nginx:latest' }, networks: [{ target: anId('network'), aliases: [] }] },
        update: { order: 'stop-first' },
      },
    });
    expect(service).not.toHaveProperty('updateStatus');
    expect(store.view.get('service', service.id)).toEqual(service);
  });

  it("keeps an engine's own network by its name", async () => {
    const { handlers } = controlFixture();
    const spec = aSpec({ task: { networks: [{ target: 'host', aliases: [] }] } });
    const { service } = await handlers.createService({ spec }, aCall());
    expect(service.spec.task.networks).toEqual([{ target: 'host', aliases: [] }]);
  });

  it('takes networks by name and keeps their ids', async () => {
    const fixture = controlFixture();
    fixture.store.seed({
      action: 'create',
      kind: 'network',
      object: aNetwork({ id: anId('backend'), spec: { annotations: { name: 'backend' } } }),
    });
    const spec = aSpec({ task: { networks: [{ target: 'backend', aliases: ['db'] }] } });
    const { service } = await fixture.handlers.createService({ spec }, call);
    expect(service.spec.task.networks).toEqual([{ target: anId('backend'), aliases: ['db'] }]);
  });

  it.each<[string, DeepPartial<ServiceSpec>, string, string]>([
    [
      'a spec with several mistakes',
      { annotations: { name: '' }, task: { container: { image: 'A' } } },
      'invalid-argument',
      'task.container.image: invalid value "A"',
    ],
    [
      'a network that is not there',
      { annotations: { name: 'b' }, task: { networks: [{ target: 'nowhere', aliases: [] }] } },
      'not-found',
      'no network "nowhere"',
    ],
    [
      'one network by name and by id',
      {
        annotations: { name: 'b' },
        task: {
          networks: [
            { target: 'skep', aliases: [] },
            { target: anId('network'), aliases: [] },
          ],
        },
      },
      'invalid-argument',
      'task.networks[1].target',
    ],
    [
      'a name that is taken, in other letters',
      { annotations: { name: 'WEB' } },
      'already-exists',
      'The name "web" is already used by service made1',
    ],
    [
      'a mesh port of another service',
      { annotations: { name: 'b' }, endpoint: { ports: [port] } },
      'failed-precondition',
      'Port 8080/tcp is already published by service "web"',
    ],
    [
      'a host port that the mesh holds',
      { annotations: { name: 'b' }, endpoint: { ports: [{ ...port, publishMode: 'host' }] } },
      'failed-precondition',
      'Port 8080/tcp',
    ],
    [
      'an object over the size limit',
      { annotations: { name: 'b', labels: { x: 'y'.repeat(1_100_000) } } },
      'invalid-argument',
      'exceeds the limit',
    ],
  ])('refuses %s and changes nothing', async (_situation, spec, code, message) => {
    const { handlers, store } = await withService({ endpoint: { ports: [port] } });
    const before = store.view.versionIndex;
    const failure = await failureOf(handlers.createService({ spec: aSpec(spec) }, call));
    expect(failure).toEqual({ code, message: expect.stringContaining(message) as unknown });
    expect(store.view.versionIndex).toBe(before);
  });

  it('lets two services share a host port, and the same number serve tcp and udp', async () => {
    const { handlers } = await withService({ endpoint: { ports: [{ ...port, publishMode: 'host' }] } });
    const host = aSpec({ annotations: { name: 'b' }, endpoint: { ports: [{ ...port, publishMode: 'host' }] } });
    const udp = aSpec({ annotations: { name: 'c' }, endpoint: { ports: [{ ...port, protocol: 'udp' }] } });
    expect((await failureOf(handlers.createService({ spec: host }, call))).code).toBe('ok');
    expect((await failureOf(handlers.createService({ spec: udp }, call))).code).toBe('ok');
  });

  it('tells the loser of a race for a name that it is taken', async () => {
    const { handlers, store } = controlFixture();
    store.interfere(() => store.seed({ action: 'create', kind: 'service', object: aService() }));
    expect((await failureOf(handlers.createService({ spec: aSpec() }, call))).code).toBe('already-exists');
  });

  it.each<[ReplicationError['code'], string, string]>([
    ['no-quorum', 'unavailable', 'Unreachable managers: other (10.0.0.2:2377).'],
    ['outcome-unknown', 'unknown', 'The change may still be applied'],
    ['overloaded', 'resource-exhausted', 'Because.'],
    ['stopped', 'unavailable', 'Because.'],
  ])('says so when the proposal ends in %s', async (reason, code, message) => {
    const { handlers, store } = controlFixture();
    const missing = {
      raftId: 'a2',
      nodeId: 'other',
      address: '10.0.0.2:2377',
      voter: true,
      reachable: false,
      featureLevel: 1,
    };
    store.failNextProposal(new ReplicationError(reason, 'Because.', reason === 'no-quorum' ? [missing] : []));
    const failure = await failureOf(handlers.createService({ spec: aSpec() }, call));
    expect(failure).toEqual({ code, message: expect.stringContaining(message) as unknown });
  });

  it('asks for a cluster first', async () => {
    const { handlers, store } = controlFixture();
    store.seed({ action: 'remove', kind: 'cluster', id: anId('cluster') });
    expect((await failureOf(handlers.createService({ spec: aSpec() }, call))).code).toBe('failed-precondition');
  });
});

describe('updateService', () => {
  it('raises the spec version if tasks must change, keeps the old spec, and ends a running update', async () => {
    const { handlers, store, service } = await withService();
    store.seed({
      action: 'update',
      kind: 'service',
      object: { ...service, updateStatus: { state: 'paused', startedAtMs: 1, message: '' } },
    });
    const versionIndex = store.view.versionIndex;
    const spec = aSpec({ task: { container: { image: 'nginx:2' } } });
    const { service: after } = await handlers.updateService({ serviceId: service.id, versionIndex, spec }, call);
    expect(after).toMatchObject({ specVersion: 2, history: { version: 2 } });
    const former = [{ version: 1, spec: service.spec, updateStatus: { state: 'paused' } }];
    // The answer leaves them out.
    expect(after.history?.former).toEqual([]);
    const { service: whole } = await handlers.getService({ reference: service.id }, call);
    expect(formerVersions(whole)).toMatchObject(former);
    expect(after.meta.versionIndex).toBe(versionIndex + 1);
    expect(after).not.toHaveProperty('updateStatus');
  });

  it('makes no new version, of either kind, when only the number of replicas changes', async () => {
    const { handlers, service } = await withService();
    const spec = { ...service.spec, mode: { kind: 'replicated' as const, replicas: 5 } };
    const request = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec };
    const { service: after } = await handlers.updateService(request, call);
    expect(after).toMatchObject({ specVersion: 1, spec: { mode: { replicas: 5 } } });
    expect(after).not.toHaveProperty('history');
  });

  it('raises the spec version when a port on the tasks’ own nodes changes', async () => {
    const { handlers, service } = await withService();
    const spec = aSpec({ endpoint: { ports: [{ ...port, publishMode: 'host' }] } });
    const request = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec };
    expect((await handlers.updateService(request, call)).service.specVersion).toBe(2);
  });

  it('changes nothing, not even the version, when the spec is what it was, as stored or as first given', async () => {
    const { handlers, store, service } = await withService();
    for (const spec of [service.spec, aSpec()]) {
      const request = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec };
      expect((await handlers.updateService(request, call)).service).toEqual(service);
    }
    expect(store.view.versionIndex).toBe(service.meta.versionIndex);
  });

  it('does not mind the service’s own ports', async () => {
    const { handlers, service } = await withService({ endpoint: { ports: [port] } });
    const spec = { ...service.spec, task: { ...service.spec.task, forceUpdate: 1 } };
    const request = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec };
    expect((await handlers.updateService(request, call)).service.specVersion).toBe(2);
  });

  it.each<[string, DeepPartial<ServiceSpec>, number, string]>([
    ['an old version', {}, -1, 'aborted'],
    ['another name', { annotations: { name: 'other' } }, 0, 'invalid-argument'],
    ['another mode', { mode: { kind: 'global' } }, 0, 'invalid-argument'],
    ['a bad spec', { task: { container: { image: '' } } }, 0, 'invalid-argument'],
  ])('refuses %s', async (_situation, spec, offset, code) => {
    const { handlers, service } = await withService();
    const versionIndex = service.meta.versionIndex + offset;
    const request = { serviceId: service.id, versionIndex, spec: aSpec(spec) };
    expect((await failureOf(handlers.updateService(request, call))).code).toBe(code);
  });

  it('tells the loser of a race that the service has moved on, and one whose service is gone that it is', async () => {
    const { handlers, store, service } = await withService();
    const request = {
      serviceId: service.id,
      versionIndex: service.meta.versionIndex,
      spec: aSpec({ task: { forceUpdate: 1 } }),
    };
    store.interfere(() => store.seed({ action: 'update', kind: 'service', object: service }));
    expect((await failureOf(handlers.updateService(request, call))).code).toBe('aborted');
    store.seed({ action: 'remove', kind: 'service', id: service.id });
    expect((await failureOf(handlers.updateService(request, call))).code).toBe('not-found');
  });

  it('refuses on a deposed leader only what its barrier confirms', async () => {
    const { handlers, store, service } = await withService();
    store.failBarriers(new ReplicationError('no-quorum', 'No majority answers.'));
    const request = { serviceId: service.id, versionIndex: 99, spec: service.spec };
    expect((await failureOf(handlers.updateService(request, call))).code).toBe('unavailable');
  });
});

describe('removeService', () => {
  it('removes by name, and then knows it no more', async () => {
    const { handlers, store, service } = await withService();
    expect(await handlers.removeService({ reference: 'web' }, call)).toEqual({ serviceId: service.id });
    expect(store.view.count('service')).toBe(0);
    expect((await failureOf(handlers.removeService({ reference: 'web' }, call))).code).toBe('not-found');
  });

  it('tells the second of two that it is gone', async () => {
    const { handlers, store, service } = await withService();
    store.interfere(() => store.seed({ action: 'remove', kind: 'service', id: service.id }));
    expect((await failureOf(handlers.removeService({ reference: 'web' }, call))).code).toBe('not-found');
  });
});

describe('getService and listServices', () => {
  it('count tasks that should run and do', async () => {
    const { handlers, store, service } = await withService({ mode: { kind: 'replicated', replicas: 3 } });
    const task = (id: string, desiredState: 'running' | 'shutdown', state: 'running' | 'failed' | 'starting') =>
      ({
        action: 'create',
        kind: 'task',
        object: aTask({ id: anId(id), serviceId: service.id, desiredState, status: { state } }),
      }) as const;
    store.seed(task('a', 'running', 'running'), task('b', 'running', 'starting'), task('c', 'shutdown', 'running'));
    const { status } = await handlers.getService({ reference: 'web' }, call);
    expect(status).toEqual({ serviceId: service.id, runningTasks: 1, desiredTasks: 3 });
  });

  it('want as many tasks of a global service as the orchestrator has found nodes for', async () => {
    const { handlers, store, service } = await withService({ mode: { kind: 'global' } });
    for (const id of ['a', 'b']) {
      store.seed({ action: 'create', kind: 'task', object: aTask({ id: anId(id), serviceId: service.id }) });
    }
    const { statuses } = await handlers.listServices({ references: [], labels: {}, pageSize: 0, pageToken: '' }, call);
    expect(statuses).toEqual([{ serviceId: service.id, runningTasks: 0, desiredTasks: 2 }]);
  });

  it('select by reference and label, page by page', async () => {
    const { handlers } = controlFixture();
    for (const [name, tier] of [
      ['a', 'front'],
      ['b', 'back'],
      ['c', 'front'],
    ] as const) {
      await handlers.createService({ spec: aSpec({ annotations: { name, labels: { tier } } }) }, call);
    }
    const namesOf = async (request: {
      references?: string[];
      labels?: Record<string, string>;
      pageSize?: number;
      pageToken?: string;
    }) => {
      const answer = await handlers.listServices(
        { references: [], labels: {}, pageSize: 0, pageToken: '', ...request },
        call,
      );
      expect(answer.statuses.map((status) => status.serviceId)).toEqual(answer.services.map((service) => service.id));
      return { names: answer.services.map((service) => service.spec.annotations.name), next: answer.nextPageToken };
    };
    expect((await namesOf({ labels: { tier: 'front' } })).names).toEqual(['a', 'c']);
    expect((await namesOf({ references: ['c', 'a', 'A'] })).names).toEqual(['a', 'c']);
    const first = await namesOf({ pageSize: 2 });
    expect(first.names).toEqual(['a', 'b']);
    expect(await namesOf({ pageSize: 2, pageToken: first.next })).toEqual({ names: ['c'], next: '' });
    expect((await failureOf(namesOf({ references: ['nobody'] }))).code).toBe('not-found');
  });

  it('say who is missing when there is no majority to read from', async () => {
    const { handlers, store } = controlFixture();
    const [, missing] = store.members();
    store.failBarriers(
      new ReplicationError('no-quorum', 'No majority answers.', missing === undefined ? [] : [missing]),
    );
    expect(await failureOf(handlers.getService({ reference: 'web' }, call))).toEqual({
      code: 'unavailable',
      message: expect.stringContaining('(10.0.0.2:2377)') as unknown,
    });
  });

  it('do no work for a caller whose deadline has passed', async () => {
    const { handlers } = controlFixture();
    const late = aCall({ deadlineAtMs: 999 });
    expect((await failureOf(handlers.getService({ reference: 'web' }, late))).code).toBe('deadline-exceeded');
  });
});
