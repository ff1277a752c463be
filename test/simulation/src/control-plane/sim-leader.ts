import { mustExist } from '@skep/base';
import {
  AccessGuard,
  AuditLog,
  createLeaderComponents,
  createOperatorApi,
  type Dispatcher,
  EngineObserver,
  listEngineVolumes,
  OperationProgress,
  type OperatorApi,
  TimestampClock,
  WhileLeading,
} from '@skep/manager/leadership';
import { type Clock, type Logger, ownCall, type Random, type Runnable, type Signer } from '@skep/ports';
import type { SimProcess } from '@skep/testing/simulation';
import type { TermStore } from './sim-log.ts';
import { SimPool } from './sim-pool.ts';
import { withProxy } from './sim-proxy.ts';
import type { SimRegistry } from './sim-registry.ts';
import type { LeaderContact } from './sim-session.ts';
import type { SimWorker } from './sim-worker.ts';

/** The leader's components that a simulation does not run, with the reasons. Every other one runs. */
export const NOT_SIMULATED: Readonly<Record<string, string>> = {
  'root-rotator': 'It signs with WebCrypto, whose threads answer at times that do not depend on the seed.',
  'route-certificates': 'It signs too, and orders certificates over HTTPS.',
  notifier: 'It sends its messages over HTTPS.',
};

const NODE_ID = 'self';
const ignore = (): void => undefined;
const METRICS = {
  observeAutoscaling: ignore,
  observeAutoscaleQuery: ignore,
  observeVolumeStep: ignore,
  observeAcmeAttempt: ignore,
  observeControllers: ignore,
  observeControllerError: ignore,
};
/** Workers pull every image themselves. */
const IMAGES = { ensure: async () => true, copyPinned: async () => undefined, copyPrecedent: async () => undefined };

export interface SimLeaderDependencies {
  readonly process: SimProcess;
  readonly store: TermStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly registry: SimRegistry;
  readonly machineOf: (nodeId: string) => SimWorker | undefined;
}

export interface SimLeader extends LeaderContact {
  readonly store: TermStore;
  readonly api: OperatorApi;
  /** Not started yet. */
  readonly components: readonly Runnable[];
  /** The names of the components that were left out. */
  readonly leftOut: readonly string[];
}

/** Wires one term's operator API and components, as a manager's process does. */
export function createLeader({ process, machineOf, registry, ...parts }: SimLeaderDependencies): SimLeader {
  const { store } = parts;
  const pool = new SimPool({ selfNodeId: NODE_ID, nodes: () => store.view.list('node'), process, machineOf });
  const leading = {
    timeline: new WhileLeading<never>(),
    dispatcher: new WhileLeading<Dispatcher>(),
    logBroker: new WhileLeading<never>(),
    trafficMonitor: new WhileLeading<never>(),
    usageMonitor: new WhileLeading<never>(),
    repositoryUpkeep: new WhileLeading<never>(),
  };
  const dispatcher = (): Dispatcher => mustExist(leading.dispatcher.current(), 'a running dispatcher');
  const clock = new TimestampClock(parts);
  const shared = { ...parts, clock, pool, selfNodeId: NODE_ID, ownPorts: [], volumeProgress: new OperationProgress() };
  const audit = new AuditLog({
    ...shared,
    append: (records, signal) => api.Audit.appendAuditRecords({ records }, ownCall(signal)),
  });
  const signer = new Proxy({} as Signer, { get: () => unsimulated });
  const api: OperatorApi = createOperatorApi({
    ...shared,
    audit,
    signer,
    images: IMAGES,
    guard: new AccessGuard({ ...shared, audit }),
    engines: new EngineObserver(pool),
    listEngineVolumes: (signal) => listEngineVolumes(pool, signal),
    isNetworkApplied: () => dispatcher().isNetworkApplied,
    proxyIndexes: () => leading.dispatcher.current()?.proxyIndexes(),
    askNode: async (nodeId, inquiry, ...limits) =>
      inquiry.kind === 'find-image' ? registry.find(inquiry.image) : dispatcher().ask(nodeId, inquiry, ...limits),
    leaderClient: () => undefined,
    productVersion: '0.0.0',
    dashboardPort: undefined,
    loadAcme: unsimulated,
    history: { embedded: { read: async () => [], findTasks: async () => [] }, external: undefined },
    raft: { removeMember: unsimulated, giveUpLeadership: unsimulated, captureState: unsimulated },
    ...{ createJoinToken: unsimulated, createRotation: unsimulated, findRedisProblem: unsimulated },
    ...{ openDashboardPort: unsimulated, replaceSession: unsimulated, subscribeLogs: unsimulated },
    trafficHandlers: { watchTraffic: unsimulated, listFailedRequests: unsimulated },
    ...{ watchUsage: unsimulated, dialNode: unsimulated, dialDockerApi: unsimulated, repositoryUpkeep: unsimulated },
  });
  const series = { record: async (): Promise<void> => undefined, lastHour: unsimulated };
  const proxied = withProxy(api, store.view, () => clock.wallTimeMs());
  const all = createLeaderComponents(
    { ...parts, signer, metrics: METRICS },
    { ...shared, api: proxied, leading, nodeId: NODE_ID, images: IMAGES, history: { series } },
  );
  const leftOut = all.map(({ name }) => name).filter((name) => name in NOT_SIMULATED);
  return { process, store, api, dispatcher, leftOut, components: all.filter(({ name }) => !leftOut.includes(name)) };
}

function unsimulated(): never {
  throw new Error('A simulated leader has used something that the simulation lacks.');
}
