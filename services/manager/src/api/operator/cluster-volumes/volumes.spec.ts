import type { SecretSpec, VolumeSpec } from '@skep/contracts';
import { emptyServiceSpec } from '@skep/objects';
import { anId, aTask, aVolume } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

const call = aCall();
const { spec } = aVolume();

function aSecretSpec(name: string, data: Buffer): SecretSpec {
  return { annotations: { name, labels: {} }, data: data.toString('base64') };
}

describe('a volume', () => {
  it('is made as it was asked for, and waits for its plugin', async () => {
    const { handlers } = controlFixture();
    const { volume } = await handlers.createVolume({ spec }, call);
    expect(volume).toMatchObject({ spec, attachments: [], creating: false, problem: '' });
    expect(await handlers.getVolume({ reference: 'data' }, call)).toEqual({ volume, users: [] });
    expect((await handlers.listVolumes({ pageSize: 0, pageToken: '' }, call)).volumes).toEqual([volume]);
    expect(await failureOf(handlers.createVolume({ spec }, call))).toMatchObject({ code: 'already-exists' });
  });

  it('keeps the secrets that its plugin needs, and is the same with them by name or id', async () => {
    const { handlers } = controlFixture();
    const { secret } = await handlers.createSecret({ spec: aSecretSpec('storage', Buffer.from('sesame')) }, call);
    const wanted = { ...spec, secrets: { items: { password: 'storage' } } };
    const { volume } = await handlers.createVolume({ spec: wanted }, call);
    expect(volume.spec.secrets).toEqual({ items: { password: secret.id } });
    const { versionIndex } = volume.meta;
    const again = await handlers.updateVolume({ volumeId: volume.id, versionIndex, spec: wanted }, call);
    expect(again.volume.meta.versionIndex).toBe(versionIndex);
    expect(await failureOf(handlers.removeSecret({ reference: 'storage' }, call))).toMatchObject({
      code: 'failed-precondition',
      message: 'The secret "storage" is in use by volume data. Remove the volume first.',
    });
  });

  it.each([
    ['bytes', 'Use a secret that contains text'],
    ['long', 'secrets: 20000 bytes in total exceed the limit of 16384'],
    ['missing', 'There is no secret "missing"'],
  ])('is refused with a secret that no plugin can be told: %s', async (password, complaint) => {
    const { handlers } = controlFixture();
    await handlers.createSecret({ spec: aSecretSpec('bytes', Buffer.from([0xff])) }, call);
    await handlers.createSecret({ spec: aSecretSpec('long', Buffer.alloc(20_000, 'a')) }, call);
    const secrets = { items: { password } };
    expect((await failureOf(handlers.createVolume({ spec: { ...spec, secrets } }, call))).message).toContain(complaint);
  });

  it('changes its labels and availability alone', async () => {
    const { handlers } = controlFixture();
    const { id: volumeId, meta } = (await handlers.createVolume({ spec }, call)).volume;
    const update = (change: Partial<VolumeSpec>, versionIndex = meta.versionIndex) =>
      handlers.updateVolume({ volumeId, versionIndex, spec: { ...spec, ...change } }, call);
    const { code, message } = await failureOf(update({ scope: 'multi', driver: 'other' }));
    expect([code, message]).toEqual([
      'failed-precondition',
      expect.stringContaining('cannot be changed: driver, scope.'),
    ]);
    expect((await update({ availability: 'drain' })).volume.spec.availability).toBe('drain');
    expect(await failureOf(update({ availability: 'pause' }))).toMatchObject({ code: 'aborted' });
  });

  it('stays while services ask for it or tasks have it, unless by force', async () => {
    const { handlers, store } = controlFixture();
    const { id } = (await handlers.createVolume({ spec }, call)).volume;
    const web = emptyServiceSpec('web', 'nginx');
    const mounts = [{ type: 'cluster', source: 'Data', target: '/d', readOnly: false, tmpfsSizeBytes: 0 }] as const;
    const container = { ...web.task.container, mounts };
    const { service } = await handlers.createService({ spec: { ...web, task: { ...web.task, container } } }, call);
    const volumes = { items: [{ target: '/d', volumeId: id, readOnly: false }] };
    const object = aTask({ id: anId('t'), serviceName: 'db', status: { state: 'running' }, volumes });
    store.seed({ action: 'create', kind: 'task', object });
    const remove = (force: boolean) => handlers.removeVolume({ reference: 'data', force }, call);
    const { code, message } = await failureOf(remove(false));
    expect(code).toBe('failed-precondition');
    expect(message).toContain(`in use by service web, task ${anId('t')} of service db.`);

    await handlers.removeService({ reference: service.id }, call);
    store.seed({ action: 'remove', kind: 'task', id: anId('t') });
    await remove(false);
    expect((await handlers.getVolume({ reference: 'data' }, call)).volume.removing).toBe(true);
    await remove(true);
    expect(await failureOf(remove(true))).toMatchObject({ code: 'not-found' });
  });
});
