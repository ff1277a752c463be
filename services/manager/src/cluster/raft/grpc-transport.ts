import { createHash } from 'node:crypto';
import type { ChannelCredentials } from '@skep/adapter-grpc';
import type { DeliverRequest, RaftMembershipMethods, RaftMethods, SendSnapshotRequest } from '@skep/contracts';
import {
  type CallContext,
  type Logger,
  type RaftTransport,
  type RaftTransportEvents,
  type RpcClient,
  RpcError,
  type RpcHandlers,
  type SnapshotContent,
} from '@skep/ports';
import type { InstallSnapshot, Message, RaftId } from '@skep/raft';
import { FEATURE_LEVEL_UNSAID } from '@skep/store';
import { ReplicationError } from '../../state/replicated-store.ts';
import { isUpToDate } from './member-choice.ts';
import { JOIN_DEADLINE_MS } from './membership.ts';
import type { MemberDirectory } from './options.ts';
import { PeerLink } from './peer-link.ts';

/** Pieces of a snapshot on the wire: small enough that heartbeats get through between them. */
const SNAPSHOT_CHUNK_BYTES = 256 * 1024;

/** How often the other managers are asked for the members when one that is not known here speaks up. */
const ASK_MEMBERS_PERIOD_MS = 1_000;

export interface GrpcTransportOptions {
  readonly events: RaftTransportEvents;
  readonly directory: MemberDirectory;
  readonly credentials: ChannelCredentials;
  readonly logger: Logger;
}

/**
 * Raft messages over gRPC: one connection and one stream to each other member, and the Raft service that takes in
 * theirs. A message counts as coming from a member only if the caller's certificate is that member's.
 */
export class GrpcRaftTransport implements RaftTransport {
  private readonly options: GrpcTransportOptions;
  private readonly links = new Map<RaftId, PeerLink>();
  private askedMembersAtMs = Number.NEGATIVE_INFINITY;
  private isClosed = false;

  constructor(options: GrpcTransportOptions) {
    this.options = options;
  }

  /** The Raft service of this member. */
  handlers(): RpcHandlers<RaftMethods> {
    return {
      deliver: (requests, context) => this.takeMessages(requests, context),
      sendSnapshot: (requests, context) => this.takeSnapshot(requests, context),
    };
  }

  /** The membership service of another member, to pass calls on to the leader. Undefined when there is no way to it. */
  membershipOf(peer: RaftId): RpcClient<RaftMembershipMethods> | undefined {
    return this.links.get(peer)?.channel.client<RaftMembershipMethods>('RaftMembership');
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) this.links.get(message.to)?.push(message);
  }

  async sendSnapshot(
    message: InstallSnapshot,
    content: SnapshotContent,
    data: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const link = this.links.get(message.to);
    if (link === undefined) throw new RpcError('unavailable', `There is no connection to member ${message.to}.`);
    const stream = link.raft.sendSnapshot({ signal });
    try {
      const { sizeBytes, digest } = content;
      const { from, to, term, snapshot } = message;
      await stream.write({ header: { message: { from, to, term, snapshot }, sizeBytes, digest }, data: EMPTY });
      for await (const piece of data) {
        for (let at = 0; at < piece.length; at += SNAPSHOT_CHUNK_BYTES) {
          await stream.write({ data: piece.subarray(at, at + SNAPSHOT_CHUNK_BYTES) });
        }
      }
      await stream.end();
    } catch (error) {
      stream.cancel();
      throw error;
    }
  }

  setPeers(peers: ReadonlyMap<RaftId, string>): void {
    if (this.isClosed) return;
    for (const [peer, link] of this.links) {
      if (peers.get(peer) === link.address) continue;
      this.links.delete(peer);
      link.close();
    }
    for (const [peer, address] of peers) {
      if (!this.links.has(peer)) this.links.set(peer, this.newLink(peer, address));
    }
  }

  isConnected(peer: RaftId): boolean {
    return this.links.get(peer)?.isConnected ?? false;
  }

  async close(): Promise<void> {
    this.isClosed = true;
    for (const link of this.links.values()) link.close();
    this.links.clear();
  }

  private newLink(peer: RaftId, address: string): PeerLink {
    const { events, credentials, logger } = this.options;
    return new PeerLink({
      peer,
      address,
      selfAddress: this.options.directory.selfAddress,
      credentials,
      logger,
      events: {
        onConnected: () => {
          events.onPeerConnected(peer);
          this.maybeCorrectSelf();
        },
        onDisconnected: () => events.onPeerDisconnected(peer),
        onDropped: () => events.onMessagesDropped(peer),
      },
    });
  }

  private async takeMessages(requests: AsyncIterable<DeliverRequest>, context: CallContext): Promise<object> {
    let sender: RaftId | undefined;
    try {
      for await (const { messages, senderAddress } of requests) {
        const [first] = messages;
        if (first === undefined) continue;
        const { from } = first;
        if (messages.some((message) => message.from !== from)) {
          throw new RpcError('invalid-argument', 'All messages of a stream must come from one member.');
        }
        this.checkSender(from, context, senderAddress);
        sender = from;
        // Nobody may have led when the connection was made; heartbeats come from one who does.
        this.maybeCorrectSelf();
        // What the inbox has no room for is dropped: raft repeats it.
        this.options.events.onMessages(from, messages);
      }
      return {};
    } finally {
      if (sender !== undefined) this.streamEnded(sender);
    }
  }

  /**
   * A member that crashes closes two connections, its own and the one to it. Its last heartbeat may come out of the one
   * after the other was found closed, and make it look alive: so it is said again when nothing more can come.
   */
  private streamEnded(sender: RaftId): void {
    if (this.isClosed || !this.links.has(sender) || this.isConnected(sender)) return;
    this.options.events.onPeerDisconnected(sender);
  }

  private async takeSnapshot(requests: AsyncIterable<SendSnapshotRequest>, context: CallContext): Promise<object> {
    const iterator = requests[Symbol.asyncIterator]();
    const first = await iterator.next();
    const header = first.done ? undefined : first.value.header;
    if (header === undefined) throw new RpcError('invalid-argument', 'A snapshot must start with its header.');
    const message: InstallSnapshot = { kind: 'install-snapshot', ...header.message };
    this.checkSender(message.from, context, '');
    try {
      await this.options.events.onSnapshot(message, header.sizeBytes, checkedData(iterator, header));
    } catch (error) {
      if (error instanceof ReplicationError) throw new RpcError('unavailable', error.message, { cause: error });
      throw error;
    }
    return {};
  }

  /**
   * Refuses a member's name from another member's machine. A name that is not known here is taken: the log of this
   * member may lag behind the one that added the sender, and it can only catch up by listening to it.
   */
  private checkSender(from: RaftId, context: CallContext, senderAddress: string): void {
    const { caller } = context;
    const known = this.options.directory.find(from);
    if (known === undefined) {
      // Those known here may all be gone for good: the sender itself says where it is reached.
      if (caller.kind === 'certificate' && senderAddress !== '') {
        this.options.directory.introduce({
          raftId: from,
          nodeId: caller.nodeId,
          address: senderAddress,
          featureLevel: FEATURE_LEVEL_UNSAID,
        });
      }
      void this.askMembers();
      return;
    }
    if (caller.kind === 'certificate' && caller.nodeId === known.nodeId && context.forwardedBy === undefined) {
      if (isReachable(senderAddress)) this.options.directory.hearFrom(from, senderAddress);
      return;
    }
    const who = caller.kind === 'certificate' ? `node ${caller.nodeId}` : `a caller without a certificate`;
    throw new RpcError(
      'permission-denied',
      `Member ${from} is node ${known.nodeId}, but its messages came from ${who}.`,
    );
  }

  /**
   * This machine may have moved, or its program be another than the log says: the leader must learn of it, and asking
   * for the members tells it.
   */
  private maybeCorrectSelf(): void {
    const { directory } = this.options;
    const known = directory.find(directory.self);
    const { selfAddress: address, selfFeatureLevel: featureLevel } = directory;
    if (known !== undefined && !isUpToDate(known, { address, featureLevel })) void this.askMembers();
  }

  /** A sender that is not known cannot be answered: learn its address from whoever knows. */
  private async askMembers(): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.askedMembersAtMs < ASK_MEMBERS_PERIOD_MS) return;
    this.askedMembersAtMs = nowMs;
    const { directory, logger } = this.options;
    const { selfAddress: address, self: raftId, selfFeatureLevel: featureLevel } = directory;
    const request = { address, raftId, featureLevel };
    for (const [peer, link] of [...this.links]) {
      if (!link.isConnected) continue;
      try {
        const client = link.channel.client<RaftMembershipMethods>('RaftMembership');
        const { members } = await client.joinRaft(request, { deadlineMs: JOIN_DEADLINE_MS });
        if (!this.isClosed) directory.learn(members);
        return;
      } catch (error) {
        logger.warn('members-not-told', { peer, error });
      }
    }
  }
}

/** A machine that listens everywhere may not know where it is reached. */
function isReachable(address: string): boolean {
  return address !== '' && !address.startsWith('0.0.0.0:') && !address.startsWith('[::]:');
}

const EMPTY = new Uint8Array(0);

/** The data behind the header; fails at the end unless it is all there. */
async function* checkedData(
  rest: AsyncIterator<SendSnapshotRequest>,
  wanted: SnapshotContent,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  for (let next = await rest.next(); !next.done; next = await rest.next()) {
    const { data } = next.value;
    hash.update(data);
    sizeBytes += data.length;
    yield data;
  }
  if (sizeBytes === wanted.sizeBytes && hash.digest().equals(wanted.digest)) return;
  throw new RpcError(
    'invalid-argument',
    `The received snapshot (${sizeBytes} bytes) does not match the one sent (${wanted.sizeBytes} bytes).`,
  );
}
