import { expect, it } from 'vitest';
import { aCall, operatorApiOf } from '../../../testing/control-fixture.ts';
import { member } from '../../../testing/deploy-world.ts';
import { ReleaseWorld } from '../../../testing/release-world.ts';
import { TimestampClock } from '../../state/reconcile/timestamp-clock.ts';

function setUp() {
  const world = new ReleaseWorld();
  const { clock } = world.fixture;
  const api = operatorApiOf({ ...world.dependencies, clock: new TimestampClock({ clock, logger: world.logger }) });
  const stepForward = () => (clock.wallTimeMs = () => clock.nowMs + 59_000);
  return { world, api, stepForward };
}

it('completes the stability check of a service across a step forward', async () => {
  const { world, api, stepForward } = setUp();
  await world.deploy([member('web', 'web:1')], 1_000);
  const { id: serviceId, specVersion } = world.service('web');
  const request = { changes: [{ serviceId, specVersion }], timeoutMs: 0, sinceAtMs: 0 };
  const verdict = async () => (await api.Control.judgeServices(request, aCall())).states[0].verdict;
  stepForward();
  expect(await verdict()).toBe('progressing');
  world.fixture.clock.pass(30_000);
  expect(await verdict()).toBe('succeeded');
});

it('restarts the timeout of a change after a step forward', async () => {
  const { world, api, stepForward } = setUp();
  await world.deploy([member('web', 'web:1')], 0);
  const { id: serviceId, specVersion } = world.service('web');
  const request = { changes: [{ serviceId, specVersion }], timeoutMs: 100_000, sinceAtMs: 0 };
  stepForward();
  const verdicts = [];
  for (const waitMs of [0, 60_000, 100_000]) {
    world.fixture.clock.pass(waitMs);
    verdicts.push((await api.Control.judgeServices(request, aCall())).states[0].verdict);
  }
  expect(verdicts).toEqual(['progressing', 'progressing', 'failed']);
});
