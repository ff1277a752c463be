import { IprouteHost, ProcessCommandRunner, type ShellCommandRunner } from '@skep/adapter-iproute';
import { ACCELERATOR_DIRECTORY } from '../../accelerator-directory.ts';
import type { NodeNames } from '../../network/dns/node-names.ts';
import { KernelNetworkAgent, type KernelNetworkAgentOptions } from '../../network/kernel-network-agent.ts';
import { kernelTools } from '../../network/kernel-tools.ts';
import { createNodeProxy } from '../../proxy/node-proxy.ts';
import type { NodeProxyOptions } from '../../proxy/proxy-options.ts';
import type { NodeProxy } from '../../proxy/proxy-plan.ts';
import { MemoryDirectory } from '../../tasks/files/memory-directory.ts';
import { TaskFiles } from '../../tasks/files/task-files.ts';
import { VolumeMounts } from '../../volumes/cluster-volumes/volume-mounts.ts';
import { VolumePlugins } from '../../volumes/cluster-volumes/volume-plugins.ts';
import type { WorkerNodeDependencies } from './node-context.ts';

// The owners of what a node keeps on its machine. A running node uses them, and so does the cleanup after it has left.

/** The file with the node's tasks, in `<state-dir>/worker`. */
export const ASSIGNMENT_FILE = 'assignments.json';

/** Secrets and configs of the node's tasks. */
export function createTaskFiles(
  { settings, state }: Pick<WorkerNodeDependencies, 'settings' | 'state'>,
  nodeId: string,
): TaskFiles {
  const memory = new MemoryDirectory(settings.secretsDirectory, new ProcessCommandRunner());
  return new TaskFiles({ nodeId, memory, directory: `${state.workerPath}/configs` });
}

/** The node's plugins for cluster volumes, and what is mounted through them. */
export function createVolumeMounts({
  state,
  settings,
  clock,
  logger,
}: Pick<WorkerNodeDependencies, 'state' | 'settings' | 'clock' | 'logger'>): {
  readonly plugins: VolumePlugins;
  readonly volumes: VolumeMounts;
} {
  const plugins = new VolumePlugins(settings.csiDirectory, logger);
  return { plugins, volumes: new VolumeMounts({ directory: `${state.workerPath}/volumes`, plugins, clock }) };
}

/** The node's HAProxy. Its run directory is named after the worker's socket: by default /run/skep/worker-proxy. */
export function createProxy(
  { settings, state, clock, logger }: Pick<WorkerNodeDependencies, 'settings' | 'state' | 'clock' | 'logger'>,
  options: Pick<NodeProxyOptions, 'registry' | 'onProblemChange' | 'onTraffic' | 'signal'>,
): NodeProxy {
  const commands = new ProcessCommandRunner();
  return createNodeProxy({
    stateDirectory: `${state.workerPath}/proxy`,
    runDirectory: `${settings.socketPath.replace(/\.sock$/, '')}-proxy`,
    logDirectory: settings.logDirectory || undefined,
    host: new IprouteHost(commands),
    commands,
    clock,
    logger,
    ...options,
  });
}

/** The agent that sets up overlay networks, published ports and DNS in this node's kernel. */
export function createNetworkAgent(
  parts: Omit<WorkerNodeDependencies, 'signer' | 'random' | 'diagnostics'> & { readonly proxy: NodeProxy },
  node: Pick<KernelNetworkAgentOptions, 'nodeAddress' | 'translatedAddress' | 'nodeId' | 'ranges'>,
  names?: NodeNames,
  commands?: ShellCommandRunner,
): KernelNetworkAgent {
  const { engine, clock, logger, state, metrics, settings } = parts;
  return new KernelNetworkAgent(
    {
      engine,
      ...kernelTools(logger, commands),
      names,
      proxy: parts.proxy,
      clock,
      logger,
      onDrift: (what) => metrics.noteDrift(what),
    },
    { ...node, directory: state.workerPath, accelerator: settings.accelerates ? ACCELERATOR_DIRECTORY : undefined },
  );
}
