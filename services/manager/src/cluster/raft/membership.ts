import { encodeMember, fromRecorded, type MemberAddress } from '@skep/adapter-manager-state';
import type { JoinRaftRequest, JoinRaftResponse, RaftMembershipMethods } from '@skep/contracts';
import { type CallContext, type Random, type RpcClient, RpcError, type RpcHandlers } from '@skep/ports';
import type { ConfChange, RaftId } from '@skep/raft';
import { FEATURE_LEVEL_UNSAID } from '@skep/store';
import { type Leadership, type ManagerMember, ReplicationError } from '../../state/replicated-store.ts';

/** How long a join may take: two membership changes, each of one commit. */
export const JOIN_DEADLINE_MS = 10_000;

/** The part of RaftNode that membership needs. */
export interface MembershipNode {
  leadership(): Leadership;
  members(): readonly ManagerMember[];
  changeMembers(
    change: ConfChange,
    options: { readonly deadlineMs: number; readonly isOfMember?: boolean },
  ): Promise<void>;
}

export interface JoinRequestDetails {
  readonly nodeId: string;
  /** host:port. */
  readonly address: string;
  /** The machine's raft id when it has been a member before and still has its log. */
  readonly raftId?: RaftId;
  /** The highest feature level that it supports. */
  readonly featureLevel: number;
}

/** The machine still has the log of a member that was removed: it must give that up before it can join again. */
export class RemovedMemberError extends Error {
  override readonly name = 'RemovedMemberError';

  constructor(raftId: RaftId) {
    super(`Cannot join as Raft member ${raftId}: it was removed from the cluster. Join again without its old log.`);
  }
}

/** What a new member needs to take part: RaftNode.join. */
export interface Joined {
  readonly raftId: RaftId;
  readonly members: readonly MemberAddress[];
}

/**
 * Adds a manager as a learner; the leader makes it a voter once it has caught up. For a member that still has its log
 * it only changes the address and the feature level. A node that is a member but does not know its raft id has lost its
 * log, and with it the votes it gave: its old self is removed and it starts again, because a member that forgets may
 * elect two leaders.
 *
 * Leader only. Rejects with ReplicationError, or RemovedMemberError.
 */
export async function addMember(
  node: MembershipNode,
  random: Random,
  wish: JoinRequestDetails,
  options: { readonly deadlineMs: number },
): Promise<Joined> {
  // More than one when a join whose answer was lost was tried again and both came to pass.
  const known = node.members().filter((member) => member.nodeId === wish.nodeId);
  const returning = known.find((member) => member.raftId === wish.raftId);
  if (wish.raftId !== undefined && returning === undefined) throw new RemovedMemberError(wish.raftId);
  for (const former of known) {
    if (former === returning) continue;
    await removeMember(node, former.raftId, options);
  }
  const raftId = returning?.raftId ?? Buffer.from(random.bytes(8)).toString('hex');
  const { nodeId, address, featureLevel } = wish;
  if (returning?.address !== address || returning.featureLevel !== featureLevel) {
    const context = encodeMember({ raftId, nodeId, address, featureLevel });
    const kind = returning?.voter ? 'add-voter' : 'add-learner';
    // One that is removed meanwhile must not come back as a voter that nobody is.
    await node.changeMembers({ kind, member: raftId, context }, { ...options, isOfMember: returning !== undefined });
  }
  return {
    raftId,
    members: node.members().map(fromRecorded),
  };
}

/**
 * Takes a manager out, as when it is demoted. Refused with `no-quorum` when that would stop the cluster. Leader only; a
 * leader hands over before it is removed.
 */
export async function removeMember(
  node: MembershipNode,
  raftId: RaftId,
  options: { readonly deadlineMs: number },
): Promise<void> {
  await node.changeMembers({ kind: 'remove', member: raftId, context: new Uint8Array(0) }, options);
}

export interface MembershipHandlersOptions {
  readonly node: MembershipNode;
  readonly random: Random;
  /** The membership service of the manager that leads, by its raft id; undefined when there is no connection to it. */
  readonly clientOf: (raftId: RaftId) => RpcClient<RaftMembershipMethods> | undefined;
  /**
   * Why a node may be no member, though its certificate says manager; undefined when it may. Asked on the ready leader.
   */
  readonly refusalOf?: (nodeId: string, featureLevel: number) => string | undefined;
}

/** The RaftMembership service: called by machines that are, or become, managers. */
export function membershipHandlers(options: MembershipHandlersOptions): RpcHandlers<RaftMembershipMethods> {
  return {
    async joinRaft(request: JoinRaftRequest, context: CallContext): Promise<JoinRaftResponse> {
      const { caller } = context;
      if (caller.kind !== 'certificate' || caller.role !== 'manager') {
        throw new RpcError('permission-denied', 'Only a node with a manager certificate may join the Raft group.');
      }
      const { role, leaderRaftId, isReadyLeader } = options.node.leadership();
      if (role !== 'leader') {
        const leader = options.clientOf(leaderRaftId);
        if (leader === undefined) throw new RpcError('unavailable', 'There is no leader to add a member. Try again.');
        return leader.joinRaft(request, { deadlineMs: JOIN_DEADLINE_MS, forward: context });
      }
      if (!isReadyLeader) throw new RpcError('unavailable', 'The leader has only just been elected. Try again.');
      const featureLevel = Math.max(request.featureLevel, FEATURE_LEVEL_UNSAID);
      const refusal = options.refusalOf?.(caller.nodeId, featureLevel);
      if (refusal !== undefined) throw new RpcError('permission-denied', refusal);
      const address = toReachableAddress(request.address, context);
      const wish: JoinRequestDetails = {
        nodeId: caller.nodeId,
        address,
        featureLevel,
        ...(request.raftId !== '' && { raftId: request.raftId }),
      };
      try {
        return await addMember(options.node, options.random, wish, { deadlineMs: JOIN_DEADLINE_MS });
      } catch (error) {
        throw toRpcError(error);
      }
    },
  };
}

/** A machine that listens everywhere is reached where its call came from. */
function toReachableAddress(address: string, context: CallContext): string {
  const match = /^(.+):(\d{1,5})$/.exec(address);
  const [, host, port] = match ?? [];
  if (host === undefined || port === undefined || Number(port) < 1 || Number(port) > 65_535) {
    throw new RpcError('invalid-argument', `Cannot join with the address "${address}". Use the form host:port.`);
  }
  if (host !== '0.0.0.0' && host !== '[::]') return address;
  // A forwarded call shows the manager that passed it on.
  if (context.forwardedBy !== undefined) {
    throw new RpcError(
      'invalid-argument',
      `Cannot join with the address "${address}". Use one that other managers can reach.`,
    );
  }
  return `${context.remoteAddress.replace(/:\d+$/, '')}:${port}`;
}

function toRpcError(error: unknown): unknown {
  if (error instanceof RemovedMemberError) return new RpcError('failed-precondition', error.message, { cause: error });
  if (!(error instanceof ReplicationError)) return error;
  const code = error.code === 'overloaded' ? 'resource-exhausted' : 'unavailable';
  return new RpcError(code, error.message, { cause: error });
}
