export {
  decodeMember,
  encodeMember,
  fromRecorded,
  type MemberAddress,
  parseMember,
  type RecordedMember,
} from './member-address.ts';
export {
  type CapturedState,
  readState,
  SnapshotFormatError,
  StateReader,
  type WholeState,
  writeState,
} from './state-snapshot.ts';
export { decodeTransactionEntry, encodeTransactionEntry } from './transaction-entry.ts';
