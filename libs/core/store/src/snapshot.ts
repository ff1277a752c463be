import { parseJsonObject, StoreFormatError } from './format-error.ts';
import { HistoryReader, historyLines } from './history-codec.ts';
import type { RetainedCommit } from './change-history.ts';
import { LEVEL_OF_HISTORY_IN_SNAPSHOTS, LEVEL_OF_PATCHES, LEVEL_OF_SPEC_REFERENCES } from './feature-level.ts';
import { isObjectKind } from './kinds.ts';
import { SpecReferences } from './spec-references.ts';
import type { ObjectKind, StoredObject, StoredObjects } from './types.ts';

/**
 * Raised when lines are written in a way that an older program would misread; all are read. Format 2, from feature
 * level 2 on, carries the newest changes as well; format 3, from level 3 on, has them in patches; format 4, from level
 * 8 on, has each task spec once.
 */
const FORMAT_OF_OBJECTS = 1;
const FORMAT_WITH_HISTORY = 2;
const FORMAT_WITH_PATCHES = 3;
const FORMAT_WITH_SPEC_REFERENCES = 4;
const FORMATS: readonly unknown[] = [
  FORMAT_OF_OBJECTS,
  FORMAT_WITH_HISTORY,
  FORMAT_WITH_PATCHES,
  FORMAT_WITH_SPEC_REFERENCES,
];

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
  private readonly format: number;
  private readonly history: History | undefined;

  constructor(versionIndex: number, captures: readonly KindCapture[], history: History, featureLevel: number) {
    this.versionIndex = versionIndex;
    this.captures = captures;
    this.format = formatOf(featureLevel);
    this.history = this.format >= FORMAT_WITH_HISTORY ? history : undefined;
    this.objectCount = captures.reduce((sum, capture) => sum + capture.count, 0);
  }

  /** The lines, without line ends, made one by one as they are asked for. To be gone through once. */
  *lines(): Generator<string, void, undefined> {
    const { format, versionIndex, objectCount, history } = this;
    yield JSON.stringify({
      format,
      versionIndex,
      objectCount,
      ...(history && { changesAfter: history.floor, changeCount: history.commits.length }),
    });
    const specs = format >= FORMAT_WITH_SPEC_REFERENCES ? new SpecReferences() : undefined;
    for (const { kind, objects } of this.captures) {
      for (const object of objects) yield JSON.stringify({ kind, object: specs?.toWritten(kind, object) ?? object });
    }
    if (history !== undefined)
      yield* historyLines(history.commits, { inPatches: format >= FORMAT_WITH_PATCHES, specs });
  }
}

function formatOf(featureLevel: number): number {
  if (featureLevel >= LEVEL_OF_SPEC_REFERENCES) return FORMAT_WITH_SPEC_REFERENCES;
  if (featureLevel >= LEVEL_OF_PATCHES) return FORMAT_WITH_PATCHES;
  return featureLevel >= LEVEL_OF_HISTORY_IN_SNAPSHOTS ? FORMAT_WITH_HISTORY : FORMAT_OF_OBJECTS;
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
  /** One that was taken before. */
  get(kind: ObjectKind, id: string): StoredObjects[ObjectKind] | undefined;
}

interface Header {
  readonly versionIndex: number;
  readonly objectCount: number;
  /** Absent in format 1. */
  readonly history?: { readonly floor: number; readonly count: number };
}

/**
 * Reads a snapshot line by line, as they come from disk or from the leader. Nothing is left for the end: each line
 * costs what it holds. Throws StoreFormatError.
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
      `The snapshot has format ${String(format)}, but this version reads formats ${FORMAT_OF_OBJECTS} to ` +
        `${FORMAT_WITH_SPEC_REFERENCES}. Upgrade Skep to the version that wrote it.`,
    );
  }
  if (!Number.isSafeInteger(versionIndex) || !Number.isSafeInteger(objectCount)) {
    throw new StoreFormatError('malformed', "The snapshot's header lacks a version or a count.");
  }
  const header = { versionIndex: versionIndex as number, objectCount: objectCount as number };
  if (format === FORMAT_OF_OBJECTS) return header;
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
