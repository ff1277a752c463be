// Exports for tests that run the network agent without the rest of the worker.
export { KernelNetworkAgent } from './kernel-network-agent.ts';
export { kernelTools } from './kernel-tools.ts';
export { taskResolvConf } from './model/task-networking.ts';
