import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync } from 'node:fs';
import { type IncomingMessage, request as httpRequest } from 'node:http';
import { isIP, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { type LabHost, mustRunCommand } from '@skep/testing';
import type { AgentRequest, Plan } from './proxy-agent.ts';

export interface RequestOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string | string[]>>;
  /** The client's address, on the host's loopback interface. */
  readonly from?: string;
  /** A connection to use, and to keep open. */
  readonly socket?: Socket;
}

/** Drives proxy-agent.ts. Servers and clients run in this process, on sockets of the lab host. */
export class ProxyHost {
  readonly directory: string;
  readonly logFile: string;
  private readonly host: LabHost;
  private readonly waiting = new Map<number, PromiseWithResolvers<unknown>>();
  private readonly sockets: Socket[] = [];
  private child: ChildProcess | undefined;
  private requestCount = 0;

  constructor(host: LabHost) {
    this.host = host;
    this.directory = host.directory;
    this.logFile = `${host.logDirectory}/proxy-agent.log`;
  }

  /** Starts the agent, after killing the previous one. */
  async restart(env: Readonly<Record<string, string>> = {}): Promise<void> {
    if (this.child?.kill('SIGKILL') === true) await once(this.child, 'exit');
    const script = fileURLToPath(new URL('./proxy-agent.ts', import.meta.url));
    const [program = '', ...args] = [...this.host.enterCommand, process.execPath, script, this.directory];
    const log = openSync(this.logFile, 'a');
    this.child = spawn(program, args, {
      stdio: ['ignore', log, log, 'ipc'],
      serialization: 'advanced',
      env: { ...process.env, ...env },
    });
    this.child.on('exit', () => {
      for (const { reject } of this.waiting.values()) reject(new Error(`The agent has exited. See ${this.logFile}.`));
      this.waiting.clear();
    });
    this.child.on('message', ({ id, value, error }: { id: number; value?: unknown; error?: string }, handle) => {
      if (error === undefined) this.waiting.get(id)?.resolve(handle ?? value);
      else this.waiting.get(id)?.reject(new Error(error));
      this.waiting.delete(id);
    });
  }

  ask<T>(request: AgentRequest): Promise<T> {
    const answer = Promise.withResolvers<unknown>();
    this.requestCount += 1;
    this.waiting.set(this.requestCount, answer);
    this.child?.send({ id: this.requestCount, request }, (error) => error && answer.reject(error));
    return answer.promise as Promise<T>;
  }

  /** Resolves with the proxy's problem. */
  apply(plan: Plan): Promise<string | undefined> {
    return this.ask({ do: 'apply', plan });
  }

  /** How often the agents have logged an event. */
  count(event: string): number {
    return readFileSync(this.logFile, 'utf8').split(`"${event}"`).length - 1;
  }

  /** Resolves with the server's port. */
  async listen(server: Server, port = 0, host = '127.0.0.1'): Promise<number> {
    const listener = await this.ask<Server>({ do: 'listen', host, port });
    listener.on('connection', (socket) => server.emit('connection', socket));
    server.on('close', () => listener.close());
    return (listener.address() as { port: number }).port;
  }

  async connect(url: string, from?: string, protocol = 'http/1.1'): Promise<Socket | TLSSocket> {
    const { protocol: scheme, hostname } = new URL(url);
    const host = from?.includes(':') === true ? '::1' : '127.0.0.1';
    const socket = await this.ask<Socket>({ do: 'connect', host, port: scheme === 'http:' ? 80 : 443, from });
    if (scheme === 'http:') return this.track(socket);
    const name = isIP(hostname) === 0 && { servername: hostname };
    const secure = connectTls({ socket, ...name, rejectUnauthorized: false, ALPNProtocols: [protocol] });
    await once(secure, 'secureConnect');
    return this.track(secure);
  }

  /** Closes the connections that are still open, each of which would keep an old process. */
  disconnect(): void {
    for (const socket of this.sockets.splice(0)) socket.destroy();
  }

  /** Resolves at the response's headers. The URL's path is sent as it is written. */
  async open(url: string, options: RequestOptions = {}): Promise<IncomingMessage> {
    const socket = options.socket ?? (await this.connect(url, options.from));
    const [, host = '', path = ''] = /^\w+:\/\/([^/]+)(.*)/.exec(url) ?? [];
    const headers = { host, connection: options.socket ? 'keep-alive' : 'close', ...options.headers };
    const request = httpRequest({ createConnection: () => socket, path: path || '/', method: options.method, headers });
    // Without an agent, Node.js closes the connection unless somebody takes it back.
    if (options.socket) Object.assign(request, { shouldKeepAlive: true });
    const [response] = (await once(request.end(), 'response')) as [IncomingMessage];
    return response;
  }

  async get(url: string, options?: RequestOptions): Promise<Pick<IncomingMessage, 'headers'> & Answer> {
    const response = await this.open(url, options);
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  }

  private track(socket: Socket): Socket {
    this.sockets.push(socket);
    return socket;
  }
}

interface Answer {
  readonly status: number | undefined;
  readonly body: string;
}

/** A self-signed certificate whose subject is `name`. */
export async function makeCertificate(name: string, key = 'ec'): Promise<{ chainPem: string; keyPem: string }> {
  const curve = key === 'ec' ? ['-pkeyopt', 'ec_paramgen_curve:P-256'] : [];
  const request = ['req', '-x509', '-newkey', key, ...curve, '-nodes', '-keyout', '-', '-subj', `/CN=${name}`];
  const pem = await mustRunCommand(['openssl', ...request]);
  const at = pem.indexOf('-----BEGIN CERTIFICATE');
  return { keyPem: pem.slice(0, at), chainPem: pem.slice(at) };
}
