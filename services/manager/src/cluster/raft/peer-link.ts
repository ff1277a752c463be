import { type ChannelCredentials, RpcChannel } from '@skep/adapter-grpc';
import { backOffMs } from '@skep/base';
import type { DeliverRequest, DeliverResponse, RaftMethods } from '@skep/contracts';
import type { Logger, RequestStream, RpcClient } from '@skep/ports';
import { type Message, type RaftId, totalEntryBytes } from '@skep/raft';
import { ENTRIES_BYTES_PER_APPEND } from './limits.ts';

/** What waits for one peer. More means that it takes nothing in, and raft repeats what it finds missing. */
const QUEUE_MESSAGES_MAX = 4096;
const QUEUE_BYTES_MAX = 32 * 1024 * 1024;
/** What goes into one gRPC message, unless one Raft message is larger. The peer reads only whole batches. */
const BATCH_MESSAGES_MAX = 256;
const BATCH_BYTES_MAX = ENTRIES_BYTES_PER_APPEND;
/** A raft message besides its entries. */
const MESSAGE_OVERHEAD_BYTES = 128;

/** Until a stream that the peer refused is tried again. The connection has its own back-off. */
const REFUSED_BACKOFF_MS_MIN = 100;
const REFUSED_BACKOFF_MS_MAX = 1_000;

interface PeerLinkEvents {
  onConnected(): void;
  onDisconnected(): void;
  onDropped(): void;
}

export interface PeerLinkOptions {
  readonly peer: RaftId;
  /** host:port. */
  readonly address: string;
  /** host:port of this machine, for a peer that has not heard of it. */
  readonly selfAddress: string;
  readonly credentials: ChannelCredentials;
  readonly logger: Logger;
  readonly events: PeerLinkEvents;
}

/**
 * The way to one other member: a connection that is kept up, and on it one stream that carries messages in batches. One
 * pump writes; messages wait in a bounded queue, and are dropped while there is no connection.
 */
export class PeerLink {
  readonly address: string;
  readonly channel: RpcChannel;
  private readonly options: PeerLinkOptions;
  private readonly client: RpcClient<RaftMethods>;
  private queue: Message[] = [];
  private queuedBytes = 0;
  private stream: RequestStream<DeliverRequest, DeliverResponse> | undefined;
  private isPumping = false;
  private isClosed = false;
  private isTold = false;
  private refusalCount = 0;
  private backoffTimer: NodeJS.Timeout | undefined;

  constructor(options: PeerLinkOptions) {
    this.options = options;
    this.address = options.address;
    this.channel = new RpcChannel({ address: options.address, credentials: options.credentials, failsFast: true });
    this.client = this.channel.client<RaftMethods>('Raft');
    this.channel.onStateChange((state) => {
      if (state === 'ready') this.connected();
      else if (state === 'failed' || this.isTold) this.disconnected();
    });
    this.channel.onReplacement(() => {
      // The old connection shows the old certificate, which the peer refuses at the end of a root rotation.
      this.stream?.end().catch(() => undefined);
      this.stream = undefined;
    });
    if (this.channel.state === 'ready') this.connected();
  }

  /** True while messages can be expected to arrive. */
  get isConnected(): boolean {
    return this.channel.state === 'ready' && this.backoffTimer === undefined;
  }

  get raft(): RpcClient<RaftMethods> {
    return this.client;
  }

  push(message: Message): void {
    // While there is no connection the peer was told to be unreachable already.
    if (this.isClosed || !this.isConnected) return;
    const bytes = messageBytes(message);
    if (this.queue.length >= QUEUE_MESSAGES_MAX || this.queuedBytes + bytes > QUEUE_BYTES_MAX) {
      this.options.events.onDropped();
      return;
    }
    this.queue.push(message);
    this.queuedBytes += bytes;
    if (!this.isPumping) void this.pump();
  }

  close(): void {
    this.isClosed = true;
    clearTimeout(this.backoffTimer);
    this.endStream();
    this.channel.close();
  }

  private connected(): void {
    if (this.isClosed || this.isTold) return;
    this.isTold = true;
    this.options.events.onConnected();
  }

  private disconnected(): void {
    if (this.isClosed) return;
    this.isTold = false;
    this.endStream();
    this.options.events.onDisconnected();
  }

  private async pump(): Promise<void> {
    this.isPumping = true;
    // Whatever is sent in this turn of the event loop goes into one batch.
    await Promise.resolve();
    try {
      while (this.queue.length > 0 && !this.isClosed) {
        this.stream ??= this.client.deliver({});
        const { stream } = this;
        await stream.write({ messages: this.takeBatch(), senderAddress: this.options.selfAddress });
        if (stream === this.stream) this.refusalCount = 0;
      }
    } catch (error) {
      this.refused(error);
    } finally {
      this.isPumping = false;
    }
  }

  /** The stream broke. If the connection stands, the peer does not want us yet: it may not know this member. */
  private refused(error: unknown): void {
    if (this.isClosed) return;
    this.endStream();
    this.refusalCount += 1;
    const pauseMs = backOffMs(this.refusalCount, REFUSED_BACKOFF_MS_MIN, REFUSED_BACKOFF_MS_MAX);
    this.options.logger.warn('raft-stream-broken', { peer: this.options.peer, address: this.address, error });
    clearTimeout(this.backoffTimer);
    this.backoffTimer = setTimeout(() => {
      this.backoffTimer = undefined;
      if (this.channel.state === 'ready') this.connected();
    }, pauseMs);
    this.backoffTimer.unref();
    this.disconnected();
  }

  private endStream(): void {
    this.stream?.cancel();
    this.stream = undefined;
    this.queue = [];
    this.queuedBytes = 0;
  }

  private takeBatch(): readonly Message[] {
    let bytes = 0;
    let count = 0;
    for (const message of this.queue) {
      const size = messageBytes(message);
      if (count > 0 && (bytes + size > BATCH_BYTES_MAX || count === BATCH_MESSAGES_MAX)) break;
      bytes += size;
      count += 1;
    }
    this.queuedBytes -= bytes;
    return this.queue.splice(0, count);
  }
}

function messageBytes(message: Message): number {
  return MESSAGE_OVERHEAD_BYTES + (message.kind === 'append' ? totalEntryBytes(message.entries) : 0);
}
