// What a simulation runs of a worker: all of it that needs neither the kernel nor files nor sockets.
export { ManagerList } from '../session/manager-list.ts';
export type { DispatcherStream } from '../session/session-ports.ts';
export { TaskExecutor } from '../task-manager/task-executor.ts';
export { TaskRunner } from '../task-manager/task-runner.ts';
export { WakeSignal } from '../wake-signal.ts';
export { createNodeAgent, type NodeAgentDependencies } from './node-agent.ts';
export { AssignmentTracker } from '../session/assignment-tracker.ts';
