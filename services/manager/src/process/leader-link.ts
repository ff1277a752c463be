import { type NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import { type RpcClient, RpcError } from '@skep/ports';
import type { ReplicatedStore } from '../state/replicated-store.ts';

/** Longer than it takes to notice a lost leader. */
const CONNECT_WAIT_MS = 5_000;

/**
 * The connection to whichever manager leads, created again when the leader changes. Everything that clients of this
 * manager write goes through here.
 */
export class LeaderLink {
  private readonly store: ReplicatedStore;
  private readonly credentials: NodeCredentials;
  private channel: RpcChannel | undefined;

  constructor(store: ReplicatedStore, credentials: NodeCredentials) {
    this.store = store;
    this.credentials = credentials;
  }

  /** A client of one service of the leader; undefined when there is no leader, or this manager is it. */
  client<Methods>(serviceName: string): RpcClient<Methods> | undefined {
    return this.currentChannel()?.client<Methods>(serviceName);
  }

  /**
   * Waits while the connection is being made. Keepalive pings start only then, so a call to a leader that is cut off
   * would wait until the kernel gives up. Rejects with `notLeader` if another manager leads meanwhile, or none does.
   */
  async whenConnected(signal: AbortSignal): Promise<void> {
    const channel = this.currentChannel();
    if (channel === undefined || channel.state === 'ready') return;
    const deposed = new AbortController();
    const unsubscribe = this.store.onLeadershipChange(({ leaderAddress }) => {
      if (leaderAddress !== channel.address) deposed.abort();
    });
    try {
      await channel.whenReady({ deadlineMs: CONNECT_WAIT_MS, signal: AbortSignal.any([signal, deposed.signal]) });
    } catch (cause) {
      const options = { cause, isUnanswered: true, notLeader: deposed.signal.aborted };
      throw new RpcError('unavailable', `Cannot reach the leader at ${channel.address}. Try again.`, options);
    } finally {
      unsubscribe();
    }
  }

  close(): void {
    this.channel?.close();
    this.channel = undefined;
  }

  private currentChannel(): RpcChannel | undefined {
    const { role, leaderAddress } = this.store.leadership();
    if (role === 'leader' || leaderAddress === '') return undefined;
    if (this.channel?.address !== leaderAddress) {
      this.channel?.close();
      this.channel = new RpcChannel({ address: leaderAddress, credentials: this.credentials, failsFast: true });
    }
    return this.channel;
  }
}
