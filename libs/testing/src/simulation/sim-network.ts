import { type SeededRandom } from '@skep/base';
import type { RaftTransport, RaftTransportEvents } from '@skep/ports';
import type { Message, RaftId } from '@skep/raft';
import type { SimProcess } from './sim-process.ts';
import type { SimScheduler } from './sim-scheduler.ts';
import { type SnapshotReceiver, sendSnapshot, type SnapshotSending } from './sim-snapshot-stream.ts';
import type { Trace } from './trace.ts';

/** How a network behaves apart from what is cut. Times are milliseconds. */
export interface NetworkConditions {
  readonly delayMsMin: number;
  readonly delayMsMax: number;
  readonly lossChance: number;
  /** A message comes again, soon or seconds later. */
  readonly replayChance: number;
  /** A message overtakes those before it. */
  readonly reorderChance: number;
  /** A snapshot stream breaks, for each piece. */
  readonly breakChance: number;
  /** How long the ends of a connection take to find out that nothing gets through; Infinity: never. */
  readonly keepAliveMs: number;
  /** Chance that the others learn at once when a process ends (its connections are reset). */
  readonly resetChance: number;
}

export const CALM_NETWORK: NetworkConditions = {
  delayMsMin: 0.2,
  delayMsMax: 1,
  lossChance: 0,
  replayChance: 0,
  reorderChance: 0,
  breakChance: 0,
  keepAliveMs: 2_000,
  resetChance: 1,
};

const REPLAY_DELAY_MS_MAX = 5_000;
const LINK_CHECK_PERIOD_MS = 500;
const ASK_MEMBERS_PERIOD_MS = 1_000;

/** A member of the raft configuration, as a transport tells of it. */
interface MemberPlace {
  readonly raftId: RaftId;
  readonly nodeId: string;
  readonly address: string;
}

/** What a transport may ask its member and tell it: as the driver's MemberDirectory. */
export interface SimMemberDirectory {
  readonly self: RaftId;
  readonly selfAddress: string;
  find(raftId: RaftId): MemberPlace | undefined;
  learn(members: readonly MemberPlace[]): void;
  hearFrom(raftId: RaftId, address: string): void;
}

export interface SimNetworkHooks {
  /** A message leaves a member. */
  onSend(from: string, message: Message): void;
  /** The members as the process at this address names them; undefined when it cannot say (nothing runs, no leader). */
  membersAt(address: string): readonly MemberPlace[] | undefined;
}

interface Link {
  readonly peer: RaftId;
  readonly address: string;
  readonly outward: Direction;
  /** While messages are sent: those of them that travel together on this link. */
  batch: Message[] | undefined;
  isConnected: boolean;
  unreachableSinceMs: number | undefined;
}

interface Direction {
  isCut: boolean;
  cloggedUntilMs: number;
  lastArrivalMs: number;
}

interface Endpoint {
  readonly address: string;
  readonly process: SimProcess;
  readonly events: RaftTransportEvents;
  readonly directory: SimMemberDirectory;
  readonly links: Map<RaftId, Link>;
  askedMembersAtMs: number;
  isClosed: boolean;
}

/**
 * The network between simulated machines. Every direction between two addresses has its own fate: it can lose, repeat,
 * delay, reorder, hold back (clog) and be cut, and nobody is told at once. Messages to a process that is paused wait.
 */
export class SimNetwork {
  conditions: NetworkConditions = CALM_NETWORK;
  private readonly scheduler: SimScheduler;
  private readonly random: SeededRandom;
  private readonly trace: Trace;
  private readonly hooks: SimNetworkHooks;
  private readonly endpoints = new Map<string, Endpoint>();
  /** By the addresses that they lead from and to. */
  private readonly directions = new Map<string, Map<string, Direction>>();
  private readonly sendings = new Set<SnapshotSending>();

  constructor(scheduler: SimScheduler, random: SeededRandom, trace: Trace, hooks: SimNetworkHooks) {
    this.scheduler = scheduler;
    this.random = random;
    this.trace = trace;
    this.hooks = hooks;
  }

  /** The transport of a process; falls with it. */
  attach(process: SimProcess, events: RaftTransportEvents, directory: SimMemberDirectory): RaftTransport {
    const endpoint: Endpoint = {
      address: directory.selfAddress,
      process,
      events,
      directory,
      links: new Map(),
      askedMembersAtMs: Number.NEGATIVE_INFINITY,
      isClosed: false,
    };
    this.endpoints.set(endpoint.address, endpoint);
    process.onDeath(() => this.detach(endpoint));
    this.checkLinksLater(endpoint, 0);
    return {
      send: (messages) => this.send(endpoint, messages),
      sendSnapshot: (message, content, data, signal) => {
        const address = endpoint.links.get(message.to)?.address ?? '';
        return sendSnapshot(this.wayTo(endpoint, address), { message, content, data, signal });
      },
      setPeers: (peers) => this.setPeers(endpoint, peers),
      isConnected: (peer) => endpoint.links.get(peer)?.isConnected ?? false,
      close: async () => this.detach(endpoint),
    };
  }

  /** Cuts one direction. */
  cut(from: string, to: string): void {
    this.direction(from, to).isCut = true;
  }

  heal(from: string, to: string): void {
    this.direction(from, to).isCut = false;
  }

  healAll(): void {
    for (const outward of this.directions.values()) {
      for (const direction of outward.values()) Object.assign(direction, { isCut: false, cloggedUntilMs: 0 });
    }
  }

  /** Holds back what goes from one to the other; all of it arrives when the time is over. */
  clog(from: string, to: string, durationMs: number): void {
    this.direction(from, to).cloggedUntilMs = this.scheduler.nowMs + durationMs;
  }

  isCut(from: string, to: string): boolean {
    return this.direction(from, to).isCut;
  }

  private direction(from: string, to: string): Direction {
    const known = this.directions.get(from)?.get(to);
    if (known !== undefined) return known;
    const direction = { isCut: false, cloggedUntilMs: 0, lastArrivalMs: 0 };
    this.directions.set(from, new Map(this.directions.get(from)).set(to, direction));
    return direction;
  }

  private detach(endpoint: Endpoint): void {
    if (endpoint.isClosed) return;
    endpoint.isClosed = true;
    if (this.endpoints.get(endpoint.address) === endpoint) this.endpoints.delete(endpoint.address);
    for (const sending of [...this.sendings]) sending.endpointClosed(endpoint.address);
    if (!this.random.chance(this.conditions.resetChance)) return;
    // Its connections are reset: the others know as soon as that gets through.
    for (const other of this.endpoints.values()) {
      const link = [...other.links.values()].find(({ address }) => address === endpoint.address);
      if (link === undefined || !link.isConnected || this.isCut(endpoint.address, other.address)) continue;
      this.scheduler.schedule(this.drawDelay(), other.process, () => this.disconnect(other, link));
    }
  }

  private setPeers(endpoint: Endpoint, peers: ReadonlyMap<RaftId, string>): void {
    for (const [peer, link] of endpoint.links) if (peers.get(peer) !== link.address) endpoint.links.delete(peer);
    for (const [peer, address] of peers) {
      if (endpoint.links.has(peer)) continue;
      const outward = this.direction(endpoint.address, address);
      const link: Link = {
        peer,
        address,
        outward,
        batch: undefined,
        isConnected: false,
        unreachableSinceMs: undefined,
      };
      endpoint.links.set(peer, link);
      this.scheduler.schedule(this.drawDelay(), endpoint.process, () => this.checkLink(endpoint, link));
    }
  }

  private send(endpoint: Endpoint, messages: readonly Message[]): void {
    if (endpoint.isClosed || !endpoint.process.isAlive) return;
    const { random, conditions } = this;
    const used: Link[] = [];
    for (const message of messages) {
      this.hooks.onSend(endpoint.process.name, message);
      const link = endpoint.links.get(message.to);
      if (link?.isConnected !== true) continue;
      if (conditions.lossChance > 0 && random.chance(conditions.lossChance)) continue;
      if (conditions.replayChance > 0 && random.chance(conditions.replayChance)) this.replay(endpoint, link, message);
      if (link.batch !== undefined) link.batch.push(message);
      else {
        link.batch = [message];
        used.push(link);
      }
    }
    for (const link of used) {
      this.deliver(endpoint, link, link.batch ?? [], this.arrivalDelayMs(link.outward));
      link.batch = undefined;
    }
  }

  private replay(endpoint: Endpoint, link: Link, message: Message): void {
    const delayMs = this.random.chance(0.7) ? this.drawDelay() * 2 : this.random.nextFloat() * REPLAY_DELAY_MS_MAX;
    this.deliver(endpoint, link, [message], delayMs);
  }

  private deliver(from: Endpoint, { address, outward }: Link, messages: readonly Message[], delayMs: number): void {
    const to = this.endpoints.get(address);
    // Nobody listens, or somebody else will by then: the connection does not outlive the process.
    if (to === undefined || outward.isCut) return;
    this.scheduler.schedule(delayMs, to.process, () => {
      if (to.isClosed || outward.isCut) return;
      const { self } = from.directory;
      if (to.directory.find(self) === undefined) this.askMembers(to);
      else to.directory.hearFrom(self, from.directory.selfAddress);
      for (const { kind, term } of messages)
        this.trace.note(this.scheduler.nowMs, to.process.name, kind, from.process.name, term);
      to.events.onMessages(self, messages);
    });
  }

  /** In order on each way, unless it is one that overtakes. */
  private arrivalDelayMs(direction: Direction): number {
    const { nowMs } = this.scheduler;
    const { reorderChance } = this.conditions;
    const isOvertaking = reorderChance > 0 && this.random.chance(reorderChance);
    const dueMs = Math.max(nowMs + this.drawDelay(), direction.cloggedUntilMs);
    if (isOvertaking) return dueMs - nowMs;
    direction.lastArrivalMs = Math.max(dueMs, direction.lastArrivalMs);
    return direction.lastArrivalMs - nowMs;
  }

  private drawDelay(): number {
    const { delayMsMin, delayMsMax } = this.conditions;
    // Mostly short, with a tail.
    const draw = this.random.nextFloat();
    return delayMsMin + draw * draw * draw * (delayMsMax - delayMsMin);
  }

  private checkLinksLater(endpoint: Endpoint, delayMs: number): void {
    this.scheduler.schedule(delayMs, endpoint.process, () => {
      if (endpoint.isClosed) return;
      for (const link of [...endpoint.links.values()]) this.checkLink(endpoint, link);
      this.checkLinksLater(endpoint, LINK_CHECK_PERIOD_MS);
    });
  }

  private checkLink(endpoint: Endpoint, link: Link): void {
    if (endpoint.isClosed || endpoint.links.get(link.peer) !== link) return;
    const { nowMs } = this.scheduler;
    if (this.isReachable(endpoint.address, link.address)) {
      link.unreachableSinceMs = undefined;
      if (link.isConnected) return;
      link.isConnected = true;
      endpoint.events.onPeerConnected(link.peer);
      return;
    }
    link.unreachableSinceMs ??= nowMs;
    if (nowMs - link.unreachableSinceMs >= this.conditions.keepAliveMs) this.disconnect(endpoint, link);
  }

  private disconnect(endpoint: Endpoint, link: Link): void {
    if (!link.isConnected || endpoint.isClosed) return;
    link.isConnected = false;
    endpoint.events.onPeerDisconnected(link.peer);
  }

  /** A connection needs both directions. */
  private isReachable(from: string, to: string): boolean {
    const endpoint = this.endpoints.get(to);
    return endpoint !== undefined && !this.isCut(from, to) && !this.isCut(to, from);
  }

  /** As the real transport: who is written to by a stranger asks those it knows for the members. */
  private askMembers(endpoint: Endpoint): void {
    const { nowMs } = this.scheduler;
    if (nowMs - endpoint.askedMembersAtMs < ASK_MEMBERS_PERIOD_MS) return;
    endpoint.askedMembersAtMs = nowMs;
    for (const link of endpoint.links.values()) {
      if (!link.isConnected || !this.isReachable(endpoint.address, link.address)) continue;
      const members = this.hooks.membersAt(link.address);
      if (members === undefined) continue;
      this.scheduler.schedule(2 * this.drawDelay(), endpoint.process, () => endpoint.directory.learn(members));
      return;
    }
  }

  private wayTo(from: Endpoint, address: string): SnapshotReceiver {
    const to = this.endpoints.get(address);
    return {
      scheduler: this.scheduler,
      sender: from.process,
      receiver: to?.process,
      receiverAddress: address,
      events: to?.events,
      sendings: this.sendings,
      delayMs: () => this.arrivalDelayMs(this.direction(from.address, address)),
      isThrough: () => this.isReachable(from.address, address) && this.endpoints.get(address) === to,
      breaks: () => this.random.chance(this.conditions.breakChance),
    };
  }
}
