import { AssertionError, assert, compareText } from '@skep/base';
import type { ConfChange, ConfState, RaftId } from './types.ts';

/**
 * Membership changes one server at a time (thesis 4.1): any two majorities of neighbouring configurations overlap, so
 * no joint configuration is needed. The leader keeps at most one change in flight, and starts one only after it has
 * committed an entry of its own term (the fix of July 2015 on the raft-dev list to the single-server rule).
 */

/** Why a change must not be proposed against `current`; undefined when it may be. */
export function refusalOf(current: ConfState, change: ConfChange): string | undefined {
  if (!isValidMember(change.member)) return `"${change.member}" is no member id: 1 to 255 ASCII characters are wanted`;
  const isOnlyVoter = current.voters.length === 1 && current.voters[0] === change.member;
  if (change.kind !== 'add-voter' && isOnlyVoter) return `${change.member} is the last voter and must stay one`;
  return undefined;
}

/**
 * The members after `change`. Pure and total, so that every member computes the same from the same log: adding what is
 * there or removing what is not changes nothing, `add-voter` promotes a learner and `add-learner` demotes a voter.
 */
export function nextConfState(current: ConfState, change: ConfChange): ConfState {
  const voters = current.voters.filter((id) => id !== change.member);
  const learners = current.learners.filter((id) => id !== change.member);
  if (change.kind === 'add-voter') voters.push(change.member);
  if (change.kind === 'add-learner') learners.push(change.member);
  assert(voters.length > 0 || current.voters.length === 0, `${change.kind} ${change.member} must leave a voter`);
  return { voters: voters.sort(compareText), learners: learners.sort(compareText) };
}

/** Whether both say the same; the lists are sorted by contract. */
export function sameConfState(a: ConfState, b: ConfState): boolean {
  return sameIds(a.voters, b.voters) && sameIds(a.learners, b.learners);
}

function sameIds(a: readonly RaftId[], b: readonly RaftId[]): boolean {
  return a.length === b.length && a.every((id, position) => id === b[position]);
}

/**
 * First byte of an encoded change. A later format gets another number; this one stays readable as long as logs exist.
 */
const FORMAT = 1;
/** Append-only: the position is the number on disk. */
const KINDS = ['add-voter', 'add-learner', 'remove'] as const satisfies readonly ConfChange['kind'][];

/** The data of a conf-change entry: format, kind, length of the member id, member id, then the context to the end. */
export function encodeConfChange(change: ConfChange): Uint8Array {
  assert(isValidMember(change.member), `"${change.member}" must be a member id of 1 to 255 ASCII characters`);
  const { member, context } = change;
  const data = new Uint8Array(3 + member.length + context.length);
  data[0] = FORMAT;
  data[1] = KINDS.indexOf(change.kind);
  data[2] = member.length;
  for (let i = 0; i < member.length; i++) data[3 + i] = member.charCodeAt(i);
  data.set(context, 3 + member.length);
  return data;
}

/** Reads a conf-change entry of the log. Stops the program on anything else: members would disagree from here on. */
export function decodeConfChange(data: Uint8Array): ConfChange {
  const change = parseConfChange(data);
  if (typeof change === 'string') throw new AssertionError(`membership change ${change}`);
  return change;
}

/** The change, or what is wrong with the bytes. */
export function parseConfChange(data: Uint8Array): ConfChange | string {
  const { 0: format, 1: kindNumber, 2: memberLength } = data;
  if (format !== FORMAT) return `has format ${format}, wanted ${FORMAT}: it was written by another version`;
  if (kindNumber === undefined || memberLength === undefined) return 'is truncated';
  const kind = KINDS[kindNumber];
  if (kind === undefined) return `has unknown kind ${kindNumber}`;
  if (data.length < 3 + memberLength) return 'is truncated';
  const codes: number[] = [];
  for (let i = 0; i < memberLength; i++) codes.push(data[3 + i] as number);
  const member = String.fromCharCode(...codes);
  if (!isValidMember(member)) return `names "${member}", wanted a member id of 1 to 255 ASCII characters`;
  return { kind, member, context: data.subarray(3 + memberLength) };
}

function isValidMember(member: RaftId): boolean {
  if (member.length === 0 || member.length > 255) return false;
  for (let i = 0; i < member.length; i++) {
    if (member.charCodeAt(i) > 127) return false;
  }
  return true;
}
