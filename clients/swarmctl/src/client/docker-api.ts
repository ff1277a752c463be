import { once } from 'node:events';
import { connect } from 'node:net';
import { CliError } from '../cli/cli-error.ts';
import type { Terminal } from '../cli/terminal.ts';
import { isRemote, MANAGER_SOCKET } from './connection.ts';
import { EngineClient } from './node-engine.ts';

const PING = 'GET /_ping HTTP/1.1\r\nHost: docker\r\nConnection: close\r\n\r\n';

/**
 * Runs `use` with the pool's Docker API on the manager at `address`. Its socket is beside the manager's own, unless
 * SKEP_DOCKER_API_SOCKET gives another path on that machine. Throws CliError `unreachable` if it cannot connect.
 */
export async function withDockerApi<T>(
  address: string,
  { environment }: Pick<Terminal, 'environment'>,
  use: (api: EngineClient) => Promise<T>,
): Promise<T> {
  const [, origin = '', given = ''] = /^(\w+:\/\/[^/]*)(.*)$/.exec(address) ?? [];
  const beside = (given.length > 1 ? given : MANAGER_SOCKET).replace(/[^/]*$/, 'docker-api.sock');
  const socketPath = environment['SKEP_DOCKER_API_SOCKET'] || beside;
  const clientAt = (localPath: string): EngineClient =>
    new EngineClient(async () => {
      const socket = connect(localPath);
      await once(socket, 'connect').catch((cause: NodeJS.ErrnoException) => {
        const problem = `Cannot reach the Docker API at ${origin}${socketPath} (${cause.code})`;
        throw new CliError('unreachable', `${problem}. Upgrade the manager, or set SKEP_DOCKER_API_SOCKET.`, { cause });
      });
      return socket;
    });
  if (!isRemote(address)) return use(clientAt(socketPath));
  const { throughSsh } = await import('./ssh-tunnel.ts');
  return throughSsh(origin, socketPath, (localPath) => use(clientAt(localPath)), PING);
}
