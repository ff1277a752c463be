import { crc32 } from 'node:zlib';
import type { Entry, LogIndex, Message, RaftId, RaftRole, Term } from '@skep/raft';
import type { Findings } from './findings.ts';

/** What the checker reads of a raft core, without disturbing it. */
export interface ObservedCore {
  readonly id: RaftId;
  readonly term: Term;
  readonly role: RaftRole;
  readonly log: {
    readonly commit: LogIndex;
    readonly applied: LogIndex;
    firstIndex(): LogIndex;
    lastIndex(): LogIndex;
    term(index: LogIndex): Term | undefined;
  };
}

interface Committed {
  readonly entry: Entry;
  /** Term of the member that applied it first: it was committed then or before. */
  readonly knownInTerm: Term;
}

/** An entry as somebody wrote it to a log. */
interface Written {
  readonly entry: Entry;
  /** Term of the entry before it. */
  readonly before: Term;
}

/** Told as they come to pass, for whoever wants to disturb them. */
export interface RaftMoments {
  /** A member begins to lead. */
  onLeader(leader: RaftId): void;
  /** A leader finds something committed, which nobody else knows yet. */
  onCommit(leader: RaftId): void;
}

interface Progress {
  term: Term;
  commit: LogIndex;
  applied: LogIndex;
}

/**
 * The guarantees of raft (paper, figure 3) over everything that all members of a cluster ever did. It sees more than
 * any member and takes part in nothing. Its memory of a member outlives the member's crashes.
 */
export class RaftChecker {
  /** The one history: what anybody has applied. */
  private readonly committed = new Map<LogIndex, Committed>();
  private end: LogIndex = 0;
  private readonly findings: Findings;
  private readonly moments: RaftMoments;
  private readonly leaderOfTerm = new Map<Term, RaftId>();
  private readonly voteOf = new Map<string, RaftId>();
  /** By member: the last promise it made about its disk, and what it promised. */
  private readonly promisedTerm = new Map<RaftId, Term>();
  private readonly promisedLog = new Map<RaftId, { readonly term: Term; readonly index: LogIndex }>();
  /** Every entry ever written to a log with its predecessor, by index and term. */
  private readonly entries = new Map<LogIndex, Map<Term, Written>>();
  private readonly progress = new Map<RaftId, Progress>();

  constructor(findings: Findings, moments: RaftMoments) {
    this.findings = findings;
    this.moments = moments;
  }

  get historyEnd(): LogIndex {
    return this.end;
  }

  /** A member has read its disk: what it promised before must be there. */
  started(core: ObservedCore, entries: readonly Entry[], termBefore: (index: LogIndex) => Term | undefined): void {
    const { id, term, log } = core;
    const promised = this.promisedTerm.get(id) ?? 0;
    this.findings.expect(
      term >= promised,
      'durability',
      () => `${id} is back in term ${term}, but acted in ${promised}`,
    );
    const kept = this.promisedLog.get(id);
    if (kept !== undefined && kept.term === term) {
      const last = log.lastIndex();
      this.findings.expect(last >= kept.index, 'durability', () => {
        return `${id} is back with a log up to ${last}, but acknowledged entry ${kept.index} in term ${kept.term}`;
      });
    }
    this.progress.set(id, { term, commit: log.commit, applied: log.applied });
    this.written(id, entries, termBefore);
  }

  /** Log matching, by induction: entries of one index and term are the same and follow entries of one term. */
  written(id: RaftId, entries: readonly Entry[], termBefore: (index: LogIndex) => Term | undefined): void {
    for (const [at, entry] of entries.entries()) {
      const before = entries[at - 1]?.term ?? termBefore(entry.index);
      if (before === undefined) continue;
      const byTerm = this.entriesAt(entry.index);
      const known = byTerm.get(entry.term);
      if (known === undefined) byTerm.set(entry.term, { entry: copyOf(entry), before });
      else {
        this.findings.expect(isSameEntry(known.entry, entry) && known.before === before, 'log-matching', () => {
          const other = `${describe(known.entry)} after ${known.before}`;
          const holds = `${describe(entry)} after term ${before}, another one ${other}`;
          return `${id} holds entry ${entry.index} of term ${entry.term} as ${holds}`;
        });
      }
    }
  }

  private entriesAt(index: LogIndex): Map<Term, Written> {
    const known = this.entries.get(index);
    if (known !== undefined) return known;
    const byTerm = new Map<Term, Written>();
    this.entries.set(index, byTerm);
    return byTerm;
  }

  /** State machine safety, and that everything is applied in order. */
  applied(id: RaftId, entry: Entry, inTerm: Term): void {
    const known = this.committed.get(entry.index);
    if (known === undefined) {
      this.findings.expect(entry.index === this.end + 1, 'state-machine-safety', () => {
        return `${id} applied ${entry.index}, but nobody has applied ${this.end + 1} yet`;
      });
      this.committed.set(entry.index, { entry: copyOf(entry), knownInTerm: inTerm });
      this.end = Math.max(this.end, entry.index);
      return;
    }
    this.findings.expect(isSameEntry(known.entry, entry), 'state-machine-safety', () => {
      return `${id} applied ${describe(entry)} at ${entry.index}, somebody before ${describe(known.entry)}`;
    });
  }

  restored(id: RaftId, index: LogIndex, term: Term): void {
    const known = this.committed.get(index)?.entry;
    this.findings.expect(known?.term === term, 'state-machine-safety', () => {
      return `${id} took a snapshot of ${index} in term ${term}, the one history has term ${known?.term} there`;
    });
  }

  /** A caller was told that its change is in the log at `index`. */
  acknowledged(caller: string, index: LogIndex): void {
    this.findings.expect(this.committed.has(index), 'durability', () => {
      return `${caller} was told that entry ${index} is applied, but the history ends at ${this.end}`;
    });
  }

  sent(message: Message): void {
    const { kind, from, term } = message;
    if (kind === 'vote' || (kind === 'vote-response' && !message.rejected)) {
      const candidate = kind === 'vote' ? from : message.to;
      const key = `${from}@${term}`;
      const before = this.voteOf.get(key) ?? candidate;
      this.voteOf.set(key, candidate);
      this.findings.expect(before === candidate, 'single-vote', () => {
        return `${from} voted for ${candidate} in term ${term}, and before for ${before}`;
      });
    }
    if (kind === 'vote' || kind === 'vote-response' || kind === 'append-response') {
      if (kind !== 'vote-response' || !message.rejected) {
        this.promisedTerm.set(from, Math.max(term, this.promisedTerm.get(from) ?? 0));
      }
    }
    if (kind === 'append-response' && !message.rejected) {
      const before = this.promisedLog.get(from);
      const index = before?.term === term ? Math.max(before.index, message.index) : message.index;
      this.promisedLog.set(from, { term, index });
    }
  }

  /** After each event of the member's process. */
  observe(core: ObservedCore): void {
    const { id, term, role, log } = core;
    const { commit, applied } = log;
    const progress = this.progress.get(id);
    if (progress === undefined) return;
    if (term < progress.term || commit < progress.commit || applied < progress.applied || applied > commit) {
      const now = `term ${term}, commit ${commit}, applied ${applied}`;
      const before = `term ${progress.term}, commit ${progress.commit}, applied ${progress.applied}`;
      this.findings.report('monotonic-progress', `${id} went back from ${before} to ${now}`);
    }
    if (role === 'leader' && commit > progress.commit) this.moments.onCommit(id);
    progress.term = term;
    progress.commit = commit;
    progress.applied = applied;
    if (role !== 'leader' || this.leaderOfTerm.get(term) === id) return;
    const other = this.leaderOfTerm.get(term);
    this.findings.expect(other === undefined, 'election-safety', () => `${id} and ${other} both lead term ${term}`);
    this.leaderOfTerm.set(term, id);
    this.checkCompleteness(core);
    this.moments.onLeader(id);
  }

  /** A new leader holds every entry that was committed in an earlier term. */
  private checkCompleteness({ id, term, log }: ObservedCore): void {
    for (let index = log.firstIndex(); index <= this.end; index++) {
      const wanted = this.committed.get(index);
      if (wanted === undefined || wanted.knownInTerm >= term) continue;
      const held = log.term(index);
      if (held === wanted.entry.term) continue;
      this.findings.report(
        'leader-completeness',
        `${id} leads term ${term} with term ${held} at ${index}, committed was term ${wanted.entry.term}`,
      );
      return;
    }
  }
}

/** All members share the bytes that travel through the simulated network: whoever changed them would do so for all. */
function copyOf({ kind, term, index, data }: Entry): Entry {
  return { kind, term, index, data: Buffer.from(data) };
}

function isSameEntry(one: Entry, other: Entry): boolean {
  return one.kind === other.kind && one.term === other.term && Buffer.compare(one.data, other.data) === 0;
}

function describe({ kind, term, data }: Entry): string {
  return `${kind}/${term}/${data.length}/${crc32(data).toString(16)}`;
}
