import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, mkdir, open, rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { createContainerLink } from '@skep/adapter-docker';
import { splice } from '@skep/adapter-grpc';
import type { Task } from '@skep/contracts';
import { asksForApiSocket, TASK_ID_LABEL } from '@skep/objects';
import type { ContainerCreation, Logger, Runnable } from '@skep/ports';
import type { TaskFiles } from '../files/task-files.ts';

/** The directory is mounted, not the socket, so that a restarted worker can replace the socket under a running task. */
const MOUNT_TARGET = '/run/skep-api';
const SOCKET_NAME = 'docker.sock';
const USUAL_PATH = '/var/run/docker.sock';
const DIRECTORY_NAME = 'api';
const CONNECTIONS_PER_TASK_MAX = 64;

export interface ApiSocketsDependencies {
  readonly files: Pick<TaskFiles, 'memoryPathOf' | 'ensureMemory' | 'taskIdsInMemory'>;
  readonly engineSocketPath: string;
  /** Connects to a manager's Docker API as the task. */
  readonly dial: (taskId: string) => Promise<Duplex>;
  readonly logger: Logger;
}

/** Serves the read-only Docker API socket of each task that asks for one. */
export class ApiSockets implements Runnable {
  readonly name = 'api-sockets';
  private readonly dependencies: ApiSocketsDependencies;
  /** By task ID. */
  private readonly servers = new Map<string, Promise<Server>>();
  private readonly connections = new Set<Socket>();

  constructor(dependencies: ApiSocketsDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { files, logger } = this.dependencies;
    for (const taskId of files.taskIdsInMemory().filter((id) => existsSync(this.directoryOf(id)))) {
      await this.serve(taskId).catch((error: unknown) => logger.warn('api-socket-not-served', { taskId, error }));
    }
    if (!signal.aborted) await once(signal, 'abort');
    for (const taskId of this.servers.keys()) await this.close(taskId);
    for (const connection of this.connections) connection.destroy();
  }

  /** The creation with the socket's directory mounted; unchanged if the task does not ask for it. */
  async beforeCreate(creation: ContainerCreation): Promise<ContainerCreation> {
    const { spec, labels } = creation;
    const taskId = labels[TASK_ID_LABEL];
    if (taskId === undefined || !asksForApiSocket(spec)) return creation;
    await this.prepare(taskId);
    const source = this.directoryOf(taskId);
    const mount = { type: 'bind', source, target: MOUNT_TARGET, readOnly: true, tmpfsSizeBytes: 0 } as const;
    return { ...creation, spec: { ...spec, mounts: [...spec.mounts, mount] } };
  }

  /** Serves the socket again, in case the machine has restarted since the creation, and links the usual path to it. */
  async beforeStart({ id, spec: { container } }: Task, containerId: string, signal: AbortSignal): Promise<void> {
    if (!asksForApiSocket(container)) return;
    await this.prepare(id);
    // An engine writes nothing into a read-only container, and a mount would hide the link.
    if (container.readOnly || container.mounts.some(({ target }) => hidesUsualPath(target))) return;
    const link = { containerId, path: USUAL_PATH, target: `${MOUNT_TARGET}/${SOCKET_NAME}` };
    await createContainerLink({ ...link, socketPath: this.dependencies.engineSocketPath }, signal);
  }

  private async prepare(taskId: string): Promise<void> {
    // Close the servers of ended tasks, whose directories have been removed with their other files.
    for (const id of this.servers.keys()) if (!existsSync(this.directoryOf(id))) await this.close(id);
    await this.dependencies.files.ensureMemory();
    await mkdir(this.directoryOf(taskId), { recursive: true, mode: 0o700 });
    await chmod(this.directoryOf(taskId), 0o755);
    await this.serve(taskId);
  }

  private async serve(taskId: string): Promise<void> {
    const listening = this.servers.get(taskId) ?? this.listen(taskId);
    this.servers.set(taskId, listening);
    await listening.catch((error: unknown) => {
      this.servers.delete(taskId);
      throw error;
    });
  }

  private async listen(taskId: string): Promise<Server> {
    const directory = await open(this.directoryOf(taskId));
    // The full path can exceed the 107 bytes of a socket address. Closing the server unlinks this one.
    const path = `/proc/self/fd/${directory.fd}/${SOCKET_NAME}`;
    const server = createServer({ allowHalfOpen: true }, (client) => void this.relay(taskId, client));
    server.maxConnections = CONNECTIONS_PER_TASK_MAX;
    server.once('close', () => void directory.close());
    try {
      await rm(path, { force: true });
      await once(server.listen({ path, readableAll: true, writableAll: true }), 'listening');
      return server;
    } catch (error) {
      server.close();
      throw error;
    }
  }

  private async close(taskId: string): Promise<void> {
    const listening = this.servers.get(taskId);
    this.servers.delete(taskId);
    (await listening?.catch(() => undefined))?.close();
  }

  private async relay(taskId: string, client: Socket): Promise<void> {
    this.connections.add(client.on('error', () => undefined));
    try {
      await splice(client, await this.dependencies.dial(taskId));
    } catch (error) {
      this.dependencies.logger.debug('api-socket-not-relayed', { taskId, error });
      client.destroy();
    }
    this.connections.delete(client);
  }

  private directoryOf(taskId: string): string {
    return `${this.dependencies.files.memoryPathOf(taskId)}/${DIRECTORY_NAME}`;
  }
}

function hidesUsualPath(target: string): boolean {
  return /^(\/var|(\/var)?\/run(\/docker\.sock)?)\/?$/.test(target);
}
