import { type ClientHttp2Session, connect } from 'node:http2';
import type { Duplex } from 'node:stream';
import { withoutHalfClose } from '@skep/adapter-docker/grpc-frames';
import { formatSshAddress, type SshAddress } from './address.ts';
import { type LoginOptions, startAsRoot } from './login.ts';
import { nodeProgram, SshError } from './root-process.ts';

const ANSWER_TIMEOUT_MS = 15_000;
/** As large as that of an SSH channel, so that it does not slow a download. */
const WINDOW_BYTES = 2 << 20;
/** Serves HTTP/2 on its input and output, and connects each stream to the destination in its header "to". */
const PROGRAM = `const { Duplex } = require("stream");
  process.stdin.on("end", () => process.exit());
  require("http2").createServer().on("stream", (stream, { to }) => {
    stream.respond();
    const socket = require("net").connect(JSON.parse(decodeURI(to)));
    stream.on("error", () => {}).on("close", () => socket.destroy());
    socket.on("error", () => stream.end());
    stream.pipe(socket).pipe(stream);
  }).emit("connection", Duplex.from({ readable: process.stdin, writable: process.stdout }))`;

export type Destination = { readonly path: string } | { readonly host: string; readonly port: number };

/**
 * For a command that connects many times: one `ssh` for each machine carries all of its connections, and outlasts
 * restarts of the manager. That needs neither OpenSSH's connection sharing nor port forwarding.
 */
export class KeptLogins {
  readonly #sessions = new Map<string, Promise<ClientHttp2Session>>();
  readonly #ends = new Set<() => void>();
  readonly #closed = new AbortController();

  /** The connection closes if nothing listens at the destination. Throws SshError. */
  async dial(address: SshAddress, to: Destination, options: LoginOptions): Promise<Duplex> {
    options.signal?.throwIfAborted();
    const name = formatSshAddress(address);
    const kept = this.#sessions.get(name);
    const opening = kept ?? this.#logIn(address, options);
    this.#sessions.set(name, opening);
    const forget = (): boolean => this.#sessions.get(name) === opening && this.#sessions.delete(name);
    const session = await opening.catch((error: unknown) => {
      forget();
      throw error;
    });
    const stream = await openStream(session, to);
    if (stream !== undefined) return stream;
    forget();
    session.close();
    if (kept !== undefined) return this.dial(address, to, options);
    throw new SshError('lost', `The SSH connection to ${name} was lost.`);
  }

  close(): void {
    this.#closed.abort();
    for (const end of this.#ends) end();
  }

  async #logIn(address: SshAddress, options: LoginOptions): Promise<ClientHttp2Session> {
    const signal = AbortSignal.any([this.#closed.signal, options.signal ?? this.#closed.signal]);
    const stream = (await startAsRoot(address, nodeProgram(PROGRAM), { ...options, signal })).toStream();
    const settings = { initialWindowSize: WINDOW_BYTES };
    const session = connect('http://relay', { createConnection: () => withoutHalfClose(stream), settings }, () => {
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
    });
    const end = (): void => {
      this.#ends.delete(end);
      session.destroy();
      stream.destroy();
    };
    this.#ends.add(end);
    return session.on('error', end).on('close', end);
  }
}

/** Undefined if the session has ended or is silent. */
function openStream(session: ClientHttp2Session, to: Destination): Promise<Duplex | undefined> {
  return new Promise((resolve) => {
    if (session.closed || session.destroyed) return resolve(undefined);
    const stream = session.request({ ':method': 'POST', to: encodeURI(JSON.stringify(to)) });
    const finish = (result?: Duplex): void => {
      clearTimeout(timer);
      if (result === undefined) stream.destroy();
      resolve(result);
    };
    const timer = setTimeout(finish, ANSWER_TIMEOUT_MS);
    stream.on('error', () => undefined);
    stream.once('response', () => finish(stream)).once('close', () => finish());
  });
}
