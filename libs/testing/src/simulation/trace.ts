/** Lines kept for the report of a failure when not all of them are wanted. */
const LINES_KEPT = 400;

/**
 * What happened in a run, in order. Its hash stands for the run: two runs of one seed have the same, or something in
 * them did not come from the seed.
 */
export class Trace {
  private low = 0x811c9dc5;
  private high = 0x01000193;
  private count = 0;
  private kept: Parameters<typeof lineOf>[] = [];
  private readonly markCounts = new Map<string, number>();
  private readonly write: ((line: string) => void) | undefined;

  /** `write` gets every line as it comes. */
  constructor(write?: (line: string) => void) {
    this.write = write;
  }

  get length(): number {
    return this.count;
  }

  /** 16 hex digits. */
  get hash(): string {
    return [this.high, this.low].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
  }

  note(atMs: number, who: string, what: string, a: string | number = '', b: string | number = ''): void {
    this.count += 1;
    this.mix(atMs);
    this.mix(who);
    this.mix(what);
    this.mix(a);
    this.mix(b);
    if (this.write !== undefined) this.write(lineOf(atMs, who, what, a, b));
  }

  /** For rare events: these lines are kept for a report in any case. */
  mark(atMs: number, who: string, what: string, detail: string | number = ''): void {
    this.note(atMs, who, what, detail);
    this.markCounts.set(what, (this.markCounts.get(what) ?? 0) + 1);
    if (this.kept.length >= 2 * LINES_KEPT) this.kept = this.kept.slice(LINES_KEPT);
    this.kept.push([atMs, who, what, detail, '']);
  }

  /** The last marks. */
  marks(): readonly string[] {
    return this.kept.slice(-LINES_KEPT).map((parts) => lineOf(...parts));
  }

  /** How often each kind of rare event has come to pass. */
  counts(): ReadonlyMap<string, number> {
    return this.markCounts;
  }

  private mix(value: string | number): void {
    if (typeof value === 'string') {
      for (let at = 0; at < value.length; at++) this.mixWord(value.charCodeAt(at));
      return;
    }
    // Virtual time is a fraction of milliseconds: nanoseconds tell runs apart.
    this.mixWord(Math.floor(value));
    this.mixWord(Math.floor((value - Math.floor(value)) * 1e6));
  }

  private mixWord(word: number): void {
    this.low = Math.imul(this.low ^ word, 0x01000193);
    this.high = Math.imul((this.high ^ this.low) >>> 0, 0x85ebca6b) ^ (this.high >>> 13);
  }
}

function lineOf(atMs: number, who: string, what: string, a: string | number, b: string | number): string {
  return `${atMs.toFixed(3).padStart(12)} ${who.padEnd(6)} ${what} ${a} ${b}`.trimEnd();
}
