import { applyChanges, changesOf, type PartChange } from '@skep/objects';
import type { HeldCommit } from './change-history.ts';
import { parseJsonObject, StoreFormatError } from './format-error.ts';
import { isObjectKind } from './kinds.ts';
import type { ChangeEvent, ObjectKind, StoredObjects } from './types.ts';
import { isWrittenAlike } from './written-alike.ts';

type AnyObject = StoredObjects[ObjectKind];

/**
 * An event as it stands in a snapshot. `before` is left out where an event before it has said it, and `after` where it
 * is the object as the snapshot holds it: mostly an event is its name and nothing else. `changes`, from format 3 on,
 * stand for the `after` of an update.
 */
interface WrittenEvent {
  readonly action: ChangeEvent['action'];
  readonly kind: ObjectKind;
  readonly id: string;
  readonly before: AnyObject | undefined;
  readonly after: AnyObject | undefined;
  readonly changes: readonly PartChange[] | undefined;
}

/** The lines that tell a history, oldest commit first. */
export function* historyLines(
  commits: readonly HeldCommit[],
  { inPatches }: { readonly inPatches: boolean },
): Generator<string, void, undefined> {
  const lastOf = new Map<string, ChangeEvent>();
  for (const { commit } of commits) for (const event of commit.events) lastOf.set(keyOf(event), event);
  const told = new Set<string>();
  for (const { commit, sizeBytes } of commits) {
    const events = commit.events.map((event): WrittenEvent => {
      const key = keyOf(event);
      const isTold = told.has(key);
      told.add(key);
      const before = isTold ? undefined : beforeOf(event);
      const { action, kind, object } = event;
      const isAfterKnown = action === 'removed' || lastOf.get(key) === event;
      const isPatch = !isAfterKnown && action === 'updated' && inPatches;
      const changes = isPatch ? exactChanges(event.previous, object) : undefined;
      const after = isAfterKnown || changes !== undefined ? undefined : object;
      return { action, kind, id: object.id, before, after, changes };
    });
    yield JSON.stringify({ versionIndex: commit.versionIndex, sizeBytes, events });
  }
}

/** Reads the lines of a history, in order, behind the objects of its snapshot. Throws StoreFormatError. */
export class HistoryReader {
  private readonly commits: HeldCommit[] = [];
  private readonly presentObject: (kind: ObjectKind, id: string) => AnyObject | undefined;
  private readonly told = new Map<string, AnyObject>();

  /** `presentObject`: the one that the snapshot holds. */
  constructor(presentObject: (kind: ObjectKind, id: string) => AnyObject | undefined) {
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

  finish(): readonly HeldCommit[] {
    return this.commits;
  }

  private eventOf({ action, kind, id, before, after, changes }: WrittenEvent): ChangeEvent {
    if (!isObjectKind(kind)) {
      throw new StoreFormatError(
        'unknown-kind',
        `A change in the snapshot is of kind "${String(kind)}", which this program does not know.`,
      );
    }
    const key = `${kind}/${id}`;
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
 * What makes the one of the other, down to the order of the fields: who reads it must write the same snapshots as who
 * was there. Undefined when only the whole object tells that, as after an update that was logged whole.
 */
function exactChanges(from: AnyObject, to: AnyObject): readonly PartChange[] | undefined {
  const changes = changesOf(from, to);
  return isWrittenAlike(applyChanges(from, changes), to) ? changes : undefined;
}

function keyOf({ kind, object }: ChangeEvent): string {
  return `${kind}/${object.id}`;
}

function beforeOf(event: ChangeEvent): AnyObject | undefined {
  if (event.action === 'created') return undefined;
  return event.action === 'updated' ? event.previous : event.object;
}
