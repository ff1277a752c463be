import type { FailureSample } from '@skep/contracts';
import type { Clock } from '@skep/ports';
import type { CheckedRoute } from '../checked-plan.ts';
import {
  type FailureLine,
  parseAnswerCounts,
  parseFailures,
  parseUnansweredCounts,
} from '../haproxy/haproxy-tables.ts';
import { type Pool, slotNameOf } from '../pools.ts';
import { REPEAT_SERVER } from '../render/render-common.ts';
import { ANSWERS_TABLE, FAILURES_RING, POOLS_TABLE } from '../render/render-counters.ts';

/** HAProxy reads the clock once for a batch of events, so an entry can be a little newer than it says. */
const CLOCK_LAG_MS = 200;

/** The route and task that answers are counted for. The task's ID is empty for answers that involve no task. */
export interface Source {
  readonly route: CheckedRoute;
  readonly taskId: string;
}

export interface AnswerSink {
  /** The class is the first digit of the status. */
  addAnswers(source: Source, statusClass: number, count: number): void;
  addTimes(source: Source, ms: number, count: number): void;
  addFailure(source: Source, failure: Omit<FailureSample, 'count'>): void;
}

type Ask = (line: string) => Promise<string>;

/** Reads the counters of one HAProxy process, and passes on what is new in them. */
export class AnswerReader {
  private readonly sink: AnswerSink;
  private readonly clock: Pick<Clock, 'wallTimeMs'>;
  /** By "POOL/SLOT", and by "POOL/" for no slot. An entry stays until it is replaced, because answers can come late. */
  private readonly sources = new Map<string, Source>();
  private answerCounts = new Map<string, number>();
  private readonly unansweredCounts = new Map<string, number>();
  private readAtMs = 0;
  private lastLine = '';
  /** Whether the ring may get more lines: a failure is counted when its response begins, but logged when it ends. */
  private awaitsLines = false;

  constructor(sink: AnswerSink, clock: Pick<Clock, 'wallTimeMs'>) {
    this.sink = sink;
    this.clock = clock;
  }

  /** What is read from now on belongs to these routes and tasks. */
  follow(pools: readonly Pool[]): void {
    for (const { name, route, slots } of pools) {
      if (route === undefined) continue;
      this.sources.set(`${name}/`, { route, taskId: '' });
      for (const [index, slot] of slots.entries()) {
        if (slot?.isRetired !== false) continue;
        this.sources.set(`${name}/${slotNameOf(index)}`, { route, taskId: slot.backend.id });
      }
    }
  }

  /** Reads first, so that the next owner of a slot or a pool gets neither the counts nor the paths of the last one. */
  async handOver(ask: Ask, pools: readonly Pool[]): Promise<void> {
    this.awaitsLines = true;
    await this.read(ask, 'recent');
    this.follow(pools);
  }

  /** Reading the recent entries is cheaper. It can miss some if the clock is set back, which a later read makes up. */
  async read(ask: Ask, extent: 'recent' | 'all'): Promise<void> {
    const hasFailed = await this.readAnswers(ask, extent);
    const unanswered = parseUnansweredCounts(await ask(`show table ${POOLS_TABLE} data.gpc1 gt 0`));
    const hasNews = hasFailed || [...unanswered].some(([pool, count]) => count > this.unansweredIn(pool));
    if (!hasNews && !this.awaitsLines && extent === 'recent') return;
    this.awaitsLines = hasNews;
    const lines = await this.readNewLines(ask);
    for (const line of lines) {
      const source = this.sourceOf(line.pool, line.slot);
      const prefix = line.isRepeat && source?.route.stripsPrefix === true ? source.route.path : '';
      const age = line.workedAtMs > 0 && { workedAgoMs: Math.max(0, Math.round(this.readAtMs - line.workedAtMs)) };
      if (source !== undefined) this.sink.addFailure(source, { ...line, ...age, path: prefix + line.path });
    }
    const byPool = Map.groupBy(lines, ({ pool }) => pool);
    for (const pool of new Set([...unanswered.keys(), ...byPool.keys()])) {
      this.addUnanswered(pool, unanswered.get(pool) ?? 0, byPool.get(pool) ?? []);
    }
  }

  /** Resolves with whether a task has answered 5xx. */
  private async readAnswers(ask: Ask, extent: 'recent' | 'all'): Promise<boolean> {
    const nowMs = this.clock.wallTimeMs();
    const sinceMs = extent === 'all' ? 0 : Math.max(0, Math.min(this.readAtMs, nowMs) - CLOCK_LAG_MS);
    const answer = await ask(`show table ${ANSWERS_TABLE} data.gpt0 ge ${Math.floor(sinceMs / 1000)}`);
    const { counts, entryCount } = parseAnswerCounts(answer);
    this.readAtMs = nowMs;
    let hasFailed = false;
    for (const [key, count] of counts) {
      const before = this.answerCounts.get(key) ?? 0;
      if (count === before) continue;
      // A substring would keep the whole answer in memory.
      this.answerCounts.set(before === 0 ? structuredClone(key) : key, count);
      // A full table drops entries, which then start again.
      const added = count > before ? count - before : count;
      const [slot = '', statusClass, pool = '', ms] = key.split(':');
      const source = this.sourceOf(pool, slot);
      if (source === undefined) continue;
      if (slot !== REPEAT_SERVER) this.sink.addAnswers(source, Number(statusClass), added);
      if (ms !== '') this.sink.addTimes(source, Math.max(0, Number(ms)), added);
      hasFailed ||= statusClass === '5';
    }
    if (counts.length >= entryCount && this.answerCounts.size > counts.length) this.answerCounts = new Map(counts);
    return hasFailed;
  }

  /** Reading does not empty the ring. Each line is unique, and if the last one read is gone, all are new. */
  private async readNewLines(ask: Ask): Promise<FailureLine[]> {
    const lines = (await ask(`show events ${FAILURES_RING}`)).split('\n').filter((line) => line.startsWith('<'));
    const added = lines.slice(lines.findLastIndex((line) => line.trimEnd() === this.lastLine) + 1);
    this.lastLine = added.at(-1)?.trimEnd() ?? this.lastLine;
    return parseFailures(added);
  }

  /**
   * Only the ring says which task has not answered. If lines were overwritten, the pool's count is shared out among the
   * remaining ones.
   */
  private addUnanswered(pool: string, tableCount: number, lines: readonly FailureLine[]): void {
    const before = this.unansweredIn(pool);
    const uncounted = lines.filter(({ unansweredCount }) => unansweredCount > before);
    const count = Math.max(before, tableCount, ...uncounted.map(({ unansweredCount }) => unansweredCount));
    if (count === before) return;
    this.unansweredCounts.set(pool, count);
    const slots = uncounted.length === 0 ? [''] : uncounted.map(({ slot }) => slot);
    const shareUpTo = (index: number): number => Math.floor(((count - before) * index) / slots.length);
    for (const [index, slot] of slots.entries()) {
      const source = this.sourceOf(pool, slot);
      if (source !== undefined) this.sink.addAnswers(source, 5, shareUpTo(index + 1) - shareUpTo(index));
    }
  }

  private unansweredIn(pool: string): number {
    return this.unansweredCounts.get(pool) ?? 0;
  }

  private sourceOf(pool: string, slot: string): Source | undefined {
    return this.sources.get(`${pool}/${slot}`) ?? this.sources.get(`${pool}/`);
  }
}
