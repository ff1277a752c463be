import type { IncomingMessage } from 'node:http';
import { posix } from 'node:path';
import { exchange, readReply } from '../api/engine-client.ts';
import { tarEnd, tarHeader } from '../tar-writer.ts';

export interface ContainerLink {
  /** The engine's socket. */
  readonly socketPath: string;
  readonly containerId: string;
  /** Absolute, in the container. Missing directories are created. */
  readonly path: string;
  readonly target: string;
}

/** Writes a symbolic link into a container that has not started. Rejects with the engine's reason. */
export async function createContainerLink(link: ContainerLink, signal: AbortSignal): Promise<void> {
  // The engine follows links in the destination, such as /var/run, and refuses one that does not exist.
  for (let directory = posix.dirname(link.path); ; directory = posix.dirname(directory)) {
    const response = await extractInto(directory, link, signal);
    const reason = await readReply(response);
    if (response.statusCode === 200) return;
    if (response.statusCode !== 404 || directory === '/') {
      throw new Error(`Cannot create ${link.path} in the container: ${reason.trim()}`);
    }
  }
}

async function extractInto(directory: string, link: ContainerLink, signal: AbortSignal): Promise<IncomingMessage> {
  const entry = { path: posix.relative(directory, link.path), linkpath: link.target, mode: 0o777, size: 0 };
  const archive = Buffer.concat([tarHeader({ ...entry, type: 'SymbolicLink', uid: 0, gid: 0 }), tarEnd()]);
  const path = `/containers/${link.containerId}/archive?path=${encodeURIComponent(directory)}`;
  return (await exchange({ socketPath: link.socketPath, agent: false }, { method: 'PUT', path, archive, signal }))
    .message;
}
