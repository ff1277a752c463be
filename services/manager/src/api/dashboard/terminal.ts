import { parseShellWords } from '@skep/compose/values';
import { DockerError } from '@skep/docker-api';
import { RpcError } from '@skep/ports';
import { NodeEngine } from '../../engines/pool/node-engine.ts';
import type { PageHandler } from './page-call.ts';

/** Typed text that the command has not read yet. More ends the terminal. */
const INPUT_BYTES_MAX = 4 * 1024 * 1024;
const DEFAULT_COMMAND = ['sh', '-c', 'command -v bash >/dev/null && exec bash || exec sh'];

/** Runs a command in a task through the Docker API, which authorises and audits it like "docker exec". */
export const terminal: PageHandler<'terminal'> = async ({ taskId, command }, call) => {
  const { api, context, send, onInput } = call;
  const Cmd = commandOf(command);
  const { task } = await api.Control.getTask({ reference: typeof taskId === 'string' ? taskId : '' }, context);
  const containerId = task.status.container?.containerId;
  if (task.status.state !== 'running' || containerId === undefined) {
    throw new RpcError('failed-precondition', `The task is ${task.status.state}. Choose one that is running.`);
  }
  const { node } = await api.Control.getNode({ reference: task.nodeId, stale: true }, context);
  // Each request has a connection of its own to this manager's Docker API, which ends with the call.
  const engine = new NodeEngine(node, async () => call.dialDockerApi());
  const common = { method: 'POST', headers: { 'x-skep-node': node.id, connection: 'close' }, signal: context.signal };
  const json = {
    Cmd,
    Env: ['TERM=xterm-256color'],
    AttachStdin: true,
    AttachStdout: true,
    AttachStderr: true,
    Tty: true,
  };
  const path = `/containers/${encodeURIComponent(containerId)}/exec`;
  const { Id } = await engine.json<{ Id: string }>({ ...common, path, json }).catch(rethrow);
  const socket = await engine.upgrade({ ...common, path: `/exec/${Id}/start`, json: { Tty: true } }).catch(rethrow);
  onInput((input) => {
    if (socket.writableLength > INPUT_BYTES_MAX) socket.destroy();
    else if ('text' in input) socket.write(input.text);
    // A resize fails once the command has ended.
    else engine.json({ ...common, path: `/exec/${Id}/resize?h=${input.rows}&w=${input.columns}` }).catch(() => {});
  });
  await send({ output: '' });
  try {
    for await (const chunk of socket as AsyncIterable<Buffer>) await send({ output: chunk.toString('base64') });
  } catch (cause) {
    throw lost(cause);
  }
  const inspection = { ...common, method: 'GET', path: `/exec/${Id}/json` };
  const { ExitCode } = await engine.json<{ ExitCode: number | null }>(inspection).catch(rethrow);
  if (ExitCode === null) throw lost(undefined);
  await send({ output: '', exitCode: ExitCode });
};

function commandOf(command: unknown): readonly string[] {
  const words = parseShellWords(typeof command === 'string' ? command : '');
  if (words.kind === 'problem') throw new RpcError('invalid-argument', `Invalid command. Expected ${words.expected}.`);
  return words.value.length === 0 ? DEFAULT_COMMAND : words.value;
}

function lost(cause: unknown): RpcError {
  return new RpcError('unavailable', 'The connection to the container was lost.', { cause });
}

function rethrow(error: unknown): never {
  if (!(error instanceof DockerError)) throw error;
  if (error.status === 503) throw new RpcError('unavailable', error.message);
  throw new RpcError(error.status === 403 ? 'permission-denied' : 'failed-precondition', error.message);
}
