import { mustExist } from '@skep/base';
import type { RaftTransport, RaftTransportEvents, SnapshotContent } from '@skep/ports';
import type { InstallSnapshot, Message, RaftId } from '@skep/raft';

interface Endpoint {
  readonly events: RaftTransportEvents;
  readonly peers: Map<RaftId, string>;
}

/**
 * A network in memory for tests of what stands on a RaftTransport: members in one process, that can be cut off.
 * Messages arrive in a later turn of the event loop, in order.
 */
export class MemoryNetwork {
  private readonly endpoints = new Map<RaftId, Endpoint>();
  private readonly cutOff = new Set<RaftId>();

  /** The transport of a member. A member that starts again replaces its former self. */
  attach(self: RaftId, events: RaftTransportEvents): RaftTransport {
    const endpoint: Endpoint = { events, peers: new Map() };
    this.endpoints.set(self, endpoint);
    const isCurrent = () => this.endpoints.get(self) === endpoint;
    this.tellOthers(self, (other) => other.events.onPeerConnected(self));
    return {
      send: (messages) => {
        if (isCurrent()) this.deliver(self, messages);
      },
      sendSnapshot: (message, content, data) => this.deliverSnapshot(self, message, content, data),
      setPeers: (peers) => {
        endpoint.peers.clear();
        for (const [id, address] of peers) endpoint.peers.set(id, address);
      },
      isConnected: (peer) => isCurrent() && this.isLinked(self, peer),
      close: async () => {
        if (!isCurrent()) return;
        this.tellOthers(self, (other) => other.events.onPeerDisconnected(self));
        this.endpoints.delete(self);
      },
    };
  }

  /** Severs a member from all others. With `silent` nobody is told, as when a cable is pulled. */
  cut(member: RaftId, options: { readonly silent?: boolean } = {}): void {
    if (!options.silent) {
      const own = this.endpoints.get(member);
      this.tellOthers(member, (other, id) => {
        other.events.onPeerDisconnected(member);
        own?.events.onPeerDisconnected(id);
      });
    }
    this.cutOff.add(member);
  }

  heal(member: RaftId): void {
    this.cutOff.delete(member);
    this.tellOthers(member, (other) => other.events.onPeerConnected(member));
  }

  private isLinked(a: RaftId, b: RaftId): boolean {
    return this.endpoints.has(b) && !this.cutOff.has(a) && !this.cutOff.has(b);
  }

  private tellOthers(member: RaftId, tell: (other: Endpoint, id: RaftId) => void): void {
    for (const [id, endpoint] of this.endpoints) {
      if (id !== member && this.isLinked(id, member)) tell(endpoint, id);
    }
  }

  private deliver(from: RaftId, messages: readonly Message[]): void {
    const knownPeers = mustExist(this.endpoints.get(from), 'the sender').peers;
    const byPeer = Map.groupBy(messages, (message) => message.to);
    setImmediate(() => {
      for (const [to, batch] of byPeer) {
        if (!this.isLinked(from, to) || !knownPeers.has(to)) continue;
        this.endpoints.get(to)?.events.onMessages(from, batch);
      }
    });
  }

  private async deliverSnapshot(
    from: RaftId,
    message: InstallSnapshot,
    content: SnapshotContent,
    data: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    if (!this.isLinked(from, message.to)) throw new Error(`${message.to} cannot be reached`);
    const receiver = mustExist(this.endpoints.get(message.to), 'the receiver');
    await receiver.events.onSnapshot(message, content.sizeBytes, data);
  }
}
