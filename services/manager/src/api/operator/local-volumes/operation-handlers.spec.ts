import { aContainer, anId, aNode, aService } from '@skep/objects/testing';
import { LoopClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, OPEN_GUARD, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { OperationProgress } from '../../../volumes/local-volumes/operation-progress.ts';
import { withEndedOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';

const call = aCall({ caller: { kind: 'user', userId: anId('u') } });
const META = { versionIndex: 0, createdAtMs: 0, updatedAtMs: 0 };
const BOUND = { noCopy: false, labels: {}, driver: '', driverOptions: { type: 'none', o: 'bind' }, subpath: '' };
const mount = (source) => ({ type: 'volume', source, target: `/${source}`, readOnly: false, tmpfsSizeBytes: 0 });
const operator = (stack) => ({ name: 'olga', role: 'operator', stacks: [stack] });

/** A service with the volumes "db" and "wal" of the stack "shop" on w1. Of the other nodes, only w3 has a label. */
function cluster({ pin, wal, w1, w2, task, caller, objects = [] } = {}) {
  const { store, dependencies } = controlFixture();
  const nodes = Object.entries({ w1, w2, w3: { spec: { labels: { disk: 'ssd' } } } }).map(([hostname, more]) => [
    'node',
    aNode({ id: anId(hostname), description: { hostname }, ...more }),
  ]);
  const pins = Object.entries({ db: pin, wal }).map(([id, more]) => [
    'pin',
    { id, meta: META, nodeId: anId('w1'), unused: false, stack: 'shop', ...more },
  ]);
  const service = aService({ spec: { task: { container: { mounts: [mount('db'), mount('wal')] }, ...task } } });
  store.seed(
    ...[...nodes, ...pins, ['service', service], ...objects].map(([kind, object]) => ({
      action: 'create',
      kind,
      object,
    })),
  );
  const apiOf = (principal) =>
    operatorApiOf(dependencies, {
      clock: LoopClock.inMemory(),
      volumeProgress: new OperationProgress(),
      guard: principal === undefined ? OPEN_GUARD : { ...OPEN_GUARD, principalOf: () => principal },
    }).VolumeOperations;
  const change = (update) => store.seed({ action: 'update', kind: 'pin', object: update(store.view.get('pin', 'db')) });
  return { store, apiOf, change, move: (node = 'w2', name = 'db') => apiOf(caller).moveVolume({ name, node }, call) };
}

it('starts one move for the volumes that a service mounts together', async () => {
  const { store, move } = cluster({ caller: operator('shop') });
  const { operation } = await move();
  expect(operation).toMatchObject({ volumes: ['db', 'wal'], sourceNodeId: anId('w1'), targetNodeId: anId('w2') });
  expect(store.view.list('pin').map((pin) => pin.operation)).toEqual([operation, { ...operation, volumes: [] }]);
  expect((await failureOf(move('w3', 'wal'))).message).toContain('A move of volume "wal" is in progress.');
});

it('chooses a node that meets the constraints', async () => {
  const { move } = cluster({ task: { placement: { constraints: ['node.labels.disk==ssd'] } } });
  expect((await move('')).operation.targetNodeId).toBe(anId('w3'));
});

it.each([
  [{ pin: { nodeId: '' } }, 'was released'],
  [{ pin: { nodeId: anId('w2') } }, 'is already on node w2'],
  [{ pin: { nodeId: anId('gone'), hostname: 'old' } }, 'on node old, which has left the cluster'],
  [{ wal: { missing: true } }, '"wal" has vanished from node w1'],
  [{ pin: { definition: BOUND } }, 'has a driver or driver options'],
  [{ w1: { status: { state: 'down' } } }, 'on node w1, which is down'],
  [{ w2: { status: { state: 'down' } } }, 'Node w2 is down'],
  [{ w2: { spec: { availability: 'pause' } } }, 'its availability is pause'],
  [{ task: { placement: { constraints: ['node.hostname==w1'] } } }, 'does not meet the constraint "node.hostname==w1"'],
  [{ task: { resources: { reservations: { nanoCpus: 0, pids: 0, memoryBytes: 2 ** 50 } } } }, 'insufficient memory'],
  [{ objects: [['container', aContainer({ name: 'tool', spec: { volumes: ['wal'] } })]] }, 'container tool uses'],
  [{ caller: operator('blog') }, 'belongs to another stack'],
  [{ caller: operator('shop'), wal: { stack: 'blog' } }, 'belongs to another stack'],
  [{ caller: { name: 'vera', role: 'viewer', stacks: [] } }, 'needs the operator role'],
])('refuses a move and changes nothing: %j', async (facts, message) => {
  const { store, move } = cluster(facts);
  const before = store.view.list('pin');
  expect((await failureOf(move())).message).toContain(message);
  expect(store.view.list('pin')).toEqual(before);
});

it('cancels an operation until its data is being installed', async () => {
  const { store, apiOf, change, move } = cluster();
  const cancel = () => apiOf().cancelVolumeOperation({ name: 'db' }, call);
  expect((await failureOf(cancel())).message).toContain('No move, backup or restore');
  await move();
  await cancel();
  expect(store.view.list('pin').map(({ operation }) => operation.cancelRequested)).toEqual([true, true]);
  change((pin) => ({ ...pin, operation: { ...pin.operation, phase: 'installing' } }));
  expect((await failureOf(cancel())).message).toContain('can no longer be cancelled');
});

it("reports an operation until it ends, to callers in the volume's stack only", async () => {
  const { apiOf, change, move } = cluster();
  await move();
  const states = [];
  const write = async ({ operation }) => {
    states.push(operation.state);
    if (states.length === 1)
      change((pin) => withEndedOperation(pin, { state: 'failed', error: '', needsCleanup: true }, 1));
  };
  const watch = (stack) =>
    apiOf(operator(stack)).watchVolumeOperation({ name: 'db', operationId: '' }, call, { write });
  expect((await failureOf(watch('blog'))).code).toBe('permission-denied');
  await watch('shop');
  expect(states).toEqual(['running', 'failed']);
});
