import { mustExist } from '@skep/base';
import type { FileReference, SecretSpec, WatchResponse } from '@skep/contracts';
import { emptyServiceSpec, watchOf } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, RecordedOutput } from '../../../../testing/control-fixture.ts';

const call = aCall();
const HUNTER2 = 'aHVudGVyMg==';

function aSpec(name: string, over: Partial<SecretSpec> = {}): SecretSpec {
  return { annotations: { name, labels: {} }, data: HUNTER2, ...over };
}

function aServiceWith(...secrets: readonly Partial<FileReference>[]) {
  const spec = emptyServiceSpec('web', 'nginx');
  const references = secrets.map((one) => ({ source: 'pass', name: '', target: '', uid: 0, gid: 0, ...one }));
  const files = { secrets: references, configs: [] };
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, files } } };
}

describe('a secret', () => {
  it('is in no answer, and in no event', async () => {
    const { handlers } = controlFixture();
    const ending = new AbortController();
    const out = new RecordedOutput<WatchResponse>();
    const watching = handlers.watch(watchOf({}), aCall({ signal: ending.signal }), out);
    await out.received(1);
    const { secret } = await handlers.createSecret({ spec: aSpec('pass') }, call);
    const labelled = { annotations: { name: 'pass', labels: { a: 'b' } }, data: '' };
    const { versionIndex } = secret.meta;
    const updated = await handlers.updateSecret({ secretId: secret.id, versionIndex, spec: labelled }, call);
    const answers = [
      secret,
      updated,
      await handlers.getSecret({ reference: 'pass' }, call),
      await handlers.listSecrets({ pageSize: 0, pageToken: '' }, call),
      await handlers.removeSecret({ reference: 'pass' }, call),
      await out.received(4),
    ];
    expect(JSON.stringify(answers)).not.toContain(HUNTER2);
    expect(updated.secret.spec.annotations.labels).toEqual({ a: 'b' });
    ending.abort();
    await watching;
  });

  it.each<[string, SecretSpec, string]>([
    ['a name that is taken', aSpec('PASS'), 'already-exists'],
    ['a name that is none', aSpec('a b'), 'invalid-argument'],
    ['nothing in it', aSpec('empty', { data: '' }), 'invalid-argument'],
    ['an unknown placeholder', aSpec('t', { data: btoa('{{.Secret}}'), templateDriver: 'golang' }), 'invalid-argument'],
  ])('with %s is refused, and not cited', async (_name, spec, code) => {
    const { handlers } = controlFixture();
    await handlers.createSecret({ spec: aSpec('pass') }, call);
    const failure = await failureOf(handlers.createSecret({ spec }, call));
    expect(failure.code).toBe(code);
    expect(failure.message).not.toContain('.Secret');
  });

  it('keeps its name and what it holds for life', async () => {
    const { handlers } = controlFixture();
    const { secret } = await handlers.createSecret({ spec: aSpec('pass') }, call);
    const update = (spec: SecretSpec) =>
      failureOf(handlers.updateSecret({ secretId: secret.id, versionIndex: secret.meta.versionIndex, spec }, call));
    expect((await update(aSpec('other'))).message).toContain('name of secret "pass" cannot be changed');
    expect(await update(aSpec('pass', { data: btoa('other') }))).toMatchObject({ code: 'failed-precondition' });
    expect((await update(aSpec('pass'))).code).toBe('ok');
  });
});

describe('a service with a secret', () => {
  it('has it by id and name, and keeps it from being removed', async () => {
    const { handlers } = controlFixture();
    const { secret } = await handlers.createSecret({ spec: aSpec('pass') }, call);
    const { service } = await handlers.createService({ spec: aServiceWith({}) }, call);
    expect(service.spec.task.container.files?.secrets).toMatchObject([{ source: secret.id, name: 'pass' }]);
    expect(await failureOf(handlers.removeSecret({ reference: 'pass' }, call))).toEqual({
      code: 'failed-precondition',
      message: 'The secret "pass" is in use by service web. Remove it from them first.',
    });
    expect((await handlers.getSecret({ reference: 'pass' }, call)).services).toEqual(['web']);
    await handlers.removeService({ reference: 'web' }, call);
    expect((await failureOf(handlers.removeSecret({ reference: 'pass' }, call))).code).toBe('ok');
  });

  it('is refused when there is no such secret, or two would be at one place', async () => {
    const { handlers } = controlFixture();
    const missing = await failureOf(handlers.createService({ spec: aServiceWith({}) }, call));
    expect(missing.message).toBe(
      'task.container.files.secrets[0].source: "pass" given, wanted a secret. There is no secret "pass".',
    );
    await handlers.createSecret({ spec: aSpec('pass') }, call);
    // By name and by the beginning of its id: only the managers can tell that both are the same.
    const twice = aServiceWith({}, { source: anId('made2').slice(0, 5) });
    expect((await failureOf(handlers.createService({ spec: twice }, call))).message).toContain('secrets[1].target');
  });

  it('keeps what its update may be rolled back to, and can go back only to what is there', async () => {
    const { handlers, store } = controlFixture();
    await handlers.createSecret({ spec: aSpec('pass') }, call);
    await handlers.createSecret({ spec: aSpec('pass-2') }, call);
    const { service } = await handlers.createService({ spec: aServiceWith({}) }, call);
    const { versionIndex } = service.meta;
    const rotated = aServiceWith({ source: 'pass-2', target: 'pass' });
    await handlers.updateService({ serviceId: service.id, versionIndex, spec: rotated }, call);
    const noteUpdate = (state: 'updating' | 'completed') => {
      const object = mustExist(store.view.get('service', service.id), 'the service');
      const updateStatus = { state, startedAtMs: 1, message: '' };
      store.seed({ action: 'update', kind: 'service', object: { ...object, updateStatus } });
    };
    noteUpdate('updating');
    expect(await failureOf(handlers.removeSecret({ reference: 'pass' }, call))).toEqual({
      code: 'failed-precondition',
      message: expect.stringContaining('if the update of service web is rolled back') as unknown,
    });
    noteUpdate('completed');
    await handlers.removeSecret({ reference: 'pass' }, call);
    const { message } = await failureOf(handlers.rollBackService({ reference: 'web', toVersion: 1 }, call));
    expect(message).toContain('uses the secret "pass", which has been removed');
  });
});

describe('a config', () => {
  it('is shown by itself, and not in lists', async () => {
    const { handlers } = controlFixture();
    const { config } = await handlers.createConfig({ spec: aSpec('motd') }, call);
    expect((await handlers.getConfig({ reference: config.id }, call)).config.spec.data).toBe(HUNTER2);
    expect((await handlers.listConfigs({ pageSize: 0, pageToken: '' }, call)).configs).toEqual([config]);
    expect(config.spec.data).toBe('');
  });
});

describe('a plan', () => {
  it('makes secrets for the services that name them, without knowing what they hold', async () => {
    const { handlers } = controlFixture();
    const plan = await handlers.planChanges(
      {
        changes: [
          { kind: 'secret', spec: aSpec('pass', { data: '' }) },
          { kind: 'service', spec: aServiceWith({}) },
        ],
      },
      call,
    );
    expect(plan.secrets).toMatchObject([{ name: 'pass', deed: 'create' }]);
    expect(plan.services).toMatchObject([{ name: 'web', deed: 'create' }]);
  });
});
