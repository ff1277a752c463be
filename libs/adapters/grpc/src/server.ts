import {
  ServerCredentials as GrpcServerCredentials,
  Metadata,
  Server,
  type ServerDuplexStream,
  type ServiceDefinition,
  type UntypedHandleCall,
} from '@grpc/grpc-js';
import { assert } from '@skep/base';
import { type Authorise, type CallContext, type Logger, RpcError, type RpcHandlers } from '@skep/ports';
import { tuneBulkWindows } from './bulk-windows.ts';
import { type ExchangedMethod, serveExchange } from './call-exchange.ts';
import { CallsListener } from './calls-listener.ts';
import { type Method, methodsOf } from './contract.ts';
import { type NodeCredentials, serverCredentials } from './credentials.ts';
import {
  CALLS_RUNNING_MAX,
  KEEPALIVE_PERIOD_MS,
  KEEPALIVE_TIMEOUT_MS,
  LOCAL_KEEPALIVE_TIMEOUT_MS,
  MESSAGE_SIZE_BYTES_MAX,
} from './limits.ts';
import { NodeTrust } from './node-trust.ts';
import { type AnyHandler, type CallEnvironment, type RunningCall, toGrpcHandler } from './server-call.ts';
import { createStandardServices, type StandardServices } from './standard-services.ts';
import { callsSocketBeside, prepareSocket, type SocketPlacement } from './unix-socket.ts';

/** Time for connections that were cut off to close. */
const CLOSE_TIMEOUT_MS = 1_000;

/** Options of an RpcServer. */
export interface RpcServerOptions {
  readonly logger: Logger;
  /** The largest message taken or sent, in bytes. Default 4 MiB; both ends must agree. */
  readonly messageSizeBytesMax?: number;
  /**
   * Turns errors that the handlers throw and this adapter does not know into what the caller sees. An error it leaves
   * alone is logged with an id, and the caller is told only that id.
   */
  readonly mapError?: (error: unknown) => RpcError | undefined;
}

/** One address a server listens on. */
export interface RpcListener {
  /** The port in use; 0 for a unix socket. */
  readonly port: number;
  /** Stops this listener. See RpcServer.stop. */
  stop(graceMs: number): Promise<void>;
}

interface AddedService {
  readonly methods: readonly Method[];
  readonly handlers: Readonly<Record<string, unknown>>;
  readonly authorise: Authorise;
}

/**
 * Serves the contract's services on TLS and unix sockets. Services may be added while it listens. It authenticates the
 * caller, and calls the service's `authorise` before it looks at the request.
 */
export class RpcServer {
  private readonly options: RpcServerOptions;
  private readonly added = new Map<string, AddedService>();
  private readonly listeners = new Set<GrpcListener>();
  private standard: StandardServices | undefined;

  constructor(options: RpcServerOptions) {
    this.options = options;
  }

  /** Adds a service of the contract, by its name there; once. */
  addService<Methods>(name: string, handlers: RpcHandlers<Methods>, authorise: Authorise): void {
    assert(!this.added.has(name), `service ${name} is added once`);
    const service = { methods: methodsOf(name), handlers: handlers as Readonly<Record<string, unknown>>, authorise };
    this.added.set(name, service);
    for (const listener of this.listeners) listener.serve(service);
  }

  /** Adds gRPC's reflection and health services for the services added so far. To be called before listening. */
  async addStandardServices(): Promise<Pick<StandardServices, 'setServing'>> {
    this.standard = await createStandardServices([...this.added.keys()]);
    return this.standard;
  }

  /**
   * Listens on host:port (port 0: any free one). Callers without a certificate are let in as anonymous; a new
   * certificate in `credentials` is shown from the next connection on. Rejects with RpcError when the address is taken.
   */
  async listenTls(options: { readonly address: string; readonly credentials: NodeCredentials }): Promise<RpcListener> {
    const { address, credentials } = options;
    const trust = new NodeTrust(credentials);
    const environment = this.environment({
      local: false,
      clusterId: () => credentials.subject.clusterId,
      admitsNode: (certificate) => trust.admits(certificate),
    });
    const listener = new GrpcListener(environment, undefined);
    let roots = credentials.identity.rootCertificatePem;
    listener.onStopped.push(
      credentials.onUpdate(() => {
        const isNarrowed = !credentials.identity.rootCertificatePem.includes(roots);
        roots = credentials.identity.rootCertificatePem;
        if (isNarrowed) for (const call of [...environment.running]) call.checkRoot?.();
      }),
    );
    return this.start(listener, () => listener.bind(address, serverCredentials(credentials)));
  }

  /**
   * Listens on a unix socket, and for LocalChannels on one beside it. Both have mode 0600, and whoever can open them is
   * `local`. A stale socket file is replaced.
   */
  async listenUnix(socketPath: string): Promise<RpcListener> {
    const placement = await prepareSocket(socketPath);
    const listener = new GrpcListener(
      this.environment({ local: true, clusterId: () => undefined, admitsNode: () => false }),
      placement,
    );
    return this.start(listener, async () => {
      await listener.bind(`unix:${placement.bindPath}`, GrpcServerCredentials.createInsecure());
      await listener.bindCalls(callsSocketBeside(socketPath));
    });
  }

  /**
   * Authorises the open streams that `concerns` selects again, and ends those that are refused, with the refusal. Calls
   * with one answer finish: a manager that demotes itself must get its answer. Never rejects.
   */
  async reauthorise(concerns: (context: CallContext) => boolean): Promise<void> {
    const checks: Promise<void>[] = [];
    for (const listener of this.listeners) {
      for (const { grant } of [...listener.environment.running]) {
        if (grant !== undefined && concerns(grant.context)) checks.push(grant.reauthorise());
      }
    }
    await Promise.all(checks);
  }

  /**
   * Ends all listeners: no new calls, running streams are told to end through their context's signal, calls with one
   * answer may finish. After `graceMs` whatever is left is cancelled.
   */
  async stop(graceMs: number): Promise<void> {
    await Promise.all([...this.listeners].map((listener) => listener.stop(graceMs)));
  }

  private environment(identification: Pick<CallEnvironment, 'local' | 'clusterId' | 'admitsNode'>): CallEnvironment {
    const { logger, mapError = () => undefined, messageSizeBytesMax = MESSAGE_SIZE_BYTES_MAX } = this.options;
    return { logger, mapError, ...identification, messageSizeBytesMax, running: new Set() };
  }

  private async start(listener: GrpcListener, bind: () => Promise<void>): Promise<RpcListener> {
    for (const service of this.added.values()) listener.serve(service);
    this.standard?.addTo(listener.server);
    listener.onStopped.push(() => this.listeners.delete(listener));
    this.listeners.add(listener);
    try {
      await bind();
    } catch (error) {
      await listener.stop(0);
      throw error;
    }
    return listener;
  }
}

class GrpcListener implements RpcListener {
  port = 0;
  readonly onStopped: (() => void)[] = [];
  readonly environment: CallEnvironment;
  readonly server: Server;
  private readonly placement: SocketPlacement | undefined;
  /** What calls on a shared stream may reach, by path. */
  private readonly exchanged = new Map<string, ExchangedMethod>();
  private calls: CallsListener | undefined;

  constructor(environment: CallEnvironment, placement: SocketPlacement | undefined) {
    const { messageSizeBytesMax } = environment;
    this.environment = environment;
    this.placement = placement;
    tuneBulkWindows();
    this.server = new Server({
      'grpc.max_receive_message_length': messageSizeBytesMax,
      'grpc.max_send_message_length': messageSizeBytesMax,
      'grpc.keepalive_time_ms': KEEPALIVE_PERIOD_MS,
      'grpc.keepalive_timeout_ms': placement === undefined ? KEEPALIVE_TIMEOUT_MS : LOCAL_KEEPALIVE_TIMEOUT_MS,
      'grpc.max_concurrent_streams': CALLS_RUNNING_MAX,
      'grpc.enable_channelz': 0,
    });
    const exchange = (stream: ServerDuplexStream<Buffer, Buffer>): void => {
      // Tells the caller at once that it was let in.
      stream.sendMetadata(new Metadata());
      serveExchange(stream, (path) => this.exchanged.get(path), environment);
    };
    this.server.addService(definitionOf(methodsOf('Calls')), { exchange });
  }

  serve(service: AddedService): void {
    const implementation: Record<string, UntypedHandleCall> = {};
    for (const method of service.methods) {
      // Handlers may be methods of an object: `this` stays theirs.
      const handler: AnyHandler = (...args) =>
        (service.handlers[method.name] as AnyHandler).call(service.handlers, ...args);
      implementation[method.name] = toGrpcHandler(method, handler, service.authorise, this.environment);
      const { path, requestStream, responseStream } = method.shape;
      if (requestStream || responseStream) continue;
      this.exchanged.set(path, { method, handler, authorise: service.authorise });
    }
    this.server.addService(definitionOf(service.methods), implementation);
  }

  async bind(address: string, credentials: GrpcServerCredentials): Promise<void> {
    this.port = await new Promise<number>((resolve, reject) => {
      this.server.bindAsync(address, credentials, (error, port) => {
        if (error === null) resolve(port);
        else reject(new RpcError('unavailable', `Cannot listen on ${address}: ${error.message}.`, { cause: error }));
      });
    });
    if (this.placement !== undefined) {
      await this.placement.publish();
      this.port = 0;
    }
  }

  async bindCalls(socketPath: string): Promise<void> {
    this.calls = new CallsListener(await prepareSocket(socketPath), (stream) =>
      serveExchange(stream, (path) => this.exchanged.get(path), this.environment),
    );
    await this.calls.listen();
  }

  async stop(graceMs: number): Promise<void> {
    for (const callback of this.onStopped) callback();
    const finished = Promise.all([new Promise((resolve) => this.server.tryShutdown(resolve)), this.calls?.drain()]);
    const stopping = new RpcError('unavailable', 'The server is stopping.');
    for (const call of [...this.environment.running]) if (call.isStream) call.controller.abort(stopping);
    await waitAtMost(finished, graceMs);
    this.abortAll(this.environment.running, stopping);
    this.server.forceShutdown();
    await this.calls?.close();
    // A connection to an address that the machine has lost never confirms its end.
    await waitAtMost(finished, CLOSE_TIMEOUT_MS);
    destroySessions(this.server);
    await this.placement?.remove();
  }

  private abortAll(running: ReadonlySet<RunningCall>, reason: RpcError): void {
    for (const call of [...running]) call.controller.abort(reason);
  }
}

/**
 * Without channelz, `forceShutdown` knows of no connections. One with a running call would last until its next
 * keepalive ping, and so would the call's handler and its caller's wait.
 */
function destroySessions(server: Server): void {
  const { http2Servers } = server as unknown as {
    readonly http2Servers: ReadonlyMap<unknown, { readonly sessions: ReadonlySet<{ destroy(): void }> }>;
  };
  for (const { sessions } of http2Servers.values()) for (const session of sessions) session.destroy();
}

async function waitAtMost(work: Promise<unknown>, timeoutMs: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, timeoutMs);
  });
  await Promise.race([work, timeout]);
  clearTimeout(timer);
}

function definitionOf(methods: readonly Method[]): ServiceDefinition {
  return Object.fromEntries(methods.map((method) => [method.name, method.definition]));
}
