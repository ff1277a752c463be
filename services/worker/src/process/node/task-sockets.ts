import type { Duplex } from 'node:stream';
import { taskSocketBeside } from '@skep/adapter-grpc';
import type { ManagerList } from '../../cluster/session/manager-list.ts';
import { TaskApiDialer } from '../../cluster/session/task-api-dialer.ts';
import type { KernelNetworkAgent } from '../../network/kernel-network-agent.ts';
import type { TaskFiles } from '../../tasks/files/task-files.ts';
import { ApiSockets } from '../../tasks/sockets/api-sockets.ts';
import { DockerSocket } from '../../tasks/sockets/docker-socket.ts';
import type { NodeContext } from './node-context.ts';

/** The socket that a task gets when it mounts the engine's Docker socket. */
export function createDockerSocket(context: NodeContext, network: KernelNetworkAgent): DockerSocket {
  const { settings, credentials, engine, clock, random, logger } = context;
  return new DockerSocket({
    // Only this directory of the worker is visible to the engine in every kind of installation.
    path: `${settings.secretsDirectory}/docker.sock`,
    engineSocketPath: settings.dockerSocketPath,
    managerSocketPath: taskSocketBeside(settings.managerSocketPath),
    isManager: () => credentials.subject.role === 'manager',
    node: { id: context.nodeId, hostname: settings.hostname, address: context.address.advertised },
    networkName: (networkId) => network.engineNetwork(networkId),
    ownerId: random.objectId(),
    engine,
    clock,
    logger,
  });
}

/** The sockets through which tasks reach the cluster's Docker API on a manager. */
export function createApiSockets(
  context: NodeContext,
  files: TaskFiles,
  managers: Pick<ManagerList, 'all'>,
): ApiSockets {
  const { settings, credentials, logger } = context;
  const dialer = new TaskApiDialer(credentials, managers);
  const dial = (taskId: string): Promise<Duplex> => dialer.dial(taskId);
  return new ApiSockets({ files, engineSocketPath: settings.dockerSocketPath, dial, logger });
}
