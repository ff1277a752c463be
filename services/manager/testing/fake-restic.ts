import type { RepositorySnapshot } from '@skep/objects';
import type { Clock } from '@skep/ports';
import type { Restic, ResticCall } from '../src/volumes/backups/restic/restic.ts';
import { MISSING_REPOSITORY } from '../src/volumes/backups/restic/restic-output.ts';
import { DATA_PATH, GATED_SCRIPT, READY_LINE } from '../src/volumes/backups/restic/restic-scripts.ts';
import type { VolumeWatcher } from '../src/volumes/backups/saving/volume-watcher.ts';
import type { WatcherVerb } from '../src/volumes/backups/saving/watcher-script.ts';
import type { OperationRun } from '../src/volumes/local-volumes/operations/operation-run.ts';
import type { FakeDisk } from './fake-scripts.ts';

/** What the engine of a `Restic` must be. */
export interface ResticHost extends Pick<FakeDisk, 'volumes'> {
  /** Rejects if the node or the leader is gone. */
  step(signal: AbortSignal): Promise<void>;
}

interface FakeSnapshot extends RepositorySnapshot {
  readonly data: string;
}

/** A repository in memory, and the commands that Skep runs on it. It stands in for `Restic.run`. */
export class FakeRestic {
  snapshots: FakeSnapshot[] = [];
  exists = true;
  /** Another program's. */
  lock: 'shared' | 'exclusive' | undefined;
  /** Such commands get no answer. */
  stalls = (_call: ResticCall): boolean => false;
  /** Whether a volume is too large to be copied on its node. */
  isLarge = (volume: string): boolean => volume.length % 2 === 0;
  canCopy = (): boolean => true;
  /** What the watchers have copied, by path. */
  private readonly copies = new Map<string, string>();
  private readonly clock: Clock;
  private count = 0;

  constructor({ clock }: { readonly clock: Clock }) {
    this.clock = clock;
  }

  async run(restic: Restic, call: ResticCall): Promise<readonly string[]> {
    const { signal } = restic.options;
    const engine = restic.engine as unknown as ResticHost;
    if (this.stalls(call)) await this.clock.sleep(Number.MAX_SAFE_INTEGER, signal);
    await engine.step(signal);
    const lines = await this.answer(restic, engine, call);
    await engine.step(signal);
    return lines;
  }

  /** Stands in for `volumeWatchers.start`. */
  async watch({ context, operation, signal }: OperationRun): Promise<VolumeWatcher> {
    const engine = context.pool.engine(operation.sourceNodeId) as unknown as ResticHost;
    const marks = new Map<string, string>();
    const copyOf = (name: string): string => `/copies/${operation.id}/${name}`;
    const answer = (verb: WatcherVerb, name: string): string => {
      const text = engine.volumes.get(name) ?? '';
      if (verb === 'weigh') return this.isLarge(name) ? '1 ' : '1 1';
      if (verb === 'compare') return marks.get(name) === text ? 'same' : 'changed';
      if (verb === 'mark') marks.set(name, text);
      if (verb === 'copy' && !this.canCopy()) return '11';
      if (verb === 'copy') this.copies.set(copyOf(name), text);
      return '0';
    };
    await engine.step(signal);
    const ask: VolumeWatcher['ask'] = async (verb, names) => {
      await engine.step(signal);
      return names.map((name) => answer(verb, name));
    };
    return { ask, copyOf, end: () => undefined };
  }

  private async answer(restic: Restic, engine: ResticHost, call: ResticCall): Promise<readonly string[]> {
    const { signal } = restic.options;
    const { command, purpose, volumes: [volume] = [] } = call;
    const needs = (lock: 'shared' | 'exclusive'): void => {
      if (this.lock === undefined || (this.lock === 'shared' && lock === 'shared')) return;
      throw restic.failure(call, 'repository is already locked');
    };
    if (command.includes('init')) this.exists = true;
    if (!this.exists) throw restic.failure(call, MISSING_REPOSITORY);
    if (command.includes('snapshots')) {
      const listed = this.snapshots.map((one) => ({ ...one, time: new Date(one.takenAtMs), original: one.formerId }));
      return [JSON.stringify(listed)];
    }
    if (command.includes('backup')) {
      needs('shared');
      return [await this.save(engine, call, signal)];
    }
    if (purpose === 'restore the snapshot') {
      engine.volumes.set(volume?.name ?? '', 'partial');
      await engine.step(signal);
      engine.volumes.set(volume?.name ?? '', this.snapshots.find(({ id }) => id === command.at(-1))?.data);
    } else if (purpose === 'list the locks' && this.lock !== undefined) {
      const time = new Date(this.clock.wallTimeMs());
      return [JSON.stringify({ time, exclusive: this.lock === 'exclusive', hostname: 'other' })];
    } else if (purpose === 'mark snapshots as good' || command.includes('forget')) {
      needs('exclusive');
      this.snapshots = this.snapshots.flatMap((one) => {
        const at = command.indexOf(one.id);
        if (at === -1) return [one];
        const tags = [...one.tags, ...(command[at - 1] ?? '').split(',')];
        return command.includes('forget') ? [] : [{ ...one, id: this.newId(), formerId: one.id, tags }];
      });
    }
    return [];
  }

  private async save(engine: ResticHost, call: ResticCall, signal: AbortSignal): Promise<string> {
    const { command, feed, volumes: [volume] = [] } = call;
    const isGated = command.includes(GATED_SCRIPT);
    if (isGated) call.onLine?.(READY_LINE);
    let input = '';
    await feed?.({ writable: true, write: (chunk: Buffer) => Boolean((input += chunk.toString())) } as never, signal);
    const data = volume
      ? (engine.volumes.get(volume.name) ?? '')
      : (this.copies.get(call.binds?.[0]?.source ?? '') ?? input);
    if (isGated) {
      if (this.stalls(call)) await this.clock.sleep(Number.MAX_SAFE_INTEGER, signal);
      call.onLine?.(JSON.stringify({ message_type: 'verbose_status', item: `${DATA_PATH}/` }));
      await engine.step(signal);
    }
    const tags = command.filter((_, index) => command[index - 1] === '--tag');
    const id = this.newId();
    this.snapshots.push({ id, takenAtMs: Date.parse(`${command[command.indexOf('--time') + 1]}Z`), tags, data });
    const totals = { total_bytes_processed: data.length, total_files_processed: Number(data !== '') };
    return JSON.stringify({ message_type: 'summary', snapshot_id: id.slice(0, 8), ...totals });
  }

  private newId(): string {
    this.count += 1;
    return this.count.toString(16).padStart(8, '0').padEnd(64, 'f');
  }
}
