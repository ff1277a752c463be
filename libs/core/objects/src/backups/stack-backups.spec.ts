import { expect, it } from 'vitest';
import { toBackupRetention } from './backup-policy.ts';
import { findExpiredBackups, findExpiredStackBackups } from './snapshot-tidying.ts';
import { chooseStackBackup, toStackBackups } from './stack-backups.ts';
import { GOOD_TAG, toVolumeSnapshots, volumeTags } from './volume-snapshots.ts';

/** The snapshots of backup `bN`, which was taken at time N. */
function aBackup(number, { beforeRelease, ...others } = {}) {
  return ['db', 'files'].map((volume) => ({
    ...{ id: `${volume}${number}`, volume, takenAtMs: number, method: 'pause', sizeBytes: 0, fileCount: 0 },
    ...{ clusterId: 'own', stack: 'shop', labels: {}, identity: 'first', ...others },
    partOf: {
      ...{ id: `b${number}`, count: 2, key: `./${volume}`, revision: 3, revisionDigest: 'f00', commit: 'abc a, "b"' },
      ...(beforeRelease && { beforeRelease }),
    },
  }));
}

const IDENTITIES = new Map([
  ['db', 'first'],
  ['files', 'first'],
]);
const RULE = { stack: 'shop', retention: toBackupRetention({ last: 1 }) };

it('reads from its tags what a part has recorded', () => {
  const parts = aBackup(1, { beforeRelease: 4 });
  const stored = parts.map((one) => ({ id: one.id, takenAtMs: 1, tags: [GOOD_TAG, ...volumeTags(one)] }));
  expect(toVolumeSnapshots(stored)).toEqual(parts);
});

it('lists only whole backups, which are verified if all of their parts are', () => {
  const [db, files] = aBackup(2);
  const snapshots = [aBackup(1)[0], { ...db, verified: true }, files, ...aBackup(3, { verified: true })];
  expect(toStackBackups(snapshots).map(({ id, verified }) => [id, verified])).toEqual([
    ['b2', undefined],
    ['b3', true],
  ]);
  expect(toStackBackups([db, { ...files, verified: false }])[0].verified).toBe(false);
});

it("prefers the cluster's own latest backup, and does not choose between other clusters", () => {
  const all = toStackBackups([...aBackup(1), ...aBackup(2, { clusterId: 'other' })]);
  const choose = (clusterId, reference = '') => chooseStackBackup(all, { stack: 'shop', reference, clusterId });
  expect([choose('own').id, choose('own', 'b2').id]).toEqual(['b1', 'b2']);
  expect(choose('new').problem).toContain('2 other clusters');
  expect(choose('own', 'b').problem).toContain('several backups');
});

it('expires whole backups, except the newest verified one and those before the last three releases', () => {
  const releases = [2, 3, 4, 5].flatMap((number) => aBackup(number, { beforeRelease: number }));
  const snapshots = [...aBackup(1, { verified: true }), ...releases, ...aBackup(6), ...aBackup(7)];
  expect(findExpiredStackBackups(snapshots, RULE, IDENTITIES)).toEqual(['db2', 'files2', 'db6', 'files6']);
  expect(findExpiredStackBackups(snapshots, { ...RULE, neededId: 'b2' }, IDENTITIES)).toEqual(['db6', 'files6']);
});

it('keeps the backups of data that was since removed and created again', () => {
  const snapshots = [...aBackup(1, { identity: 'former' }), ...aBackup(2), ...aBackup(3)];
  expect(findExpiredStackBackups(snapshots, RULE, IDENTITIES)).toEqual(['db2', 'files2']);
});

it("does not let a volume's own retention take a part away", () => {
  const rules = new Map([['db', { ...RULE, identity: 'first', isDue: true }]]);
  expect(findExpiredBackups([...aBackup(1), ...aBackup(2)], rules)).toEqual([]);
});
