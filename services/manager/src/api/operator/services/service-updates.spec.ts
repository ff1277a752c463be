import type { ServiceSpec } from '@skep/contracts';
import { emptyServiceSpec } from '@skep/objects';
import { anId, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';
import { presentObject } from '../../../state/presentation.ts';

const call = aCall();

/** Services by name, each depending on others, created in this order. */
async function withServices(...given: readonly (readonly [name: string, ...needs: readonly string[]])[]) {
  const fixture = controlFixture();
  for (const [name, ...needs] of given) {
    await fixture.handlers.createService({ spec: dependent(name, ...needs) }, call);
  }
  const change = async (name: string, edit: (spec: ServiceSpec) => ServiceSpec) => {
    const { service } = await fixture.handlers.getService({ reference: name }, call);
    const { id, meta, spec } = service;
    return fixture.handlers.updateService({ serviceId: id, versionIndex: meta.versionIndex, spec: edit(spec) }, call);
  };
  return { ...fixture, change };
}

function dependent(name: string, ...needs: readonly string[]): ServiceSpec {
  const services = needs.map((service) => ({ service, condition: 'healthy' as const }));
  return { ...emptyServiceSpec(name, 'app:1'), ...(needs.length === 0 ? {} : { dependsOn: { services } }) };
}

const image = (name: string) => (spec: ServiceSpec) => {
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image: name } } };
};

describe('a version in its monitor period', () => {
  it.each([
    { states: ['running'], updatedTasks: 1, want: 'app:2' },
    { states: ['starting'], updatedTasks: 0, want: 'app:1' },
    { states: ['failed', 'running'], updatedTasks: 1, want: 'app:1' },
  ] as const)('with tasks $states leaves $want to roll back to', async ({ states, updatedTasks, want }) => {
    const { handlers, change, store } = await withServices(['web']);
    const { id, spec, specVersion } = (await change('web', image('app:2'))).service;
    const { service } = await handlers.getService({ reference: id }, call);
    const updateStatus = { state: 'updating', startedAtMs: 1, message: '' } as const;
    store.seed({ action: 'update', kind: 'service', object: { ...service, updateStatus } });
    for (const state of states) {
      const desiredState = state === 'failed' ? 'shutdown' : 'running';
      const task = { id: anId(state), serviceId: id, spec: spec.task, specVersion };
      store.seed({ action: 'create', kind: 'task', object: aTask({ ...task, desiredState, status: { state } }) });
    }
    expect((await handlers.getService({ reference: id }, call)).status.updatedTasks).toBe(updatedTasks);
    await change('web', image('app:3'));
    const back = await handlers.rollBackService({ reference: 'web' }, call);
    expect(back.service.spec.task.container.image).toBe(want);
  });
});

describe('rollBackService', () => {
  it('restores a version, by default the last good one, and lists the versions if it cannot', async () => {
    const { handlers, change, clock } = await withServices(['web']);
    expect((await failureOf(handlers.rollBackService({ reference: 'web' }, call))).message).toContain(
      'has no previous version that was fully rolled out',
    );
    await change('web', image('app:2'));
    await change('web', image('app:3'));
    // By then it has turned out that no task had to be replaced: there are none.
    clock.pass(60_000);
    const { service } = await handlers.rollBackService({ reference: 'web', toVersion: 1 }, call);
    expect(service).toMatchObject({
      specVersion: 4,
      spec: { task: { container: { image: 'app:1' } } },
      history: { version: 4, rolledBackTo: 1, former: [{ version: 3 }, { version: 2 }, { version: 1 }] },
      updateStatus: { state: 'rollback-started', message: 'rolled back to version 1 by an operator' },
    });
    expect((await handlers.rollBackService({ reference: 'web' }, call)).service.history?.rolledBackTo).toBe(3);
    expect(await failureOf(handlers.rollBackService({ reference: 'web', toVersion: 9 }, call))).toEqual({
      code: 'failed-precondition',
      message:
        'Service web cannot be rolled back to version 9, which is not in its history. ' +
        'Choose one of its previous versions: 4, 3, 2, 1.',
    });
  });

  it('refuses a version whose port belongs to another service now', async () => {
    const { handlers, change } = await withServices(['web'], ['other']);
    const publish = (ports: readonly number[]) => (spec: ServiceSpec) => {
      const endpoint = { ports: ports.map((port) => ({ name: '', targetPort: 80, publishedPort: port })) };
      return { ...spec, endpoint };
    };
    await change('web', publish([8080]));
    await change('web', publish([]));
    await change('other', publish([8080]));
    const failure = await failureOf(handlers.rollBackService({ reference: 'web', toVersion: 2 }, call));
    expect(failure).toMatchObject({ code: 'failed-precondition' });
    expect(failure.message).toContain('Port 8080/tcp is already published by service "other"');
  });
});

describe('steerUpdate', () => {
  it('changes the state of an update, and says why it can not', async () => {
    const { handlers, store, change } = await withServices(['web']);
    await change('web', image('app:2'));
    const { service } = await handlers.getService({ reference: 'web' }, call);
    expect(await failureOf(handlers.steerUpdate({ reference: 'web', steering: 'pause' }, call))).toEqual({
      code: 'failed-precondition',
      message:
        'The update of service web cannot be paused: no update is in progress. ' +
        'The state must be updating or canary or ' +
        'rollback-started.',
    });
    const updateStatus = { state: 'canary', startedAtMs: 1, message: '' } as const;
    store.seed({ action: 'update', kind: 'service', object: { ...service, updateStatus } });
    const { service: promoted } = await handlers.steerUpdate({ reference: 'web', steering: 'promote' }, call);
    expect(promoted.updateStatus).toMatchObject({ state: 'updating', promoted: true });
    const { service: aborted } = await handlers.steerUpdate({ reference: 'web', steering: 'abort' }, call);
    expect(aborted).toMatchObject({
      spec: { task: { container: { image: 'app:1' } } },
      updateStatus: { state: 'rollback-started' },
    });
  });
});

describe('a dependency', () => {
  it('is kept by name, whichever way it was given', async () => {
    const { handlers } = await withServices(['db']);
    const { service: db } = await handlers.getService({ reference: 'db' }, call);
    const { service } = await handlers.createService({ spec: dependent('web', db.id) }, call);
    expect(service.spec.dependsOn).toEqual({ services: [{ service: 'db', condition: 'healthy' }] });
  });

  it('on a service that is not there is refused', async () => {
    const { handlers } = await withServices();
    expect(await failureOf(handlers.createService({ spec: dependent('web', 'db') }, call))).toEqual({
      code: 'invalid-argument',
      message: 'dependsOn.services[0].service: "db" given, wanted a service. There is no service "db".',
    });
  });

  it('that closes a circle is refused, and the circle told', async () => {
    const { change } = await withServices(['db'], ['api', 'db'], ['web', 'api']);
    const closing = change('db', (spec) => ({ ...spec, dependsOn: { services: [{ service: 'web' }] } }));
    expect(await failureOf(closing)).toEqual({
      code: 'invalid-argument',
      message:
        'dependsOn.services[0].service: "web" creates a dependency cycle: ' +
        'db needs web needs api needs db. Remove one of these dependencies.',
    });
  });
});

describe('the credentials of a service that moves to another registry', () => {
  const [A, B] = ['a.test', 'b.test'].map((registry) => ({ registry, registryAuth: `key of ${registry}` }));

  async function moved() {
    const { handlers, store } = controlFixture();
    const spec = emptyServiceSpec('web', 'a.test/app:1');
    const { id, meta } = (await handlers.createService({ spec, registryCredentials: A }, call)).service;
    const update = { serviceId: id, versionIndex: meta.versionIndex, spec: image('b.test/app:2')(spec) };
    const updated = await handlers.updateService({ ...update, registryCredentials: B }, call);
    const rollBack = (toVersion) => handlers.rollBackService({ reference: id, toVersion }, call);
    return { handlers, store, updated, rollBack, stored: () => store.view.get('service', id) };
  }

  it('come back with their version, and appear in no response or event', async () => {
    const { handlers, store, updated, rollBack, stored } = await moved();
    const back = await rollBack(1);
    expect(stored()).toMatchObject({ registryCredentials: A, formerCredentials: { items: [B] } });
    const event = presentObject({ kind: 'service', object: stored() }, store);
    const shown = [updated, back, event, await handlers.getService({ reference: 'web' }, call)];
    expect(JSON.stringify(shown)).not.toMatch(/key of|formerCredentials/);
    await rollBack(2);
    expect(stored()).toMatchObject({ registryCredentials: B, formerCredentials: { items: [A] } });
  });
});
