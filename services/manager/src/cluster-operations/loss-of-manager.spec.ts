import { describe, expect, it } from 'vitest';
import { membersOf } from '../../testing/members-of.ts';
import { describeLossOfManager } from './loss-of-manager.ts';

// The first member is the one that goes.
describe('the loss of a manager', () => {
  it.each([
    ['+', 'it is the only manager, and with it go all services, networks and tokens of the cluster'],
    ['++', /one of 2 managers, and 1 of the others answer: without it there is no majority of 2/],
    ['+++', /the cluster goes on without it, but the next one that is lost stops the cluster$/],
    ['++-', /1 of the others answer: without it there is no majority of 2, and nothing in the cluster can be changed$/],
    ['+++++', /the cluster goes on without it, but it can lose 1 more$/],
    ['l+++', 'it is a manager that has no vote yet'],
  ])('of %s is described by what is left', (pattern, want) => {
    expect(describeLossOfManager(membersOf(pattern), 'r0')).toMatch(want);
  });
});
