export { Feed } from '../feed.ts';
export { CALM_ENGINE, type EngineConditions } from './engine-conditions.ts';
export { type CheckerName, type Finding, Findings } from './findings.ts';
export { checkLinearizability, type LinearizabilityVerdict, type Operation } from './linearizability.ts';
export { type ObservedCore, RaftChecker, type RaftMoments } from './raft-checker.ts';
export {
  ABSENT,
  type CallId,
  type RegisterCall,
  RegisterHistory,
  type RegisterOutcome,
  type RegisterWrite,
} from './register-history.ts';
export { SimMachineClock } from './sim-clock.ts';
export { CALM_NETWORK, type NetworkConditions, SimNetwork, type SimNetworkHooks } from './sim-network.ts';
export { SimEngine } from './sim-engine.ts';
export { SimProcess } from './sim-process.ts';
export { SimRandom } from './sim-random.ts';
export { type SimEvent, SimScheduler } from './sim-scheduler.ts';
export { StoreChecker } from './store-checker.ts';
export { Trace } from './trace.ts';
export { replaceGlobals } from './virtual-globals.ts';
