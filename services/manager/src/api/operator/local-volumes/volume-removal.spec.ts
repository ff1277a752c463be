import { DockerError } from '@skep/docker-api';
import { TASK_ID_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import { aContainer, anId, aNode, aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, OPEN_GUARD, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { EnginePool } from '../../../engines/pool/engine-pool.ts';

const call = aCall({ caller: { kind: 'user', userId: anId('u') } });
const USER = aService({ spec: { task: { container: { mounts: [{ type: 'volume', source: 'db', target: '/db' }] } } } });
const operator = (stack) => ({ name: 'olga', role: 'operator', stacks: [stack] });
const volume = (Name, Labels = null) => ({ Name, Driver: 'local', Labels, Options: null });

/** "db" of the stack "shop" is pinned to w1, which also has replaced data. w2 has a stale copy. */
async function remove({ pin, down, caller = operator('shop'), objects = [], containers = [], onDelete } = {}) {
  const { store, dependencies } = controlFixture();
  const volumes = { w1: [volume('db'), volume('shop_old', { [VOLUME_COPY_OF_LABEL]: 'db' })], w2: [volume('db')] };
  const nodes = ['w1', 'w2'].map((hostname) => {
    const description = { hostname, volumes: { names: ['db'] } };
    return [
      'node',
      aNode({ id: anId(hostname), description, status: { state: hostname === down ? 'down' : 'ready' } }),
    ];
  });
  const pinned = { id: 'db', nodeId: anId('w1'), hostname: 'w1', created: true, stack: 'shop', ...pin };
  store.seed(...[...nodes, ['pin', pinned], ...objects].map(([kind, object]) => ({ action: 'create', kind, object })));
  const pool = new EnginePool({ selfNodeId: '', nodes: () => store.view.list('node'), dial: undefined });
  const deleted = [];
  for (const engine of pool.engines()) {
    engine.json = async ({ method, path, query }) => {
      if (method === 'DELETE') {
        onDelete?.(store, engine.name);
        return void deleted.push(`${engine.name}${path}`);
      }
      if (path === '/volumes') return { Volumes: volumes[engine.name] };
      if (path === '/containers/json') return engine.name === 'w1' && query.filters.includes('"db"') ? containers : [];
      return volumes[engine.name].find(({ Name }) => path === `/volumes/${Name}`);
    };
  }
  const api = operatorApiOf(dependencies, { pool, guard: { ...OPEN_GUARD, principalOf: () => caller } });
  const { message } = await failureOf(api.VolumePins.removeLocalVolume({ name: 'db' }, call));
  return { message, deleted, isPinned: store.view.get('pin', 'db') !== undefined };
}

it('removes every copy and the pin, and the current data last', async () => {
  const containers = [{ Id: 'ended', State: 'exited', Labels: { [TASK_ID_LABEL]: 'gone' } }];
  expect(await remove({ containers })).toEqual({
    message: '',
    deleted: ['w1/volumes/shop_old', 'w2/volumes/db', 'w1/containers/ended', 'w1/volumes/db'],
    isPinned: false,
  });
});

it.each([
  [{ objects: [['service', USER]] }, 'mounts it'],
  [{ objects: [['container', aContainer({ spec: { volumes: ['db'] } })]] }, 'mounts it'],
  [{ containers: [{ Id: 'c', Names: ['/foreign'], State: 'exited', Labels: null }] }, 'in use by container foreign'],
  [{ pin: { operation: { kind: 'backup' } } }, 'is in progress'],
  [{ down: 'w1' }, 'node w1 has a copy, and does not answer'],
  [{ down: 'w2' }, 'node w2 has a copy, and does not answer'],
  [{ caller: operator('blog') }, 'another stack'],
  [{ caller: { name: 'vera', role: 'viewer', stacks: [] } }, 'needs the operator role'],
])('refuses, and deletes nothing: %#', async (facts, text) => {
  expect(await remove(facts)).toEqual({ message: expect.stringContaining(text), deleted: [], isPinned: true });
});

it.each([
  ['a service mounts it meanwhile', (store) => store.seed({ action: 'create', kind: 'service', object: USER })],
  [
    'an engine fails',
    () => {
      throw new DockerError(500, 'busy');
    },
  ],
])('keeps the current data and the pin if %s', async (_name, happen) => {
  const { deleted, isPinned } = await remove({ onDelete: (store, node) => node === 'w2' && happen(store) });
  expect(isPinned).toBe(true);
  expect(deleted).not.toContain('w1/volumes/db');
});
