import { lastBackupOf, STACK_LABEL, toBackupRetention } from '@skep/objects';
import { aCluster, aNode, anId, aSecret, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { controlFixture } from '../../../../testing/control-fixture.ts';
import { outcomeOf } from '../../../api/audit/audit-log.ts';
import { planBackup } from '../../../api/operator/backups/backup-plan.ts';
import { checkRestoredVolume, planRestore, resolveSnapshot } from '../../../api/operator/backups/restore-plan.ts';
import { restoreTargets } from '../../../api/operator/backups/restore-target.ts';
import { computeSettings, planSettings } from '../../../api/operator/backups/settings-plan.ts';
import { prepareSpec } from '../../../api/operator/services/service-draft.ts';
import { backupProblems } from '../../../monitoring/problems/data-problems.ts';
import { stateBackupHealth, volumeBackupHealth } from './backup-health.ts';
import { backupSchedules } from '../backup-schedules.ts';
import { repositoryOf } from '../restic/repository.ts';
import { volumesWithPolicies } from './volume-policies.ts';

const HOUR_MS = 3_600_000;
const META = { versionIndex: 0, createdAtMs: 0, updatedAtMs: 0 };
const SETTINGS = { repository: 's3:host/bucket', passwordSecretId: anId('password'), credentialsSecretId: '' };
const POLICY = {
  volume: 'shop_db',
  method: 'dump',
  schedule: { cron: '0 3 * * *', timeZone: '' },
  retention: toBackupRetention(),
  dumpCommand: ['dump'],
  restoreCommand: ['load'],
};
const SNAPSHOT = {
  id: 'ab',
  volume: 'shop_db',
  stack: 'shop',
  method: 'dump',
  clusterId: '',
  labels: {},
  sizeBytes: 1,
};
const ADMIN = { name: 'ada', role: 'admin', stacks: [] };
const OPERATOR = { name: 'otto', role: 'operator', stacks: ['shop'] };

const mount = (source, others) => ({
  type: 'volume',
  source,
  target: `/${source}`,
  readOnly: false,
  tmpfsSizeBytes: 0,
  ...others,
});
const secret = (name, text) => aSecret({ id: anId(name), spec: { annotations: { name }, data: btoa(text) } });

function setUp({ mounts = [mount('shop_db')], policy = POLICY, backups = SETTINGS } = {}) {
  const { store } = controlFixture();
  const annotations = { name: 'shop_db', labels: { [STACK_LABEL]: 'shop' } };
  const service = aService({ spec: { annotations, task: { container: { mounts } }, backups: { items: [policy] } } });
  const put = (kind, object) =>
    store.seed({ action: store.view.get(kind, object.id) ? 'update' : 'create', kind, object });
  const setNode = (name, state) =>
    put('node', aNode({ id: anId(name), description: { hostname: name }, status: { state } }));
  put('cluster', aCluster({ ...(backups && { backups }) }));
  put('secret', secret('password', 'hunter2\n'));
  put('service', service);
  put('pin', { id: 'shop_db', meta: META, nodeId: anId('a'), hostname: 'a', unused: false, stack: 'shop' });
  for (const name of ['a', 'b']) setNode(name, 'ready');
  /** Applies the schedules at an hour, and returns the pin. */
  const tick = (hour) => {
    const { changes } = backupSchedules(() => `op${hour}`).compute(store.view, '', hour * HOUR_MS);
    for (const { actions } of changes) store.seed(...actions);
    return store.view.get('pin', 'shop_db');
  };
  return { view: store.view, store, service, put, setNode, tick };
}

describe('a scheduled backup', () => {
  it('fails once while its node is down, and starts if the node returns within the hour', () => {
    const { tick, setNode } = setUp();
    expect(tick(0).operation).toBeUndefined();
    setNode('a', 'down');
    tick(3);
    expect(tick(3.2)).toMatchObject({
      backup: { error: expect.stringContaining('down') },
      history: { items: [{ state: 'failed' }] },
    });
    setNode('a', 'ready');
    expect(tick(3.5).operation).toMatchObject({ kind: 'backup', parameters: { method: 'dump', scheduled: 'true' } });
  });

  it('records no failure while its node may only be stalled', () => {
    const { tick, put, setNode } = setUp();
    tick(0);
    put('node', aNode({ id: anId('a'), status: { state: 'down', mayBeStalled: true } }));
    expect(tick(3).backup.error).toBeUndefined();
    setNode('a', 'ready');
    expect(tick(3.01).operation).toMatchObject({ kind: 'backup' });
  });

  it('fails at once without a repository, until one is set', () => {
    const { tick, put, store } = setUp({ backups: null });
    tick(0);
    expect(tick(0).backup.error).toContain('no backup repository');
    expect(backupProblems(store.view, 0)).toMatchObject([{ title: 'The backup of volume shop_db cannot start' }]);
    put('cluster', aCluster({ backups: SETTINGS }));
    expect(tick(1).backup.error).toBeUndefined();
  });

  it('covers the volume of each slot that has a task', () => {
    const volume = 'db-{{.Task.Slot}}';
    const { view, put, service } = setUp({ mounts: [mount(volume)], policy: { ...POLICY, volume } });
    for (const slot of [1, 3]) put('task', aTask({ id: anId(`task${slot}`), serviceId: service.id, slot }));
    expect([...volumesWithPolicies(view).keys()].sort()).toEqual(['db-1', 'db-3']);
  });
});

describe("a volume's last backup", () => {
  const verified = { snapshotId: 'ab', takenAtMs: 10, verifiedAtMs: 20 };
  const backup = { succeededAtMs: 30, verification: { verified } };
  const other = { ...SETTINGS, repository: 's3:host/other', setAtMs: 50 };

  it.each([
    ['an empty repository', { ...other, emptyAtMs: 50 }, [], undefined],
    ['no repository', undefined, undefined, undefined],
    ['one that no node could check', other, undefined, undefined],
    ['one with other volumes', other, [{ ...SNAPSHOT, volume: 'logs', takenAtMs: 10 }], undefined],
    ['one with an older backup', other, [{ ...SNAPSHOT, takenAtMs: 10 }], 10],
    ['the same one, unchecked', { ...SETTINGS, setAtMs: 50 }, undefined, 30],
  ])('is what a restore finds after a change to %s', (_, settings, found, atMs) => {
    const { view, store, put } = setUp();
    put('pin', { ...view.get('pin', 'shop_db'), backup });
    store.seed(...planSettings(view, settings, found).change.actions);
    expect(volumeBackupHealth(view, 60)).toMatchObject([{ succeededAtMs: atMs, isElsewhere: atMs === undefined }]);
    expect(lastBackupOf(view.cluster(), view.get('pin', 'shop_db')).verified).toEqual(atMs && verified);
  });

  it('counts only if it began after the change', () => {
    const cluster = aCluster({ backups: { ...SETTINGS, emptyAtMs: 25 } });
    const begunAt = (startedAtMs) =>
      lastBackupOf(cluster, { backup, history: { items: [{ startedAtMs, endedAtMs: 30 }] } }).atMs;
    expect([begunAt(24), begunAt(26)]).toEqual([undefined, 30]);
  });

  it('stays rejected, and a problem, when the schedule of verifications is removed', () => {
    const { view, put, tick } = setUp();
    const verification = { schedule: { schedule: POLICY.schedule }, failedSnapshotId: 'ab', error: 'no rows' };
    put('pin', { ...view.get('pin', 'shop_db'), backup: { verification } });
    expect(tick(0).backup.verification).toEqual({ failedSnapshotId: 'ab', error: 'no rows' });
  });
});

describe('a backup policy', () => {
  it('ends with its mount', () => {
    const { view, service } = setUp();
    const { task } = service.spec;
    const unmounted = { ...service.spec, task: { ...task, container: { ...task.container, mounts: [] } } };
    expect(prepareSpec(view, unmounted, { serviceId: service.id }).backups).toBeUndefined();
    expect(() => prepareSpec(view, unmounted, { serviceId: '' })).toThrow('a volume that the service mounts');
  });

  it('runs its commands only for those who could exec in the service', () => {
    const { view } = setUp({ mounts: [mount('shop_db'), mount('/etc', { type: 'bind' })] });
    const backUp = (principal, method) =>
      planBackup(view, { name: 'shop_db', method }, { principal, id: 'op', nowMs: 0 });
    const restore = () =>
      planRestore(view, { name: 'shop_db', snapshot: SNAPSHOT, targetNodeId: anId('a') }, { principal: OPERATOR });
    for (const attempt of [() => backUp(OPERATOR), restore]) expect(attempt).toThrow('needs the admin role');
    expect([backUp(ADMIN).kind, backUp(OPERATOR, 'stop').kind]).toEqual(['change', 'change']);
  });
});

describe('a restore', () => {
  it("stays on the volume's node unless that is away", () => {
    const { view, setNode } = setUp();
    const nodes = (...names) => names.map((name) => view.get('node', anId(name)));
    expect(restoreTargets(view, 'shop_db', undefined, nodes('b', 'a'))).toEqual(nodes('a'));
    setNode('a', 'down');
    expect(restoreTargets(view, 'shop_db', undefined, nodes('b'))).toEqual(nodes('b'));
    expect(() => restoreTargets(view, 'shop_db', nodes('a')[0], nodes('b'))).toThrow('Node a is down');
  });

  it("does not give another stack's snapshot to a user who may use its name", () => {
    const { view } = setUp();
    const request = { name: 'shop_eu_db', source: '', snapshot: '' };
    const snapshots = [{ ...SNAPSHOT, volume: request.name, stack: 'shop_eu' }];
    checkRestoredVolume(view, OPERATOR, request.name);
    expect(() => resolveSnapshot(view, OPERATOR, request, snapshots)).toThrow('no backup');
    expect(resolveSnapshot(view, ADMIN, request, snapshots)).toBe(snapshots[0]);
    expect(() => checkRestoredVolume(view, OPERATOR, 'blog_db')).toThrow('not in a stack');
  });

  it.each([
    ['', { outcome: 'denied', reason: expect.stringContaining('backup of volume "bank_db" belongs to another stack') }],
    ['ffffffff', { outcome: 'failed', reason: 'not-found' }],
  ])('tells only the audit log whether another stack has the snapshot %j', async (snapshot, recorded) => {
    const snapshots = [{ ...SNAPSHOT, volume: 'bank_db', stack: 'bank' }];
    const request = { name: 'shop_copy', source: 'bank_db', snapshot };
    const errorOf = (among) =>
      Promise.try(() => resolveSnapshot(setUp().view, OPERATOR, request, among)).catch((e) => e);
    const [error, absence] = [await errorOf(snapshots), await errorOf([])];
    expect([error.code, error.message]).toEqual(['not-found', absence.message]);
    expect(outcomeOf(error)).toEqual(recorded);
  });
});

describe('the settings', () => {
  it.each([
    [true, ['Volume shop_db has no backup in the repository']],
    [false, []],
  ])('with a new repository that is empty (%s), report %j', (isEmpty, titles) => {
    const { store, put, tick } = setUp();
    const backUp = (succeededAtMs) => put('pin', { ...tick(0), backup: { ...tick(0).backup, succeededAtMs } });
    const problems = () => backupProblems(store.view, 9).map(({ title }) => title);
    backUp(1);
    const request = { repository: 's3:other/bucket', passwordSecret: 'password' };
    put('cluster', { ...store.view.cluster(), backups: computeSettings(store.view, request, 5, isEmpty) });
    expect(problems()).toEqual(titles);
    backUp(7);
    expect(problems()).toEqual([]);
  });

  it("count the state's last backup only in the repository that has it", () => {
    const { store, put } = setUp();
    const secret = aSecret({ id: anId('phrase'), spec: { annotations: { name: 'phrase' }, data: btoa('other') } });
    store.seed({ action: 'create', kind: 'secret', object: secret });
    const state = { schedule: POLICY.schedule, passphraseSecretId: secret.id, runs: [], succeededAtMs: 1 };
    put('cluster', { ...store.view.cluster(), backups: { ...SETTINGS, state } });
    const lastIn = (repository) => {
      const backups = computeSettings(store.view, { repository, passwordSecret: 'password' }, 5, false);
      put('cluster', { ...store.view.cluster(), backups });
      return stateBackupHealth(store.view, 9)[0].succeededAtMs;
    };
    expect(['s3:a/b', 's3:c/d', SETTINGS.repository].map(lastIn)).toEqual([undefined, undefined, 1]);
  });

  it("do not send one repository's secrets to another", () => {
    const { view } = setUp();
    expect(computeSettings(view, { repository: SETTINGS.repository }, 0)).toMatchObject(SETTINGS);
    expect(() => computeSettings(view, { repository: 's3:other/bucket' }, 0)).toThrow('needs a password');
  });

  it("give restic a REST server's login, and keep it out of messages", () => {
    const { view, put } = setUp();
    put('secret', secret('login', 'RESTIC_REST_USERNAME=me\nRESTIC_REST_PASSWORD=p@ss/word'));
    const settings = { ...SETTINGS, repository: 'rest:https://host/', credentialsSecretId: anId('login') };
    const { environment, redact } = repositoryOf(view, settings);
    expect(environment.RESTIC_REPOSITORY).toBe('rest:https://me:p%40ss%2Fword@host/');
    expect(redact(`${environment.RESTIC_REPOSITORY} hunter2`)).toBe('rest:https://me:<redacted>@host/ <redacted>');
  });
});
