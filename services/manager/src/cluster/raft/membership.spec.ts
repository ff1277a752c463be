import type { ConfChange } from '@skep/raft';
import { SimRandom } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import type { ManagerMember } from '../../state/replicated-store.ts';
import { addMember, type MembershipNode, RemovedMemberError } from './membership.ts';

const random = new SimRandom(1);

const MEMBER: ManagerMember = {
  raftId: 'aa',
  nodeId: 'n1',
  address: 'n1:2377',
  voter: true,
  reachable: true,
  featureLevel: 1,
};

/** A leader that agrees to everything; `changes` is what it was asked for. */
function leaderOf(members: readonly ManagerMember[]): { node: MembershipNode; changes: string[] } {
  const changes: string[] = [];
  const node: MembershipNode = {
    leadership: () => ({
      role: 'leader',
      term: 1,
      leaderRaftId: 'aa',
      leaderAddress: '',
      isReadyLeader: true,
      isQuorumLost: false,
    }),
    members: () => members,
    changeMembers: async ({ kind, member }: ConfChange) => {
      changes.push(`${kind} ${members.some(({ raftId }) => raftId === member) ? member : 'new'}`);
    },
  };
  return { node, changes };
}

const ghost: ManagerMember = { ...MEMBER, raftId: '00', voter: false };

describe('a node that wants to be a member', () => {
  it.each([
    { when: 'unknown', members: [], raftId: undefined, want: ['add-learner new'] },
    { when: 'back with its log', members: [MEMBER], raftId: 'aa', want: [] },
    { when: 'back without its log', members: [MEMBER], raftId: undefined, want: ['remove aa', 'add-learner new'] },
    { when: 'back with its log, added twice', members: [ghost, MEMBER], raftId: 'aa', want: ['remove 00'] },
    {
      when: 'back without its log, added twice',
      members: [ghost, MEMBER],
      raftId: undefined,
      want: ['remove 00', 'remove aa', 'add-learner new'],
    },
  ])('is added once when it is $when', async ({ members, raftId, want }) => {
    const { node, changes } = leaderOf(members);
    const wish = { nodeId: 'n1', address: 'n1:2377', featureLevel: 1, ...(raftId !== undefined && { raftId }) };
    await addMember(node, random, wish, { deadlineMs: 1_000 });
    expect(changes).toEqual(want);
  });

  it('is refused when its log is that of a member that was removed', async () => {
    const { node } = leaderOf([ghost]);
    const wish = { nodeId: 'n1', address: 'n1:2377', raftId: 'aa', featureLevel: 1 };
    await expect(addMember(node, random, wish, { deadlineMs: 1_000 })).rejects.toThrow(RemovedMemberError);
  });
});
