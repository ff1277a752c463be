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

it('makes a second deploy wait for the first across a step forward', async () => {
  const { world, api, stepForward } = setUp();
  const begin = (token) =>
    api.Stacks.beginDeploy({ stack: 'shop', token, timeoutMs: 0, rollbackOnFailure: false }, aCall());
  const advance = (step) => api.Stacks.advanceDeploy({ stack: 'shop', token: 'first', step, file: '' }, aCall());
  await begin('first');
  await world.deploy([member('web', 'web:1')], 1_000);
  await advance('applied');
  stepForward();
  expect((await begin('second')).busyWith).toMatchObject({ state: 'converging' });
  await advance('renew');
  expect((await begin('second')).busyWith).toMatchObject({ state: 'converging' });
});

it('makes a second deploy wait for the first when a step back is followed', async () => {
  const { world, api } = setUp();
  const { clock } = world.fixture;
  const begin = (token) =>
    api.Stacks.beginDeploy({ stack: 'shop', token, timeoutMs: 0, rollbackOnFailure: false }, aCall());
  await begin('first');
  await world.deploy([member('web', 'web:1')], 90_000);
  clock.wallTimeMs = () => clock.nowMs - 59_000;
  for (const step of ['applied', 'renew', 'renew']) {
    await api.Stacks.advanceDeploy({ stack: 'shop', token: 'first', step, file: '' }, aCall());
    clock.pass(20_000);
  }
  expect((await begin('second')).busyWith).toMatchObject({ state: 'converging' });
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
