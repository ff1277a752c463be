// What a simulation runs of a worker: all of it that needs neither the kernel nor files nor sockets.
export { ManagerList } from '../../cluster/session/manager-list.ts';
export type { DispatcherStream } from '../../cluster/session/session-ports.ts';
export { TaskExecutor } from '../../tasks/task-executor.ts';
export { TaskRunner } from '../../tasks/task-runner.ts';
export { WakeSignal } from '../../base/wake-signal.ts';
export { createNodeAgent, type NodeAgentDependencies } from './node-agent.ts';
export { AssignmentTracker } from '../../cluster/session/assignment-tracker.ts';
