import {
  type ChannelOptions,
  Client,
  connectivityState,
  credentials as grpcCredentials,
  type ChannelCredentials as GrpcChannelCredentials,
  status as GrpcStatus,
  type ClientUnaryCall,
} from '@grpc/grpc-js';
import { assert } from '@skep/base';
import { type RpcClient, RpcError, timeoutSignal } from '@skep/ports';
import { tuneBulkWindows } from './bulk-windows.ts';
import type { CallPipe } from './call-pipe.ts';
import type { CallTarget } from './call-target.ts';
import { buildClient, grpcPipe } from './client.ts';
import { type ChannelCredentials, channelCredentials, MANAGER_SERVER_NAME, NodeCredentials } from './credentials.ts';
import {
  CONNECT_TIMEOUT_MS,
  FAR_WINDOW_BYTES,
  FAST_KEEPALIVE_PERIOD_MS,
  FAST_KEEPALIVE_TIMEOUT_MS,
  KEEPALIVE_PERIOD_MS,
  KEEPALIVE_TIMEOUT_MS,
  LOCAL_KEEPALIVE_TIMEOUT_MS,
  MESSAGE_SIZE_BYTES_MAX,
  RECONNECT_BACKOFF_MS_MAX,
  RECONNECT_BACKOFF_MS_MIN,
} from './limits.ts';

/**
 * The state of a channel's connection.
 * - idle: there is none, and none is opened until a call is made.
 * - connecting: there is none yet, and calls wait.
 * - ready: it is open.
 * - failed: the last attempt failed, and another follows. Calls fail at once.
 * - closed: the channel is closed for good.
 */
export type ChannelState = 'idle' | 'connecting' | 'ready' | 'failed' | 'closed';

/** Options of an RpcChannel. */
export interface RpcChannelOptions {
  /** host:port, or unix:///path. */
  readonly address: string;
  /** The peer's name in error messages, if `address` is only a tunnel to it. */
  readonly name?: string;
  /** IP addresses of the same family with ports, tried in order whenever `address` cannot be reached. */
  readonly fallbackAddresses?: readonly string[];
  /** Needed for host:port; none for a unix socket, where the file's mode decides. */
  readonly credentials?: ChannelCredentials;
  /** The largest message taken or sent, in bytes. Default 4 MiB; both ends must agree. */
  readonly messageSizeBytesMax?: number;
  /** Default true: connect now, and again whenever the connection is lost. False: when a call needs it. */
  readonly keepConnected?: boolean;
  /**
   * Default true: calls with one answer share one stream, which costs both ends a fraction of what a stream for each
   * does. False: each has its own, as in programs that know nothing of calls.proto.
   */
  readonly pipelined?: boolean;
  /** Default false. True: a peer that stalls for two seconds loses the connection, with all calls on it. */
  readonly failsFast?: boolean;
  /** Default false. True: round trips are long, so the peer may send more before it must wait for one. */
  readonly isFar?: boolean;
}

/** One connection to one address, made again when it is lost. Calls of all services share it. */
export class RpcChannel {
  readonly address: string;
  private readonly options: RpcChannelOptions;
  private readonly keepConnected: boolean;
  private readonly listeners = new Set<(state: ChannelState) => void>();
  private readonly replacementListeners = new Set<() => void>();
  private readonly endCredentialUpdates: () => void;
  private readonly pipe: CallPipe | undefined;
  /** The connection that calls use. */
  private link: Link;
  /** A connection that is being opened, and replaces `link` once it is ready. */
  private successor: Link | undefined;
  /** Replaced connections that still have running calls. */
  private readonly draining = new Set<Link>();
  private currentState: ChannelState = 'idle';
  private unreadyTimer: NodeJS.Timeout | undefined;

  constructor(options: RpcChannelOptions) {
    assert(
      options.credentials !== undefined || options.address.startsWith('unix:'),
      `a channel to ${options.address} needs credentials`,
    );
    tuneBulkWindows();
    this.address = options.address;
    this.options = options;
    this.keepConnected = options.keepConnected ?? true;
    this.link = this.openLink();
    this.pipe = options.pipelined === false ? undefined : grpcPipe(this.target());
    this.endCredentialUpdates =
      options.credentials instanceof NodeCredentials
        ? options.credentials.onUpdate(() => {
            this.link.isOutdated = true;
            this.replaceLink();
          })
        : () => {};
    this.observe(this.link);
  }

  get state(): ChannelState {
    return this.currentState;
  }

  /** The methods of a service of the contract. Cheap; the client may be kept as long as the channel. */
  client<Methods>(serviceName: string): RpcClient<Methods> {
    return buildClient(serviceName, this.target(), this.pipe) as RpcClient<Methods>;
  }

  /** Calls back after each change of state, at once; a connection closed by the other end shows as leaving `ready`. */
  onStateChange(listener: (state: ChannelState) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /**
   * Calls back when new calls have moved to another connection. Open streams stay on the old one until they end, unless
   * the roots have changed.
   */
  onReplacement(listener: () => void): void {
    this.replacementListeners.add(listener);
  }

  /** Resolves once there is a connection. Rejects with RpcError `deadline-exceeded`, or `cancelled`. */
  async whenReady(options: { readonly deadlineMs: number; readonly signal?: AbortSignal }): Promise<void> {
    if (this.currentState === 'ready') return;
    this.mustBeOpen().getChannel().getConnectivityState(true);
    const timeout = timeoutSignal(options.deadlineMs);
    const signal = options.signal ? AbortSignal.any([timeout, options.signal]) : timeout;
    await new Promise<void>((resolve, reject) => {
      const settle = (error?: RpcError) => {
        stop();
        signal.removeEventListener('abort', onAbort);
        if (error) reject(error);
        else resolve();
      };
      const onAbort = () =>
        settle(
          timeout.aborted
            ? new RpcError('deadline-exceeded', `No connection to ${this.address} within ${options.deadlineMs} ms.`)
            : new RpcError('cancelled', `Waiting for a connection to ${this.address} was cancelled.`),
        );
      const stop = this.onStateChange((state) => {
        if (state === 'ready') settle();
        if (state === 'closed') settle(new RpcError('cancelled', `The channel to ${this.address} was closed.`));
      });
      signal.addEventListener('abort', onAbort);
      if (signal.aborted) onAbort();
    });
  }

  /** Refuses new calls and closes the connection. Running calls have until the next keepalive ping to end. */
  close(): void {
    if (this.currentState === 'closed') return;
    clearTimeout(this.unreadyTimer);
    this.endCredentialUpdates();
    this.successor?.close();
    this.successor = undefined;
    this.pipe?.release();
    for (const link of [this.link, ...this.draining]) link.close();
    this.report('closed');
    this.listeners.clear();
  }

  private target(): CallTarget {
    return { address: this.options.name ?? this.address, current: () => this.mustBeOpen() };
  }

  private mustBeOpen(): Client {
    if (this.currentState !== 'closed') return this.link.client;
    throw new RpcError('cancelled', `The channel to ${this.target().address} is closed.`);
  }

  private openLink(): Link {
    return new Link(this.address, this.options);
  }

  private observe(link: Link): void {
    link.observe(this.keepConnected, (state) => {
      if (this.currentState === 'closed') return;
      if (link === this.successor && state === 'ready') this.adoptSuccessor();
      if (link !== this.link) return;
      if (state === 'ready' && !link.isOutdated) this.dropSuccessor();
      this.report(state);
      this.watchForSilence();
    });
  }

  /** Starts a connection beside the present one, which goes on until the new one can take over. */
  private replaceLink(): void {
    this.dropSuccessor();
    this.successor = this.openLink();
    this.observe(this.successor);
    this.successor.connect();
  }

  private adoptSuccessor(): void {
    const old = this.link;
    if (this.successor !== undefined) this.link = this.successor;
    this.successor = undefined;
    this.pipe?.release();
    for (const listener of this.replacementListeners) listener();
    if (this.currentState === 'ready') {
      this.draining.add(old);
      old.drain(() => this.draining.delete(old));
    } else {
      // Calls that wait for a connection that is not coming must fail.
      old.close();
    }
    // A server that was verified with a former root may have been an impostor with that root's key.
    for (const link of this.draining) if (link.rootsPem !== this.link.rootsPem) link.drop();
  }

  private dropSuccessor(): void {
    this.successor?.close();
    this.successor = undefined;
  }

  /** Opens a second connection if an attempt hangs, because grpc-js cannot abandon one. See CONNECT_TIMEOUT_MS. */
  private watchForSilence(): void {
    const wanting = this.currentState === 'connecting' || this.currentState === 'failed';
    if (!wanting) {
      clearTimeout(this.unreadyTimer);
      this.unreadyTimer = undefined;
      return;
    }
    if (this.unreadyTimer !== undefined || !this.keepConnected) return;
    this.unreadyTimer = setTimeout(() => {
      this.unreadyTimer = undefined;
      this.replaceLink();
      this.watchForSilence();
    }, CONNECT_TIMEOUT_MS + RECONNECT_BACKOFF_MS_MAX);
    this.unreadyTimer.unref();
  }

  private report(state: ChannelState): void {
    if (state === this.currentState) return;
    this.currentState = state;
    for (const listener of [...this.listeners]) listener(state);
  }
}

const STATES: Readonly<Record<connectivityState, ChannelState>> = {
  [connectivityState.IDLE]: 'idle',
  [connectivityState.CONNECTING]: 'connecting',
  [connectivityState.READY]: 'ready',
  [connectivityState.TRANSIENT_FAILURE]: 'failed',
  [connectivityState.SHUTDOWN]: 'closed',
};

/** A client of grpc-js, with the state of its connection. */
class Link {
  readonly client: Client;
  /** What a node trusted when it opened the link. */
  readonly rootsPem: string | undefined;
  /** The credentials have changed since it was opened. A handshake that was under way then still uses the old ones. */
  isOutdated = false;
  private isObserved = true;
  private readonly calls = new Set<Pick<ClientUnaryCall, 'call'>>();
  /** Present while it drains. */
  private onClosed: (() => void) | undefined;

  constructor(address: string, options: RpcChannelOptions) {
    const { credentials } = options;
    this.rootsPem = credentials instanceof NodeCredentials ? credentials.identity.rootCertificatePem : undefined;
    this.client = new Client(
      [targetOf(address), ...(options.fallbackAddresses ?? [])].join(','),
      linkCredentials(options),
      {
        ...linkOptions(options),
        callInvocationTransformer: (invocation) => {
          this.calls.add(invocation.call);
          invocation.call.once('status', () => {
            this.calls.delete(invocation.call);
            if (this.calls.size === 0 && this.onClosed !== undefined) this.close();
          });
          return invocation;
        },
      },
    );
  }

  connect(): void {
    this.client.getChannel().getConnectivityState(true);
  }

  observe(keepConnected: boolean, listener: (state: ChannelState) => void): void {
    if (!this.isObserved) return;
    const channel = this.client.getChannel();
    const state = channel.getConnectivityState(keepConnected);
    channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, () => {
      // Not within grpc-js' own change of state, which asking to connect would disturb.
      queueMicrotask(() => this.observe(keepConnected, listener));
    });
    listener(STATES[state]);
  }

  /**
   * Closes when no call is running. grpc-js would let them run on after a close, but Node refuses its next keepalive
   * ping on the closing HTTP/2 session, and grpc-js then drops the connection with all its calls.
   */
  drain(onClosed: () => void): void {
    this.isObserved = false;
    this.onClosed = onClosed;
    if (this.calls.size === 0) this.close();
  }

  /** Closes, and fails the running calls at once, as if the connection were lost. */
  drop(): void {
    for (const { call } of [...this.calls]) call?.cancelWithStatus(GrpcStatus.UNAVAILABLE, 'Connection dropped');
    this.close();
  }

  close(): void {
    this.isObserved = false;
    this.onClosed?.();
    this.onClosed = undefined;
    this.client.close();
  }
}

/** The grpc-js target. IP addresses avoid `dns:`, which would ask the resolver and is rate-limited. */
function targetOf(address: string): string {
  if (address.startsWith('unix:')) return address;
  if (/^\d+\.\d+\.\d+\.\d+:\d+$/.test(address)) return `ipv4:${address}`;
  return address.startsWith('[') ? `ipv6:${address}` : `dns:${address}`;
}

function linkCredentials(options: RpcChannelOptions): GrpcChannelCredentials {
  return options.credentials === undefined ? grpcCredentials.createInsecure() : channelCredentials(options.credentials);
}

function keepaliveTimeoutMs({ address, failsFast }: RpcChannelOptions): number {
  if (failsFast === true) return FAST_KEEPALIVE_TIMEOUT_MS;
  return address.startsWith('unix:') ? LOCAL_KEEPALIVE_TIMEOUT_MS : KEEPALIVE_TIMEOUT_MS;
}

function linkOptions(options: RpcChannelOptions): ChannelOptions {
  const messageSizeBytesMax = options.messageSizeBytesMax ?? MESSAGE_SIZE_BYTES_MAX;
  return {
    'grpc.max_receive_message_length': messageSizeBytesMax,
    'grpc.max_send_message_length': messageSizeBytesMax,
    'grpc.keepalive_time_ms': options.failsFast === true ? FAST_KEEPALIVE_PERIOD_MS : KEEPALIVE_PERIOD_MS,
    'grpc.keepalive_timeout_ms': keepaliveTimeoutMs(options),
    'grpc.keepalive_permit_without_calls': 1,
    'grpc.initial_reconnect_backoff_ms': RECONNECT_BACKOFF_MS_MIN,
    'grpc.max_reconnect_backoff_ms': RECONNECT_BACKOFF_MS_MAX,
    'grpc.dns_min_time_between_resolutions_ms': RECONNECT_BACKOFF_MS_MAX,
    // A cluster's connections never go through a proxy of the environment.
    'grpc.enable_http_proxy': 0,
    'grpc.service_config_disable_resolution': 1,
    // Each channel has its own connection: closing it really closes it, and no other identity is ever shared.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_channelz': 0,
    // Only callers know whether a call can be retried. The retry buffer would also accept writes that have not been
    // sent, and so hide a slow receiver from the sender.
    'grpc.enable_retries': 0,
    'grpc.per_rpc_retry_buffer_size': 0,
    ...(options.isFar === true && { 'grpc-node.flow_control_window': FAR_WINDOW_BYTES }),
    ...(options.credentials === undefined ? {} : { 'grpc.ssl_target_name_override': MANAGER_SERVER_NAME }),
  };
}
