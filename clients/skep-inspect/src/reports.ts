import { basename } from 'node:path';
import { listSealedFiles, type LogDirectory, NodeFileSystem } from '@skep/adapter-log-store';
import { isObjectKind, OBJECT_KINDS, type ObjectKind, type StoreView } from '@skep/store';
import { InspectError } from './inspect-error.ts';
import { cutPage, type PageRequest } from './page.ts';
import { redact } from './redaction.ts';
import { describeEntry, hasState, type ReplayedState, replay } from './replayed-state.ts';
import { requireKeys, type StateFiles } from './state-files.ts';
import { verify } from './verification.ts';

/** The result of a command, as JSON and as tables. */
export interface Report {
  readonly json: unknown;
  readonly tables: readonly Table[];
}

/** Without a header: lines of label and value. */
interface Table {
  readonly header?: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** The node's identity, log position and object counts. */
export async function summary(files: StateFiles, found: LogDirectory): Promise<Report> {
  const { hardState, snapshot } = found;
  const keys = requireKeys(files);
  const store = hasState(found) ? (await committedState(files, found)).store : undefined;
  const { node, member } = files;
  const json = {
    ...(node !== undefined && { node: { nodeId: node.nodeId, clusterId: node.clusterId, role: node.role } }),
    raftDirectory: files.raftDirectory,
    raftId: member.raftId ?? '',
    hardState,
    snapshotIndex: snapshot?.meta.index ?? 0,
    lastIndex: found.replay.end.index,
    segments: found.segments.length,
    dataKey: { keyCheck: hex(keys.current.keyCheck), earlier: keys.earlier.map(({ keyCheck }) => hex(keyCheck)) },
    ...(store !== undefined && { objects: countsOf(store) }),
  };
  const rows = [
    ['Node', node === undefined ? '' : `${node.nodeId} (${node.role}) of cluster ${node.clusterId}`],
    ['Raft directory', json.raftDirectory],
    ['Raft member', json.raftId],
    ['Hard state', `term ${hardState.term}, vote ${hardState.vote || 'none'}, commit ${hardState.commit}`],
    ['Snapshot', snapshot === undefined ? 'none' : `at ${json.snapshotIndex}, ${snapshot.sizeBytes} bytes`],
    ['Log', `to ${json.lastIndex}, in ${json.segments} segments`],
    ['Data key', `${json.dataKey.keyCheck}${earlierText(keys.earlier.length)}`],
    ['Objects', store === undefined ? '' : countText(store)],
  ];
  return { json, tables: [{ rows: rows.filter(([, value]) => value !== '') }] };
}

/** The files of the log, with what is in them. */
export async function listFiles(files: StateFiles, found: LogDirectory): Promise<Report> {
  const sealed = await listSealedFiles(new NodeFileSystem(), files.logDirectory);
  const keyChecks = new Map(sealed.map(({ name, keyCheck }) => [name, keyCheck === undefined ? '' : hex(keyCheck)]));
  const { current } = requireKeys(files);
  const keyText = (check: string): string => (check === hex(current.keyCheck) ? check : `${check} (older key)`);
  const sizes = new Map(files.files.map(({ name, sizeBytes }) => [name, sizeBytes]));
  const segments = found.segments.map(({ path, records = [], highestIndex, endOffset }) => ({
    name: basename(path),
    sizeBytes: sizes.get(basename(path)) ?? 0,
    records: records.length,
    endOffset,
    highestIndex,
    keyCheck: keyChecks.get(basename(path)) ?? '',
  }));
  const newest = found.snapshot;
  const listed = [
    ...(newest === undefined
      ? []
      : [{ name: basename(newest.path), index: newest.meta.index, term: newest.meta.term, isNewest: true }]),
    ...found.olderSnapshots.map((path) => ({ name: basename(path), isNewest: false })),
  ];
  const snapshots = listed.map((snapshot) => ({ ...snapshot, keyCheck: keyChecks.get(snapshot.name) ?? '' }));
  return {
    json: { segments, snapshots, rubbish: found.rubbish.map(({ path }) => basename(path)) },
    tables: [
      {
        header: ['SEGMENT', 'BYTES', 'RECORDS', 'END OFFSET', 'HIGHEST ENTRY', 'DATA KEY'],
        rows: segments.map((it) => [
          it.name,
          ...[it.sizeBytes, it.records, it.endOffset, it.highestIndex].map(String),
          keyText(it.keyCheck),
        ]),
      },
      {
        header: ['SNAPSHOT', 'BYTES', 'STANDS FOR', 'DATA KEY'],
        rows: snapshots.map((it) => [
          it.name,
          String(sizes.get(it.name) ?? 0),
          'index' in it ? `entry ${it.index} of term ${it.term}, latest` : 'older snapshot',
          keyText(it.keyCheck),
        ]),
      },
    ],
  };
}

/** Records in file order. */
export function listRecords(found: LogDirectory, wish: PageRequest): Report {
  const all = found.segments
    .flatMap(({ path, records = [] }) =>
      records.map((record, number) => ({ segment: basename(path), number, ...record })),
    )
    .map((record, position) => ({ index: position + 1, ...record }));
  const { rows: records, hints } = cutPage(all, wish);
  const rows = records.map((it) => [
    String(it.index),
    it.segment,
    ...[it.number, it.offset, it.sizeBytes, it.itemCount].map(String),
  ]);
  return {
    json: records,
    tables: [{ header: ['INDEX', 'SEGMENT', 'RECORD', 'OFFSET', 'BYTES', 'ITEMS'], rows }, ...hintsTable(hints)],
  };
}

/** Entries after the snapshot, oldest first. */
export function listEntries(found: LogDirectory, wish: PageRequest): Report {
  const page = cutPage(found.replay.entries, wish);
  const entries = page.rows.map((entry) => ({
    index: entry.index,
    term: entry.term,
    kind: entry.kind,
    sizeBytes: entry.data.length,
    isCommitted: entry.index <= found.hardState.commit,
    does: describeEntry(entry),
  }));
  const rows = entries.map((it) => [
    String(it.index),
    String(it.term),
    it.kind,
    String(it.sizeBytes),
    it.isCommitted ? 'yes' : 'unknown',
    it.does,
  ]);
  return {
    json: entries,
    tables: [{ header: ['INDEX', 'TERM', 'KIND', 'BYTES', 'COMMITTED', 'DOES'], rows }, ...hintsTable(page.hints)],
  };
}

function hintsTable(hints: readonly string[]): readonly Table[] {
  return hints.length === 0 ? [] : [{ rows: hints.map((hint) => [hint]) }];
}

/** The raft configuration at the commit index. */
export async function listMembers(files: StateFiles, found: LogDirectory): Promise<Report> {
  const { members, confState, store } = await committedState(files, found);
  const listed = members.map((member) => ({
    ...member,
    hostname: store.get('node', member.nodeId)?.description?.hostname ?? '',
    voter: confState.voters.includes(member.raftId),
    self: member.raftId === files.member.raftId,
  }));
  const rows = listed.map((it) => [
    `${it.raftId}${it.self ? ' *' : ''}`,
    it.nodeId,
    it.hostname,
    it.address,
    it.voter ? 'voter' : 'learner',
  ]);
  return {
    json: listed,
    tables: [{ header: ['RAFT ID', 'NODE', 'HOSTNAME', 'ADDRESS', 'ROLE'], rows }],
  };
}

/** Counts by kind, the objects of one kind, or one object by ID or ID prefix. */
export async function listObjects(
  files: StateFiles,
  found: LogDirectory,
  [kind, id]: readonly string[],
): Promise<Report> {
  const { store, index } = await committedState(files, found);
  if (kind === undefined) {
    const counts = countsOf(store);
    const rows = Object.entries(counts).map(([name, count]) => [name, String(count)]);
    return { json: { index, counts }, tables: [{ header: ['KIND', 'OBJECTS'], rows }] };
  }
  if (!isObjectKind(kind)) {
    throw new InspectError('usage', `Unknown object kind "${kind}". Expected one of ${OBJECT_KINDS.join(', ')}.`);
  }
  return id === undefined ? objectsOf(store, kind) : oneObject(store, kind, id);
}

/** The verification results; `isSound` is false if anything is corrupt. */
export async function listVerification(files: StateFiles): Promise<Report & { readonly isSound: boolean }> {
  const found = await verify(files);
  const rows = [
    ...found.checked.map((text) => ['good', text]),
    ...found.repairs.map((text) => ['repair', text]),
    ...found.problems.map((text) => ['PROBLEM', text]),
    ['restart', found.restart],
  ];
  return { json: found, tables: [{ rows }], isSound: found.problems.length === 0 };
}

function objectsOf(store: StoreView, kind: ObjectKind): Report {
  const objects = store.list(kind);
  const rows = objects.map((object) => [object.id, nameOf(object), String(object.meta.versionIndex)]);
  return { json: objects.map((object) => redact(kind, object)), tables: [{ header: ['ID', 'NAME', 'VERSION'], rows }] };
}

function oneObject(store: StoreView, kind: ObjectKind, id: string): Report {
  const [object, second] = store.byIdPrefix(kind, id, 2);
  if (object === undefined)
    throw new InspectError(
      'usage',
      `No ${kind} has an ID that starts with "${id}". List them with "skep-inspect objects ${kind}".`,
    );
  if (second !== undefined)
    throw new InspectError('usage', `More than one ${kind} has an ID that starts with "${id}". Use a longer prefix.`);
  const json = redact(kind, object);
  return { json, tables: [{ rows: [[JSON.stringify(json, undefined, 2)]] }] };
}

/** Where kinds of objects keep their names. */
function nameOf(object: object): string {
  const { spec, description, serviceName } = object as {
    readonly spec?: { readonly annotations?: { readonly name?: string } };
    readonly description?: { readonly hostname?: string };
    readonly serviceName?: string;
  };
  return spec?.annotations?.name ?? description?.hostname ?? serviceName ?? '';
}

function committedState(files: StateFiles, found: LogDirectory): Promise<ReplayedState> {
  return replay(found, requireKeys(files), found.hardState.commit);
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}

function earlierText(count: number): string {
  if (count === 0) return '';
  return count === 1 ? ', and 1 older key' : `, and ${count} older keys`;
}

function countsOf(store: StoreView): Readonly<Record<string, number>> {
  return Object.fromEntries(OBJECT_KINDS.map((kind) => [kind, store.count(kind)]));
}

function countText(store: StoreView): string {
  return Object.entries(countsOf(store))
    .map(([kind, count]) => `${count} ${kind}`)
    .join(', ');
}
