import { encodeMember, type MemberAddress } from '@skep/adapter-manager-state';
import { describe, expect, it } from 'vitest';
import { MemberList } from './member-list.ts';

const MEMBER: MemberAddress = { raftId: 'aa', nodeId: 'n1', address: 'old:2377', featureLevel: 1 };

function changeOf(member: MemberAddress) {
  return { kind: 'add-voter', member: member.raftId, context: encodeMember(member) } as const;
}

function listWith(member: MemberAddress): MemberList {
  const list = new MemberList();
  list.apply(changeOf(member));
  return list;
}

describe('a member that says it is at another address', () => {
  it('is answered there, though the log still names the old one', () => {
    const list = listWith(MEMBER);
    expect(list.hearFrom('aa', 'new:2377')).toBe(true);
    expect(list.hearFrom('aa', 'new:2377')).toBe(false);
    expect(list.peersOf('self')).toEqual(new Map([['aa', 'new:2377']]));
    expect(list.get('aa')?.address).toBe('new:2377');
    expect(list.list()).toEqual([MEMBER]);
  });

  it('is answered there by a new manager, which was only told of the old one', () => {
    const list = new MemberList();
    list.tell([MEMBER]);
    expect(list.hearFrom('aa', 'new:2377')).toBe(true);
    expect(list.hearFrom('aa', 'new:2377')).toBe(false);
    expect(list.peersOf('self')).toEqual(new Map([['aa', 'new:2377']]));
  });

  it('is where the log says once that has news of it', () => {
    const list = listWith(MEMBER);
    list.hearFrom('aa', 'new:2377');
    list.apply(changeOf({ ...MEMBER, address: 'newest:2377' }));
    expect(list.get('aa')?.address).toBe('newest:2377');
  });

  it('may come back to where the log has it', () => {
    const list = listWith(MEMBER);
    list.hearFrom('aa', 'new:2377');
    expect(list.hearFrom('aa', 'old:2377')).toBe(true);
    expect(list.get('aa')?.address).toBe('old:2377');
  });

  it('is forgotten with a snapshot that has it there, or has it no more', () => {
    const list = listWith(MEMBER);
    list.hearFrom('aa', 'new:2377');
    list.replace([{ ...MEMBER, address: 'new:2377' }]);
    expect(list.hearFrom('aa', 'new:2377')).toBe(false);
    list.replace([]);
    expect(list.get('aa')).toBeUndefined();
    expect(list.hearFrom('aa', 'other:2377')).toBe(false);
  });
});
