import { X509Signer } from '@skep/adapter-x509';
import type { ControlMethods } from '@skep/contracts';
import { aCluster, aNetwork, aNode, anId } from '@skep/objects/testing';
import { type CallContext, type Clock, RpcError, type RpcHandlers, type StreamOutput } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { SimRandom } from '@skep/testing';
import { AccessGuard } from '../src/api/operator/access.ts';
import { AuditLog, type AuditLogOptions } from '../src/api/audit/audit-log.ts';
import type { ControlDependencies } from '../src/api/operator/base/control-dependencies.ts';
import { createControlHandlers } from '../src/api/operator/control-handlers.ts';
import { createOperatorApi, type OperatorApi, type OperatorApiDependencies } from '../src/api/operator/operator-api.ts';
import { EnginePool } from '../src/engines/pool/engine-pool.ts';
import { MemoryReplicatedStore } from './memory-replicated-store.ts';
import { silentLogger } from './silent-logger.ts';

/** A clock that stands still; whoever sleeps is woken by `pass` or by its signal. */
class StoppedClock implements Clock {
  nowMs = 1_000;
  private readonly sleepers = new Set<{ untilMs: number; wake: () => void }>();

  monotonicMs(): number {
    return this.nowMs;
  }

  wallTimeMs(): number {
    return this.nowMs;
  }

  sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const sleeper = { untilMs: this.nowMs + durationMs, wake: resolve };
      this.sleepers.add(sleeper);
      signal.addEventListener('abort', () => {
        this.sleepers.delete(sleeper);
        resolve();
      });
    });
  }

  get sleeperCount(): number {
    return this.sleepers.size;
  }

  pass(durationMs: number): void {
    this.nowMs += durationMs;
    for (const sleeper of [...this.sleepers]) {
      if (sleeper.untilMs > this.nowMs) continue;
      this.sleepers.delete(sleeper);
      sleeper.wake();
    }
  }
}

/** What a test of the Control API works with. */
export interface ControlFixture {
  readonly clock: StoppedClock;
  readonly store: MemoryReplicatedStore;
  readonly dependencies: ControlDependencies;
  readonly handlers: RpcHandlers<ControlMethods>;
}

/** A Control API over a cluster with its default network and this manager's node. */
export function controlFixture(): ControlFixture {
  const clock = new StoppedClock();
  const store = new MemoryReplicatedStore(clock);
  store.setMembers([
    {
      raftId: '00000000000000a1',
      nodeId: anId('self'),
      address: '10.0.0.1:2377',
      voter: true,
      reachable: true,
      featureLevel: FEATURE_LEVEL_SUPPORTED,
    },
    {
      raftId: '00000000000000a2',
      nodeId: anId('other'),
      address: '10.0.0.2:2377',
      voter: true,
      reachable: false,
      featureLevel: FEATURE_LEVEL_SUPPORTED,
    },
  ]);
  store.seed(
    { action: 'create', kind: 'network', object: aNetwork() },
    { action: 'create', kind: 'cluster', object: aCluster() },
    {
      action: 'create',
      kind: 'node',
      object: aNode({
        id: anId('self'),
        description: { hostname: 'first' },
        manager: { raftId: '00000000000000a1', address: '10.0.0.1:2377', leader: false },
      }),
    },
  );
  let made = 0;
  const dependencies: ControlDependencies = {
    store,
    clock,
    random: {
      bytes: (count) => new Uint8Array(count),
      nextInt: (low) => low,
      objectId: () => {
        made += 1;
        return anId(`made${made}`);
      },
    },
    selfNodeId: anId('self'),
    productVersion: '1.2.3',
    history: { embedded: { read: async () => [], findTasks: async () => [] }, external: undefined },
    raft: {
      removeMember: async (raftId) => store.setMembers(store.members().filter((member) => member.raftId !== raftId)),
      giveUpLeadership: async () => {
        const successor = store.members().find(({ nodeId, reachable }) => nodeId !== anId('self') && reachable);
        if (successor === undefined) return;
        const { raftId: leaderRaftId, address: leaderAddress } = successor;
        store.setLeadership({ role: 'follower', leaderRaftId, leaderAddress, isReadyLeader: false });
      },
      captureState: () => ({
        meta: { index: store.view.versionIndex, term: 1, confState: { voters: ['00000000000000a1'], learners: [] } },
        state: { members: [], store: store.view.exportSnapshot() },
      }),
    },
    askNode: async (nodeId) => {
      throw new RpcError('unavailable', `Node ${nodeId} has no session with the leader.`);
    },
    createRotation: () => Promise.reject(new Error('this cluster has no real root')),
    createJoinToken: (certificate) => {
      made += 1;
      return `SWMTKN-1-${certificate.length}-${made}`;
    },
  };
  return { clock, store, dependencies, handlers: createControlHandlers(dependencies) };
}

/** Admits every caller, for tests of routing alone. */
export const OPEN_GUARD = {
  authorise: () => () => undefined,
  principalOf: () => ({ name: 'local', role: 'admin', stacks: [] }) as const,
  onRightsChanged: () => undefined,
};

/** Lists no engines. One that is asked for by its node finds nothing, so no image misfits its platform. */
function emptyPool(): EnginePool {
  const pool = new EnginePool({ selfNodeId: '', nodes: () => [], dial: () => Promise.reject(new Error('no engine')) });
  return Object.assign(pool, { engine: (nodeId: string) => ({ nodeId, find: async () => undefined }) });
}

/** The whole operator API, with authorisation and routing, over a fixture's dependencies. */
export function operatorApiOf(
  dependencies: ControlDependencies,
  overrides: Partial<OperatorApiDependencies> = {},
): OperatorApi {
  const audit = auditLogOf(dependencies, (records) =>
    api.Audit.appendAuditRecords({ records }, aCall({ caller: { kind: 'internal' } })),
  );
  const api: OperatorApi = createOperatorApi({
    ...dependencies,
    audit,
    signer: new X509Signer(),
    openDashboardPort: async () => '10.0.0.1:2378',
    replaceSession: (request) => api.Dashboard.replaceSession(request, aCall({ caller: { kind: 'internal' } })),
    guard: overrides.guard ?? new AccessGuard({ ...dependencies, audit }),
    leaderClient: () => undefined,
    subscribeLogs: async () => undefined,
    watchUsage: async () => undefined,
    trafficHandlers: {
      watchTraffic: async () => undefined,
      listFailedRequests: async () => ({ requests: [], warnings: [] }),
    },
    repositoryUpkeep: () => undefined,
    dialNode: async () => undefined,
    dialDockerApi: async () => undefined,
    findRedisProblem: async () => undefined,
    listEngineVolumes: async () => [],
    ownPorts: [],
    engines: { inspect: async () => ({ kind: 'silent' }) },
    pool: emptyPool(),
    images: { copyPinned: async () => undefined, ensure: async () => true },
    proxyIndexes: () => undefined,
    isNetworkApplied: () => true,
    ...overrides,
  });
  return api;
}

/** An audit log that drops the records which are not part of a write, unless `append` is given. */
export function auditLogOf(
  { store, clock }: Pick<ControlDependencies, 'store' | 'clock'>,
  append: AuditLogOptions['append'] = async () => undefined,
): AuditLog {
  return new AuditLog({
    store,
    clock,
    append,
    random: new SimRandom(1),
    logger: silentLogger(),
    selfNodeId: anId('self'),
  });
}

/** A call from the local socket, without a deadline. */
export function aCall(overrides: Partial<CallContext> = {}): CallContext {
  return { caller: { kind: 'local' }, signal: new AbortController().signal, remoteAddress: 'local', ...overrides };
}

/** What a caller sees of a failed call. */
export async function failureOf(call: Promise<unknown>): Promise<{ readonly code: string; readonly message: string }> {
  try {
    await call;
  } catch (error) {
    const { code, message } = error as RpcError;
    return { code, message };
  }
  return { code: 'ok', message: '' };
}

/** The sending half of a stream that keeps what is written, and lets a test wait for it. */
export class RecordedOutput<T> implements StreamOutput<T> {
  readonly messages: T[] = [];
  /** While present, nobody's write resolves before it does. */
  gate: Promise<void> | undefined;
  private waiters: (() => void)[] = [];

  async write(message: T): Promise<void> {
    this.messages.push(message);
    for (const wake of this.waiters.splice(0)) wake();
    await this.gate;
  }

  /** Resolves when this many messages have been written. */
  async received(count: number): Promise<readonly T[]> {
    while (this.messages.length < count) await new Promise<void>((resolve) => this.waiters.push(resolve));
    return this.messages;
  }
}
