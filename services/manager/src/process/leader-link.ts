import { type NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import type { RpcClient } from '@skep/ports';
import type { ReplicatedStore } from '../state/replicated-store.ts';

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
    const { role, leaderAddress } = this.store.leadership();
    if (role === 'leader' || leaderAddress === '') return undefined;
    if (this.channel?.address !== leaderAddress) {
      this.channel?.close();
      this.channel = new RpcChannel({ address: leaderAddress, credentials: this.credentials, failsFast: true });
    }
    return this.channel.client<Methods>(serviceName);
  }

  close(): void {
    this.channel?.close();
    this.channel = undefined;
  }
}
