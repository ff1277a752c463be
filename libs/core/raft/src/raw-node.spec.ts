import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LoneMember } from '../testing/lone-member.ts';
import { bootstrapLog } from './bootstrap.ts';
import { decodeConfChange, encodeConfChange } from './conf-change.ts';
import { ENTRY_OVERHEAD_BYTES } from './entry-bytes.ts';
import { MemoryLog } from './memory-log.ts';
import { RawNode } from './raw-node.ts';
import type { Entry, Ready } from './types.ts';

const CONFIG = {
  id: 'a',
  electionTimeoutTicks: 10,
  heartbeatTicks: 1,
  maxEntriesBytesPerAppend: 1024,
  maxInflightAppends: 4,
  maxUncommittedBytes: 4096,
  preVote: true,
  checkQuorum: true,
  random: { nextInt: (low: number) => low },
};

/** Works off everything the node has to do, as the driver would; returns the Readys. */
function drain(node: RawNode, log: MemoryLog): Ready[] {
  const readys: Ready[] = [];
  while (node.hasReady()) {
    const ready = node.ready();
    readys.push(ready);
    log.append(ready.entries);
    if (ready.hardState !== undefined) log.setHardState(ready.hardState);
    for (const entry of ready.committed) {
      if (entry.kind === 'conf-change') node.applyConfChange(decodeConfChange(entry.data));
    }
    node.advance();
  }
  return readys;
}

function committedBy(readys: readonly Ready[]): Entry[] {
  return readys.flatMap((ready) => [...ready.committed]);
}

describe('a new cluster', () => {
  it('starts from a bootstrapped log: the first member adds itself, leads, and commits what is proposed', () => {
    const log = new MemoryLog(bootstrapLog('a', new Uint8Array([7])));
    const node = new RawNode(CONFIG, log, 0);
    const [first] = committedBy(drain(node, log));
    expect(decodeConfChange(first?.data ?? new Uint8Array()).context).toEqual(new Uint8Array([7]));
    expect(node.status()).toMatchObject({ role: 'follower', confState: { voters: ['a'], learners: [] } });
    node.campaign();
    drain(node, log);
    expect(node.status()).toMatchObject({ role: 'leader', leader: 'a', term: 2, commit: 2, applied: 2 });
    expect(node.propose(new Uint8Array([1]))).toEqual({ kind: 'appended', index: 3, term: 2 });
    expect(committedBy(drain(node, log)).map((entry) => entry.data)).toEqual([new Uint8Array([1])]);
  });

  it('a member that has not joined never stands, and learns of all members by replaying the log', () => {
    const log = new MemoryLog();
    const node = new RawNode({ ...CONFIG, id: 'b' }, log, 0);
    for (let i = 0; i < 100; i++) node.tick();
    expect(node.hasReady()).toBe(false);
    const { entries } = bootstrapLog('a', new Uint8Array(0));
    const data = encodeConfChange({ kind: 'add-learner', member: 'b', context: new Uint8Array(0) });
    const append = {
      prevIndex: 0,
      prevTerm: 0,
      commit: 2,
      entries: [...entries, { term: 2, index: 2, kind: 'conf-change', data }],
    } as const;
    node.step({ kind: 'append', from: 'a', to: 'b', term: 2, ...append });
    drain(node, log);
    expect(node.status()).toMatchObject({ applied: 2, confState: { voters: ['a'], learners: ['b'] } });
  });
});

describe('Ready', () => {
  it('is one at a time, and what comes meanwhile shows in the next', () => {
    const member = new LoneMember({ voters: ['a'] }).lead();
    member.node.propose(new Uint8Array([1]));
    const ready = member.node.ready();
    expect(member.node.hasReady()).toBe(false);
    expect(() => member.node.ready()).toThrow('advanced first');
    member.node.propose(new Uint8Array([2]));
    expect(ready.entries.map(({ index }) => index)).toEqual([3]);
    member.finish(ready);
    expect(member.node.ready().entries.map(({ index }) => index)).toEqual([4]);
  });

  it('may be under way when a leader steps down, which must be elected to lead again', () => {
    const member = new LoneMember().lead();
    member.node.propose(new Uint8Array([1]));
    const ready = member.node.ready();
    member.node.stepDown();
    member.finish(ready);
    member.work();
    expect(member.readys.at(-1)?.softState).toEqual({ role: 'follower', leader: '' });
    expect(member.accept('b', 3).node.status()).toMatchObject({ role: 'follower', term: 2, commit: 1, lastIndex: 3 });
    expect(member.lead().node.status()).toMatchObject({ role: 'leader', term: 3 });
  });

  it('must exist to be advanced, and its entries must have reached the LogReader', () => {
    const member = new LoneMember({ voters: ['a'] });
    expect(() => member.node.advance()).toThrow('a Ready to advance');
    member.lead().node.propose(new Uint8Array([1]));
    member.node.ready();
    expect(() => member.node.advance()).toThrow('the LogReader ends at 2');
  });

  it('hands out committed entries in steps of the configured size', () => {
    const config = { maxCommittedBytesPerReady: 2 * (ENTRY_OVERHEAD_BYTES + 1) };
    const member = new LoneMember({ terms: [1, 1, 1, 1, 1], commit: 6, config }).work();
    expect(member.readys.map(({ committed }) => committed.length)).toEqual([2, 2, 1]);
    expect(member.node.status()).toMatchObject({ applied: 6 });
  });

  it('holds a snapshot back while entries before it are being applied', () => {
    const data = encodeConfChange({ kind: 'add-learner', member: 'x', context: new Uint8Array(0) });
    const member = new LoneMember({ term: 2 });
    const entries = [{ term: 2, index: 2, kind: 'conf-change', data }] as const;
    member.node.step({ kind: 'append', from: 'b', to: 'a', term: 2, prevIndex: 1, prevTerm: 1, commit: 2, entries });
    member.finish(member.node.ready());
    const ready = member.node.ready();
    expect(ready.committed).toHaveLength(1);
    const confState = { voters: ['a', 'b'], learners: [] };
    const snapshot = { index: 9, term: 2, confState };
    member.node.step({ kind: 'install-snapshot', from: 'b', to: 'a', term: 2, snapshot });
    member.finish(ready);
    expect(member.node.status()).toMatchObject({ applied: 2, commit: 9, confState });
    member.work();
    expect(member.node.status()).toMatchObject({ applied: 9, lastIndex: 9, confState });
  });

  it('writes the commit index along without a sync: the members stand in the log', () => {
    const data = encodeConfChange({ kind: 'add-voter', member: 'd', context: new Uint8Array() });
    const entries: Entry[] = [
      { term: 1, index: 2, kind: 'normal', data: new Uint8Array([1]) },
      { term: 1, index: 3, kind: 'conf-change', data },
    ];
    const member = new LoneMember();
    member.step({ kind: 'append', prevIndex: 1, prevTerm: 1, commit: 1, entries });
    member.step({ kind: 'heartbeat', commit: 2, readContext: '' });
    expect(member.readys.at(-1)).toMatchObject({ mustSync: false, hardState: { commit: 2 } });
    member.step({ kind: 'heartbeat', commit: 3, readContext: '' });
    expect(member.readys.find(({ committed }) => committed.some(({ index }) => index === 3))).toMatchObject({
      mustSync: false,
      hardState: { commit: 3 },
    });
    expect(member.node.status().confState.voters).toEqual(['a', 'b', 'c', 'd']);
  });

  it('sends a commit index without entries on request, and that of a membership change at once', () => {
    const leader = new LoneMember({ config: { announcesCommits: 'when-told' } }).lead().accept('b', 2).accept('c', 2);
    expect(leader.takeSent('append').map(({ to, commit }) => [to, commit])).toContainEqual(['b', 2]);
    leader.node.propose(new Uint8Array([1]));
    leader.work().takeSent();
    leader.accept('b', 3);
    expect(leader.node.status().commit).toBe(3);
    expect(leader.takeSent()).toEqual([]);
    leader.node.propose(new Uint8Array([2]));
    expect(leader.work().takeSent('append')).toMatchObject([
      { to: 'b', commit: 3, entries: [{ index: 4 }] },
      { to: 'c', commit: 3, entries: [{ index: 4 }] },
    ]);
    leader.node.announceCommit(3);
    expect(leader.accept('b', 4).takeSent()).toEqual([]);
    leader.node.announceCommit(4);
    expect(leader.work().takeSent('append')).toMatchObject([
      { to: 'b', commit: 4, entries: [] },
      { to: 'c', commit: 4, entries: [] },
    ]);
    leader.node.proposeConfChange({ kind: 'add-learner', member: 'd', context: new Uint8Array() });
    leader.work().takeSent();
    expect(leader.accept('b', 5).takeSent('append')).toContainEqual(expect.objectContaining({ to: 'b', commit: 5 }));
  });

  it('takes the later term of a log whose hard state was torn off by a crash', () => {
    const member = new LoneMember({ term: 1, vote: 'c', terms: [3] }).work();
    expect(member.hardState).toEqual({ term: 3, vote: '', commit: 1 });
  });
});

describe('propose', () => {
  it('is refused by a follower, naming the leader if one is known', () => {
    const member = new LoneMember();
    expect(member.node.propose(new Uint8Array())).toEqual({ kind: 'not-leader', leader: '' });
    member.step({ kind: 'heartbeat', commit: 1, readContext: '' });
    expect(member.node.propose(new Uint8Array())).toEqual({ kind: 'not-leader', leader: 'b' });
  });

  it('is refused when too much is uncommitted, until that is handed out for applying', () => {
    const bytes = ENTRY_OVERHEAD_BYTES + 100;
    const member = new LoneMember({ config: { maxUncommittedBytes: 2 * bytes } }).lead().accept('b', 2);
    const propose = () => member.node.propose(new Uint8Array(100)).kind;
    expect([propose(), propose(), propose()]).toEqual(['appended', 'appended', 'too-many-uncommitted']);
    expect(member.node.propose(new Uint8Array(100))).toEqual({
      kind: 'too-many-uncommitted',
      uncommittedBytes: 2 * bytes,
    });
    member.work().accept('b', 3);
    expect([propose(), propose()]).toEqual(['appended', 'too-many-uncommitted']);
  });

  it('takes one entry beyond the limit when there is no other', () => {
    const member = new LoneMember({ config: { maxUncommittedBytes: 10 } }).lead();
    expect(member.node.propose(new Uint8Array(1000)).kind).toBe('appended');
  });
});

describe('snapshots at the leader', () => {
  function aLeaderThatCompacted(): LoneMember {
    const member = new LoneMember({ terms: [1, 1, 1], commit: 4 }).work().lead();
    member.accept('b', 5);
    member.log.createSnapshot(5, member.node.status().confState);
    member.log.compact(5);
    member.takeSent();
    const hint = { index: 4, rejected: true, hintIndex: 1, hintTerm: 1 } as const;
    return member.step({ kind: 'append-response', from: 'c', ...hint });
  }

  it('names the newest to a member whose entries are compacted, and sends it nothing else', () => {
    const member = aLeaderThatCompacted();
    expect(member.takeSent('install-snapshot')).toMatchObject([{ to: 'c', snapshot: { index: 5, term: 2 } }]);
    expect(member.node.status().progress.get('c')).toMatchObject({ state: 'snapshot', pendingSnapshot: 5 });
    member.node.propose(new Uint8Array([1]));
    expect(
      member
        .work()
        .takeSent('append')
        .map(({ to }) => to),
    ).toEqual(['b']);
  });

  it('goes on behind it when the member has it, before or after the report', () => {
    for (const reportsFirst of [true, false]) {
      const member = aLeaderThatCompacted();
      member.node.propose(new Uint8Array([1]));
      member.work().takeSent();
      if (reportsFirst) member.node.reportSnapshot('c', 'finished');
      expect(member.accept('c', 5).takeSent('append')).toMatchObject([
        { to: 'c', prevIndex: 5, entries: [{ index: 6 }] },
      ]);
      member.node.reportSnapshot('c', 'finished');
      expect(member.node.status().progress.get('c')).toMatchObject({ state: 'replicate', match: 5 });
    }
  });

  it('tries again only after a while when it fails', () => {
    const member = aLeaderThatCompacted();
    member.takeSent();
    member.node.reportSnapshot('c', 'failed');
    const answer = { kind: 'heartbeat-response', from: 'c', readContext: '' } as const;
    expect(member.tick(9).step(answer).takeSent('install-snapshot')).toEqual([]);
    expect(member.tick(1).step(answer).takeSent('install-snapshot')).toHaveLength(1);
    member.node.reportSnapshot('c', 'failed');
    expect(member.tick(19).step(answer).takeSent('install-snapshot')).toEqual([]);
    expect(member.tick(1).step(answer).takeSent('install-snapshot')).toHaveLength(1);
  });
});

describe('messages from outside', () => {
  const id = fc.constantFrom('', 'a', 'b', 'c', 'x');
  const count = fc.oneof(
    fc.integer({ min: -1, max: 8 }),
    fc.constantFrom(Number.NaN, 1.5, Number.MAX_SAFE_INTEGER, 2 ** 60),
  );
  const data = fc.uint8Array({ maxLength: 3 });
  const kindOfEntry = fc.constantFrom('normal', 'conf-change', 'empty');
  const entries = fc.array(fc.record({ term: count, index: count, kind: kindOfEntry, data }), { maxLength: 3 });
  const readContext = fc.constantFrom('', '1', 'r');
  const confState = fc.record({ voters: fc.array(id, { maxLength: 3 }), learners: fc.array(id, { maxLength: 2 }) });
  const snapshot = fc.record({ index: count, term: count, confState });
  const kind = fc.constantFrom(
    ...(['append', 'append-response', 'heartbeat', 'heartbeat-response', 'vote', 'vote-response', 'pre-vote'] as const),
    ...(['pre-vote-response', 'install-snapshot', 'timeout-now', 'read-index', 'read-index-response'] as const),
  );
  const numbers = { term: count, index: count, prevIndex: count, prevTerm: count, commit: count, lastIndex: count };
  const hints = { lastTerm: count, hintIndex: count, hintTerm: count, rejected: fc.boolean(), transfer: fc.boolean() };
  const message = fc.record({
    kind,
    from: id,
    to: fc.constant('a'),
    ...numbers,
    ...hints,
    entries,
    readContext,
    snapshot,
  });

  it('never stop a member, whatever they say', () => {
    fc.assert(
      fc.property(fc.array(message, { maxLength: 12 }), fc.boolean(), (messages, leads) => {
        const member = new LoneMember({ terms: [1, 1], commit: 2 });
        if (leads) member.lead();
        // Applying garbage that a majority has committed is another matter: so the Readys stay undone.
        for (const given of messages) {
          member.node.step(given);
          member.node.hasReady();
          member.node.tick();
        }
      }),
      { numRuns: 3000 },
    );
  });

  it('are ignored when they are for somebody else', () => {
    const member = new LoneMember();
    member.node.step({ kind: 'heartbeat', from: 'b', to: 'old-member', term: 5, commit: 1, readContext: '' });
    expect(member.node.status()).toMatchObject({ term: 1, leader: '' });
  });
});
