import { mustExist } from '@skep/base';
import { applyChanges, changesOf, type PartChange } from '@skep/objects';
import type { RetainedCommit } from './change-history.ts';
import { parseJsonObject, StoreFormatError } from './format-error.ts';
import { isObjectKind, OBJECT_KINDS } from './kinds.ts';
import type { SpecReferences, WrittenObject } from './spec-references.ts';
import type { ChangeEvent, ObjectKind, StoredObjects } from './types.ts';
import { isWrittenAlike } from './written-alike.ts';

type AnyObject = StoredObjects[ObjectKind];

/**
 * An event as a snapshot stores it. `before` is omitted if an earlier event gives it, and `after` if it equals the
 * snapshot's object, so most events have only an action, a kind and an ID. From format 3 on, `changes` replace the
 * `after` of an update. From format 4 on, a task's first event can refer to its spec. Later ones cannot, because their
 * lines are reused in other snapshots.
 */
interface WrittenEvent {
  readonly action: ChangeEvent['action'];
  readonly kind: ObjectKind;
  readonly id: string;
  readonly before: WrittenObject | undefined;
  readonly after: WrittenObject | undefined;
  readonly changes: readonly PartChange[] | undefined;
}

/** The first and the last event of one object in a history. */
interface Span {
  readonly first: ChangeEvent;
  last: ChangeEvent;
}

/**
 * Caches the lines of commits that are in the middle of their objects' histories. Such a line is the same in every
 * snapshot, and computing its patches is the most expensive part of writing a history.
 */
const innerLines = new WeakMap<RetainedCommit, string>();

/** The lines that tell a history, oldest commit first. */
export function* historyLines(
  commits: readonly RetainedCommit[],
  specs: SpecReferences,
): Generator<string, void, undefined> {
  const spanOf = spansOf(commits);
  for (const held of commits) {
    const { commit, sizeBytes } = held;
    const isLasting = commit.events.every((event) => isInner(event, spanOf(event)));
    let line = isLasting ? innerLines.get(held) : undefined;
    if (line === undefined) {
      const events = commit.events.map((event) => toWritten(event, spanOf(event), specs));
      line = JSON.stringify({ versionIndex: commit.versionIndex, sizeBytes, events });
      if (isLasting) innerLines.set(held, line);
    }
    yield line;
  }
}

function spansOf(commits: readonly RetainedCommit[]): (event: ChangeEvent) => Span {
  const byKind = new Map(OBJECT_KINDS.map((kind) => [kind, new Map<string, Span>()]));
  const spanOf = (event: ChangeEvent): Span => {
    const spans = mustExist(byKind.get(event.kind), 'the kind of a change');
    let span = spans.get(event.object.id);
    if (span === undefined) spans.set(event.object.id, (span = { first: event, last: event }));
    return span;
  };
  for (const { commit } of commits) for (const event of commit.events) spanOf(event).last = event;
  return spanOf;
}

function isInner(event: ChangeEvent, { first, last }: Span): boolean {
  return event !== first && event !== last;
}

function toWritten(event: ChangeEvent, { first, last }: Span, specs: SpecReferences): WrittenEvent {
  const { action, kind, object } = event;
  const before = event === first ? beforeOf(event) : undefined;
  const isAfterKnown = action === 'removed' || event === last;
  const isPatch = !isAfterKnown && action === 'updated';
  const changes = isPatch ? exactChanges(event.previous, object) : undefined;
  const after = isAfterKnown || changes !== undefined ? undefined : object;
  const write = (whole: AnyObject | undefined): WrittenObject | undefined =>
    whole !== undefined && specs !== undefined && event === first ? specs.toWritten(kind, whole) : whole;
  return { action, kind, id: object.id, before: write(before), after: write(after), changes };
}

/** Reads the lines of a history, in order, behind the objects of its snapshot. Throws StoreFormatError. */
export class HistoryReader {
  private readonly commits: RetainedCommit[] = [];
  private readonly presentObject: (kind: ObjectKind, id: string) => AnyObject | undefined;
  private readonly specs: SpecReferences;
  private readonly told = new Map<string, AnyObject>();

  /** `presentObject`: the one that the snapshot holds. `specs` has seen the snapshot's objects by the first line. */
  constructor(presentObject: (kind: ObjectKind, id: string) => AnyObject | undefined, specs: SpecReferences) {
    this.specs = specs;
    this.presentObject = presentObject;
  }

  push(line: string): void {
    const { versionIndex, sizeBytes, events } = parseJsonObject(line, 'A change in the snapshot');
    if (!Number.isSafeInteger(versionIndex) || !Number.isSafeInteger(sizeBytes) || !Array.isArray(events)) {
      throw new StoreFormatError('malformed', 'A change in the snapshot lacks its version, size or events.');
    }
    const read = (events as WrittenEvent[]).map((event) => this.eventOf(event));
    const commit = { versionIndex: versionIndex as number, events: read };
    this.commits.push({ commit, sizeBytes: sizeBytes as number });
  }

  finish(): readonly RetainedCommit[] {
    return this.commits;
  }

  private eventOf({ action, kind, id, changes, ...written }: WrittenEvent): ChangeEvent {
    if (!isObjectKind(kind)) {
      throw new StoreFormatError('unknown-kind', `A change in the snapshot has the unknown kind "${String(kind)}".`);
    }
    const key = `${kind}/${id}`;
    const isFirst = !this.told.has(key);
    const read = (object: WrittenObject | undefined): AnyObject | undefined =>
      object !== undefined && isFirst ? this.specs.fromWritten(kind, object) : object;
    const [before, after] = [read(written.before), read(written.after)];
    const previous = this.told.get(key) ?? before;
    const patched = previous === undefined || changes === undefined ? undefined : applyChanges(previous, changes);
    const object = action === 'removed' ? previous : (patched ?? after ?? this.presentObject(kind, id));
    if (object === undefined || (action === 'updated' && previous === undefined)) {
      throw new StoreFormatError('malformed', `A change in the snapshot names the ${kind} ${id} without its contents.`);
    }
    this.told.set(key, object);
    // The compiler can't see that kind and object belong together here; both come from one line.
    return (action === 'updated' ? { action, kind, object, previous } : { action, kind, object }) as ChangeEvent;
  }
}

/**
 * The changes that turn `from` into `to`, including the order of fields, so that a manager that reads them writes the
 * same snapshots as the others. Undefined if no patch does that, as after an update that was logged whole.
 */
function exactChanges(from: AnyObject, to: AnyObject): readonly PartChange[] | undefined {
  const changes = changesOf(from, to);
  return isWrittenAlike(applyChanges(from, changes), to) ? changes : undefined;
}

function beforeOf(event: ChangeEvent): AnyObject | undefined {
  if (event.action === 'created') return undefined;
  return event.action === 'updated' ? event.previous : event.object;
}
