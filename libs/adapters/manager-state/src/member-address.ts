import type { ConfChange, RaftId } from '@skep/raft';
import { FEATURE_LEVEL_UNSAID, parseJsonObject, StoreFormatError } from '@skep/store';

/**
 * Who a member is, where it listens and what it supports: what the conf change that adds it carries, and what a
 * snapshot keeps.
 */
export interface MemberAddress {
  readonly raftId: RaftId;
  readonly nodeId: string;
  /** host:port. */
  readonly address: string;
  /** The highest feature level that its program supports. */
  readonly featureLevel: number;
}

/** The context of a conf change: JSON, so that later fields do not disturb. */
export function encodeMember(member: MemberAddress): Uint8Array {
  const { raftId, nodeId, address, featureLevel } = member;
  return Buffer.from(JSON.stringify({ raftId, nodeId, address, featureLevel }));
}

/** The member that a conf change adds. Stops the program when the change contradicts itself. */
export function decodeMember(change: ConfChange): MemberAddress {
  const member = parseMember(parseJsonObject(Buffer.from(change.context).toString(), 'The member of a change'));
  if (member.raftId === change.member) return member;
  throw new StoreFormatError('malformed', `A change of member ${change.member} names ${member.raftId}.`);
}

/** A member as it was read from a disk or a peer. Throws StoreFormatError. */
export function parseMember(value: unknown): MemberAddress {
  const member = fromRecorded((value ?? {}) as RecordedMember);
  const { raftId, nodeId, address, featureLevel } = member;
  if ([raftId, nodeId, address].every((text) => typeof text === 'string') && Number.isInteger(featureLevel))
    return member;
  throw new StoreFormatError('malformed', 'A member lacks its Raft ID, node ID, address or feature level.');
}

/** A member as any version of the program has written it down. */
export type RecordedMember = Omit<MemberAddress, 'featureLevel'> & { readonly featureLevel?: number };

/** The member that was written down; of what was not, the least. */
export function fromRecorded(recorded: RecordedMember): MemberAddress {
  const { raftId, nodeId, address, featureLevel = FEATURE_LEVEL_UNSAID } = recorded;
  return { raftId, nodeId, address, featureLevel };
}
