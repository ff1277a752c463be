import { expect, it } from 'vitest';
import { DeployWorld, member } from '../../../../testing/deploy-world.ts';

/** A failure names its seed, and SKEP_SEED=<seed> SKEP_SEEDS=1 replays it. */
const FIRST_SEED = Number(process.env['SKEP_SEED'] ?? 1);
const SEED_COUNT = Number(process.env['SKEP_SEEDS'] ?? 20);
const DEPLOYS = 6;
const KINDS = ['server', 'server', 'global', 'one-shot', 'one-shot', 'global-one-shot', 'job', 'global-job'];

const pick = (random, items) => items[random.nextUint32() % items.length];
const ends = ({ kind }) => kind !== 'server' && kind !== 'global';

function randomStack(random) {
  const services = [];
  for (const name of ['a', 'b', 'c', 'd']) {
    const needs = services
      .filter(() => random.chance(0.5))
      .map((other) => ({
        service: other.name,
        condition: ends(other) ? 'completed' : pick(random, ['started', 'healthy']),
      }));
    services.push({
      name,
      needs,
      kind: pick(random, KINDS),
      version: 1,
      label: 1,
      replicas: pick(random, [1, 1, 2, 3]),
      restart: pick(random, [
        { condition: 'none', maxAttempts: 0 },
        { condition: 'on-failure', maxAttempts: 1 },
      ]),
      update: {
        maxFailureRatio: 0,
        order: pick(random, ['stop-first', 'start-first']),
        parallelism: pick(random, [0, 1, 2]),
      },
    });
  }
  return services;
}

function edited(random, services) {
  return services.map((service) => ({
    ...service,
    ...(random.chance(0.4) && { version: pick(random, [1, 2, 3]) }),
    ...(random.chance(0.2) && { label: service.label + 1 }),
    ...(random.chance(0.2) && { replicas: pick(random, [1, 2, 3]) }),
  }));
}

function specOf(service) {
  const { name, kind, version, label, replicas, needs, update, restart } = service;
  const mode = {
    job: { kind: 'replicated-job', totalCompletions: replicas, maxConcurrent: 1 },
    'global-job': { kind: 'global-job' },
    global: { kind: 'global' },
    'global-one-shot': { kind: 'global' },
  }[kind] ?? { kind: 'replicated', replicas };
  const parts = { mode, dependsOn: { services: needs }, ...(!kind.endsWith('job') && { update }) };
  const spec = member(name, `${ends(service) ? 'once' : 'server'}:${version}`, parts, ends(service) ? { restart } : {});
  return { ...spec, annotations: { name, labels: { ...spec.annotations.labels, edit: String(label) } } };
}

function promised({ services }) {
  const tasks = services.flatMap(({ name, tasks }) => tasks.map((task) => ({ ...task, name })));
  const having = (...deeds) => tasks.filter(({ deed }) => deeds.includes(deed));
  return {
    written: services.flatMap(({ name, deed }) => (deed === 'affect' ? [] : [`${name} ${deed}d`])).sort(),
    started: having('create', 'update', 'move')
      .map(({ name, slot, toNodeId }) => `${name}.${slot || toNodeId}`)
      .sort(),
    stopped: tasks.flatMap(({ taskId }) => taskId || []).sort(),
  };
}

function happened({ started, stopped }, actions) {
  return {
    written: Object.entries(actions)
      .flatMap(([name, action]) => (action === 'unchanged' ? [] : [`${name} ${String(action)}`]))
      .sort(),
    started: started.map(({ serviceName, slot, nodeId }) => `${serviceName}.${slot || nodeId}`).sort(),
    stopped: stopped.map(({ id }) => id).sort(),
  };
}

it.each(Array.from({ length: SEED_COUNT }, (_, at) => FIRST_SEED + at))(
  'plans what deploys then do, with seed %i',
  async (seed) => {
    const world = new DeployWorld(seed);
    const { random } = world;
    let services = randomStack(random);
    for (let deploy = 1; deploy <= DEPLOYS; deploy += 1) {
      // Nothing depends on the last service, so it may be pruned.
      const specs = services.slice(0, random.chance(0.2) ? -1 : undefined).map(specOf);
      // A plan cannot foresee failures, but the next one starts from what they left, such as a paused update.
      world.outcome = random.chance(0.3) ? 'failed' : 'complete';
      if (world.outcome === 'failed') await world.deploy(specs, pick(random, [120_000, 1_200_000]));
      else {
        const plan = await world.plan(specs);
        const actions = await world.deploy(specs);
        const when = `deploy ${deploy} of ${JSON.stringify(services)}`;
        expect(promised(plan), when).toEqual(happened(world, actions));
        for (const { annotations } of specs) {
          const { completed, runningTasks, desiredTasks } = world.status(annotations.name);
          expect(completed ?? (runningTasks > 0 && runningTasks === desiredTasks), `${annotations.name}, ${when}`).toBe(
            true,
          );
        }
        expect((await world.plan(specs)).services, when).toEqual([]);
      }
      services = edited(random, services);
    }
  },
);
