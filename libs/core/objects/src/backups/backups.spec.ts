import { describe, expect, it } from 'vitest';
import { toBackupRetention, validateBackupPolicy } from './backup-policy.ts';
import { computeScheduleStep, isBackupOverdue } from './backup-schedule.ts';
import { findRepositoryProblem, parseBackupCredentials, parseBackupPassword } from './backup-settings.ts';
import { findDebris, findExpired, findUntagged } from './snapshot-tidying.ts';
import { chooseSnapshot, findTakeoverProblem, GOOD_TAG, toVolumeSnapshots, volumeTags } from './volume-snapshots.ts';

const at = (time) => Date.parse(`2026-03-${time}Z`);

describe('a backup schedule', () => {
  const schedule = { cron: '0 3 * * *', timeZone: 'Europe/Berlin' };
  const status = { schedule, sinceMs: at('01T12:00'), handledUntilMs: at('01T12:00') };

  it('does not run for times before it was set or changed', () => {
    const yearly = { ...status, schedule: { cron: '0 0 1 1 *', timeZone: '' } };
    for (const before of [undefined, yearly]) {
      expect(computeScheduleStep(schedule, before, at('05T02:30')).kind).toBe('begin');
    }
  });

  it('runs once at its time in its zone', () => {
    expect(computeScheduleStep(schedule, status, at('02T01:59'))).toEqual({ kind: 'wait', untilMs: at('02T02:00') });
    const step = computeScheduleStep(schedule, status, at('02T02:00'));
    expect(step.kind).toBe('run');
    expect(computeScheduleStep(schedule, step.status, at('02T02:00')).untilMs).toBe(at('03T02:00'));
  });

  it('runs up to an hour late, and reports a later one as missed', () => {
    expect(computeScheduleStep(schedule, status, at('04T02:59')).kind).toBe('run');
    expect(computeScheduleStep(schedule, status, at('02T03:01')).error).toContain('due at 2026-03-02T02:00');
  });

  it('is overdue six hours after the first time without a success', () => {
    expect(isBackupOverdue(schedule, at('01T02:05'), at('02T07:59'))).toBe(false);
    expect(isBackupOverdue(schedule, at('01T02:05'), at('02T08:01'))).toBe(true);
  });
});

describe('a backup policy', () => {
  const valid = { volume: 'v', method: 'stop', retention: toBackupRetention(), dumpCommand: [], restoreCommand: [] };

  it.each([
    [{}, []],
    [{ method: 'dump' }, ['dumpCommand']],
    [{ restoreCommand: ['psql'] }, ['dumpCommand']],
    [{ schedule: { cron: '0 0 31 2 *', timeZone: '' } }, ['schedule.cron']],
    [{ retention: toBackupRetention({}) }, ['retention']],
    [{ retention: toBackupRetention({ daily: -1 }) }, ['retention.daily']],
  ])('with %j has problems at %j', (change, paths) => {
    expect(validateBackupPolicy({ ...valid, ...change }).map(({ path }) => path)).toEqual(paths);
  });
});

describe('the address of a repository', () => {
  it.each([
    '/srv/backups',
    'local:/srv/backups',
    's3:s3.example.com/bucket',
    's3:http://10.0.0.1:9000/bucket',
    'sftp:user@host:/srv/repo',
    'sftp://user@host:2222//srv/repo',
    'rest:https://user@host:8000/',
    'b2:bucket:path',
  ])('may be %s', (address) => expect(findRepositoryProblem(address)).toBeUndefined());

  it.each(['rest:https://user:hunter2@host/', 's3:https://key:hunter2/x@host/b', 'https://user:hunter2@host'])(
    'must not hold a password, as in %s',
    (address) => {
      expect(findRepositoryProblem(address)).toContain('contains a password');
      expect(findRepositoryProblem(address)).not.toContain('hunter2');
    },
  );

  it.each(['backups', '/', 's3:', 'https://host/bucket', 's3:host/b\n'])('must not be %j', (address) => {
    expect(findRepositoryProblem(address)).toContain('Expected an absolute path');
  });
});

describe('the secrets of a repository', () => {
  it('gives the same password however the file was saved', () => {
    for (const text of ['p w', 'p w\n', '\uFEFFp w\r\n'])
      expect(parseBackupPassword(text)).toEqual({ password: 'p w' });
    for (const text of ['\n', 'a\nb', 'a\0b\0']) expect(parseBackupPassword(text)).toHaveProperty('problem');
  });

  it('reads credentials as text, without expanding anything', () => {
    const text = '\uFEFF# keys\r\nexport A="x #y" # one\r\n\r\nB = $HOME#`id`=  # two\r\n';
    expect(parseBackupCredentials(text)).toEqual({ variables: { A: 'x #y', B: '$HOME#`id`=' } });
  });

  it.each(['A=1\nhunter2', 'A=1\nRESTIC_PASSWORD=hunter2', 'A=1\nA=hunter2'])('names only the line of %j', (text) => {
    expect(parseBackupCredentials(text).problem).toContain('line 2');
    expect(parseBackupCredentials(text).problem).not.toContain('hunter2');
  });
});

describe('the snapshots of a volume', () => {
  const facts = { volume: 'db', clusterId: 'c1', method: 'stop', stack: 'shop', labels: { 'a=b': 'x,good', c: '' } };
  const snapshot = (id, takenAtMs, change = {}, tags = [GOOD_TAG]) => ({
    id,
    takenAtMs,
    tags: [...volumeTags({ ...facts, ...change }), ...tags],
  });

  it('keep any label, and count only once they are good', () => {
    const found = toVolumeSnapshots([snapshot('a', 1, {}, [GOOD_TAG, 'size=5', '%=%']), snapshot('b', 2, {}, [])]);
    expect(found).toEqual([{ ...facts, id: 'a', takenAtMs: 1, sizeBytes: 5, fileCount: 0 }]);
    expect(volumeTags(facts).join()).not.toMatch(/,good/);
  });

  it('count once by a receipt, also if tagging has left the untagged one behind', () => {
    const draft = snapshot('a', 1, {}, ['run=r']);
    const receipt = { id: 'b', takenAtMs: 2, tags: ['receipt', 'cluster=c1', 'run=s', 'confirms=r:5:1'] };
    const tagged = snapshot('c', 1, {}, ['run=r', GOOD_TAG]);
    const stateOf = (...all) => [
      toVolumeSnapshots(all).map(({ id }) => id),
      findUntagged(all, 'c1').map(({ id }) => id),
      findDebris(all, 'c1'),
    ];
    expect(stateOf(draft, receipt)).toEqual([['a'], ['a'], []]);
    expect(stateOf(draft, receipt, tagged)).toEqual([['c'], [], ['a']]);
    expect(stateOf(receipt, tagged)).toEqual([['c'], [], ['b']]);
  });

  it('hold back a schedule only while all of them are from another cluster', () => {
    const foreign = snapshot('b', 2, { clusterId: 'c2' });
    const problemWith = (...snapshots) =>
      findTakeoverProblem(toVolumeSnapshots(snapshots), { volume: 'db', clusterId: 'c1' });
    expect(problemWith(foreign)).toContain('swarmctl volume restore db');
    expect([problemWith(), problemWith(snapshot('a', 1), foreign)]).toEqual([undefined, undefined]);
  });

  it("default to the cluster's own newest, and are chosen by an unambiguous ID", () => {
    const all = toVolumeSnapshots([snapshot('ac', 3, { clusterId: 'c2' }), snapshot('ab', 2), snapshot('ba', 1)]);
    const choose = (reference, clusterId = 'c1') => chooseSnapshot(all, { volume: 'db', reference, clusterId });
    expect([choose('').id, choose('b').id]).toEqual(['ab', 'ba']);
    expect(choose('', 'new').problem).toMatch(/ab of cluster c1.*ac of cluster c2.*--snapshot/);
    expect(chooseSnapshot(all.slice(-1), { volume: 'db', reference: '', clusterId: 'new' }).id).toBe('ac');
    expect(choose('a').problem).toContain('several backups');
    expect(choose('f').problem).toContain('no backup');
  });
});

describe('a retention', () => {
  // The 1st is a Sunday.
  const series = ['01T03:00', '02T03:00', '08T03:00', '08T04:10', '08T04:20', '20T03:00'].map((id) => ({
    id,
    takenAtMs: at(id),
  }));

  it.each([
    [{ last: 2 }, ['08T04:20', '20T03:00']],
    [{ hourly: 3 }, ['08T03:00', '08T04:20', '20T03:00']],
    [{ daily: 3 }, ['02T03:00', '08T04:20', '20T03:00']],
    [{ weekly: 3 }, ['01T03:00', '08T04:20', '20T03:00']],
    [{ monthly: 6, yearly: 2 }, ['20T03:00']],
  ])('of %j keeps %j', (counts, kept) => {
    const expired = findExpired(series, toBackupRetention(counts));
    expect(series.map(({ id }) => id).filter((id) => !expired.includes(id))).toEqual(kept);
  });
});
