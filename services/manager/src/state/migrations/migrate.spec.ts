import { type Principal, visibleVolumeTexts } from '@skep/access';
import { aCluster, anId, aService, VirtualClock } from '@skep/testing';
import { withRollback, withSpec } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { migrate, untilMigrated } from './migrate.ts';
import { withRecordedQuotes } from './quoted-output.ts';
import { withUpdateReasons } from './update-reasons.ts';
import { withImagesOfPastRollbacks } from './rolled-back-images.ts';

const HOLD = 'dependency: waiting for service db';
const STALL = `after no progress for 1m: ${HOLD}`;
const ROW = 'duplicate key (email)=(ann@example.com). Check both.';
const VIEWER: Principal = { name: 'eve', role: 'viewer', stacks: [] };

const statusOf = (message) => ({ state: 'paused', startedAtMs: 1, message });
const pinWith = (parts) => ({ id: 'data', meta: aService().meta, nodeId: '', unused: false, ...parts });

/** A leader whose voters have announced these levels, with a service and a volume as 0.2.0 stored them. */
function aLeader(featureLevel, levels = [13]) {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const announce = (all) => store.setMembers(all.map((level) => ({ voter: true, featureLevel: level })));
  const pin = pinWith({ backup: { error: `The dump command exited with code 1: ${ROW}` } });
  store.seed(
    { action: 'create', kind: 'cluster', object: aCluster({ featureLevel }) },
    { action: 'create', kind: 'service', object: aService({ id: anId('web'), updateStatus: statusOf(HOLD) }) },
    { action: 'create', kind: 'pin', object: pin },
  );
  announce(levels);
  const stop = new AbortController();
  const run = () => migrate({ store, clock, logger: silentLogger() }, stop.signal);
  return { clock, store, announce, run, stop };
}

describe('the reasons of an update', () => {
  it.each([
    ['update paused due to x', { failureReason: 'due to x' }],
    ['update rolled back to version 2 due to x', { failureReason: 'due to x' }],
    ['rollback completed; the update failed due to x', { failureReason: 'due to x' }],
    ['update paused by an operator', {}],
    [`update paused ${STALL}`, { failureReason: STALL, holdReason: HOLD }],
    [HOLD, { holdReason: HOLD }],
  ])('are taken from "%s", also in a former version', (message, reasons) => {
    const updateStatus = statusOf(message);
    const after = withUpdateReasons(aService({ updateStatus, history: { former: [{ updateStatus }] } }));
    const want = { ...updateStatus, ...reasons };
    expect([after.updateStatus, after.history.former[0].updateStatus]).toStrictEqual([want, want]);
  });

  it('stay as they are stored', () => {
    const service = aService({ updateStatus: { ...statusOf('update paused due to x'), holdReason: HOLD } });
    expect(withUpdateReasons(service)).toEqual(service);
  });
});

it('stores the image that a rollback has left only in the history', () => {
  const good = aService({ spec: { task: { container: { image: 'web:1' } } } });
  const task = { ...good.spec.task, container: { ...good.spec.task.container, image: 'web:2' } };
  const bad = withSpec(good, { ...good.spec, task }, { now: 1 });
  const after = withImagesOfPastRollbacks(withRollback(bad, { version: 1, spec: good.spec }, { now: 2, message: '' }));
  expect(after.rolledBackImages).toEqual({ items: ['web:2'] });
  expect([after, good].map(withImagesOfPastRollbacks)).toEqual([after, good]);
});

describe('the output that a message about a volume quotes', () => {
  it.each([
    'The dump command in task shop_db.1.abc exited with code 1: ',
    'The dump command in task shop_db.1.abc printed nothing: ',
    'The restore command did not read the whole dump: ',
    'The check command exited with code 2 on the restored data: ',
    'A copy of the service "db" did not start on an empty volume and without a network: ',
    'A service that was healthy did not work on node w1. The service db is not healthy: ',
    'The container 0123456789ab was not started again: ',
  ])('is found after "%s" in each record of a pin', (start) => {
    const error = `${start}${ROW}`;
    const recordsWith = (parts) => ({
      operation: { parameters: { failure: error }, ...parts },
      history: { items: [{ notes: ['Done.', error], ...parts }] },
      backup: { error, ...parts, verification: { error, ...parts } },
    });
    expect(withRecordedQuotes(pinWith(recordsWith({})))).toEqual(pinWith(recordsWith({ quoted: { outputs: [ROW] } })));
  });

  it("is not found in the repository's error", () => {
    const pin = pinWith({ backup: { error: 'The service was paused. restic on node w1 could not save: disk full.' } });
    expect(withRecordedQuotes(pin)).toEqual(pin);
  });

  it('is hidden from a viewer after the migration', async () => {
    const { store, run } = aLeader(11);
    const shown = () => visibleVolumeTexts(store.view, VIEWER, [], store.view.get('pin', 'data').backup).error;
    await run();
    expect(shown()).toBe('The dump command exited with code 1: <redacted>');
  });
});

describe('a new leader', () => {
  it('changes nothing in a cluster of the previous release, which has migrated its objects', async () => {
    const { store, run } = aLeader(12, [13, 12, 12]);
    const { versionIndex } = store.view;
    await run();
    expect(store.view.versionIndex).toBe(versionIndex);
  });

  it.each([6, 11])('changes nothing at level %i until most managers are upgraded, and then migrates', async (level) => {
    const { clock, store, announce, run, stop } = aLeader(level, [13, level, level]);
    const { versionIndex } = store.view;
    const [migrated, opened] = [run(), untilMigrated(store, stop.signal)];
    await clock.advance(1_000);
    expect(store.view.versionIndex).toBe(versionIndex);
    announce([13, 13, level]);
    await clock.advance(1_000);
    await Promise.all([migrated, opened]);
    expect(store.view.cluster().featureLevel).toBe(12);
    expect(store.view.get('service', anId('web')).updateStatus.holdReason).toBe(HOLD);
  });

  it('fails among older managers, so that one of them leads again', async () => {
    const { clock, store, run } = aLeader(9, [13, 9, 9]);
    const failure = expect(run()).rejects.toThrow('only some of its managers are upgraded');
    await clock.advance(6_000);
    await failure;
    expect(store.view.cluster().featureLevel).toBe(9);
  });

  it('migrates an object again that changed meanwhile', async () => {
    const { clock, store, run } = aLeader(9);
    const object = { ...store.view.get('service', anId('web')), specVersion: 7 };
    store.interfere(() => store.seed({ action: 'update', kind: 'service', object }));
    await Promise.all([run(), clock.advance(1_000)]);
    expect(store.view.get('service', object.id)).toMatchObject({ specVersion: 7, updateStatus: { holdReason: HOLD } });
  });

  it('tells a caller what to do while the migration cannot begin', async () => {
    const { store, stop } = aLeader(9, [13, 9, 9]);
    await expect(untilMigrated(store, stop.signal, 0)).rejects.toThrow('Stop all managers, install');
  });
});
