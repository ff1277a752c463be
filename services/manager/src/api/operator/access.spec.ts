import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeCredentials, RpcChannel, RpcServer } from '@skep/adapter-grpc';
import { X509Signer } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import { services } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { aNode, LoopClock, SimRandom, smallestMessage, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { createClusterObjects } from '../../cluster/ca/bootstrap.ts';
import { certify } from '../../cluster/ca/certify.ts';
import { nodeRemovalOf } from '../../cluster/recovery/removed-nodes.ts';
import { ReplicationError } from '../../state/replicated-store.ts';
import { aCall, auditLogOf } from '../../../testing/control-fixture.ts';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { AccessGuard, authoriseWithoutStore } from './access.ts';
import { ACCESS_RULES } from './access-rules.ts';

type Role = 'manager' | 'worker';
type AnyClient = Record<string, (...parameters: unknown[]) => unknown>;

/** Calls only carries other RPCs, and volume plugins serve the CSI services. */
const SERVED = Object.keys(services).filter((name) => name !== 'Calls' && !name.startsWith('Csi'));
const RPCS = SERVED.flatMap((service) =>
  Object.entries(services[service] ?? {}).map(([method, shape]) => ({ service, method, shape })),
);
type Rpc = (typeof RPCS)[number];
const STREAMS = RPCS.filter(({ shape }) => shape.requestStream || shape.responseStream);
const NO_QUORUM = new ReplicationError('no-quorum', 'No leader.');

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** A manager on real TLS. Its handlers answer `already-exists`, or with `hold` wait until the call is aborted. */
async function startManager({ hold = false } = {}) {
  const signer = new X509Signer();
  const made = await createClusterObjects({ signer, clock: LoopClock.withRealIo(), random: new SimRandom(1) });
  const store = new MemoryReplicatedStore();
  store.seed(...made.change.actions);
  const cluster = mustExist(store.view.cluster(), 'the cluster');
  const clock = new VirtualClock();
  const server = new RpcServer({ logger: silentLogger() });
  const local = new RpcServer({ logger: silentLogger() });
  const guard = new AccessGuard({ store, clock, audit: auditLogOf({ store, clock }) });
  guard.onRightsChanged((isAffected) => server.reauthorise(isAffected));
  const open = new Set<AbortSignal>();
  const handler = async (_input: unknown, { signal }: { signal: AbortSignal }) => {
    if (!hold) throw new RpcError('already-exists', 'The handler ran.');
    open.add(signal);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    open.delete(signal);
    return {};
  };
  for (const service of SERVED) {
    const handlers = Object.fromEntries(Object.keys(services[service] ?? {}).map((method) => [method, handler]));
    server.addService<unknown>(service, handlers, guard.authorise(service));
    local.addService<unknown>(service, handlers, authoriseWithoutStore(service));
  }
  const directory = await mkdtemp(join(tmpdir(), 'skep-access-'));
  await local.listenUnix(join(directory, 'socket'));
  const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials: new NodeCredentials(made.identity) });
  cleanups.push(async () => {
    guard.stop();
    await Promise.all([server.stop(0), local.stop(0)]);
    await rm(directory, { recursive: true });
  });
  const connect = (options: ConstructorParameters<typeof RpcChannel>[0]) => {
    const channel = new RpcChannel(options);
    cleanups.push(() => channel.close());
    return channel;
  };
  const address = `127.0.0.1:${port}`;
  const { rootCertificatePem } = made.identity;
  return {
    store,
    clock,
    open,
    clusterId: cluster.id,
    socket: () => connect({ address: `unix://${join(directory, 'socket')}` }),
    anonymous: () => connect({ address, credentials: { kind: 'anonymous', rootCertificatePem } }),
    async connectAs(nodeId: string, role: Role, pipelined = true) {
      const { privateKeyPem, requestPem } = await signer.createRequest();
      const subject = { nodeId, role, clusterId: cluster.id };
      const certificatePem = await certify(signer, cluster, { requestPem, subject, nowMs: Date.now() });
      const credentials = new NodeCredentials({ rootCertificatePem, certificatePem, privateKeyPem });
      return connect({ address, credentials, pipelined });
    },
    setRole(id: string, role: Role) {
      const action = store.view.get('node', id) === undefined ? 'create' : 'update';
      store.seed({ action, kind: 'node', object: aNode({ id, spec: { role } }) });
    },
    remove: (id: string) => store.seed({ action: 'remove', kind: 'node', id }),
  };
}

/** The status that a call ends with; `admitted` when it reached its handler. */
async function call(channel: RpcChannel, { service, method, shape }: Rpc, options: object = {}): Promise<string> {
  const invoke = mustExist((channel.client(service) as AnyClient)[method], method);
  try {
    if (shape.requestStream) {
      const stream = invoke(options) as { end(): Promise<unknown>; responses: AsyncIterable<unknown> };
      await (shape.responseStream ? stream.responses[Symbol.asyncIterator]().next() : stream.end());
    } else {
      const answer = invoke(smallestMessage(shape.request), { ...options, deadlineMs: 20_000 });
      await (shape.responseStream ? (answer as AsyncIterable<unknown>)[Symbol.asyncIterator]().next() : answer);
    }
    return 'ok';
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    return error.code === 'already-exists' ? 'admitted' : error.code;
  }
}

function rpc(service: string, method: string): Rpc {
  return mustExist(
    RPCS.find((one) => one.service === service && one.method === method),
    method,
  );
}

const OPEN = ['Ca', 'Health'];
const OF_NODES = ['Dispatcher', 'ImageCopies', 'LogBroker', 'TaskApi', 'TaskOutput', 'Tunnels'];
const OF_OPERATORS = [
  'ArchiveSettings',
  'Audit',
  'Backups',
  'StackBackups',
  'Proxy',
  'Problems',
  'Notifications',
  'Containers',
  'Control',
  'Dashboard',
  'DockerApi',
  'Engines',
  'Images',
  'Logs',
  'Series',
  'Traffic',
  'Usage',
  'Users',
  'VolumeOperations',
  'Stacks',
  'Upgrades',
  'VolumePins',
];
/** The service whose callers an RPC has. */
const groupOf = (service: string, method: string) =>
  method === 'confirmRoot' || service === 'OutputCopies' ? 'Raft' : service;

describe('every RPC of the contract', () => {
  it('has an access rule, and every rule has an RPC', () => {
    const ruled = Object.entries(ACCESS_RULES).flatMap(([service, rules]) =>
      Object.keys(rules).map((method) => `${service}.${method}`),
    );
    expect(ruled.sort()).toEqual(RPCS.map(({ service, method }) => `${service}.${method}`).sort());
  });

  const callers: { who: string; as: string; certificate?: Role; forwards?: string; admitted: string[] }[] = [
    { who: 'the local socket', as: 'socket', admitted: [...OPEN, ...OF_OPERATORS, 'LocalNode', 'Recovery'] },
    { who: 'a caller without a certificate', as: 'anonymous', admitted: OPEN },
    { who: 'a manager', as: 'manager', admitted: [...OPEN, ...OF_NODES, ...OF_OPERATORS, 'Raft', 'RaftMembership'] },
    { who: 'a worker', as: 'worker', certificate: 'worker', admitted: [...OPEN, ...OF_NODES] },
    { who: 'a promoted worker', as: 'manager', certificate: 'worker', admitted: [...OPEN, ...OF_NODES] },
    { who: 'a demoted manager', as: 'worker', admitted: [...OPEN, ...OF_NODES] },
    { who: 'a removed manager', as: 'removed', admitted: OPEN },
    { who: 'a removed worker', as: 'removed', certificate: 'worker', admitted: OPEN },
    { who: 'a manager removed before this process started', as: 'unknown', admitted: OPEN },
    { who: 'a manager for its socket', as: 'manager', forwards: 'local', admitted: [...OPEN, ...OF_OPERATORS] },
    { who: 'a manager for an anonymous caller', as: 'manager', forwards: 'anonymous', admitted: OPEN },
    { who: 'a manager for a removed manager', as: 'manager', forwards: 'removed', admitted: OPEN },
    { who: 'a manager for a demoted manager', as: 'manager', forwards: 'worker', admitted: OPEN },
    {
      who: 'a manager for a manager',
      as: 'manager',
      forwards: 'manager',
      admitted: [...OPEN, ...OF_OPERATORS, 'RaftMembership'],
    },
    { who: 'a worker for a manager', as: 'worker', certificate: 'worker', forwards: 'manager', admitted: [] },
    { who: 'a demoted manager for its socket', as: 'worker', forwards: 'local', admitted: [] },
    { who: 'a removed manager for a manager', as: 'removed', forwards: 'manager', admitted: [] },
  ];

  it.each(callers)('is admitted or refused for $who', async ({ as, certificate = 'manager', forwards, admitted }) => {
    const manager = await startManager();
    manager.setRole('manager', 'manager');
    manager.setRole('worker', 'worker');
    manager.setRole('removed', 'manager');
    manager.remove('removed');
    const channels =
      as === 'socket' || as === 'anonymous'
        ? [manager[as]()]
        : [await manager.connectAs(as, certificate), await manager.connectAs(as, certificate, false)];
    const caller =
      forwards === 'local' || forwards === 'anonymous'
        ? ({ kind: forwards } as const)
        : ({ kind: 'certificate', nodeId: forwards ?? '', role: 'manager', clusterId: manager.clusterId } as const);
    const options = forwards === undefined ? {} : { forward: { ...aCall(), caller } };

    for (const channel of channels) {
      const outcomes = await Promise.all(RPCS.map((one) => call(channel, one, options)));
      const actual = RPCS.map(({ service, method }, at) => {
        const isRefused = ['permission-denied', 'unauthenticated'].includes(outcomes[at] ?? '');
        return `${service}.${method} ${isRefused ? 'refused' : (outcomes[at] ?? '')}`;
      });
      expect(actual).toEqual(
        RPCS.map(
          ({ service, method }) =>
            `${service}.${method} ${admitted.includes(groupOf(service, method)) ? 'admitted' : 'refused'}`,
        ),
      );
    }
  });
});

describe('an open stream', () => {
  const remote = STREAMS.filter(({ service }) => service !== 'LocalNode' && service !== 'Recovery');

  it('ends at the demotion if it needs a manager, and otherwise at the removal', async () => {
    const manager = await startManager({ hold: true });
    manager.setRole('m2', 'manager');
    manager.setRole('m3', 'manager');
    const channel = await manager.connectAs('m2', 'manager');
    const ofManager = remote.filter(({ service }) => !OF_NODES.includes(service)).map((one) => call(channel, one));
    const ofNode = remote.filter(({ service }) => OF_NODES.includes(service)).map((one) => call(channel, one));
    void call(await manager.connectAs('m3', 'manager'), rpc('Control', 'watch'));
    await vi.waitFor(() => expect(manager.open.size).toBe(remote.length + 1), 60_000);

    manager.setRole('m2', 'worker');
    expect(new Set(await Promise.all(ofManager))).toEqual(new Set(['permission-denied']));
    expect(manager.open.size).toBe(ofNode.length + 1);

    manager.remove('m2');
    expect(new Set(await Promise.all(ofNode))).toEqual(new Set(['permission-denied']));
    expect(manager.open.size).toBe(1);
  });

  it('ends when the manager that forwards it is removed', async () => {
    const manager = await startManager({ hold: true });
    manager.setRole('m2', 'manager');
    const forward = { ...aCall(), caller: { kind: 'local' } };
    const logs = call(await manager.connectAs('m2', 'manager'), rpc('Logs', 'subscribeLogs'), { forward });
    await vi.waitFor(() => expect(manager.open.size).toBe(1), 60_000);

    manager.remove('m2');

    expect(await logs).toBe('permission-denied');
  });
});

describe('a node that is not in the store', () => {
  it.each([
    ['gone', true],
    ['unknown', false],
  ])('is told to stop its tasks only if its removal is recorded: %s', async (nodeId, isNodeRemoved) => {
    const manager = await startManager();
    const { store } = manager;
    // Like a manager that has started from a snapshot, this one sees the record but not the removal.
    store.seed(...nodeRemovalOf(store.view, aNode({ id: 'gone' })).actions.filter(({ kind }) => kind === 'cluster'));
    const { responses } = (await manager.connectAs(nodeId, 'worker')).client('Dispatcher').session({});

    await expect(Array.fromAsync(responses)).rejects.toMatchObject({ code: 'permission-denied', isNodeRemoved });
  });
});

describe('a manager whose replica is behind', () => {
  it('admits a new manager after catching up', async () => {
    const manager = await startManager();
    manager.store.readBarrier = async () => manager.setRole('new', 'manager');

    expect(await call(await manager.connectAs('new', 'manager'), rpc('Control', 'getCluster'))).toBe('admitted');
  });

  it('does not tell an unknown manager that it was removed while it reaches no leader', async () => {
    const manager = await startManager();
    manager.store.failBarriers(NO_QUORUM);

    expect(await call(await manager.connectAs('new', 'manager'), rpc('RaftMembership', 'joinRaft'))).toBe(
      'unavailable',
    );
  });

  it('takes Raft messages from an unknown manager only until a leader can be asked', async () => {
    const manager = await startManager({ hold: true });
    manager.store.failBarriers(NO_QUORUM);
    const deliver = call(await manager.connectAs('unknown', 'manager'), rpc('Raft', 'deliver'));
    await vi.waitFor(() => expect(manager.open.size).toBe(1), 60_000);
    await manager.clock.advance(5_000);
    expect(manager.open.size).toBe(1);

    manager.store.failBarriers(undefined);
    await manager.clock.advance(1_000);

    expect(await deliver).toBe('permission-denied');
  });

  it('refuses Raft messages from a manager whose removal it has applied, also without a leader', async () => {
    const manager = await startManager();
    manager.setRole('m2', 'manager');
    manager.remove('m2');
    manager.store.failBarriers(NO_QUORUM);

    expect(await call(await manager.connectAs('m2', 'manager'), rpc('Raft', 'deliver'))).toBe('permission-denied');
  });
});
