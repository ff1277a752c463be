import { decodeMember, type MemberAddress } from '@skep/adapter-manager-state';
import { assert } from '@skep/base';
import type { ConfChange, ConfState, RaftId } from '@skep/raft';

/** Members known by hearsay. A cluster has a handful of managers; beyond this somebody is making them up. */
const TOLD_MEMBERS_MAX = 64;

/**
 * The members as the applied log names them, on every manager the same, beside those this manager was only told of: a
 * new manager has nothing in its log yet, but must know whom to answer.
 */
export class MemberList {
  private applied = new Map<RaftId, MemberAddress>();
  /** Those of `applied`, by raft id: asked for with every tick. */
  private sorted: readonly MemberAddress[] = [];
  private told = new Map<RaftId, MemberAddress>();
  /** Where members of the applied log have said themselves that they are now, where that is another place. */
  private readonly moved = new Map<RaftId, string>();

  /** A committed conf change was applied. */
  apply(change: ConfChange): void {
    if (change.kind === 'remove') this.applied.delete(change.member);
    else this.applied.set(change.member, decodeMember(change));
    this.sort();
    this.told.delete(change.member);
    this.moved.delete(change.member);
  }

  /** A snapshot replaces what the log said. */
  replace(members: readonly MemberAddress[]): void {
    this.applied = new Map(members.map((member) => [member.raftId, member]));
    this.sort();
    for (const { raftId } of members) this.told.delete(raftId);
    for (const [raftId, address] of this.moved) {
      const known = this.applied.get(raftId);
      if (known === undefined || known.address === address) this.moved.delete(raftId);
    }
  }

  /** Records members that another manager reported. The log takes precedence. */
  tell(members: readonly MemberAddress[]): void {
    this.told = new Map(members.filter(({ raftId }) => !this.applied.has(raftId)).map((one) => [one.raftId, one]));
  }

  /** A member that the log here does not name yet has spoken up, and said where it is reached. */
  introduce(member: MemberAddress): void {
    if (this.applied.has(member.raftId)) return;
    if (this.told.size < TOLD_MEMBERS_MAX || this.told.has(member.raftId)) this.told.set(member.raftId, member);
  }

  /**
   * A member has come back at another address, and has said so itself. It is answered there, or without a leader nobody
   * could ever write the address to the log. Returns whether that is a change.
   */
  hearFrom(raftId: RaftId, address: string): boolean {
    const known = this.applied.get(raftId);
    if (known === undefined) return this.hearFromTold(raftId, address);
    if (this.get(raftId)?.address === address) return false;
    if (known.address === address) this.moved.delete(raftId);
    else this.moved.set(raftId, address);
    return true;
  }

  get(raftId: RaftId): MemberAddress | undefined {
    const known = this.applied.get(raftId) ?? this.told.get(raftId);
    const address = this.moved.get(raftId);
    return known === undefined || address === undefined ? known : { ...known, address };
  }

  ofNode(nodeId: string): MemberAddress | undefined {
    return this.list().find((member) => member.nodeId === nodeId);
  }

  /** The members of the applied log, by raft id. */
  list(): readonly MemberAddress[] {
    return this.sorted;
  }

  /** Where to reach everyone but `self`. */
  peersOf(self: RaftId): ReadonlyMap<RaftId, string> {
    const ids = [...this.told.keys(), ...this.applied.keys()].filter((raftId) => raftId !== self);
    return new Map(ids.map((raftId) => [raftId, this.get(raftId)?.address ?? '']));
  }

  /** Stops the program when the list and the raft configuration have come apart. */
  check(confState: ConfState): void {
    for (const id of [...confState.voters, ...confState.learners]) {
      assert(this.applied.has(id), `member ${id} of the raft configuration has no address`);
    }
  }

  private sort(): void {
    this.sorted = [...this.applied.values()].sort((a, b) => (a.raftId < b.raftId ? -1 : 1));
  }

  /** A new manager whose leader has moved since it was told of it would else never get the entry that says so. */
  private hearFromTold(raftId: RaftId, address: string): boolean {
    const told = this.told.get(raftId);
    if (told === undefined || told.address === address) return false;
    this.told.set(raftId, { ...told, address });
    return true;
  }
}
