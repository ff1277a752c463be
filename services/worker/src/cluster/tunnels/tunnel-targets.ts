import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { exchange, upgrading } from '@skep/adapter-docker/client';
import type { TunnelTarget } from '@skep/contracts';
import type { ContainerEngine } from '@skep/ports';
import { isOneOffContainer } from '@skep/objects';
import type { LayerTransfers } from '../../images/layer-transfers.ts';
import type { AttachGate } from './attach-gate.ts';
import type { ProjectMounts } from '../../volumes/projects/project-mounts.ts';
import { guardOneOff } from './one-off-attachment.ts';

export interface TargetDependencies {
  readonly dockerSocketPath: string;
  readonly engine: Pick<ContainerEngine, 'inspectContainer'>;
  readonly gate: Pick<AttachGate, 'noteAttached'>;
  readonly transfers: Pick<LayerTransfers, 'open'>;
  readonly projects: Pick<ProjectMounts, 'open'>;
}

/** Connects to what a tunnel leads to. Rejects with a reason that completes "Node x reported an error: ". */
export async function connectTarget(
  dependencies: TargetDependencies,
  { containerId, port, transfer }: TunnelTarget,
  signal: AbortSignal,
): Promise<Duplex> {
  if (transfer?.files) return dependencies.projects.open(transfer.files);
  if (transfer !== undefined) return dependencies.transfers.open(transfer);
  if (containerId === undefined) return connectEngine(dependencies.dockerSocketPath, signal);
  const container = await dependencies.engine.inspectContainer(containerId, signal);
  if (container === undefined) throw new Error(`there is no container "${containerId}"`);
  if (port === undefined) {
    const { dockerSocketPath: path, gate } = dependencies;
    const socket = await attach(path, container.id, signal);
    const stream = isOneOffContainer(container) ? await guardOneOff(socket, path, container.id) : socket;
    gate.noteAttached(container.id);
    return stream;
  }
  if (container.status !== 'running') throw new Error(`container ${container.name} is not running`);
  const hosts = ['127.0.0.1', '::1', ...Object.values(container.addresses).filter((address) => address !== '')];
  return connectInNamespace(container.pid, hosts, port, signal);
}

async function connectEngine(path: string, signal: AbortSignal): Promise<Socket> {
  const socket = connect({ path, allowHalfOpen: true }).on('error', () => undefined);
  try {
    await once(socket, 'connect', { signal });
    return socket;
  } catch (cause) {
    socket.destroy();
    throw new Error(`cannot reach its Docker Engine: ${(cause as Error).message}`, { cause });
  }
}

async function attach(path: string, containerId: string, signal: AbortSignal): Promise<Socket> {
  const socket = await connectEngine(path, signal);
  const request = {
    method: 'POST',
    path: `/containers/${containerId}/attach?stream=1&stdin=1&stdout=1&stderr=1`,
    signal,
  };
  const { message, upgraded } = await exchange({ createConnection: () => socket }, upgrading(request));
  if (upgraded !== undefined) return socket;
  socket.destroy();
  throw new Error(`its Docker Engine refused to attach, with status ${message.statusCode}`);
}

/**
 * Connects from inside a process's network namespace, which also reaches programs that listen on loopback only. Node
 * cannot enter a namespace, so a second Node connects and hands the socket over. Nothing of the container's is run.
 */
async function connectInNamespace(
  pid: number,
  hosts: readonly string[],
  port: number,
  signal: AbortSignal,
): Promise<Socket> {
  const script = `(${handOverConnection.toString()})(${JSON.stringify(hosts)}, ${port})`;
  const child = spawn('nsenter', ['-t', String(pid), '-n', process.execPath, '-e', script], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    signal,
  });
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.once('close', () => reject(new Error("cannot enter the container's network namespace")));
    child.once('message', (problem: string, socket: Socket | undefined) => {
      child.kill();
      if (socket === undefined) return reject(new Error(`cannot connect to port ${port} in the container: ${problem}`));
      socket.allowHalfOpen = true;
      resolve(socket.on('error', () => undefined));
    });
  });
}

/** Runs from its source text in the other process, so it must refer to nothing outside itself. */
async function handOverConnection(hosts: readonly string[], port: number): Promise<void> {
  const net = process.getBuiltinModule('node:net');
  const events = process.getBuiltinModule('node:events');
  let problem = '';
  for (const host of hosts) {
    // Paused, so that it reads nothing of what a server sends first.
    const socket = net.connect({ host, port }).pause();
    try {
      await events.once(socket, 'connect');
      return void process.send?.('', socket);
    } catch (error) {
      problem ||= (error as NodeJS.ErrnoException).code ?? 'unknown error';
    }
  }
  process.send?.(problem);
}
