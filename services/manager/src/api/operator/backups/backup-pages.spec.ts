import { anId } from '@skep/objects/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { aCall, controlFixture, OPEN_GUARD, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { RepositoryQueries } from './repository-queries.ts';

const snapshotOf = (id, stack) => ({
  ...{ id, volume: 'db', stack, takenAtMs: 1, clusterId: 'one', method: 'live', labels: {} },
  partOf: { id, count: 1, key: 'db', revision: 0, commit: '' },
});
const SNAPSHOTS = [snapshotOf('a', 'shop'), snapshotOf('b', 'blog'), snapshotOf('c', 'shop'), snapshotOf('d', 'shop')];

it.each([
  ['snapshots', (api, page, call) => api.Backups.listVolumeBackups({ name: '', ...page }, call)],
  ['backups', (api, page, call) => api.StackBackups.listStackBackups({ stack: '', ...page }, call)],
])("gives the caller's %s in pages, from one reading of the repository", async (field, list) => {
  const read = vi.spyOn(RepositoryQueries.prototype, 'list').mockResolvedValue({ snapshots: SNAPSHOTS });
  onTestFinished(() => read.mockRestore());
  let stacks = ['shop'];
  const guard = { ...OPEN_GUARD, principalOf: () => ({ name: 'vera', role: 'viewer', stacks }) };
  const api = operatorApiOf(controlFixture().dependencies, { guard });
  const ask = (page) => list(api, page, aCall({ caller: { kind: 'user', userId: anId('u') } }));
  const idsOf = (response) => response[field].map(({ id }) => id).join('');

  const first = await ask({ pageSize: 2 });
  const next = { pageSize: 2, pageToken: first.nextPageToken };
  stacks = ['blog'];
  await expect(ask(next)).rejects.toMatchObject({ code: 'out-of-range' });
  stacks = ['shop'];
  const last = await ask(next);
  expect([idsOf(first), idsOf(last), last.nextPageToken]).toEqual(['ac', 'd', undefined]);
  expect(read).toHaveBeenCalledOnce();
  expect(idsOf(await ask({}))).toBe('acd');
});
