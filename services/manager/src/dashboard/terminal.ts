import { type IncomingMessage, request as httpRequest } from 'node:http';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import { parseShellWords } from '@skep/compose/values';
import { RpcError } from '@skep/ports';
import type { PageCall, PageHandler } from './page-call.ts';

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
  const engine = new ExecClient(call, task.nodeId);
  const streams = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true };
  const create = { Cmd, Env: ['TERM=xterm-256color'], ...streams };
  const { Id } = await engine.json<{ Id: string }>(
    'POST',
    `/containers/${encodeURIComponent(containerId)}/exec`,
    create,
  );
  const socket = await engine.upgrade(`/exec/${Id}/start`, { Tty: true });
  onInput((input) => {
    if (socket.writableLength > INPUT_BYTES_MAX) socket.destroy();
    else if ('text' in input) socket.write(input.text);
    // A resize fails once the command has ended.
    else engine.json('POST', `/exec/${Id}/resize?h=${input.rows}&w=${input.columns}`).catch(() => undefined);
  });
  await send({ output: '' });
  try {
    for await (const chunk of socket as AsyncIterable<Buffer>) await send({ output: chunk.toString('base64') });
  } catch (cause) {
    throw lost(cause);
  }
  const { ExitCode } = await engine.json<{ ExitCode: number | null }>('GET', `/exec/${Id}/json`);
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

/** Requests to this manager's Docker API, each on a connection of its own that ends with the call. */
class ExecClient {
  private readonly call: Pick<PageCall, 'dialDockerApi'>;
  private readonly nodeId: string;

  constructor(call: Pick<PageCall, 'dialDockerApi'>, nodeId: string) {
    this.call = call;
    this.nodeId = nodeId;
  }

  async json<T>(method: string, path: string, body?: object): Promise<T> {
    return bodyOf<T>((await this.send(method, path, body, {})).response);
  }

  async upgrade(path: string, body: object): Promise<Duplex> {
    const { response, socket } = await this.send('POST', path, body, { connection: 'Upgrade', upgrade: 'tcp' });
    if (response.statusCode !== 101) await bodyOf(response);
    return socket;
  }

  private send(
    method: string,
    path: string,
    body: object | undefined,
    extra: Readonly<Record<string, string>>,
  ): Promise<{ readonly response: IncomingMessage; readonly socket: Duplex }> {
    const socket = this.call.dialDockerApi();
    const headers = { 'content-type': 'application/json', 'x-skep-node': this.nodeId, connection: 'close', ...extra };
    return new Promise((resolve, reject) => {
      httpRequest({ method, path, headers, createConnection: () => socket })
        .on('error', (cause) => reject(lost(cause)))
        .on('response', (response) => resolve({ response, socket }))
        .on('upgrade', (response, _socket, head) => {
          if (head.length > 0) socket.unshift(head);
          resolve({ response, socket });
        })
        .end(body && JSON.stringify(body));
    });
  }
}

async function bodyOf<T>(response: IncomingMessage): Promise<T> {
  const body = (await json(response).catch(() => ({}))) as T & { readonly message?: string };
  const { statusCode = 500 } = response;
  if (statusCode < 400) return body;
  throw new RpcError(
    statusCode === 403 ? 'permission-denied' : 'failed-precondition',
    body.message ?? `Status ${statusCode}`,
  );
}
