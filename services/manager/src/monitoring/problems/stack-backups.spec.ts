// How the backups and restores of a whole stack are reported.
import { NO_BACKUP_REPOSITORY } from '@skep/objects';
import { updateOf } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { server, StackWorld } from '../../../testing/stack-world.ts';
import { computeLocalVolumes } from '../../api/operator/local-volumes/volume-listing.ts';
import { volumeBackupHealth } from '../../volumes/backups/policies/backup-health.ts';
import { partOf, startOperation } from '../../volumes/local-volumes/operations/operation-records.ts';
import { computeActivities } from './activities.ts';
import { computeProblems } from './problems.ts';

const DAY_MS = 24 * 3_600_000;
const SERVICES = { db: server(), web: server('web', 'other:/other'), cache: { image: 'cache' } };
const backup = { schedule: '@daily', verify: '@weekly' };

async function worldWith(options) {
  const world = new StackWorld();
  await world.release(SERVICES, options);
  changePins(world, (pin) => ({ ...pin, created: true }));
  return world;
}

function changePins({ store }, change) {
  store.view.list('pin').forEach((pin, index) => store.seed(...updateOf('pin', change(pin, index)).actions));
}

const nowOf = (world) => world.fixture.clock.wallTimeMs();
const problemsOf = (world, laterMs = 0) =>
  computeProblems(world.store.view, { hasLeader: true, members: [] }, nowOf(world) + laterMs).filter(
    ({ stack }) => stack === 'shop',
  );

describe("a stack's schedule", () => {
  it('fails and becomes overdue once, for the stack', async () => {
    const world = await worldWith({ backup });
    const about = { subject: 'stack', subjectId: 'shop', command: 'swarmctl stack backups shop' };
    expect(problemsOf(world)).toMatchObject([
      {
        ...about,
        title: 'The backup of stack shop cannot start',
        reason: expect.stringContaining(NO_BACKUP_REPOSITORY),
      },
    ]);
    changePins(world, ({ backup: { error: _, ...status }, ...pin }) => ({ ...pin, backup: status }));
    expect(problemsOf(world)).toEqual([]);
    expect(problemsOf(world, 3 * DAY_MS)).toMatchObject([{ ...about, title: 'The backup of stack shop is overdue' }]);
  });

  it('is that of each volume that is not excluded', async () => {
    const world = await worldWith({ backup, data: { 'x-backup': false } });
    changePins(world, (pin) => ({ ...pin, backup: { ...pin.backup, error: 'It was empty.' } }));
    expect(volumeBackupHealth(world.store.view, nowOf(world) + 3 * DAY_MS)).toMatchObject([
      { name: 'shop_other', isOverdue: true },
    ]);
    const listed = computeLocalVolumes(world.store.view, new Map(), { role: 'admin', stacks: [] });
    expect(listed.map((one) => [one.backupSchedule?.cron, one.verifySchedule?.cron])).toEqual([
      [undefined, undefined],
      ['@daily', '@weekly'],
    ]);
  });

  it('warns once of the requests that it holds up', async () => {
    const services = { ...SERVICES, web: { ...SERVICES.web, ports: ['80:80'], depends_on: ['db'] } };
    const pausesWith = async (data) =>
      (await new StackWorld().release(services, { backup, data })).filter((text) => text.includes('Each scheduled'));
    expect(await pausesWith({})).toEqual([
      expect.stringContaining('of stack "shop" ("@daily") pauses shop_db, shop_web,'),
    ]);
    for (const own of [false, { database: 'postgres' }]) {
      expect(await pausesWith({ 'x-backup': own })).toEqual([expect.stringContaining('pauses shop_web,')]);
    }
  });
});

it("reports a stack's restore once, and none of the services that it has stopped", async () => {
  const world = await worldWith({});
  const nowMs = nowOf(world);
  changePins(world, (pin, index) => {
    const { operation } = startOperation([pin], {
      ...partOf({ id: 'op', name: 'shop' }, index),
      kind: 'restore',
      nowMs,
      targetNodeId: 'new',
    });
    return { ...pin, operation: { ...operation, phase: 'stopping', stopsUsers: true, stoppedAtMs: nowMs } };
  });
  await world.pass(10);
  expect(world.status('shop_cache').runningTasks).toBe(0);
  expect(problemsOf(world)).toEqual([]);
  expect(computeActivities(world.store.view, [], nowOf(world))).toMatchObject([
    { subject: 'stack', title: 'The restore of shop', reason: expect.stringContaining('its volumes (stopping)') },
  ]);
  expect(problemsOf(world, 600_000)).toMatchObject([{ title: 'The restore of stack shop keeps its services stopped' }]);
});
