import { anId } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { DeployWorld, member } from '../../../testing/deploy-world.ts';
import { computeProblems } from './problems.ts';

const [LOST, OTHER] = [anId('wa'), anId('wb')];
const RESTORE = { kind: 'restore', phase: 'copying', sourceNodeId: LOST, targetNodeId: OTHER, stopsUsers: false };

it.each([
  ['no restore', {}, ['--lost-node', 'data']],
  ['a restore of one volume', { data: RESTORE }, ['--lost-node', 'logs']],
  ['a restore of all volumes', { data: RESTORE, logs: RESTORE }, []],
  ['a verification', { data: RESTORE, logs: { ...RESTORE, verifies: true } }, ['--lost-node', 'logs']],
  [
    'a restore onto the lost node',
    { data: RESTORE, logs: { ...RESTORE, targetNodeId: LOST } },
    ['--lost-node', 'logs'],
  ],
])('advises only the restores that a lost node still needs, with %s', async (_, operations, expected) => {
  const world = new DeployWorld();
  const { store, clock } = world.fixture;
  const mounts = ['data', 'logs'].map((source) => ({
    type: 'volume',
    source,
    target: `/${source}`,
    readOnly: false,
    tmpfsSizeBytes: 0,
  }));
  for (const { source } of mounts)
    store.seed({ action: 'create', kind: 'pin', object: { id: source, nodeId: LOST, stack: 'shop' } });
  const { container } = member('db', 'db:1').task;
  await world.deploy([member('db', 'db:1', {}, { container: { ...container, mounts } })]);
  const node = store.view.get('node', LOST);
  store.seed({ action: 'update', kind: 'node', object: { ...node, status: { ...node.status, state: 'down' } } });
  await world.run();
  for (const [id, parts] of Object.entries(operations)) {
    const operation = { ...parts, volumes: [id], startedAtMs: clock.nowMs };
    store.seed({ action: 'update', kind: 'pin', object: { ...store.view.get('pin', id), operation } });
  }
  await world.run();
  const problems = computeProblems(store.view, { hasLeader: true, members: [] }, clock.nowMs);
  expect(problems.flatMap(({ reason }) => /volume restore (\S+)/.exec(reason)?.[1] ?? [])).toEqual(expected);
});
