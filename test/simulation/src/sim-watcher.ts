import { assert, type SeededRandom } from '@skep/base';
import type { LogIndex } from '@skep/raft';
import type { SimScheduler, StoreChecker, Trace } from '@skep/testing/simulation';
import type { SimManager } from './sim-manager.ts';

/** Between two looks; the watcher may be at another manager each time. */
const LOOK_PERIOD_MS_MAX = 400;
/** Commits taken at one look, so that a watcher is mostly behind. */
const COMMITS_MAX = 20;

export interface SimWatcherOptions {
  readonly name: string;
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly trace: Trace;
  readonly storeChecker: StoreChecker;
  managers(): readonly SimManager[];
}

/**
 * A caller that follows all changes, and resumes from where it was at whatever manager it finds next: one that leads or
 * lags, that has restarted, or has installed a snapshot. It must see the one history, without a gap and nothing twice.
 */
export class SimWatcher {
  isEnding = false;
  private readonly options: SimWatcherOptions;
  private position: LogIndex = 0;
  private last: string | undefined;

  constructor(options: SimWatcherOptions) {
    this.options = options;
  }

  start(): void {
    const { scheduler, random } = this.options;
    if (this.isEnding) return;
    scheduler.schedule(random.nextFloat() * LOOK_PERIOD_MS_MAX, undefined, () => {
      this.look();
      this.start();
    });
  }

  private look(): void {
    const { scheduler, random, trace, storeChecker, name } = this.options;
    const running = this.options.managers().filter((manager) => manager.isRunning);
    const manager = running.length === 0 ? undefined : random.pick(running);
    const view = manager?.node?.view;
    // A manager that lags behind would first make sure that it has what the watcher has seen, as for a read.
    if (manager === undefined || view === undefined || view.versionIndex < this.position) return;
    if (this.last !== undefined && this.last !== manager.nodeId) trace.note(scheduler.nowMs, name, 'watch-moved');
    this.last = manager.nodeId;
    const commits = view.changes.after(this.position, random.nextInt(1, COMMITS_MAX));
    // Snapshots carry the newest changes, and no run makes more of them than a manager holds.
    assert(commits !== undefined, `${manager.nodeId} must hold the changes after ${this.position}`);
    storeChecker.checkWatch(`${name} at ${manager.nodeId}`, this.position, commits);
    const [first] = commits;
    if (first !== undefined) trace.mark(scheduler.nowMs, name, 'watch-resumed', `${manager.nodeId} ${this.position}`);
    this.position = commits.at(-1)?.versionIndex ?? this.position;
  }
}
