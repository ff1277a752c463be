import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { CURRENT_RELEASE, eventually, type LabHost, mustRunCommand, releasedProgram } from '@skep/testing';

const START_TIMEOUT_MS = 30_000;

/** A cluster of one machine as the packages install it: a manager and a worker process, with default settings. */
export interface ManagerNode {
  readonly managerPid: number;
  readonly workerPid: number;
  /** The command line that runs the released swarmctl against this node. */
  readonly swarmctl: readonly string[];
  readonly metricsUrls: readonly string[];
}

/** Starts both processes on a host with an engine, and runs `swarmctl init`. They end with the lab. */
export async function startManagerNode(host: LabHost, release = CURRENT_RELEASE): Promise<ManagerNode> {
  const runDirectory = dirname(host.dockerSocket);
  const sockets = { manager: `${runDirectory}/manager.sock`, worker: `${runDirectory}/worker.sock` };
  const env = {
    SKEP_STATE_DIR: `${host.directory}/skep`,
    SKEP_MANAGER_SOCKET: sockets.manager,
    SKEP_WORKER_SOCKET: sockets.worker,
    SKEP_DOCKER_SOCKET: host.dockerSocket,
    SKEP_SECRETS_DIR: `${host.directory}/secrets`,
    SKEP_CSI_DIR: `${host.directory}/csi`,
  };
  const manager = await host.spawn([releasedProgram('skep-manager', release)], { env });
  const worker = await host.spawn([releasedProgram('skep-worker', release)], { env });
  await eventually(() => Object.values(sockets).every(existsSync), {
    timeoutMs: START_TIMEOUT_MS,
    what: 'the manager and the worker listen',
  });
  const swarmctl = [releasedProgram('swarmctl', release), '--host', `unix://${sockets.manager}`];
  await mustRunCommand([...swarmctl, 'init', '--advertise-addr', host.address]);
  const metricsUrls = [9323, 9324].map((port) => `http://${host.address}:${port}/metrics`);
  return { managerPid: manager.pid, workerPid: worker.pid, swarmctl, metricsUrls };
}
