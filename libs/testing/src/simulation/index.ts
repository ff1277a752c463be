export { Feed } from '../feed.ts';
export { CALM_ENGINE, type EngineConditions } from './engine-conditions.ts';
export { type CheckerName, type Finding, Findings } from './findings.ts';
export { type ObservedCore, RaftChecker } from './raft-checker.ts';
export {
  ABSENT,
  type CallId,
  RegisterHistory,
  type RegisterOutcome,
  type RegisterWrite,
} from './register-history.ts';
export { SimMachineClock } from './sim-clock.ts';
export { CALM_NETWORK, type NetworkConditions, SimNetwork } from './sim-network.ts';
export { SimEngine } from './sim-engine.ts';
export { SimProcess } from './sim-process.ts';
export { SimRandom } from './sim-random.ts';
export { SimScheduler } from './sim-scheduler.ts';
export { StoreChecker } from './store-checker.ts';
export { Trace } from './trace.ts';
export { replaceGlobals } from './virtual-globals.ts';
