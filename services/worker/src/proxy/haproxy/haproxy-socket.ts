import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import type { RuntimeCommand } from './runtime-commands.ts';

const ANSWER_TIMEOUT_MS = 10_000;

/** Sends one line to a socket of HAProxy, which answers and closes the connection. */
export async function ask(socketPath: string, line: string): Promise<string> {
  const socket = open(socketPath);
  socket.end(`${line}\n`);
  return await text(socket);
}

/** A connection to the process that is current when it opens. That process does not exit while it is open. */
export class HaproxySession {
  private readonly socket: Socket;
  private readonly chunks: AsyncIterator<string, undefined>;

  private constructor(socket: Socket) {
    this.socket = socket;
    this.chunks = socket.setEncoding('utf8')[Symbol.asyncIterator]() as AsyncIterator<string, undefined>;
  }

  static async use<T>(socketPath: string, act: (session: HaproxySession) => Promise<T>): Promise<T> {
    const socket = open(socketPath);
    try {
      await once(socket, 'connect');
      const session = new HaproxySession(socket);
      await session.ask('prompt');
      return await act(session);
    } finally {
      socket.destroy();
    }
  }

  async ask(request: string): Promise<string> {
    this.socket.setTimeout(ANSWER_TIMEOUT_MS).write(`${request}\n`);
    const parts: string[] = [];
    for (let tail = ''; tail !== '\n> '; ) {
      const { value } = await this.chunks.next();
      if (value === undefined) throw new Error('HAProxy closed its socket');
      parts.push(value);
      tail = (tail + value.slice(-3)).slice(-3);
    }
    this.socket.setTimeout(0);
    // Each line of a payload is answered by the prompt "+ ".
    return parts
      .join('')
      .slice(0, -3)
      .replace(/^(\n?\+ )+/, '')
      .trim();
  }

  /** Rejects at the first command that fails. */
  async run(commands: readonly RuntimeCommand[]): Promise<void> {
    for (const { line, payload, success = /^$/ } of commands) {
      const answer = await this.ask(payload === undefined ? line : `${line} <<\n${payload}`);
      if (!success.test(answer)) throw new Error(`HAProxy refused "${line}": ${answer}`);
    }
  }
}

function open(socketPath: string): Socket {
  const socket = connect(socketPath).setTimeout(ANSWER_TIMEOUT_MS);
  socket.on('timeout', () => socket.destroy(new Error(`HAProxy did not answer within ${ANSWER_TIMEOUT_MS} ms`)));
  // The next read reports an error that comes between two questions.
  return socket.on('error', () => {});
}
