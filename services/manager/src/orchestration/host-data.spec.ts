import { judgeMember, membersOf, wallTimeline } from '@skep/orchestration';
import { PlacementIndex } from '@skep/scheduling';
import { expect, it, vi } from 'vitest';
import { StackWorld } from '../../testing/stack-world.ts';
import { computeMove } from '../volumes/local-volumes/moves/compute-move.ts';
import { restoreTargets } from '../api/operator/backups/restore-target.ts';

const OPT_OUT = { 'com.skep.pin': 'false' };

/** The service db runs with a plain bind mount, and its worker has found `dataPaths` on the node's disk. */
async function aStack({ dataPaths = ['/srv/data'], volumes = [], deploy = {} } = {}) {
  const world = new StackWorld();
  const { view } = world.store;
  const release = (more = {}, image = 'db') =>
    world.release({ db: { image, volumes: ['/srv/data:/data', ...volumes], deploy: { ...deploy, ...more } } });
  await release();
  const [first] = view.list('task');
  const { nodeId } = first;
  const status = { ...first.status, observations: { dataPaths } };
  world.store.seed({ action: 'update', kind: 'task', object: { ...first, status } });
  await world.pass(1);
  async function changeNode(fields, spec = {}) {
    const node = view.get('node', nodeId);
    world.store.seed({
      action: 'update',
      kind: 'node',
      object: { ...node, ...fields, spec: { ...node.spec, ...spec } },
    });
    await world.pass(15);
  }
  const setAvailability = (availability) => changeNode({}, { availability });
  const starts = () =>
    [...Map.groupBy(world.started, ({ id }) => id).values()].map(([task]) =>
      task.nodeId === nodeId ? 'here' : 'away',
    );
  return { world, view, nodeId, release, changeNode, setAvailability, starts };
}

it.each([
  [['/srv/data'], 'wait', ['here']],
  [[], 'move', ['here', 'away']],
])('does what its plan says when a node with the local paths %j is lost', async (dataPaths, action, expected) => {
  const { world, nodeId, starts } = await aStack({ dataPaths });
  const plan = await world.control.planChanges({ changes: [{ kind: 'node-loss', reference: nodeId }] });
  world.setNodeState(nodeId, 'down');
  await world.pass(60);
  expect([plan.services[0].tasks[0].deed, starts()]).toEqual([action, expected]);
});

it.each([
  [[], 'data'],
  [['/srv/data'], undefined],
])('with the local paths %j, a plan blames the volume %s', async (dataPaths, name) => {
  const { world, nodeId } = await aStack({ dataPaths, volumes: ['data:/volume'] });
  const plan = await world.control.planChanges({ changes: [{ kind: 'node-loss', reference: nodeId }] });
  expect(plan.services[0].tasks[0].obstacle.volume).toEqual(name && expect.stringContaining(name));
});

it('waits for a drained node with one task, names the path, and returns', async () => {
  const { view, setAvailability, starts } = await aStack();
  await setAvailability('drain');
  expect(view.waitingTasks().map(({ status }) => status.error)).toEqual([
    expect.stringMatching(/\/srv\/data stays on node .*drain.*com.skep.pin=false/),
  ]);
  await setAvailability('active');
  expect(starts()).toEqual(['here', 'here']);
});

it('frees a waiting task when its service opts out', async () => {
  const { world, release, setAvailability, starts } = await aStack();
  await setAvailability('drain');
  await release({ labels: OPT_OUT });
  expect([starts(), world.started.at(-1).hostData]).toEqual([['here', 'away'], undefined]);
});

it('keeps running when a constraint excludes its node, until its service opts out', async () => {
  const { world, nodeId, release, starts } = await aStack();
  const placement = { constraints: [`node.id != ${nodeId}`] };
  await release({ placement });
  expect(world.stopped).toEqual([]);
  await release({ placement, labels: OPT_OUT });
  expect(starts()).toEqual(['here', 'away']);
});

it.each([
  ['host path', {}],
  ['volume', { dataPaths: [], volumes: ['data:/volume'] }],
])('warns of an update that its %s holds, and restarts the old version after a crash', async (_, options) => {
  const { world, view, nodeId } = await aStack(options);
  const deploy = { placement: { constraints: [`node.id != ${nodeId}`] } };
  const db = { image: 'db', volumes: ['/srv/data:/data', ...(options.volumes ?? [])], deploy };
  expect(await world.preview({ db })).toEqual([expect.stringMatching(/cannot start.*constraint/)]);
  await world.release({ db }, { seconds: 1 });
  expect(world.service('shop_db').updateStatus.state).toBe('updating');
  const [task] = view.list('task');
  world.store.seed({
    action: 'update',
    kind: 'task',
    object: { ...task, status: { ...task.status, state: 'failed' } },
  });
  // The worker takes a while to start the replacement.
  const stall = vi.spyOn(world, 'nextState').mockReturnValue(undefined);
  await world.pass(3);
  stall.mockRestore();
  await world.pass(30);
  expect(world.status('shop_db').runningTasks).toBe(1);
});

it('returns to the old version if its node was away while an update excluded that node', async () => {
  const { world, nodeId, release, setAvailability } = await aStack();
  await release({ placement: { constraints: [`node.id != ${nodeId}`] } });
  await setAvailability('drain');
  await setAvailability('active');
  expect(world.status('shop_db').runningTasks).toBe(1);
});

it('does not take a volume off a paused node for a restore', async () => {
  const { view, setAvailability } = await aStack({ dataPaths: [], volumes: ['data:/volume'] });
  await setAvailability('pause');
  expect(() => restoreTargets(view, 'shop_data', undefined, view.list('node'))).toThrow('--availability active');
});

it('does not hold up the restore of its volume on another node', async () => {
  const { world, view, nodeId } = await aStack({ volumes: ['data:/volume'] });
  world.setNodeState(nodeId, 'down');
  const other = view.list('node').find(({ id }) => id !== nodeId);
  world.store.seed({ action: 'update', kind: 'pin', object: { ...view.get('pin', 'shop_data'), nodeId: other.id } });
  await world.pass(15);
  const { nowMs } = world.fixture.clock;
  const verdict = judgeMember(view, membersOf(view, ['shop_data'])[0], {
    timeline: wallTimeline(() => nowMs),
    sinceMs: nowMs,
    nowMs,
    isMonitored: false,
  });
  expect(verdict).toMatchObject({ kind: 'excused', reason: expect.stringContaining('/srv/data stays on node') });
});

it('stops nothing for an update while the node is paused', async () => {
  const { world, release, setAvailability, starts } = await aStack();
  await setAvailability('pause');
  await release({}, 'db:2');
  expect(world.stopped).toEqual([]);
  await setAvailability('active');
  expect(starts()).toEqual(['here', 'here']);
});

it('finishes a start-first update although only one task fits on the node', async () => {
  const deploy = { update_config: { order: 'start-first' }, placement: { max_replicas_per_node: 1 } };
  const { release, starts } = await aStack({ deploy });
  await release({}, 'db:2');
  expect(starts()).toEqual(['here', 'here']);
});

it('is not replaced before a reboot', async () => {
  const { world, view, changeNode } = await aStack({ deploy: { update_config: { order: 'start-first' } } });
  await changeNode({ evacuation: { bootId: '', startedAtMs: world.fixture.clock.nowMs, durationMs: 600_000 } });
  expect(view.list('task')).toHaveLength(1);
});

it('refuses to move a volume that its service could not follow', async () => {
  const { view } = await aStack({ volumes: ['data:/volume'] });
  const { problem } = computeMove(view, view.get('pin', 'shop_data'), undefined, PlacementIndex.fromView(view));
  expect(problem).toContain('shop_db cannot follow its volume: the data in /srv/data');
});
