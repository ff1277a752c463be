import { NO_RAFT_ID, type RaftStatus } from '@skep/raft';
import { describe, expect, it } from 'vitest';
import { CatchUpWatch } from './catch-up-watch.ts';

/** A leader that has committed so much, with a learner `l` that holds `match`; 3000 entries more are under way. */
function statusOf(commit: number, match: number, term = 1): RaftStatus {
  const known = { next: match + 1, state: 'replicate', recentActive: true, pendingSnapshot: 0 } as const;
  const progress = new Map([['l', { ...known, match }]]);
  const confState = { voters: ['v'], learners: ['l'] };
  const leading = { id: 'v', term, role: 'leader', leader: 'v' } as const;
  return { ...leading, commit, applied: commit, lastIndex: commit + 3000, confState, progress };
}

/** What the watch says in each of 20 ticks, in each of which 2000 entries are committed. */
function watchUnderLoad(matchOf: (commit: number) => number): string[] {
  const watch = new CatchUpWatch();
  const commits = Array.from({ length: 20 }, (_, tick) => 100_000 + tick * 2000);
  return commits.map((commit) => watch.tick(statusOf(commit, matchOf(commit))));
}

describe('a learner', () => {
  it('has caught up when it is as far as the others were a moment ago, whatever the load', () => {
    expect(watchUnderLoad((commit) => commit - 500)).toContain('l');
  });

  it('has not while it stays seconds behind', () => {
    expect(new Set(watchUnderLoad((commit) => commit - 20_000))).toEqual(new Set([NO_RAFT_ID]));
  });

  it('is not measured by what an earlier leadership had committed', () => {
    const watch = new CatchUpWatch();
    watch.tick(statusOf(100, 0));
    expect(watch.tick(statusOf(1_000_000, 100, 3))).toBe(NO_RAFT_ID);
    expect(watch.tick(statusOf(1_000_000, 100, 3))).toBe(NO_RAFT_ID);
  });
});
