// Saves volumes as they are in one pause or stop, and keeps that short. See decision 61.
import { mustExist } from '@skep/base';
import type { BackupMethod } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { Interruption } from '../../local-volumes/operation-errors.ts';
import { allSettled, type OperationGroup } from '../../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import type { SavedVolume } from './saved-volumes.ts';
import { type PassOptions, readEach } from './volume-passes.ts';
import type { VolumeWatcher } from './volume-watcher.ts';
import { COPIED_BYTES_MAX, type WatcherVerb } from './watcher-script.ts';

/** Comparing a file with its copy takes as long as comparing so many bytes. */
const FILE_COST_BYTES = 16 * 1024;
/** Changes of more than this are uploaded while the users still run. */
const CATCH_UP_BYTES_MIN = 64 * 1024 ** 2;
/** Files that were renewed must be older than the next mark, or the pause would read them again. */
const MARK_DELAY_MS = 3_000;
/** rsync's exit code if files vanished while it ran. */
const VANISHED = '24';

interface HeldVolume extends SavedVolume {
  /** It is copied on its node during the pause, and restic reads the copy afterwards. */
  isCopied: boolean;
  /** Those of its snapshot: of the first pass, and from `prepare` on of the one that will count. */
  tags: readonly string[];
  /** Whether the files that seem unchanged since its first pass are. */
  isTrusted: boolean;
}

/** The restics that read volumes again while their users are held. */
interface FinalPasses {
  readonly volumes: readonly HeldVolume[];
  /** Those that fit on their nodes wait for the pause. The others start when these have ended. */
  readonly ready: Promise<unknown>;
  readonly read: Promise<unknown>;
  readonly saved: Promise<void>;
}

/** Call `readFirst`, then `prepare` and `capture` around the start of the pause, and `finish` after its end. */
export class HeldVolumes {
  private readonly group: OperationGroup;
  private readonly volumes: readonly HeldVolume[];
  private gate = Promise.withResolvers<void>();
  private passes: readonly FinalPasses[] = [];
  private methodOf: (run: OperationRun) => BackupMethod = () => 'pause';
  private heldAtMs = 0;

  constructor(group: OperationGroup, volumes: readonly SavedVolume[]) {
    this.group = group;
    const small = new Set([...Map.groupBy(volumes, watcherOf).values()].flatMap(smallestOf));
    this.volumes = volumes.map((one) => Object.assign(one, { isCopied: small.has(one), tags: [], isTrusted: false }));
  }

  /** Uploads the large volumes while their users run. */
  readFirst(volumes: readonly HeldVolume[] = this.volumes.filter(({ isCopied }) => !isCopied)): Promise<void> {
    return readEach(this.group, volumes, (volume, options) => this.readInUse(volume, options));
  }

  /** Does all that can be done before the users are held with these methods. It can be repeated with others. */
  async prepare(methodOf: HeldVolumes['methodOf']): Promise<void> {
    await this.abandon();
    this.methodOf = methodOf;
    await this.readFirst(await this.copy(['0', VANISHED]));
    const changed = await this.findChanged(this.volumes.filter(({ isCopied }) => !isCopied));
    const stale = this.volumes.filter((volume) => {
      // A server that stops writes at its end.
      const isStale = methodOf(volume.run) === 'stop' || !deepEqual(volume.tags, this.tagsOf(volume));
      return !volume.isCopied && (isStale || changed.includes(volume) || volume.draft?.isComplete !== true);
    });
    for (const volume of this.volumes) volume.tags = this.tagsOf(volume);
    await this.startPasses(stale).ready;
  }

  /** The only step during which the users must be held. */
  async capture(): Promise<void> {
    if (this.volumes.some((volume) => !deepEqual(volume.tags, this.tagsOf(volume)))) {
      throw new Interruption('a migration ended just before the pause');
    }
    this.heldAtMs = this.group.lead.context.clock.monotonicMs();
    this.gate.resolve();
    const reread = this.passes.flatMap(({ volumes }) => volumes);
    const unchanged = this.volumes.filter((volume) => !volume.isCopied && !reread.includes(volume));
    const [uncopied, changed] = await allSettled([this.copy(['0']), this.findChanged(unchanged)]);
    this.startPasses([...uncopied, ...changed]);
    await Promise.all(this.passes.map(({ read }) => read));
  }

  /** Uploads what the pause has captured. */
  async finish(): Promise<void> {
    await Promise.all(this.passes.map(({ saved }) => saved));
    // The next backup trusts these snapshots, and a paused process can go on writing to a mapped page without a trace.
    const paused = this.passes.flatMap(({ volumes }) => volumes).filter(({ run }) => this.methodOf(run) === 'pause');
    await askAbout(paused, 'renew');
    const copied = this.volumes.filter(({ isCopied }) => isCopied);
    await readEach(this.group, copied, async (volume, options) => {
      const { name, writer, tags } = volume;
      const pass = { kind: 'copy', path: watcherOf(volume).copyOf(name), parent: undefined } as const;
      volume.draft = await writer.saveVolume(name, pass, {
        ...options,
        tags,
        takenAtMs: await writer.nodeTimeMs(this.heldAtMs),
      });
    });
    // The copies are deleted with their watcher, and restic would take a folder that is being emptied as it is.
    await askAbout(copied, 'true');
  }

  /** Ends the restics that wait for a pause, and resolves when none runs any more. */
  async abandon(): Promise<void> {
    const { gate, passes } = this;
    [this.gate, this.passes] = [Promise.withResolvers(), []];
    gate.promise.catch(() => undefined);
    gate.reject(new Interruption('the pause did not begin'));
    await Promise.allSettled(passes.map(({ saved }) => saved));
  }

  private tagsOf(volume: HeldVolume): readonly string[] {
    return volume.tagsFor(this.methodOf(volume.run));
  }

  /** Reads a volume again for as long as that halves what is left for the pause. */
  private async readInUse(volume: HeldVolume, options: PassOptions): Promise<void> {
    const { run, name, writer } = volume;
    const watcher = watcherOf(volume);
    for (let readBytes = volume.allocatedBytes, parent = volume.parent; ; parent = volume.draft.snapshotId) {
      await watcher.ask('mark', [name]);
      volume.tags = volume.tagsFor(volume.method);
      volume.draft = await writer.saveVolume(name, { kind: 'first', parent }, { ...options, tags: volume.tags });
      const changedBytes = Number((await watcher.ask('renew', [name]))[0]);
      volume.isTrusted = changedBytes >= 0;
      if (!(changedBytes >= CATCH_UP_BYTES_MIN && changedBytes <= readBytes / 2)) return;
      readBytes = changedBytes;
      await run.context.clock.sleep(MARK_DELAY_MS, run.signal);
    }
  }

  /** Brings the copies up to date. Returns the volumes for which that failed, and which restic has to read instead. */
  private async copy(goodCodes: readonly string[]): Promise<readonly HeldVolume[]> {
    const answers = await askAbout(
      this.volumes.filter(({ isCopied }) => isCopied),
      'copy',
    );
    const failed = answers.flatMap(([volumes, [code = '']]) => (goodCodes.includes(code) ? [] : volumes));
    for (const volume of failed) volume.isCopied = false;
    return failed;
  }

  private async findChanged(volumes: readonly HeldVolume[]): Promise<readonly HeldVolume[]> {
    return (await askAbout(volumes, 'compare')).flatMap(([own, lines]) => own.filter((_, at) => lines[at] !== 'same'));
  }

  private startPasses(volumes: readonly HeldVolume[]): FinalPasses {
    const opened = this.gate.promise;
    const failed = Promise.withResolvers<never>();
    const readings = new Map(volumes.map((volume) => [volume, Promise.withResolvers<void>()]));
    const readiness: Promise<void>[] = [];
    const readAgain = async (volume: HeldVolume, options: PassOptions): Promise<void> => {
      const { name, writer, tags, isTrusted, draft } = volume;
      const { promise: ready, resolve: onReady } = Promise.withResolvers<void>();
      const { resolve: onRead } = mustExist(readings.get(volume), "a volume's reading");
      readiness.push(ready);
      const pass = {
        kind: 'final',
        parent: isTrusted ? draft?.snapshotId : undefined,
        gate: { opened, onReady, onRead },
      } as const;
      try {
        volume.draft = await writer.saveVolume(name, pass, { ...options, tags });
        onRead();
      } catch (error) {
        failed.reject(error);
        throw error;
      }
    };
    const saved = readEach(this.group, volumes, readAgain, true);
    const unlessFailed = (all: readonly Promise<void>[]): Promise<unknown> =>
      Promise.race([Promise.all(all), failed.promise]);
    const read = unlessFailed([...readings.values()].map(({ promise }) => promise));
    const passes = { volumes, ready: unlessFailed(readiness), read, saved };
    // Each is awaited later, unless another step fails first.
    void Promise.allSettled([passes.ready, read, saved]);
    this.passes = [...this.passes, passes];
    return passes;
  }
}

function watcherOf({ watcher }: SavedVolume): VolumeWatcher {
  return mustExist(watcher, "a volume's watcher");
}

/** Asks each node about its volumes. */
function askAbout(
  volumes: readonly HeldVolume[],
  verb: WatcherVerb,
): Promise<(readonly [readonly HeldVolume[], readonly string[]])[]> {
  const answers = [...Map.groupBy(volumes, watcherOf)].map(async ([watcher, own]) => {
    const names = own.map(({ name }) => name);
    return [own, await watcher.ask(verb, names)] as const;
  });
  return allSettled(answers);
}

/** As many of one node's volumes as it can compare with their copies in a moment. */
function smallestOf(volumes: readonly SavedVolume[]): readonly SavedVolume[] {
  const costOf = ({ allocatedBytes, fileCount = Number.POSITIVE_INFINITY }: SavedVolume): number =>
    Math.min(allocatedBytes + fileCount * FILE_COST_BYTES, Number.MAX_SAFE_INTEGER);
  let roomBytes = COPIED_BYTES_MAX;
  return volumes.toSorted((a, b) => costOf(a) - costOf(b)).filter((volume) => (roomBytes -= costOf(volume)) >= 0);
}
