// What tests of the data plane alone need: the agent without the worker around it.
export { TASK_LABEL } from './model/data-plane-names.ts';
export { KernelNetworkAgent } from './kernel-network-agent.ts';
export { kernelTools } from './kernel-tools.ts';
export { taskResolvConf } from './model/task-networking.ts';
