/** The limit for a whole pull that keeps making progress: enough for a large image over a slow connection. */
export const PULL_DEADLINE_MS = 60 * 60_000;
/** How many stall periods a queued layer may wait. It may be behind other clients' pulls, which cannot be seen here. */
const WAITING_STALLS_MAX = 5;

/** Counts the progress of all pulls from one engine, which share its download slots: three, by default. */
export interface PullActivity {
  moves: number;
}

/** Aborts its signal when a pull stands still for a reason other than the engine's queue, or takes too long in all. */
export class PullWatch {
  /** For how long the pull had made no progress when it was aborted. */
  stalledMs: number | undefined;
  readonly signal: AbortSignal;
  private readonly stop = new AbortController();
  private readonly stallMs: number;
  private readonly activity: PullActivity;
  private readonly whole: NodeJS.Timeout;
  private readonly timer: NodeJS.Timeout;
  /** The last step of each layer. */
  private readonly steps = new Map<string, string>();
  private seenMoves: number;
  private stalls = 0;

  constructor(outer: AbortSignal, stallMs: number, activity: PullActivity) {
    this.signal = AbortSignal.any([outer, this.stop.signal]);
    this.stallMs = stallMs;
    this.activity = activity;
    this.seenMoves = activity.moves;
    this.whole = setTimeout(() => this.abort(PULL_DEADLINE_MS), PULL_DEADLINE_MS);
    this.timer = setTimeout(() => this.judgeSilence(), stallMs);
  }

  note(layer: string, step: string): void {
    this.steps.set(layer, step);
    if (step === 'Downloading') this.activity.moves += 1;
    this.stalls = 0;
    this.restart();
  }

  end(): void {
    clearTimeout(this.whole);
    clearTimeout(this.timer);
  }

  /**
   * Aborts a silent pull unless it is only queued for a download slot. The classic image store reports a queued layer
   * as "Waiting". The containerd store does not, so the progress of other pulls counts as evidence too.
   */
  private judgeSilence(): void {
    const steps = new Set(this.steps.values());
    const hasSlot = steps.has('Downloading');
    this.stalls = !hasSlot && this.activity.moves > this.seenMoves ? 0 : this.stalls + 1;
    const stallsMax = !hasSlot && steps.has('Waiting') ? WAITING_STALLS_MAX : 1;
    if (this.stalls < stallsMax) this.restart();
    else this.abort(this.stalls * this.stallMs);
  }

  private restart(): void {
    this.seenMoves = this.activity.moves;
    this.timer.refresh();
  }

  private abort(stalledMs: number): void {
    this.stalledMs = stalledMs;
    this.stop.abort();
  }
}
