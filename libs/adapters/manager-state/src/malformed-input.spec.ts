import { aCluster, aNode, aService, aTask } from '@skep/objects/testing';
import { AssertionError } from '@skep/base';
import { decodeConfChange, encodeConfChange } from '@skep/raft';
import { Store, StoreFormatError } from '@skep/store';
import { checkParser, inChunks, malformedBytes, malformedJson, malformedValue } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { decodeMember, encodeMember } from './member-address.ts';
import { readState, SnapshotFormatError, writeState } from './state-snapshot.ts';
import { decodeTransactionEntry, encodeTransactionEntry } from './transaction-entry.ts';

const member = { raftId: 'a1', nodeId: 'n1', address: '10.0.0.1:2377', featureLevel: 1 };
const objects = { cluster: aCluster(), node: aNode(), service: aService(), task: aTask() };
const actions = Object.entries(objects).map(([kind, object]) => ({ action: 'create', kind, object }));
const transaction = { atMs: 1, preconditions: [], actions };

it('refuses a log entry, or reads a transaction', () =>
  checkParser(
    malformedJson(JSON.parse(encodeTransactionEntry(transaction).text)),
    (text) => expect(decodeTransactionEntry(Buffer.from(`\u0001${text}`)).actions).toBeInstanceOf(Array),
    StoreFormatError,
  ));

it('refuses a snapshot, or reads a store and its members', { timeout: 60_000 }, async () => {
  const store = new Store();
  store.apply(1, transaction);
  const bytes = Buffer.concat(await Array.fromAsync(writeState({ members: [member], store: store.exportSnapshot() })));
  const lines = String(bytes)
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  const reshaped = (count) =>
    malformedValue(lines.slice(0, count)).map((head) =>
      [head, lines.slice(count)]
        .flat()
        .map((line) => `${JSON.stringify(line)}\n`)
        .join(''),
    );
  const read = async (input) => {
    for (const { address } of (await readState(inChunks(input, 4096))).members) expect(address).toBeTypeOf('string');
  };
  for (const inputs of [malformedBytes(bytes), reshaped(2), reshaped(lines.length)]) {
    await checkParser(inputs, read, StoreFormatError, SnapshotFormatError);
  }
});

it('refuses a membership change, or reads its member', () =>
  checkParser(
    malformedBytes(encodeConfChange({ kind: 'add-voter', member: 'a1', context: encodeMember(member) })),
    (bytes) => {
      expect(decodeMember(decodeConfChange(bytes)).address).toBeTypeOf('string');
    },
    // Raft stops at a committed change that it cannot read.
    AssertionError,
    StoreFormatError,
  ));
