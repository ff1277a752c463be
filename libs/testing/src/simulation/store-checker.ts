import type { LogIndex } from '@skep/raft';
import { type CommitEvent, OBJECT_KINDS, type ObjectKind, type StoreView } from '@skep/store';
import type { Findings } from './findings.ts';

interface Version {
  readonly index: LogIndex;
  /** The object as text; undefined: it was removed. */
  readonly text: string | undefined;
}

/**
 * Whether all managers hold the same objects at the same index, and whether their watchers were told all of it. The
 * first manager that applies an entry says what it does; every other one, and every snapshot, must say the same.
 */
export class StoreChecker {
  private readonly findings: Findings;
  private readonly outcomes = new Map<LogIndex, string>();
  /** The one history of commits, in order. */
  private readonly commits: { readonly index: LogIndex; readonly text: string }[] = [];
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
    const text = commit === undefined ? outcome : `${outcome} ${this.learn(commit)}`;
    const known = this.outcomes.get(index);
    if (known === undefined) {
      this.outcomes.set(index, text);
      if (commit !== undefined) this.commits.push({ index, text: textOf(commit) });
    } else {
      this.findings.expect(known === text, 'state-machine-safety', () => {
        return `${manager} came to ${text} at ${index}, another manager to ${known}`;
      });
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
    const held = new Map(objectsOf(view));
    for (const [key, versions] of this.versions) {
      const wanted = versions.findLast((version) => version.index <= index);
      const found = held.get(key);
      held.delete(key);
      if (wanted?.text === found?.text) continue;
      const says = `${found?.text ?? 'nothing'}, wanted ${wanted?.text ?? 'nothing'}`;
      this.findings.report('state-machine-safety', `${manager} holds at ${index} as ${key} ${says}`);
    }
    for (const key of held.keys()) {
      this.findings.report('state-machine-safety', `${manager} holds at ${index} ${key}, which nobody ever made`);
    }
  }

  /** Somebody who had seen everything up to `after` was told these next: the history goes on so, whoever tells. */
  checkWatch(watcher: string, after: LogIndex, told: readonly CommitEvent[]): void {
    let at = this.commits.findIndex(({ index }) => index > after);
    for (const commit of told) {
      const wanted = at === -1 ? undefined : this.commits[at];
      const isNext = wanted?.index === commit.versionIndex && wanted.text === textOf(commit);
      this.findings.expect(isNext, 'watch-completeness', () => {
        return `${watcher} was told ${textOf(commit)} after ${after}, the history goes on with ${wanted?.text}`;
      });
      at += 1;
    }
  }

  /** What a manager holds of the newest changes is the end of the one history. */
  checkChanges(manager: string, view: StoreView): void {
    const { floor } = view.changes;
    this.checkWatch(`${manager} itself`, floor, view.changes.after(floor, Number.POSITIVE_INFINITY) ?? []);
  }

  private learn(commit: CommitEvent): string {
    const { versionIndex } = commit;
    return commit.events
      .map((event) => {
        const key = keyOf(event.kind, event.object.id);
        const text = event.action === 'removed' ? undefined : JSON.stringify(event.object);
        let versions = this.versions.get(key);
        if (versions === undefined) this.versions.set(key, (versions = []));
        const last = versions.at(-1);
        // Later events of one transaction replace earlier ones; a manager that lags tells nothing new.
        if (last === undefined || last.index < versionIndex) versions.push({ index: versionIndex, text });
        else if (last.index === versionIndex) versions[versions.length - 1] = { index: versionIndex, text };
        return `${event.action} ${key} ${text ?? ''}`;
      })
      .join('; ');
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

function textOf({ versionIndex, events }: CommitEvent): string {
  const texts = events.map((event) => {
    const previous = event.action === 'updated' ? ` from ${event.previous.meta.versionIndex}` : '';
    return `${event.action} ${keyOf(event.kind, event.object.id)} ${JSON.stringify(event.object)}${previous}`;
  });
  return `${versionIndex}: ${texts.join('; ')}`;
}

function isSameCommit(told: CommitEvent | undefined, wanted: CommitEvent): boolean {
  return told?.versionIndex === wanted.versionIndex && told.events.length === wanted.events.length;
}

function objectsOf(view: StoreView): [string, { readonly index: LogIndex; readonly text: string }][] {
  return OBJECT_KINDS.flatMap((kind) =>
    view.list(kind).map((object): [string, { index: LogIndex; text: string }] => {
      return [keyOf(kind, object.id), { index: object.meta.versionIndex, text: JSON.stringify(object) }];
    }),
  );
}

function keyOf(kind: ObjectKind, id: string): string {
  return `${kind}/${id}`;
}
