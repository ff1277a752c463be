import { SeededRandom } from '@skep/base';
import type { RecoveredLog } from '@skep/ports';
import { EMPTY_HARD_STATE, type Entry, type HardState, type SnapshotMeta } from '@skep/raft';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SegmentedLogStore } from './segmented-log-store.ts';
import { SimulatedDisk } from './testing/simulated-disk.ts';

/** What the disk should hold, as plainly as can be said. */
interface LogState {
  readonly hardState: HardState;
  readonly baseIndex: number;
  readonly entries: readonly Entry[];
  readonly snapshot?: { readonly meta: SnapshotMeta; readonly text: string };
}

type Step =
  | { readonly kind: 'append'; readonly writes: readonly AppendStep[] }
  | { readonly kind: 'snapshot' | 'install' | 'compact' | 'crash' }
  | { readonly kind: 'crash-during'; readonly operations: number };

interface AppendStep {
  readonly count: number;
  readonly overwritten: number;
  readonly bytes: number;
  readonly mustSync: boolean;
}

const appendStep: fc.Arbitrary<AppendStep> = fc.record({
  count: fc.nat(4),
  overwritten: fc.nat(3),
  bytes: fc.nat(1500),
  mustSync: fc.boolean(),
});
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('append' as const),
      writes: fc.array(appendStep, { minLength: 1, maxLength: 4 }),
    }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('snapshot', 'install', 'compact', 'crash') }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('crash-during' as const), operations: fc.nat(12) }) },
);

async function* stream(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text);
}

/** Runs steps against a store and keeps every state that a crash may legally leave. */
class Run {
  private readonly random: SeededRandom;
  private readonly disk: SimulatedDisk;
  private store: SegmentedLogStore;
  /** What is certain first; then what each further write would make of it, none of them synced or acknowledged. */
  private possible: LogState[] = [{ hardState: EMPTY_HARD_STATE, baseIndex: 0, entries: [] }];
  private nextText = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.disk = new SimulatedDisk(this.random);
    this.store = this.newStore();
  }

  private newStore(): SegmentedLogStore {
    const dataKey = new Uint8Array(32).fill(1);
    return new SegmentedLogStore({ directory: '/raft', dataKey, segmentBytes: 4096, fileSystem: this.disk });
  }

  async start(): Promise<void> {
    await this.store.recover();
  }

  async take(one: Step): Promise<void> {
    if (one.kind === 'append') await this.append(one.writes);
    else if (one.kind === 'snapshot') await this.saveSnapshot();
    else if (one.kind === 'install') await this.install();
    else if (one.kind === 'compact') await this.compact();
    else if (one.kind === 'crash-during') this.disk.crashAfter(one.operations);
    else await this.crash();
    if (this.disk.crashed) await this.crash();
  }

  /** Cuts the power, recovers, and expects one of the possible states. */
  async crash(): Promise<void> {
    await this.store.abandon();
    this.disk.restart();
    if (this.random.chance(0.3)) await this.interruptRecovery();
    this.store = this.newStore();
    const found = await this.store.recover();
    const wanted = this.possible.map(shownState);
    const shownFound = await shownLog(found);
    const position = wanted.indexOf(shownFound);
    if (position === -1) expect(shownFound).toBe(wanted.join('\nor '));
    this.possible = [this.possible[position] as LogState];
  }

  /** A crash while recovery repairs must leave nothing worse than before. */
  private async interruptRecovery(): Promise<void> {
    this.disk.crashAfter(this.random.nextInt(0, 30));
    const interrupted = this.newStore();
    await succeeded(interrupted.recover().then(() => {}));
    await interrupted.abandon();
    this.disk.restart();
  }

  private get latest(): LogState {
    return this.possible.at(-1) as LogState;
  }

  private async append(writes: readonly AppendStep[]): Promise<void> {
    const settled = writes.map((write) => {
      const { state, entries } = this.appended(write);
      this.possible.push(state);
      const done = this.store.append({ entries, hardState: state.hardState, mustSync: write.mustSync });
      return done.then(
        () => write.mustSync && state,
        () => false as const,
      );
    });
    const durable = (await Promise.all(settled)).findLast((state) => state !== false);
    if (durable) this.possible.splice(0, this.possible.indexOf(durable));
  }

  private appended(write: AppendStep): { state: LogState; entries: Entry[] } {
    const { hardState, baseIndex, entries: before, snapshot } = this.latest;
    const last = baseIndex + before.length;
    const first = Math.max(hardState.commit + 1, last + 1 - write.overwritten);
    const term = hardState.term + (first <= last ? 1 : 0);
    const entries = Array.from({ length: write.count }, (_, position): Entry => {
      const text = `${this.nextText++} ${'.'.repeat(write.bytes)}`;
      return { index: first + position, term, kind: 'normal', data: new TextEncoder().encode(text) };
    });
    const kept = write.count === 0 ? before : before.slice(0, first - baseIndex - 1);
    const after = [...kept, ...entries];
    // Half of what is there is committed, never less than before.
    const commit = Math.max(hardState.commit, Math.floor((baseIndex + after.length + hardState.commit) / 2));
    const state: LogState = {
      hardState: { term, vote: term % 2 === 0 ? 'a' : '', commit },
      baseIndex,
      entries: after,
      ...(snapshot && { snapshot }),
    };
    return { state, entries };
  }

  private async saveSnapshot(): Promise<void> {
    const [certain] = this.possible as [LogState];
    const index = certain.hardState.commit;
    if (index <= (certain.snapshot?.meta.index ?? 0) || index <= certain.baseIndex) return;
    const term = (certain.entries[index - certain.baseIndex - 1] as Entry).term;
    const snapshot = {
      meta: { index, term, confState: { voters: ['a'], learners: ['b'] } },
      text: `${this.nextText++}`,
    };
    const withIt = this.possible.map((state) => ({ ...state, snapshot }));
    const done = await succeeded(this.store.saveSnapshot(snapshot.meta, stream(snapshot.text)));
    this.possible = done ? withIt : [...this.possible, ...withIt];
  }

  private async install(): Promise<void> {
    const { hardState, baseIndex, entries } = this.latest;
    const index = baseIndex + entries.length + 3;
    const term = hardState.term + 1;
    const snapshot = { meta: { index, term, confState: { voters: ['b'], learners: [] } }, text: `${this.nextText++}` };
    const after: LogState = { hardState: { term, vote: '', commit: index }, baseIndex: index, entries: [], snapshot };
    const done = await succeeded(this.receive(snapshot.meta, after.hardState, snapshot.text));
    this.possible = done ? [after] : [...this.possible, after];
  }

  private async receive(meta: SnapshotMeta, hardState: HardState, text: string): Promise<void> {
    // Now and then one comes that is not wanted.
    if (this.random.chance(0.3)) await (await this.store.stageSnapshot(meta, stream('other'))).discard();
    await this.store.installSnapshot(await this.store.stageSnapshot(meta, stream(text)), hardState);
  }

  private async compact(): Promise<void> {
    const [certain] = this.possible as [LogState];
    await succeeded(this.store.compact(certain.snapshot?.meta.index ?? 0));
  }
}

async function textOf(snapshot: { read(): AsyncIterable<Uint8Array> }): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const part of snapshot.read()) parts.push(part);
  return Buffer.concat(parts).toString();
}

async function succeeded(done: Promise<void>): Promise<boolean> {
  return done.then(
    () => true,
    () => false,
  );
}

function shownState(state: LogState): string {
  const snapshotIndex = state.snapshot?.meta.index ?? 0;
  return shown({
    hardState: { ...state.hardState, commit: Math.max(state.hardState.commit, snapshotIndex) },
    entries: state.entries.filter((entry) => entry.index > snapshotIndex),
    snapshot: state.snapshot && { meta: state.snapshot.meta, text: state.snapshot.text },
  });
}

async function shownLog(log: RecoveredLog): Promise<string> {
  const snapshot = log.snapshot && { meta: log.snapshot.meta, text: await textOf(log.snapshot) };
  return shown({ hardState: log.hardState, entries: log.entries, snapshot });
}

function shown(log: { hardState: HardState; entries: readonly Entry[]; snapshot: LogState['snapshot'] }): string {
  const { term, vote, commit } = log.hardState;
  const entries = log.entries.map((entry) => {
    const [name] = Buffer.from(entry.data).toString().split(' ');
    return `${entry.index}@${entry.term}=${name}:${entry.data.length}`;
  });
  const { snapshot } = log;
  return `term ${term} vote "${vote}" commit ${commit} [${entries.join(' ')}] ${JSON.stringify(snapshot ?? null)}`;
}

describe('recovery after crashes', () => {
  it('finds everything acknowledged as durable, and nothing that was never written', async () => {
    await fc.assert(
      fc.asyncProperty(fc.integer(), fc.array(step, { maxLength: 40 }), async (seed, steps) => {
        const run = new Run(seed);
        await run.start();
        for (const one of steps) await run.take(one);
        await run.crash();
      }),
      { numRuns: Number(process.env.SKEP_PROPERTY_RUNS ?? 200) },
    );
  }, 300_000);
});
