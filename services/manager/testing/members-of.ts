import type { ManagerMember } from '../src/state/replicated-store.ts';

/** Members r0, r1, … by a letter each: '+' is a voter that answers, '-' one that does not, 'l' a learner that does. */
export function membersOf(pattern: string): ManagerMember[] {
  return Array.from(pattern, (letter, at) => ({
    raftId: `r${at}`,
    nodeId: `n${at}`,
    address: `m${at}:2377`,
    voter: letter !== 'l',
    reachable: letter !== '-',
    featureLevel: 1,
  }));
}
