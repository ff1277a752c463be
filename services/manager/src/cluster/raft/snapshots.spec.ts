import { getEventListeners } from 'node:events';
import type { LogStore, RaftTransport } from '@skep/ports';
import { EMPTY_CONF_STATE, type Entry, type InstallSnapshot, MemoryLog } from '@skep/raft';
import { VirtualClock } from '@skep/testing';
import { beforeEach, describe, expect, it } from 'vitest';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { AppliedState } from './applied-state.ts';
import { Inbox } from './inbox.ts';
import { SNAPSHOT_STALL_TIMEOUT_MS } from './limits.ts';
import { Snapshots } from './snapshots.ts';
import { TickPace } from './tick-pace.ts';

const ENTRY: Entry = { kind: 'empty', term: 1, index: 1, data: new Uint8Array(0) };
const META = { index: 1, term: 1, confState: EMPTY_CONF_STATE };
const MESSAGE: InstallSnapshot = { kind: 'install-snapshot', from: 'a', to: 'b', term: 1, snapshot: META };
const PIECES = Array.from({ length: 10 }, () => new Uint8Array(1));

let clock: VirtualClock;
let inbox: Inbox;
let snapshots: Snapshots;
beforeEach(() => {
  clock = new VirtualClock();
  inbox = new Inbox(new TickPace(new VirtualClock(), 100));
  const state = new AppliedState();
  state.apply(ENTRY, () => EMPTY_CONF_STATE);
  const logStore: Pick<LogStore, 'saveSnapshot' | 'openSnapshot' | 'compact'> = {
    saveSnapshot: async (_meta, data) => {
      for await (const _piece of data);
    },
    openSnapshot: async () => ({ meta: META, sizeBytes: PIECES.length, digest: new Uint8Array(32), read: pieces }),
    compact: async () => {},
  };
  snapshots = new Snapshots({
    self: 'a',
    state,
    log: new MemoryLog({ entries: [ENTRY] }),
    logStore: logStore as LogStore,
    inbox,
    clock,
    logger: silentLogger(),
    observer: {},
    entriesMax: 100,
    bytesMax: 100,
    isLogFull: () => false,
    tail: { entriesMax: 1, bytesMax: 1, catchUpBytesMax: 1 },
    followers: () => [],
  });
});

async function* pieces(): AsyncGenerator<Uint8Array> {
  yield* PIECES;
}

/** A way to a follower that takes one piece in so much time. */
function transportOf(pieceMs: number): RaftTransport {
  const sendSnapshot: RaftTransport['sendSnapshot'] = async (_message, _content, data, signal) => {
    for await (const _piece of data) {
      await clock.sleep(pieceMs, signal);
      signal.throwIfAborted();
    }
  };
  return { sendSnapshot } as RaftTransport;
}

describe('a snapshot that was saved', () => {
  it('leaves nothing at the signal that lives as long as the manager', async () => {
    const { signal } = (snapshots as unknown as { readonly ending: AbortController }).ending;
    const saved = snapshots.saveNow();
    await inbox.wait();
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    for (const event of inbox.takeEvents()) if (event.kind === 'task') event.run();
    await saved;
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });
});

describe('a snapshot that is sent', () => {
  it.each([
    { follower: 'is slow', pieceMs: SNAPSHOT_STALL_TIMEOUT_MS - 1, outcome: 'finished' },
    { follower: 'takes nothing more', pieceMs: Number.POSITIVE_INFINITY, outcome: 'failed' },
  ])('to a follower that $follower has $outcome in the end', async ({ pieceMs, outcome }) => {
    snapshots.send(transportOf(pieceMs), MESSAGE);
    await clock.advance(SNAPSHOT_STALL_TIMEOUT_MS - 1);
    expect(inbox.takeEvents()).toEqual([]);
    await clock.advance(PIECES.length * SNAPSHOT_STALL_TIMEOUT_MS);
    expect(inbox.takeEvents()).toEqual([{ kind: 'snapshot-sent', peer: 'b', outcome }]);
  });

  it('ends with the leadership of its sender', async () => {
    snapshots.send(transportOf(1_000), MESSAGE);
    await clock.advance(1_500);
    snapshots.endStreams();
    await clock.settle();
    expect(inbox.takeEvents()).toEqual([{ kind: 'snapshot-sent', peer: 'b', outcome: 'failed' }]);
  });
});
