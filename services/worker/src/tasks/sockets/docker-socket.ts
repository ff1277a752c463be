import { once } from 'node:events';
import { chmod, chown, mkdir, rm, stat } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { dirname, normalize } from 'node:path';
import { splice } from '@skep/adapter-grpc';
import type { Mount, Task } from '@skep/contracts';
import type { Clock, ContainerCreation, ContainerEngine, Logger, Runnable } from '@skep/ports';
import { serveWorkerView, type WorkerEngineViewOptions } from './worker-engine-view.ts';

/** On containers with the redirected socket. Its value names the worker process that serves it. */
const SOCKET_OWNER_LABEL = 'com.skep.docker-socket';
const USUAL_PATHS = ['/var/run/docker.sock', '/run/docker.sock'];
const RETRY_MS = 2_000;

export interface DockerSocketDependencies extends WorkerEngineViewOptions {
  /** Where to listen. The engine must see it at the same path. */
  readonly path: string;
  /** The manager's Docker API for tasks. */
  readonly managerSocketPath: string;
  readonly isManager: () => boolean;
  /** Unique for this process. */
  readonly ownerId: string;
  readonly engine: Pick<ContainerEngine, 'listContainers' | 'killContainer'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Gives a task that mounts the Docker socket what it would get under Swarm. The task gets a socket of the worker's
 * instead, which leads to the node's manager if it has one that answers, and otherwise to the engine alone.
 */
export class DockerSocket implements Runnable {
  readonly name = 'docker-socket';
  private readonly dependencies: DockerSocketDependencies;
  private readonly servers: Server[] = [];
  private readonly connections = new Set<Socket>();
  private inode: number | undefined;
  private listening: Promise<void> | undefined;

  constructor(dependencies: DockerSocketDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !(await this.replaceStaleTasks(signal))) {
      await this.dependencies.clock.sleep(RETRY_MS, signal);
    }
    if (!signal.aborted) await once(signal, 'abort');
    for (const server of this.servers) server.close();
    for (const connection of this.connections) connection.destroy();
  }

  /** The creation with its mounts of the Docker socket redirected, if that applies to its task. */
  async redirect(creation: ContainerCreation, task: Task): Promise<ContainerCreation> {
    const { path, ownerId } = this.dependencies;
    const { spec, labels } = creation;
    if (!this.applies(task, spec.mounts)) return creation;
    await this.listen();
    const mounts = spec.mounts.map((mount) => (this.isDockerSocket(mount) ? { ...mount, source: path } : mount));
    return { ...creation, spec: { ...spec, mounts }, labels: { ...labels, [SOCKET_OWNER_LABEL]: ownerId } };
  }

  /** Listens if the task needs the socket, since an earlier worker process may have created its container. */
  async beforeStart(task: Task): Promise<void> {
    if (this.applies(task, task.spec.container.mounts)) await this.listen();
  }

  /**
   * Whether the task's Docker socket is redirected. Such a task is killed when this process restarts, so on a node that
   * is no manager this is done only for per-node agents, which have slot 0.
   */
  private applies({ slot }: Task, mounts: readonly Mount[]): boolean {
    return (this.dependencies.isManager() || slot === 0) && mounts.some((mount) => this.isDockerSocket(mount));
  }

  private isDockerSocket({ type, source }: Mount): boolean {
    return type === 'bind' && [...USUAL_PATHS, this.dependencies.engineSocketPath].includes(normalize(source));
  }

  /**
   * A mounted socket dies with the process that listened on it, and cannot be replaced in a running container. Such
   * tasks are killed, so that their restart policy replaces them. False when the engine did not answer.
   */
  private async replaceStaleTasks(signal: AbortSignal): Promise<boolean> {
    const { engine, ownerId, logger } = this.dependencies;
    try {
      for (const { id, name, status, labels } of await engine.listContainers({ name: SOCKET_OWNER_LABEL }, signal)) {
        if (status !== 'running' || labels[SOCKET_OWNER_LABEL] === ownerId) continue;
        logger.warn('task-killed-for-docker-socket', { container: name });
        await engine.killContainer(id, signal);
      }
      return true;
    } catch (error) {
      logger.debug('docker-socket-check-failed', { error: String(error) });
      return false;
    }
  }

  private listen(): Promise<void> {
    this.listening ??= this.listenIfMissing().finally(() => {
      this.listening = undefined;
    });
    return this.listening;
  }

  /** A tmpfs for secrets may hide the socket. The hidden one keeps serving the containers that have it. */
  private async listenIfMissing(): Promise<void> {
    const { path, engineSocketPath } = this.dependencies;
    const present = await stat(path).catch(() => undefined);
    if (present !== undefined && present.ino === this.inode) return;
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await rm(path, { recursive: true, force: true });
    const server = createServer({ allowHalfOpen: true }, (client) => void this.relay(client));
    await once(server.listen(path), 'listening');
    this.servers.push(server);
    // With the engine's group and mode, a task that runs as a member of "docker" can use it.
    const { gid, mode } = await stat(engineSocketPath);
    await chmod(path, mode & 0o777);
    await chown(path, -1, gid);
    this.inode = (await stat(path)).ino;
  }

  private async relay(client: Socket): Promise<void> {
    const { managerSocketPath, engineSocketPath, isManager } = this.dependencies;
    this.connections.add(client.on('error', () => undefined).once('close', () => this.connections.delete(client)));
    const manager = isManager() ? await tryConnect(managerSocketPath) : undefined;
    if (manager !== undefined) return void (await splice(client, manager));
    const engine = await tryConnect(engineSocketPath);
    if (engine === undefined) client.destroy();
    else await serveWorkerView(client, engine, this.dependencies);
  }
}

async function tryConnect(path: string): Promise<Socket | undefined> {
  const socket = connect({ path, allowHalfOpen: true }).on('error', () => undefined);
  return once(socket, 'connect').then(
    () => socket,
    () => undefined,
  );
}
