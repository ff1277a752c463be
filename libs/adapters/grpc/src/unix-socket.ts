import { chmod, lstat, mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { RpcError } from '@skep/ports';
import path from 'node:path';

/** Longest path that fits sockaddr_un on Linux, without its final zero. */
const SOCKET_PATH_LENGTH_MAX = 107;

/** A place to bind a socket where nobody else can reach it, before it moves to where it belongs. */
export interface SocketPlacement {
  /** Bind here. */
  readonly bindPath: string;
  /** Gives the bound socket its mode and moves it to its path, in place of a stale one. */
  publish(): Promise<void>;
  /** Removes what is left, the socket included if it is still ours. */
  remove(): Promise<void>;
}

/**
 * Prepares a unix socket at `socketPath`, mode 0600. It is bound inside a directory of mode 0700 and renamed, so there
 * is no moment at which others could connect, and none without a socket. Throws RpcError `failed-precondition` when
 * another process serves there, or something that is no socket is in the way.
 */
export async function prepareSocket(socketPath: string): Promise<SocketPlacement> {
  const directory = path.dirname(socketPath);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await refuseLiveSocket(socketPath);
  const bindDirectory = await mkdtemp(path.join(directory, '.s'));
  const bindPath = path.join(bindDirectory, 's');
  if (Buffer.byteLength(bindPath) > SOCKET_PATH_LENGTH_MAX || Buffer.byteLength(socketPath) > SOCKET_PATH_LENGTH_MAX) {
    await rm(bindDirectory, { recursive: true, force: true });
    throw new RpcError('invalid-argument', `The socket path ${socketPath} is too long. Use a shorter directory.`);
  }
  let ours: number | undefined;
  return {
    bindPath,
    async publish() {
      await chmod(bindPath, 0o600);
      await rename(bindPath, socketPath);
      ours = (await lstat(socketPath)).ino;
      await rm(bindDirectory, { recursive: true, force: true });
    },
    async remove() {
      await rm(bindDirectory, { recursive: true, force: true });
      const present = await lstatIfPresent(socketPath);
      if (ours !== undefined && present?.ino === ours) await rm(socketPath, { force: true });
    },
  };
}

async function refuseLiveSocket(socketPath: string): Promise<void> {
  const present = await lstatIfPresent(socketPath);
  if (present === undefined) return;
  if (!present.isSocket()) {
    throw new RpcError(
      'failed-precondition',
      `Cannot listen on ${socketPath}: the file exists and is not a socket. Remove it or use another path.`,
    );
  }
  if (await isServed(socketPath)) {
    throw new RpcError(
      'failed-precondition',
      `Cannot listen on ${socketPath}: another process is listening on it. Stop it or use another path.`,
    );
  }
}

async function lstatIfPresent(file: string) {
  return lstat(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
}

/** A stale socket refuses connections: its process is gone. */
export function isServed(socketPath: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(socketPath);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => {
      resolve(error.code !== 'ECONNREFUSED' && error.code !== 'ENOENT');
    });
  });
}

/** Where a manager with this local socket serves the Docker API to the tasks on its machine. */
export function taskSocketBeside(managerSocketPath: string): string {
  return `${managerSocketPath.replace(/\.sock$/, '')}-tasks.sock`;
}

/** Where a process with this gRPC socket takes the calls of LocalChannels. */
export function callsSocketBeside(socketPath: string): string {
  return `${socketPath.replace(/\.sock$/, '')}-calls.sock`;
}
