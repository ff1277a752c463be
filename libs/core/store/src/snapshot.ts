import { parseJsonObject, StoreFormatError } from './format-error.ts';
import { HistoryReader, historyLines } from './history-codec.ts';
import type { RetainedCommit } from './change-history.ts';
import { isObjectKind } from './kinds.ts';
import { SpecReferences } from './spec-references.ts';
import type { ObjectKind, StoredObject, StoredObjects } from './types.ts';

/** Raised when lines are written in a way that the previous release would misread. */
const FORMAT = 4;
/** Format 1 has only the objects, 2 adds the newest changes, 3 has those as patches, and 4 has each task spec once. */
const FORMATS: readonly unknown[] = [1, 2, 3, FORMAT];

/** The objects of one kind, as they were when the snapshot was taken. */
interface KindCapture {
  readonly kind: ObjectKind;
  readonly count: number;
  readonly objects: Iterable<StoredObjects[ObjectKind]>;
}

/**
 * A store as it was at one version. Text: a header line with format, version and the number of objects, then one line
 * of JSON per object, ordered by kind and id, then one line per change, oldest first. The same store gives the same
 * lines on every manager.
 */
export class Snapshot {
  readonly versionIndex: number;
  readonly objectCount: number;
  private readonly captures: readonly KindCapture[];
  private readonly history: History;

  constructor(versionIndex: number, captures: readonly KindCapture[], history: History) {
    this.versionIndex = versionIndex;
    this.captures = captures;
    this.history = history;
    this.objectCount = captures.reduce((sum, capture) => sum + capture.count, 0);
  }

  /** The lines, without line ends, made one by one as they are asked for. To be gone through once. */
  *lines(): Generator<string, void, undefined> {
    const { versionIndex, objectCount, history } = this;
    const changes = { changesAfter: history.floor, changeCount: history.commits.length };
    yield JSON.stringify({ format: FORMAT, versionIndex, objectCount, ...changes });
    const specs = new SpecReferences();
    for (const { kind, objects } of this.captures) {
      for (const object of objects) yield JSON.stringify({ kind, object: specs.toWritten(kind, object) });
    }
    yield* historyLines(history.commits, specs);
  }
}

/** The newest changes, and the version after which they are all there. */
interface History {
  readonly floor: number;
  readonly commits: readonly RetainedCommit[];
}

/** What a whole snapshot says besides its objects. */
export interface SnapshotContents {
  readonly versionIndex: number;
  /** Absent in format 1. */
  readonly history?: History;
}

/** Where the objects of a snapshot go, one by one, as they are read. */
export interface ObjectSink {
  take(object: StoredObject): void;
  /** An object that was passed to `take` earlier. */
  get(kind: ObjectKind, id: string): StoredObjects[ObjectKind] | undefined;
}

interface Header {
  readonly versionIndex: number;
  readonly objectCount: number;
  /** Absent in format 1. */
  readonly history?: { readonly floor: number; readonly count: number };
}

/**
 * Reads a snapshot line by line, from disk or from the leader. Each line is fully processed when it arrives, so no long
 * step is left for the end. Throws StoreFormatError.
 */
export class SnapshotReader {
  private readonly sink: ObjectSink;
  private readonly specs = new SpecReferences();
  private readonly changes: HistoryReader;
  private header: Header | undefined;
  private objectCount = 0;

  constructor(sink: ObjectSink) {
    this.sink = sink;
    this.changes = new HistoryReader((kind, id) => sink.get(kind, id), this.specs);
  }

  push(line: string): void {
    if (this.header === undefined) this.header = parseHeader(line);
    else if (this.header.history === undefined || this.objectCount < this.header.objectCount) {
      const { kind, object } = parseLine(line, this.objectCount + 2);
      this.objectCount += 1;
      this.sink.take({ kind, object: this.specs.fromWritten(kind, object) } as StoredObject);
    } else {
      this.changes.push(line);
    }
  }

  /** After the last line. A truncated snapshot is refused here. */
  finish(): SnapshotContents {
    if (this.header === undefined) throw new StoreFormatError('malformed', 'The snapshot is empty.');
    const { versionIndex, objectCount, history } = this.header;
    if (this.objectCount !== objectCount) {
      const found = this.objectCount;
      throw new StoreFormatError(
        'malformed',
        `The snapshot contains ${found} objects, but its header says ${objectCount}.`,
      );
    }
    if (history === undefined) return { versionIndex };
    const commits = this.changes.finish();
    if (commits.length !== history.count) {
      const found = commits.length;
      throw new StoreFormatError(
        'malformed',
        `The snapshot contains ${found} changes, but its header says ${history.count}.`,
      );
    }
    return { versionIndex, history: { floor: history.floor, commits } };
  }
}

function parseHeader(line: string): Header {
  const { format, versionIndex, objectCount, ...rest } = parseJsonObject(line, "The snapshot's header");
  if (!FORMATS.includes(format)) {
    throw new StoreFormatError(
      'unknown-format',
      `The snapshot has format ${String(format)}, but this version reads formats 1 to ${FORMAT}. ` +
        'Upgrade Skep to the version that wrote it.',
    );
  }
  if (!Number.isSafeInteger(versionIndex) || !Number.isSafeInteger(objectCount)) {
    throw new StoreFormatError('malformed', "The snapshot's header lacks a version or a count.");
  }
  const header = { versionIndex: versionIndex as number, objectCount: objectCount as number };
  if (format === 1) return header;
  const { changesAfter: floor, changeCount: count } = rest;
  if (!Number.isSafeInteger(floor) || !Number.isSafeInteger(count)) {
    throw new StoreFormatError('malformed', "The snapshot's header lacks the start or count of its changes.");
  }
  return { ...header, history: { floor: floor as number, count: count as number } };
}

function parseLine(line: string, number: number): StoredObject {
  const { kind, object } = parseJsonObject(line, `Line ${number} of the snapshot`);
  if (!isObjectKind(kind)) {
    throw new StoreFormatError(
      'unknown-kind',
      `Line ${number} of the snapshot contains an object of the unknown kind "${String(kind)}".`,
    );
  }
  const id = (object as { readonly id?: unknown } | undefined | null)?.id;
  if (typeof id !== 'string' || id === '') {
    throw new StoreFormatError('malformed', `Line ${number} of the snapshot contains a ${kind} without an ID.`);
  }
  return { kind, object } as StoredObject;
}
