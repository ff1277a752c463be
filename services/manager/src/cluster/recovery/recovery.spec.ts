import { mkdtemp, readdir, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeCredentials } from '@skep/adapter-grpc';
import { createMetricsRegistry } from '@skep/adapter-prometheus';
import { StateDirectory } from '@skep/adapter-state-dir';
import { X509Signer } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import type { BackUpClusterResponse, RestoreClusterRequest } from '@skep/contracts';
import { aNode, anId } from '@skep/objects/testing';
import { LoopClock, SimRandom } from '@skep/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createControlHandlers } from '../../api/operator/control-handlers.ts';
import { ClusterRuntime } from '../../process/cluster-runtime.ts';
import { ManagerMetrics } from '../../monitoring/metrics/manager-metrics.ts';
import { aCall, controlFixture, failureOf, RecordedOutput } from '../../../testing/control-fixture.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { nextIndex, SKIPPED_INDEXES } from './lone-cluster.ts';
import { prepareReplacement, readWholeLog, writeLoneMember } from './raft-directory.ts';
import { createRecoveryHandlers } from './recovery-handlers.ts';
import type { RecoveryDependencies } from './restore.ts';

const random = new SimRandom(1);

let parent = '';
let stateDirectory: StateDirectory;
beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'skep-recovery-'));
  stateDirectory = await StateDirectory.open(join(parent, 'skep'));
});
afterEach(() => rm(parent, { recursive: true, force: true }));

async function aBackup(): Promise<readonly BackUpClusterResponse[]> {
  const fixture = controlFixture();
  const root = await new X509Signer().createRoot('cluster', Date.now());
  const cluster = fixture.store.view.cluster();
  if (cluster === undefined) throw new Error('the fixture has no cluster');
  const { certificatePem: certificate, privateKeyPem: privateKey } = root;
  fixture.store.seed(
    {
      action: 'update',
      kind: 'cluster',
      object: {
        ...cluster,
        rootCa: { ...cluster.rootCa, certificate, privateKey },
      },
    },
    { action: 'create', kind: 'node', object: aNode({ id: anId('boss'), spec: { role: 'manager' }, role: 'manager' }) },
    { action: 'create', kind: 'node', object: aNode({ id: anId('hand') }) },
  );
  const out = new RecordedOutput<BackUpClusterResponse>();
  await createControlHandlers(fixture.dependencies).backUpCluster({}, aCall(), out);
  return out.messages;
}

function toRestore(backup: readonly BackUpClusterResponse[]): RestoreClusterRequest[] {
  return backup.map((message) =>
    message.kind === 'header'
      ? { kind: 'header', advertiseAddress: '10.9.9.9', listenAddress: '', backup: message }
      : message,
  );
}

function handlersFor(change: Partial<RecoveryDependencies> = {}): ReturnType<typeof createRecoveryHandlers> {
  const dependencies: RecoveryDependencies = {
    stateDirectory,
    signer: new X509Signer(),
    clock: controlFixture().clock,
    random,
    logger: silentLogger(),
    hostname: 'fresh',
    localAddresses: () => [],
    store: () => undefined,
    refusal: () => '',
    halt: async () => undefined,
    resume: async () => undefined,
    startJoined: async () => undefined,
    ...change,
  };
  return createRecoveryHandlers(dependencies);
}

async function* streamOf<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items;
}

/** Makes the machine the manager of a restored cluster. */
async function restore(): Promise<void> {
  await handlersFor().restoreCluster(streamOf(toRestore(await aBackup())), aCall());
}

/** Ends a start that waits for other managers. */
const START_TIMEOUT_MS = 60_000;

/** The raft id that the machine goes on with. */
async function start(): Promise<string> {
  stateDirectory = await StateDirectory.open(stateDirectory.path);
  const state = mustExist(await stateDirectory.loadIdentity(), 'the identity');
  const clock = LoopClock.withRealIo();
  const options = {
    stateDirectory,
    state,
    credentials: new NodeCredentials(state.certificates),
    signer: new X509Signer(),
    clock,
    random,
    logger: silentLogger(),
    metrics: new ManagerMetrics(createMetricsRegistry('manager'), clock),
    productVersion: '1.2.3',
    ...{ dockerApiAddress: '', dashboardAddress: '', metricsAddress: '' },
    snapshots: { snapshotEntries: 1_000, snapshotBytes: 1_000_000, keepOldSnapshots: 1 },
  };
  const { store } = await ClusterRuntime.join(options, AbortSignal.timeout(START_TIMEOUT_MS));
  await store.run(AbortSignal.abort());
  return store.raftId;
}

describe('a restore', () => {
  it('makes the machine the only manager, keeps nodes and root, and makes workers of the old managers', async () => {
    const resumed: string[] = [];
    const backup = await aBackup();
    const [header] = backup;
    const handlers = handlersFor({ resume: async (state) => void resumed.push(state.settings.nodeId) });
    const restored = await handlers.restoreCluster(streamOf(toRestore(backup)), aCall());
    expect(resumed).toEqual([restored.nodeId]);
    expect(restored).toMatchObject({ advertiseAddress: '10.9.9.9:2377', formerManagerIds: [anId('boss')] });
    const settings = (await stateDirectory.loadIdentity())?.settings;
    expect(settings).toMatchObject({ nodeId: restored.nodeId, role: 'manager', managerAddresses: ['10.9.9.9:2377'] });
    const log = await readWholeLog(stateDirectory.raftPath, stateDirectory.lock);
    expect(log.lastIndex).toBe((header?.kind === 'header' ? header.appliedIndex : 0) + SKIPPED_INDEXES);
    expect(log.state.members.list()).toMatchObject([{ nodeId: restored.nodeId, address: '10.9.9.9:2377' }]);
    const { store } = log.state;
    expect(store.get('node', anId('boss'))).toMatchObject({ role: 'worker', spec: { role: 'worker' } });
    expect(store.get('node', anId('hand'))).toBeDefined();
    expect(store.get('node', restored.nodeId)).toMatchObject({ spec: { role: 'manager' } });
    expect(store.cluster()?.rootCa.privateKey).toContain('PRIVATE KEY');
  });

  it('holds no changes for those who have seen what came after the backup', async () => {
    await restore();
    const { lastIndex, state } = await readWholeLog(stateDirectory.raftPath, stateDirectory.lock);
    expect(state.store.changes.floor).toBe(lastIndex);
  });

  it.each<[string, (messages: RestoreClusterRequest[]) => RestoreClusterRequest[], RegExp]>([
    ['is cut off', (messages) => messages.slice(0, -1), /truncated/],
    ['lacks its header', (messages) => messages.slice(1), /begin with exactly one header/],
    [
      'has lost a piece',
      (messages) =>
        messages.map((message) => (message.kind === 'data' ? { ...message, data: message.data.subarray(1) } : message)),
      /Cannot restore/,
    ],
  ])('leaves the machine as it was when the backup %s', async (_name, spoil, message) => {
    const requests = spoil(toRestore(await aBackup()));
    const failure = await failureOf(handlersFor().restoreCluster(streamOf(requests), aCall()));
    expect(failure).toMatchObject({ code: 'invalid-argument', message: expect.stringMatching(message) as unknown });
    expect(await stateDirectory.loadSettings()).toBeUndefined();
    expect(await readdir(stateDirectory.raftPath)).toEqual([]);
  });

  it('is refused on a machine that belongs to a cluster', async () => {
    const backup = toRestore(await aBackup());
    await handlersFor().restoreCluster(streamOf(backup), aCall());
    const again = await failureOf(handlersFor().restoreCluster(streamOf(backup), aCall()));
    expect(again).toMatchObject({ code: 'failed-precondition' });
  });
});

describe('a new cluster that is forced', () => {
  it('holds no changes for those who have seen what the survivor never had', async () => {
    await restore();
    const before = await readWholeLog(stateDirectory.raftPath, stateDirectory.lock);
    const { store } = controlFixture();
    store.setLeadership({ role: 'follower', leaderRaftId: '', leaderAddress: '', isReadyLeader: false });
    const rotateDataKey = () => Promise.reject(new Error('not part of this'));
    const handlers = handlersFor({ store: () => Object.assign(store, { rotateDataKey }) });
    const { raftId } = await handlers.forceNewCluster({}, aCall());
    const { lastIndex, state } = await readWholeLog(stateDirectory.raftPath, stateDirectory.lock);
    expect(state.members.list()).toMatchObject([{ raftId }]);
    expect(state.store.list('node')).toEqual(before.state.store.list('node'));
    expect(lastIndex).toBe(before.lastIndex + SKIPPED_INDEXES);
    expect(state.store.changes.floor).toBe(lastIndex);
  });
});

describe('the start after a power cut, while a new cluster was forced', () => {
  const NEW_RAFT_ID = '00000000000000b1';

  /** Everything up to the renames: the new log lies whole beside the old one. */
  async function prepare(): Promise<void> {
    await restore();
    const { state, lastIndex, term } = await readWholeLog(stateDirectory.raftPath, stateDirectory.lock);
    await writeLoneMember({
      lock: stateDirectory.lock,
      raftDirectory: await prepareReplacement(stateDirectory),
      member: { raftId: NEW_RAFT_ID, nodeId: anId('self'), address: '10.9.9.9:2377' },
      index: nextIndex(lastIndex),
      term,
      store: state.store,
    });
  }

  it('takes up the new log when the old one was set aside already', async () => {
    await prepare();
    await rename(stateDirectory.raftPath, `${stateDirectory.raftPath}.set-aside-1`);
    expect(await start()).toBe(NEW_RAFT_ID);
    const names = ['certificates', 'node.json', 'raft', 'raft.set-aside-1', 'worker'];
    expect((await readdir(stateDirectory.path)).sort()).toEqual(names);
  });

  it('keeps to the old log when that was still in its place, and removes the new one', async () => {
    await prepare();
    const { state } = await readWholeLog(stateDirectory.raftPath, stateDirectory.lock);
    expect(await start()).toBe(state.members.list()[0]?.raftId);
    expect((await readdir(stateDirectory.path)).sort()).toEqual(['certificates', 'node.json', 'raft', 'worker']);
  });
});

describe('the start of a manager whose log is gone', () => {
  it('is refused: under its old name it would have forgotten its votes', async () => {
    await restore();
    await rm(join(stateDirectory.raftPath, 'log'), { recursive: true });
    await expect(start()).rejects.toMatchObject({ name: 'LogStoreError', code: 'corrupt' });
  });
});

describe('recovery of a machine without a cluster', () => {
  it('has nothing to force or to rejoin', async () => {
    const handlers = handlersFor();
    expect(await failureOf(handlers.forceNewCluster({}, aCall()))).toMatchObject({ code: 'failed-precondition' });
    const rejoin = handlers.rejoinCluster({ managerAddresses: ['10.0.0.1'] }, aCall());
    expect(await failureOf(rejoin)).toMatchObject({ code: 'failed-precondition' });
  });
});
