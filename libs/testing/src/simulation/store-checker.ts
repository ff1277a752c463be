import type { LogIndex } from '@skep/raft';
import {
  type ChangeEvent,
  type CommitEvent,
  isWrittenAlike,
  OBJECT_KINDS,
  type ObjectKind,
  type StoreView,
} from '@skep/store';
import type { Findings } from './findings.ts';

/** An event of the one history. */
interface KnownEvent {
  readonly action: ChangeEvent['action'];
  readonly kind: ObjectKind;
  /** A copy, so that it stays as it was whatever a manager does to its own. */
  readonly object: ChangeEvent['object'];
  /** The version that an update replaced. */
  readonly previousIndex: LogIndex | undefined;
}

interface KnownCommit {
  readonly versionIndex: LogIndex;
  readonly events: readonly KnownEvent[];
}

interface Version {
  readonly index: LogIndex;
  /** Undefined: it was removed. */
  readonly object: object | undefined;
}

/**
 * Whether all managers hold the same objects at the same index, and whether their watchers were told all of it. The
 * first manager that applies an entry says what it does; every other one, and every snapshot, must say the same.
 */
export class StoreChecker {
  private readonly findings: Findings;
  private readonly outcomes = new Map<
    LogIndex,
    { readonly outcome: string; readonly commit: KnownCommit | undefined }
  >();
  /** The one history of commits, in order. */
  private readonly commits: KnownCommit[] = [];
  private readonly versions = new Map<string, Version[]>();
  /** By manager: what its store has called back with since the last entry or snapshot. */
  private readonly calls = new Map<string, CommitEvent[]>();

  constructor(findings: Findings) {
    this.findings = findings;
  }

  /** A manager has started and subscribed to its store, as it is. */
  started(manager: string, view: StoreView, index: LogIndex): void {
    this.calls.set(manager, []);
    this.checkChanges(manager, view);
    this.checkView(manager, view, index);
  }

  /** Its store called back. */
  told(manager: string, commit: CommitEvent): void {
    this.calls.get(manager)?.push(commit);
  }

  /** It has applied an entry; `commit` is what the store did, undefined when it refused. */
  applied(manager: string, index: LogIndex, outcome: string, commit: CommitEvent | undefined): void {
    const known = this.outcomes.get(index);
    if (known === undefined) this.outcomes.set(index, { outcome, commit: commit && this.learn(commit) });
    else if (known.outcome !== outcome || !isAsKnown(commit, known.commit)) {
      const here = `${outcome} ${textOf(commit && copyOf(commit))}`;
      const there = `${known.outcome} ${textOf(known.commit)}`;
      this.findings.report(
        'state-machine-safety',
        `${manager} came to ${here} at ${index}, another manager to ${there}`,
      );
    }
    this.checkTold(manager, index, commit);
  }

  /** It has taken on a snapshot. Watchers are woken, and go on in the changes that came with it. */
  restored(manager: string, view: StoreView, index: LogIndex): void {
    this.checkView(manager, view, index);
    this.checkChanges(manager, view);
    this.checkTold(manager, index, { versionIndex: view.versionIndex, events: [] });
  }

  /** The objects of a manager that has applied up to `index` are those of the one history. */
  checkView(manager: string, view: StoreView, index: LogIndex): void {
    const held = new Map<string, object>();
    for (const kind of OBJECT_KINDS) for (const object of view.list(kind)) held.set(keyOf(kind, object.id), object);
    for (const [key, versions] of this.versions) {
      const wanted = versions.findLast((version) => version.index <= index)?.object;
      const found = held.get(key);
      held.delete(key);
      if (isWrittenAlike(wanted, found)) continue;
      const says = `${JSON.stringify(found ?? 'nothing')}, wanted ${JSON.stringify(wanted ?? 'nothing')}`;
      this.findings.report('state-machine-safety', `${manager} holds at ${index} as ${key} ${says}`);
    }
    for (const key of held.keys()) {
      this.findings.report('state-machine-safety', `${manager} holds at ${index} ${key}, which nobody ever made`);
    }
  }

  /** Somebody who had seen everything up to `after` was told these next: the history goes on so, whoever tells. */
  checkWatch(watcher: string, after: LogIndex, told: readonly CommitEvent[]): void {
    let at = this.commits.findLastIndex(({ versionIndex }) => versionIndex <= after) + 1;
    for (const commit of told) {
      const wanted = this.commits[at];
      this.findings.expect(isAsKnown(commit, wanted), 'watch-completeness', () => {
        const text = textOf(copyOf(commit));
        return `${watcher} was told ${text} after ${after}, the history goes on with ${textOf(wanted)}`;
      });
      at += 1;
    }
  }

  /** What a manager holds of the newest changes is the end of the one history. */
  checkChanges(manager: string, view: StoreView): void {
    const { floor } = view.changes;
    this.checkWatch(`${manager} itself`, floor, view.changes.after(floor, Number.POSITIVE_INFINITY) ?? []);
  }

  private learn(commit: CommitEvent): KnownCommit {
    const known = copyOf(commit);
    this.commits.push(known);
    for (const { action, kind, object } of known.events) {
      const key = keyOf(kind, object.id);
      let versions = this.versions.get(key);
      if (versions === undefined) this.versions.set(key, (versions = []));
      versions.push({ index: known.versionIndex, object: action === 'removed' ? undefined : object });
    }
    return known;
  }

  private checkTold(manager: string, index: LogIndex, commit: CommitEvent | undefined): void {
    const told = this.calls.get(manager)?.splice(0);
    if (told === undefined) return;
    const wanted = commit === undefined ? 0 : 1;
    const isRight = told.length === wanted && (commit === undefined || isSameCommit(told[0], commit));
    this.findings.expect(isRight, 'watch-completeness', () => {
      const wants = `wanted ${wanted} with its events`;
      return `${manager}'s watchers were called ${told.length} times for entry ${index}, ${wants}`;
    });
  }
}

function copyOf({ versionIndex, events }: CommitEvent): KnownCommit {
  return {
    versionIndex,
    events: events.map((event) => {
      const object = JSON.parse(JSON.stringify(event.object)) as ChangeEvent['object'];
      return { action: event.action, kind: event.kind, object, previousIndex: previousIndexOf(event) };
    }),
  };
}

function isAsKnown(commit: CommitEvent | undefined, known: KnownCommit | undefined): boolean {
  if (commit === undefined || known === undefined) return commit === known;
  if (commit.versionIndex !== known.versionIndex || commit.events.length !== known.events.length) return false;
  return commit.events.every((event, at) => {
    const { action, kind, object, previousIndex } = known.events[at] as KnownEvent;
    if (event.action !== action || event.kind !== kind || previousIndexOf(event) !== previousIndex) return false;
    return isWrittenAlike(object, event.object);
  });
}

function previousIndexOf(event: ChangeEvent): LogIndex | undefined {
  return event.action === 'updated' ? event.previous.meta.versionIndex : undefined;
}

function textOf(commit: KnownCommit | undefined): string {
  return commit === undefined ? 'no commit' : JSON.stringify(commit);
}

function isSameCommit(told: CommitEvent | undefined, wanted: CommitEvent): boolean {
  return told?.versionIndex === wanted.versionIndex && told.events.length === wanted.events.length;
}

function keyOf(kind: ObjectKind, id: string): string {
  return `${kind}/${id}`;
}
