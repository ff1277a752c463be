import { describe, expect, it } from 'vitest';
import { unrecorded } from '../../../../testing/deploy-world.ts';
import { StackWorld } from '../../../../testing/stack-world.ts';
import { computeStatusChanges } from '../../../orchestration/dispatcher/status-collector.ts';

const file = (command, name = 'migrate', mode = 'replicated') => ({
  [name]: { image: 'once', command, restart: 'no', deploy: { mode } },
  web: { image: 'web', depends_on: { [name]: { condition: 'service_completed_successfully' } } },
});

/** The second release's migration was running on a node that has been down for some minutes. */
async function afterUnknownOutcome(minutes = 6, mode = 'replicated') {
  const world = Object.assign(new StackWorld(), { file: (command) => file(command, 'migrate', mode) });
  await world.release(world.file('v1'));
  world.outcome = 'running';
  await world.release(world.file('v2'));
  const { nodeId } = world.started.findLast(({ serviceName }) => serviceName === 'shop_migrate');
  world.setNodeState(nodeId, 'down');
  await world.run(minutes * 60_000);
  await world.pass(1);
  return Object.assign(world, { nodeId, outcome: 'complete' });
}

it.each([
  ['the node is back', (world) => world.setNodeState(world.nodeId, 'ready')],
  ['the node is removed', (world) => world.store.seed({ action: 'remove', kind: 'node', id: world.nodeId })],
  ['a user runs the migration', (world) => world.control.runJob({ reference: 'shop_migrate' })],
])('refuses deploys after an unknown outcome until %s', async (_, resolve) => {
  const world = await afterUnknownOutcome();
  for (const services of [file('v2'), file('v3'), file('v2', 'renamed')]) {
    for (const prune of [false, true])
      await expect(world.release(services, { prune })).rejects.toThrow('outcome of shop_migrate is unknown');
  }
  await resolve(world);
  await world.pass(5);
  await world.release(file('v3'));
  expect(world.revisions[0].state).toBe('succeeded');
});

it('plans a drain as the end of a migration without retries, and not as its move', async () => {
  const world = Object.assign(new StackWorld(), { outcome: 'running' });
  await world.release(file('v1'));
  const { nodeId: reference } = world.started.findLast(({ serviceName }) => serviceName === 'shop_migrate');
  const changes = [{ kind: 'node-availability', reference, availability: 'drain' }];
  const { services } = await world.control.planChanges({ changes });
  expect(services.find(({ name }) => name === 'shop_migrate').tasks).toMatchObject([{ deed: 'stop' }]);
});

async function update(world, change) {
  const { id: serviceId, meta, spec } = world.service('shop_migrate');
  await world.control.updateService({ serviceId, versionIndex: meta.versionIndex, spec: { ...spec, ...change(spec) } });
  await world.pass(2);
}

const scale = (count) => (world) =>
  update(world, ({ mode }) => ({
    mode: { ...mode, ...(mode.kind === 'replicated' ? { replicas: count } : { totalCompletions: count }) },
  }));

const COMMANDS = {
  deploy: (world, step) => world.release(world.file(`v3.${step}`), { seconds: 25 }),
  docker: (world, step) => world.docker({ migrate: world.file(`v3.${step}`).migrate }),
  rollback: (world) => world.rollBack(),
  'service-rollback': (world) => world.rollBack('shop_migrate'),
  force: (world) => update(world, ({ task }) => ({ task: { ...task, forceUpdate: task.forceUpdate + 1 } })),
  zero: scale(0),
  one: scale(1),
  wait: (world) => world.run(6 * 60_000),
};

const runsOf = (world) => world.started.filter(({ serviceName }) => serviceName === 'shop_migrate');

/** The node has only just gone down, and reports nothing. */
async function duringWait(mode) {
  const world = await afterUnknownOutcome(0.5, mode);
  const nextState = world.nextState.bind(world);
  world.nextState = (task) => (task.nodeId === world.nodeId ? undefined : nextState(task));
  return world;
}

it.each([
  'force rollback deploy',
  'force deploy',
  'rollback deploy rollback',
  'docker force rollback docker force',
  'force force force force force force force force',
])('still refuses a deploy after "%s" during the wait', async (commands) => {
  const world = await duringWait();
  for (const [step, command] of commands.split(' ').entries()) await COMMANDS[command](world, step);
  await world.run(6 * 60_000);
  await expect(world.release(file('v4'))).rejects.toThrow('outcome of shop_migrate is unknown');
  expect(runsOf(world)).toHaveLength(2);
});

describe.each(['replicated', 'replicated-job'])('a lost migration in the mode %s', (mode) => {
  it.each(['wait', 'wait rollback', 'wait zero', 'zero wait', 'zero one wait'])(
    'is started by no update after "%s", until its node is removed',
    async (commands) => {
      const world = await duringWait(mode);
      for (const command of commands.split(' ')) await COMMANDS[command](world);
      await world.pass(20);
      const versionIndex = () => world.store.view.list('task').map(({ meta }) => meta.versionIndex);
      const settled = versionIndex();
      for (const command of ['deploy', 'docker', 'force', 'service-rollback'])
        await expect(COMMANDS[command](world, 0)).rejects.toThrow('outcome of shop_migrate is unknown');
      await world.pass(20);
      expect([runsOf(world).length, versionIndex()]).toEqual([2, settled]);

      world.store.seed({ action: 'remove', kind: 'node', id: world.nodeId });
      await COMMANDS.deploy(world, 1);
      await COMMANDS.one(world);
      await world.pass(20);
      expect(runsOf(world)).toHaveLength(3);
    },
  );

  it('is not started by a scale-up just before the deadline', async () => {
    const world = await duringWait(mode);
    await COMMANDS.zero(world);
    const node = world.store.view.get('node', world.nodeId);
    const status = { ...node.status, sinceAtMs: node.status.sinceAtMs - 6 * 60_000 };
    world.store.seed({ action: 'update', kind: 'node', object: { ...node, status } });
    await COMMANDS.one(world);
    await world.pass(20);
    expect(runsOf(world)).toHaveLength(2);
  });

  it('is not started by a rollback that restores only its scale', async () => {
    const world = await duringWait(mode);
    for (const command of ['service-rollback', 'zero', 'wait', 'rollback']) await COMMANDS[command](world);
    expect(runsOf(world)).toHaveLength(2);
  });

  it.each(['wait zero', 'zero wait', 'zero force wait', 'force wait zero', 'zero rollback force wait zero'])(
    'is not scaled up again after "%s"',
    async (commands) => {
      const world = await duringWait(mode);
      for (const command of commands.split(' ')) await COMMANDS[command](world);
      await expect(COMMANDS.one(world)).rejects.toThrow(/outcome of shop_migrate is unknown.*node rm \w+"\.$/);
    },
  );
});

/** Revision 1 has succeeded while its work ran. Work that revision 2 replaces fails first, as a deploy demands. */
async function replacing(first, second) {
  const world = Object.assign(new StackWorld(), { outcome: 'running' });
  await world.release(first, { revision: { stacks: unrecorded(world.control) } });
  await world.release(first, { seconds: 40 });
  const nextState = world.nextState.bind(world);
  const ends = ({ serviceName, spec, status }) =>
    serviceName.slice('shop_'.length) in second && spec.restart?.condition === 'none' && status.state === 'running';
  world.nextState = (task) => (ends(task) ? 'failed' : nextState(task));
  await world.pass(2);
  world.nextState = nextState;
  await world.release(second, { prune: true, seconds: 40 });
  return world;
}

it('does not start a lost set-up step in a rollback to a revision in which it had not ended', async () => {
  const world = await replacing({ migrate: file('v1').migrate }, { migrate: file('v2').migrate });
  world.setNodeState(runsOf(world).at(-1).nodeId, 'down');
  await COMMANDS.wait(world);
  await world.rollBack();
  expect([world.revisions[0].cause, runsOf(world).length]).toEqual(['rollback', 2]);
});

describe('a lost service that has only restart "no"', () => {
  const work = (tag, more = {}) => ({ image: `import:${tag}`, restart: 'no', ...more });
  const web = { image: 'web' };
  const countRuns = (world) => world.started.filter(({ serviceName }) => serviceName !== 'shop_web').length;

  async function lost(first, minutes = 6) {
    const world = await replacing({ ...first, web }, { import: work(2), web });
    const { nodeId } = world.started.findLast(({ serviceName }) => serviceName === 'shop_import');
    world.setNodeState(nodeId, 'down');
    const nextState = world.nextState.bind(world);
    world.nextState = (task) => (task.nodeId === nodeId ? undefined : nextState(task));
    await world.run(minutes * 60_000);
    return Object.assign(world, { nodeId });
  }

  it('gets its earlier spec from a rollback, and starts only through "job run"', async () => {
    const world = await lost({ import: work(1) });
    expect(await world.rollBack()).toEqual([expect.stringContaining('the rollback does not repeat it')]);
    await world.pass(20);
    expect(countRuns(world)).toBe(2);
    expect(world.revisions[0]).toMatchObject({ cause: 'rollback', state: 'succeeded' });
    await world.control.runJob({ reference: 'shop_import' });
    await world.pass(5);
    expect([countRuns(world), world.started.at(-1).spec.container.image]).toEqual([3, 'import:1']);
  });

  it.each([
    ['its former name', { former: work(1) }, []],
    ['it after its removal', { import: work(1, { command: 'other' }) }, ['shop_import']],
  ])('holds a rollback that brings back %s, until the node is removed', async (_, first, removed) => {
    const world = await lost(first);
    await world.remove(...removed);
    await world.rollBack(undefined, { toNumber: 1, timeoutMs: 0 });
    expect(countRuns(world)).toBe(2);
    world.store.seed({ action: 'remove', kind: 'node', id: world.nodeId });
    await world.pass(20);
    expect(countRuns(world)).toBe(3);
  });

  it.each([0.5, 6])(
    'is not turned into one that restarts after %f minutes, unless that is declared safe',
    async (minutes) => {
      const restarting = { image: 'import:1' };
      const world = await lost({ import: restarting }, minutes);
      await expect(world.docker({ import: restarting })).rejects.toThrow('would start a second copy');
      await expect(world.rollBack('shop_import')).rejects.toThrow('would start a second copy');
      expect(await world.rollBack()).toEqual([expect.stringContaining('It is not rolled back')]);
      await world.pass(20);
      expect(countRuns(world)).toBe(2);
      const { id: serviceId, meta, spec } = world.service('shop_import');
      const change = (more) =>
        world.control.updateService({ serviceId, versionIndex: meta.versionIndex, spec: { ...spec, ...more } });
      await expect(change({ mode: { ...spec.mode, replicas: 2 } })).rejects.toThrow('would start a second copy');
      await change({ runOnce: false });
      await world.docker({ import: { ...restarting, 'x-run-once': false } });
      expect(world.status('shop_import').runningTasks).toBe(1);
    },
  );

  it('gets back a spec with a port, with a warning', async () => {
    const world = await lost({ import: { image: 'import:1', ports: ['80:80'] } });
    expect(await world.rollBack()).toEqual([expect.stringContaining('although it may still be running on node')]);
    expect(world.status('shop_import').runningTasks).toBe(1);
  });

  it('is not created again as one that restarts', async () => {
    const world = await lost({ import: { image: 'import:1' } });
    await world.remove('shop_import');
    await expect(world.docker({ import: { image: 'import:2' } })).rejects.toThrow('outcome of shop_import is unknown');
    expect(await world.rollBack(undefined, { toNumber: 1 })).toEqual([expect.stringContaining('not rolled back')]);
    await world.rollBack(undefined, { toNumber: 2 });
    await expect(world.docker({ import: { image: 'import:2' } })).rejects.toThrow('would start a second copy');
    expect(countRuns(world)).toBe(2);
  });

  it('does not hold a rollback that brings back a worker that may be repeated', async () => {
    const world = await lost({ mailer: work(1, { 'x-run-once': false }) });
    await world.rollBack();
    expect(world.status('shop_mailer').runningTasks).toBe(1);
  });
});

it('keeps a task that was lost before it reported its start, whatever the history limit', async () => {
  const world = await duringWait();
  const lost = world.store.view
    .tasksOfService(world.service('shop_migrate').id)
    .find(({ specVersion }) => specVersion === 2);
  const { runningSinceMs: _, ...status } = lost.status;
  world.store.seed({ action: 'update', kind: 'task', object: { ...lost, status: { ...status, state: 'starting' } } });
  for (let count = 0; count < 8; count += 1) await COMMANDS.force(world);
  await world.run(6 * 60_000);
  await expect(world.release(file('v4'))).rejects.toThrow('outcome of shop_migrate is unknown');
});

it('says that a rollback cannot stop a migration on a down node', async () => {
  const world = await duringWait();
  expect(await world.rollBack()).toEqual([expect.stringMatching(/node \w+, which is down.* cannot be stopped/)]);
});

it('still rolls the stack back after an unknown outcome', async () => {
  const world = await afterUnknownOutcome();
  await world.rollBack();
  expect(world.revisions[0]).toMatchObject({ cause: 'rollback', state: 'succeeded' });
  await expect(world.release(file('v2'))).rejects.toThrow(/node rm \w+"\.$/m);
  world.setNodeState(world.nodeId, 'ready');
  await world.pass(16);
  expect(await world.release(file('v2'))).toEqual([expect.stringContaining('It runs again')]);
});

it('refuses a deploy after the lost migration was removed, and a rollback brought it back', async () => {
  const world = await afterUnknownOutcome();
  await world.remove('shop_migrate');
  await world.rollBack(undefined, { toNumber: 1 });
  await expect(world.release(file('v2'))).rejects.toThrow('outcome of shop_migrate is unknown');
});

it('refuses to rename a job on a silent node before it removes anything', async () => {
  const world = new StackWorld();
  const job = { image: 'job', restart: 'no', deploy: { mode: 'replicated-job' } };
  await world.release({ before: job });
  world.setNodeState(world.started[0].nodeId, 'down');
  await world.run(1_000);
  await expect(world.release({ after: job }, { prune: true })).rejects.toThrow('outcome of shop_before is unknown');
  expect(world.service('shop_before')).toBeDefined();
});

it('refuses a migration under a new name after the old one was removed', async () => {
  const world = await afterUnknownOutcome(1);
  await world.remove('shop_migrate');
  await expect(world.release(file('v3', 'schema'))).rejects.toThrow('outcome of shop_migrate is unknown');
});

it.each([1, 6])('names the migration when its node is removed after %i minutes', async (minutes) => {
  const world = await afterUnknownOutcome(minutes);
  world.store.setMembers(world.store.members().filter(({ nodeId }) => nodeId !== world.nodeId));
  const { warnings } = await world.control.removeNode({ reference: world.nodeId, force: true });
  expect(warnings.items).toEqual([expect.stringContaining('shop_migrate may still be running on node')]);
});

it.each([1, 6])('refuses a stack that was removed after %i minutes, until the node is back', async (minutes) => {
  const world = await afterUnknownOutcome(minutes);
  await world.remove('shop_web', 'shop_migrate');
  await world.control.removeNetwork({ reference: 'shop_default' });
  await world.run(10 * 60_000);
  await expect(world.release(file('v2'))).rejects.toThrow(/outcome of shop_migrate is unknown.*node rm \w+"\./);
  world.setNodeState(world.nodeId, 'ready');
  await world.pass(16);
  expect(world.store.view.list('task')).toEqual([]);
  await world.release(file('v2'));
  expect(world.revisions[0].state).toBe('succeeded');
});

it.each([
  ['complete', 'v2', 0],
  ['complete', 'v3', 1],
  ['shutdown', 'v2', 1],
])('after a late report of %s, a deploy of %s runs the migration %i times', async (state, version, runs) => {
  const world = await afterUnknownOutcome();
  const { id, nodeId, status } = runsOf(world).at(-1);
  world.setNodeState(nodeId, 'ready');
  const report = new Map([[id, { nodeId, status: { ...status, state } }]]);
  for (const { actions } of computeStatusChanges(world.store.view, report, 0)) world.store.seed(...actions);
  await world.pass(16);
  const listing = { references: ['shop_migrate'], labels: {}, pageSize: 0, pageToken: '', withStates: true };
  const { statuses } = await world.control.listServices(listing);
  expect(statuses[0].state.message).toContain(state === 'complete' ? 'it has completed' : 'outcome unknown');
  const warnings = await world.release(file(version));
  expect([world.revisions[0].state, runsOf(world).length - 2]).toEqual(['succeeded', runs]);
  expect(warnings).toEqual(state === 'complete' ? [] : [expect.stringContaining('It runs again')]);
});

it('leaves the deadline for a silent node out of a plan', async () => {
  const world = await afterUnknownOutcome(1);
  expect(JSON.stringify(await world.control.planChanges({ changes: [] }))).not.toContain('outcome unknown');
});
