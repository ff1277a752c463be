// One release goes through each client: the real swarmctl over gRPC, and the dashboard's handler. The managers'
// handlers and controllers are real too. Workers are fakes, and time passes only while somebody waits.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { RpcServer } from '@skep/adapter-grpc';
import { SeededRandom } from '@skep/base';
import { ReleaseWorld } from '@skep/manager/testing';
import { runCommandLine } from '@skep/swarmctl/testing';
import { expect, it, onTestFinished } from 'vitest';

const FIRST_SEED = Number(process.env['SKEP_SEED'] ?? 1);

/** What a release does to the file, and the verdict that it deserves. */
const RELEASES = [
  ['a new image', 'succeeded', ({ web }) => (web.image = 'app:2')],
  ['a new migration', 'succeeded', ({ web, migrate }) => ([web.image, migrate.image] = ['app:2', 'once:2'])],
  ['a rename', 'succeeded', (all) => Object.assign(all, { site: all.web, web: undefined })],
  ['a broken rename', 'failed', (all) => Object.assign(all, { site: { ...all.web, image: 'bad:1' }, web: undefined })],
  ['a crash', 'failed', ({ web }) => (web.image = 'bad:1')],
  ['a failed migration', 'failed', ({ web, migrate }) => ([web.image, migrate.image] = ['app:2', 'bad:1'])],
  ['no node', 'failed', ({ web }) => (web.deploy.placement = { constraints: ['node.hostname==nowhere'] })],
  [
    'used-up attempts',
    'failed',
    (all) =>
      (all.agent = {
        image: 'bad:1',
        deploy: { mode: 'global', restart_policy: { condition: 'on-failure', max_attempts: 1 } },
      }),
  ],
  [
    'a failed job',
    'failed',
    (all) => (all.job = { image: 'bad:1', deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } } }),
  ],
];

/** What somebody else does just after the deploy has written. */
const INTERFERENCES = [
  'service update -d --no-resolve-image --image cache:hotfix shop_cache',
  'service scale -d shop_cache=3',
  'service rm shop_cache',
];

function scenarioOf(seed) {
  const random = new SeededRandom(seed);
  const pick = (items) => items[Math.floor(random.nextFloat() * items.length)];
  const update_config = {
    order: pick(['start-first', 'stop-first']),
    failure_action: pick(['pause', 'rollback', 'continue']),
    parallelism: pick([0, 1]),
    monitor: pick(['1s', '5s', '30s']),
  };
  const services = {
    cache: { image: 'cache:1' },
    migrate: { image: 'once:1', restart: 'no' },
    web: {
      image: 'app:1',
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
      deploy: { replicas: pick([1, 2, 3]), update_config },
    },
  };
  const before = JSON.stringify({ services });
  const [name, verdict, change] = RELEASES[seed % RELEASES.length];
  change(services);
  const interference =
    Math.floor(seed / RELEASES.length) % 2 === 1 && random.chance(0.7) ? pick(INTERFERENCES) : undefined;
  return {
    seed,
    name,
    before,
    after: JSON.stringify({ services }),
    interference,
    verdict: interference ? 'superseded' : verdict,
  };
}

/** A cluster that runs the scenario's first file. */
async function clusterOf({ seed, before, interference }) {
  const world = new ReleaseWorld(seed);
  const directory = mkdtempSync(`${tmpdir()}/skep-verdicts-`);
  const environment = { SKEP_HOST: `unix://${directory}/manager.sock` };
  const swarmctl = (line, input = '') => runCommandLine(line.split(' '), { input, environment });
  const deploy = (file, flags = '') => swarmctl(`stack deploy --no-resolve-image --prune -c -${flags} shop`, file);
  const pending = interference ? [interference] : [];
  const advance = async () => {
    for (const line of pending.splice(0)) expect(await swarmctl(line)).toMatchObject({ code: 0 });
    await world.pass(40);
  };
  const getOperation = (...call) => world.api.Stacks.getOperation(...call).finally(advance);
  const server = new RpcServer({ logger: world.logger });
  for (const [name, handlers] of Object.entries({ ...world.api, Stacks: { ...world.api.Stacks, getOperation } })) {
    server.addService(name, handlers, () => undefined);
  }
  await server.listenUnix(`${directory}/manager.sock`);
  onTestFinished(async () => {
    await server.stop(0);
    rmSync(directory, { recursive: true });
  });
  expect(await deploy(before, ' -d')).toMatchObject({ code: 0 });
  await world.pass(60);
  const images = () =>
    world.store.view
      .list('service')
      .map(({ spec }) => `${spec.annotations.name} ${spec.task.container.image}`)
      .sort();
  const outcome = async () => {
    for (let round = 0; round < 10 && world.revisions[0].watch; round += 1) await advance();
    return { states: world.revisions.map(({ state }) => state).reverse(), images: images() };
  };
  return { world, swarmctl, deploy, outcome, imagesBefore: images() };
}

const scenarios = Array.from({ length: 2 * RELEASES.length }, (_, at) => scenarioOf(FIRST_SEED + at));

it.each(scenarios)('seed $seed: $name is $verdict through every client', async (scenario) => {
  const { after, verdict } = scenario;
  const [waiting, detached, dashboard, guarded] = await Promise.all([1, 2, 3, 4].map(() => clusterOf(scenario)));
  const [waited, left, clicked, reverted] = await Promise.all([
    waiting.deploy(after),
    detached.deploy(after, ' --detach --timeout 2m'),
    dashboard.world.deployFromDashboard(after),
    guarded.deploy(after, ' --rollback-on-failure'),
  ]);
  const code = verdict === 'succeeded' ? 0 : 3;
  expect([waited, reverted, left, clicked]).toMatchObject([{ code }, { code }, { code: 0 }, { problems: [] }]);
  expect(left.err).not.toMatch(/Deployed|no effect/);
  const outcome = await waiting.outcome();
  expect(outcome.states).toEqual(['succeeded', verdict]);
  expect([await detached.outcome(), await dashboard.outcome()]).toEqual([outcome, outcome]);
  // A pruned service goes only with a release that has succeeded.
  expect(outcome.images.some((one) => one.startsWith('shop_web'))).toBe(
    verdict !== 'succeeded' || after.includes('"web"'),
  );

  const restored = { states: ['succeeded', 'failed', 'succeeded'], images: guarded.imagesBefore };
  expect(await guarded.outcome()).toEqual(verdict === 'failed' ? restored : outcome);
  expect(reverted.err).not.toMatch(/stack rollback|roll it back|keeps trying/);
  if (verdict === 'superseded') return;
  const { problems } = JSON.parse((await detached.swarmctl('status --format json')).out);
  expect(problems.some(({ stack }) => stack === 'shop')).toBe(verdict === 'failed');
});

it('does not bring back a stack that is removed while its deploy waits', async () => {
  const scenario = { ...scenarios.find(({ name }) => name === 'no node'), interference: 'stack rm -d shop' };
  const { world, deploy } = await clusterOf(scenario);
  const { code, err } = await deploy(scenario.after, ' --rollback-on-failure');
  await world.pass(300);
  expect([code, err.trimEnd().split('\n').at(-1)]).toEqual([3, 'Stack shop was removed.']);
  expect(world.store.view.list('service')).toEqual([]);
});

it('refuses a missing external volume through every client', async () => {
  const { world, deploy } = await clusterOf(scenarios[0]);
  const file = 'services: { db: { image: db, volumes: ["rows:/rows"] } }\nvolumes: { rows: { external: true } }';
  const refusal = expect.stringContaining('volume rows: is external, but no node has it');
  expect(await deploy(file)).toMatchObject({ code: 1, err: refusal });
  expect(await world.deployFromDashboard(file)).toMatchObject({ problems: [refusal] });
});

it('says in the plan and in the deploy when a rename must interrupt a route', async () => {
  const file = (name) => `services: { ${name}: { image: app, ports: ["8080:80"], x-routes: ["a.test:80,tls=off"] } }`;
  const { swarmctl, deploy } = await clusterOf({ seed: 1, before: file('web') });
  const warning = 'It is removed first, because shop_site also publishes port 8080/tcp. a.test is down';
  expect((await swarmctl('stack plan --no-resolve-image --prune -c - shop', file('site'))).out).toContain(warning);
  expect((await deploy(file('site'), ' -d')).err).toContain(warning);
});
