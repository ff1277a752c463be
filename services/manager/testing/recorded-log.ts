import { decodeTransactionEntry, encodeTransactionEntry, readState, writeState } from '@skep/adapter-manager-state';
import { SegmentedLogStore } from '@skep/adapter-log-store';
import { mustExist, SeededRandom } from '@skep/base';
import type { Service } from '@skep/contracts';
import { aCluster, aConfig, aNetwork, anId, aNode, aSecret, aService, aTask, aVolume } from '@skep/objects/testing';
import { encodeConfChange, type Entry, nextConfState } from '@skep/raft';
import {
  type Change,
  FEATURE_LEVEL_SUPPORTED,
  type Precondition,
  Store,
  type StoreAction,
  toTransaction,
} from '@skep/store';
import { AppliedState } from '../src/cluster/raft/applied-state.ts';

const RECORDED_KEY = new Uint8Array(32).fill(5);
const MEMBER = { raftId: '00000000000000a1', nodeId: anId('boss'), address: 'böss.example:2377' };

/** Names that a locale would sort, or write in the other case, in a way of its own. */
const NAMES = [
  'i',
  'I',
  'ı',
  'İstanbul',
  'straße',
  'STRASSE',
  'zebra',
  'Äpfel',
  'apfel',
  'öl',
  'ch',
  'hz',
  'ǅ',
  '10',
  '9',
];

/**
 * A log made from a seed: objects of all kinds come, change and go, names collide, and preconditions fail.
 * The first entries add the member and make the cluster.
 */
export function makeLog(seed: number, count: number): Entry[] {
  const random = new SeededRandom(seed);
  const featureLevel = FEATURE_LEVEL_SUPPORTED;
  const context = Buffer.from(JSON.stringify({ ...MEMBER, featureLevel }));
  const data = encodeConfChange({ kind: 'add-voter', member: MEMBER.raftId, context });
  const log: Entry[] = [
    { term: 1, index: 1, kind: 'conf-change', data },
    { term: 2, index: 2, kind: 'empty', data: new Uint8Array(0) },
  ];
  const leader = new Store();
  const write = (atMs: number, change: Change): void => {
    const index = log.length + 1;
    const { data } = encodeTransactionEntry(toTransaction(leader, change, 1_700_000_000_000 + atMs));
    leader.apply(index, decodeTransactionEntry(data));
    log.push({ term: 2, index, kind: 'normal', data });
  };
  write(1, {
    preconditions: [],
    actions: [{ action: 'create', kind: 'cluster', object: aCluster({ featureLevel }) }],
  });
  while (log.length < count) {
    const index = log.length + 1;
    if (random.chance(0.2)) {
      const canRefer = leader.count('service') > 0;
      write(2, canRefer ? replicasOf(random.pick(leader.list('service')), index) : drawReplicas(index, random));
      continue;
    }
    const actions = Array.from({ length: random.nextInt(1, 4) }, () => drawAction(random));
    const expected = { kind: 'service', id: anId(`s${random.nextInt(0, 8)}`), versionIndex: random.nextInt(0, index) };
    const preconditions = random.chance(0.1) ? [expected as Precondition] : [];
    write(random.nextFloat() * 1e6, { preconditions, actions });
    if (log.length < count) write(2, drawFileChange(random));
    if (log.length < count) write(3, drawVolumeChange(random));
    if (leader.count('service') === 0 || log.length === count) continue;
    write(1, drawRelabelling(random.pick(leader.list('service')), random));
  }
  return log;
}

/** Tasks of one service that are created together, and so written as copies. */
function drawReplicas(index: number, random: SeededRandom): Change {
  const serviceName = random.pick(NAMES);
  const actions = Array.from({ length: 3 }, (_, at): StoreAction => {
    const slot = at + 1;
    return { action: 'create', kind: 'task', object: aTask({ id: anId(`r${index}x${slot}`), serviceName, slot }) };
  });
  return { preconditions: [], actions };
}

/** Tasks with the spec of their service, which they therefore refer to. */
function replicasOf({ id: serviceId, meta, spec }: Service, index: number): Change {
  const actions = [1, 2, 3].map((slot): StoreAction => {
    const object = { ...aTask({ id: anId(`r${index}x${slot}`), serviceId, slot }), spec: spec.task };
    return { action: 'create', kind: 'task', object };
  });
  return { preconditions: [{ kind: 'service', id: serviceId, versionIndex: meta.versionIndex }], actions };
}

/** An update that names the version it is based on, and so is written as a patch. */
function drawRelabelling(before: Service, random: SeededRandom): Change {
  const { labels: former } = before.spec.annotations;
  const [dropped] = Object.keys(former);
  const kept = Object.entries(former).filter(([name]) => name !== dropped || random.chance(0.5));
  const labels = { ...Object.fromEntries(kept), [random.pick(NAMES)]: String(random.nextFloat()) };
  const spec = { ...before.spec, annotations: { ...before.spec.annotations, labels } };
  return {
    preconditions: [{ kind: 'service', id: before.id, versionIndex: before.meta.versionIndex }],
    actions: [{ action: 'update', kind: 'service', object: { ...before, spec } }],
  };
}

/** A secret or config that comes, changes, or goes. */
function drawFileChange(random: SeededRandom): Change {
  const action = random.pick(['create', 'create', 'update', 'remove'] as const);
  const id = anId(`f${random.nextInt(0, 6)}`);
  const spec = { annotations: { name: random.pick(NAMES), labels: { share: String(random.nextFloat()) } } };
  const kind = random.pick(['secret', 'config'] as const);
  if (action === 'remove') return { preconditions: [], actions: [{ action, kind, id }] };
  const made: StoreAction =
    kind === 'secret'
      ? { action, kind, object: aSecret({ id, spec }) }
      : { action, kind, object: aConfig({ id, spec }) };
  return { preconditions: [], actions: [made] };
}

/** A volume that comes, is attached, or goes. */
function drawVolumeChange(random: SeededRandom): Change {
  const action = random.pick(['create', 'create', 'update', 'remove'] as const);
  const id = anId(`v${random.nextInt(0, 4)}`);
  if (action === 'remove') return { preconditions: [], actions: [{ action, kind: 'volume', id }] };
  const attachment = { nodeId: anId('n1'), state: 'attached', pluginNodeId: random.pick(NAMES), context: {} } as const;
  const attachments = action === 'update' ? [attachment] : [];
  const object = aVolume({ id, spec: { annotations: { name: random.pick(NAMES) } }, attachments });
  return { preconditions: [], actions: [{ action, kind: 'volume', object }] };
}

function drawAction(random: SeededRandom): StoreAction {
  const number = random.nextInt(0, 8);
  const labels = { [random.pick(NAMES)]: random.pick(NAMES), share: String(random.nextFloat()) };
  const annotations = { name: random.pick(NAMES), labels };
  const act = random.pick(['create', 'create', 'update', 'remove'] as const);
  const kind = random.pick(['service', 'network', 'task', 'node'] as const);
  const id = anId(`${kind[0] ?? ''}${number}`);
  if (act === 'remove') return { action: 'remove', kind, id };
  if (kind === 'service') return { action: act, kind, object: aService({ id, spec: { annotations } }) };
  if (kind === 'network') return { action: act, kind, object: aNetwork({ id, spec: { annotations } }) };
  if (kind === 'node') {
    const description = { hostname: random.pick(NAMES) };
    return { action: act, kind, object: aNode({ id, spec: { labels }, description }) };
  }
  const serviceName = random.pick(NAMES);
  return { action: act, kind, object: aTask({ id, serviceName, slot: number, spec: { container: { labels } } }) };
}

/** Writes a log with a snapshot of its first half to an empty directory. */
export async function recordLog(directory: string, log: readonly Entry[]): Promise<void> {
  const half = Math.floor(log.length / 2);
  const state = applyAll(new AppliedState(), log.slice(0, half));
  const options = { directory, dataKey: RECORDED_KEY, preallocationBytes: 1024 };
  const logStore = new SegmentedLogStore(options);
  await logStore.recover();
  try {
    const commit = log.length;
    await logStore.append({ hardState: { term: 2, vote: '', commit }, entries: log, mustSync: true });
    const captured = state.capture();
    await logStore.saveSnapshot(captured.meta, writeState(captured.state));
    await logStore.compact(half);
  } finally {
    await logStore.close();
  }
}

/** Applies entries as a manager does. */
export function applyAll(state: AppliedState, entries: readonly Entry[]): AppliedState {
  for (const entry of entries) {
    if (entry.index <= state.index) continue;
    state.apply(entry, (change) => nextConfState(state.confState, change));
  }
  return state;
}

/** The bytes of a snapshot of the state. */
export async function snapshotBytes(state: AppliedState): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  for await (const piece of writeState(state.capture().state)) pieces.push(Buffer.from(piece));
  return Buffer.concat(pieces);
}

/** What a directory that was recorded comes to when all of it is applied. */
export async function replayRecorded(directory: string): Promise<AppliedState> {
  const logStore = new SegmentedLogStore({ directory, dataKey: RECORDED_KEY });
  try {
    const { snapshot, entries } = await logStore.recover();
    const found = mustExist(snapshot, 'the recorded snapshot');
    const state = new AppliedState();
    state.replace(found.meta, await readState(found.read()));
    return applyAll(state, entries);
  } finally {
    await logStore.close();
  }
}
