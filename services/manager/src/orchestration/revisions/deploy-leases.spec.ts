import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished } from 'vitest';
import { aCall } from '../../../testing/control-fixture.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { ReleaseWorld } from '../../../testing/release-world.ts';
import { RevisionController } from './revision-controller.ts';
import { LEASE_MS } from './leases.ts';

it.each([0, 59_000, -59_000])("holds a deploy's lease while its clock is %i ms from the API's", async (stepMs) => {
  const world = new ReleaseWorld();
  const { store, logger, api, fixture } = world;
  const clock = new VirtualClock();
  clock.jump(fixture.clock.wallTimeMs() + stepMs - clock.wallTimeMs());
  const stop = new AbortController();
  const running = new RevisionController({ store, clock, logger, failures: NO_FAILURES }).run(stop.signal);
  onTestFinished(() => (stop.abort(), running));
  const isApplyingAfter = async (durationMs) => {
    fixture.clock.pass(durationMs);
    await clock.advance(durationMs);
    return world.revisions[0]?.state === 'applying';
  };
  const deploy = { stack: 'shop', token: 't' };

  await api.Stacks.beginDeploy({ ...deploy, timeoutMs: 0, rollbackOnFailure: false }, aCall());
  expect(await isApplyingAfter(LEASE_MS - 1_000)).toBe(true);
  await api.Stacks.advanceDeploy({ ...deploy, step: 'renew' }, aCall());
  expect(await isApplyingAfter(LEASE_MS - 1_000)).toBe(true);
  expect(await isApplyingAfter(2_000)).toBe(false);
});
