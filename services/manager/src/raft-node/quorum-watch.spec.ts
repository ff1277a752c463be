import { describe, expect, it } from 'vitest';
import { membersOf } from '../testing/members-of.ts';
import { QuorumWatch } from './quorum-watch.ts';

function tickWith(watch: QuorumWatch, picture: string): void {
  const voters = membersOf(picture);
  const reachable = voters.filter((member) => member.reachable).map(({ raftId }) => raftId);
  watch.tick(
    voters.map(({ raftId }) => raftId),
    (voter) => reachable.includes(voter),
  );
}

describe('a quorum', () => {
  it.each([
    { members: '+', isLost: false },
    { members: '++-', isLost: false },
    { members: '+--', isLost: true },
    { members: '+-', isLost: true },
    { members: '+++--', isLost: false },
    { members: '', isLost: false },
  ])('of "$members" is lost in the end: $isLost', ({ members, isLost }) => {
    const watch = new QuorumWatch();
    for (let tick = 0; tick < 20; tick++) tickWith(watch, members);
    expect(watch.isLost).toBe(isLost);
  });

  it('is not lost while a member restarts, and is back with it', () => {
    const watch = new QuorumWatch();
    for (let tick = 0; tick < 9; tick++) tickWith(watch, '+--');
    expect(watch.isLost).toBe(false);
    tickWith(watch, '+--');
    expect(watch.isLost).toBe(true);
    tickWith(watch, '++-');
    expect(watch.isLost).toBe(false);
  });
});
