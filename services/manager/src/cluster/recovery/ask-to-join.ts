import { type ChannelCredentials, RpcChannel } from '@skep/adapter-grpc';
import { messageOf } from '@skep/base';
import type { JoinRaftResponse, RaftMembershipMethods } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { JOIN_DEADLINE_MS } from '../raft/membership.ts';

/** A manager that asks to become a Raft member, and the managers it may ask. */
export interface MemberApplication {
  readonly credentials: ChannelCredentials;
  /** host:port of other managers. */
  readonly managerAddresses: readonly string[];
  /** host:port at which this one is reached. */
  readonly advertiseAddress: string;
  /** The member it is; empty to become a new one. */
  readonly raftId: string;
  readonly deadlineMs?: number;
}

/**
 * Asks each manager once, until one has added it. Rejects with RpcError: the refusal of a cluster that has a leader
 * (permission-denied, failed-precondition), else unavailable with the reason of each.
 */
export async function askToJoinOnce(wish: MemberApplication, signal: AbortSignal): Promise<JoinRaftResponse> {
  const { credentials, managerAddresses, advertiseAddress, raftId, deadlineMs = JOIN_DEADLINE_MS } = wish;
  const reasons: string[] = [];
  for (const address of managerAddresses) {
    const channel = new RpcChannel({ address, credentials, keepConnected: false });
    try {
      const membership = channel.client<RaftMembershipMethods>('RaftMembership');
      return await membership.joinRaft(
        { address: advertiseAddress, raftId, featureLevel: FEATURE_LEVEL_SUPPORTED },
        { deadlineMs, signal },
      );
    } catch (error) {
      if (isMemberRefusal(error)) throw error;
      reasons.push(`${address}: ${messageOf(error)}`);
    } finally {
      channel.close();
    }
  }
  throw new RpcError('unavailable', `No manager could add this node as a Raft member: ${reasons.join('; ')}`);
}

/** A leader's no, as opposed to nobody's answer. */
export function isMemberRefusal(error: unknown): error is RpcError {
  return error instanceof RpcError && (error.code === 'permission-denied' || error.code === 'failed-precondition');
}
