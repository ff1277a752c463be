import { describe, expect, it } from 'vitest';
import { membersOf } from '../../../testing/members-of.ts';
import { QuorumWatch } from './quorum-watch.ts';

describe('a quorum', () => {
  it.each([
    { members: '+', isLost: false },
    { members: '++-', isLost: false },
    { members: '+--', isLost: true },
    { members: '+-', isLost: true },
    { members: '+--ll', isLost: true },
    { members: '+++--', isLost: false },
    { members: 'l', isLost: false },
    { members: '', isLost: false },
  ])('of "$members" is lost in the end: $isLost', ({ members, isLost }) => {
    const watch = new QuorumWatch();
    for (let tick = 0; tick < 20; tick++) watch.tick(membersOf(members));
    expect(watch.isLost).toBe(isLost);
  });

  it('is not lost while a member restarts, and is back with it', () => {
    const watch = new QuorumWatch();
    for (let tick = 0; tick < 9; tick++) watch.tick(membersOf('+--'));
    expect(watch.isLost).toBe(false);
    watch.tick(membersOf('+--'));
    expect(watch.isLost).toBe(true);
    watch.tick(membersOf('++-'));
    expect(watch.isLost).toBe(false);
  });
});
