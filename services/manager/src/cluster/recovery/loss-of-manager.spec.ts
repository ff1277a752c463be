import { describe, expect, it } from 'vitest';
import { membersOf } from '../../../testing/members-of.ts';
import { describeLossOfManager } from './loss-of-manager.ts';

// The first member is the one that goes.
describe('the loss of a manager', () => {
  it.each([
    ['+', "it is the only manager, so all of the cluster's services, networks and tokens would be lost"],
    ['++', /one of 2 managers, and 1 of the others are reachable: without it there is no quorum of 2/],
    ['+++', /the cluster keeps working without it, but loses its quorum if one more manager fails$/],
    ['++-', /1 of the others are reachable: without it there is no quorum of 2, and the cluster cannot be changed$/],
    ['+++++', /the cluster keeps working without it, but tolerates 1 more failure$/],
    ['l+++', 'it is a manager that is not a voter yet'],
  ])('of %s is described by what is left', (pattern, want) => {
    expect(describeLossOfManager(membersOf(pattern), 'r0')).toMatch(want);
  });
});
