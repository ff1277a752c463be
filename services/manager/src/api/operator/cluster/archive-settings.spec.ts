import { aCluster } from '@skep/objects/testing';
import { describe, expect, it, vi } from 'vitest';
import { aCall, controlFixture, failureOf, operatorApiOf } from '../../../../testing/control-fixture.ts';

const call = aCall();
const url = 'redis://cache';

async function setUp() {
  const { store, dependencies, handlers } = controlFixture();
  const spec = { annotations: { name: 'password', labels: {} }, data: 'c2VjcmV0' };
  const { secret } = await handlers.createSecret({ spec }, call);
  const findRedisProblem = vi.fn();
  const { updateArchive, checkArchive } = operatorApiOf(dependencies, { findRedisProblem }).ArchiveSettings;
  return {
    store,
    handlers,
    secret,
    findRedisProblem,
    update: (request) => updateArchive(request, call),
    check: () => checkArchive({}, call),
    stored: () => store.view.cluster().redisArchive,
  };
}

describe("the archive's settings", () => {
  it('keep their limits for a new URL, but not their password', async () => {
    const { update, stored, secret } = await setUp();
    await update({ url, passwordSecret: 'password' });
    await update({ maxAgeMs: 60_000 });
    expect(stored()).toMatchObject({ url, passwordSecretId: secret.id, maxAgeMs: 60_000, maxSizeBytes: 2 ** 30 });
    await update({ url: 'redis://other' });
    expect(stored()).toMatchObject({ url: 'redis://other', passwordSecretId: '', maxAgeMs: 60_000 });
    await update({ url: 'embedded' });
    expect(stored()).toBeUndefined();
  });

  it('survive an update of the spec by a client that does not know them', async () => {
    const { update, stored, store, handlers } = await setUp();
    await update({ url });
    const { versionIndex } = store.view.cluster().meta;
    await handlers.updateCluster({ versionIndex, spec: { ...aCluster().spec, taskHistoryLimit: 1 } }, call);
    expect(stored().url).toBe(url);
  });

  it('need a working Redis, except for their limits', async () => {
    const { update, check, stored, findRedisProblem } = await setUp();
    await update({ url });
    findRedisProblem.mockResolvedValue('Down.');
    expect((await failureOf(update({ url: 'redis://other' }))).message).toBe('Down. Nothing was changed.');
    await update({ maxSizeBytes: 2 ** 20 });
    expect(stored()).toMatchObject({ url, maxSizeBytes: 2 ** 20 });
    expect(await check()).toEqual({ problem: 'Down.' });
  });

  it('hold on to their secret, also against a removal that was planned earlier', async () => {
    const { update, stored, store, handlers, secret } = await setUp();
    await update({ url, passwordSecret: 'password' });
    const remove = () => failureOf(handlers.removeSecret({ reference: 'password' }, call));
    expect((await remove()).message).toContain('in use by the archive');
    const object = store.view.cluster();
    await update({ passwordSecret: '' });
    store.interfere(() => store.seed({ action: 'update', kind: 'cluster', object }));
    expect((await remove()).code).toBe('failed-precondition');
    expect(stored().passwordSecretId).toBe(secret.id);
    await update({ url: 'embedded' });
    expect((await remove()).code).toBe('ok');
  });

  it.each([
    [{ url: 'redis://:hunter2@cache' }, /contains a password/],
    [{ url: 'redis://hunter2@cache' }, /--archive-password-secret/],
    [{ url, passwordSecret: 'absent' }, /absent/],
    [{ url, sentinelPasswordSecret: 'password' }, /sentinelPasswordSecret/],
    [{ url, maxAgeMs: 0 }, /maxAgeMs/],
    [{ url, maxSizeBytes: 1 }, /maxSizeBytes/],
    [{ maxAgeMs: 60_000 }, /embedded archive has no/],
  ])('refuse %j', async (request, problem) => {
    const { update, stored } = await setUp();
    const { message } = await failureOf(update(request));
    expect(message).toMatch(problem);
    expect(message).not.toContain('hunter2');
    expect(stored()).toBeUndefined();
  });
});
