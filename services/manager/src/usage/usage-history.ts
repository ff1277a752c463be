import type { UsageRow } from '@skep/contracts';
import { FIGURES } from './usage-rows.ts';

/** An hour at 15-second steps. */
export const HISTORY_FRAMES_MAX = 240;
const HISTORY_AGE_MAX_MS = 3_600_000;
const COLUMNS = ['taskCount', ...FIGURES] as const;

interface PackedFrame {
  readonly atMs: number;
  readonly ids: readonly string[];
  /** Kept with the rows, because a removed service is no longer in the store. */
  readonly stacks: readonly (string | undefined)[];
  /** COLUMNS for each ID, to seven digits. NaN is unknown. */
  readonly values: Float32Array;
}

/** The past frames of one grouping, at 20 bytes a row. Consecutive frames share their lists of IDs if they can. */
export class UsageHistory {
  private readonly grouping: 'service' | 'node';
  private frames: readonly PackedFrame[] = [];

  constructor(grouping: 'service' | 'node') {
    this.grouping = grouping;
  }

  record(atMs: number, rows: readonly UsageRow[], stackOf: (id: string) => string | undefined): void {
    const last = this.frames.at(-1);
    const values = new Float32Array(rows.length * COLUMNS.length);
    for (const [at, row] of rows.entries()) {
      for (const [column, name] of COLUMNS.entries()) values[at * COLUMNS.length + column] = row[name] ?? Number.NaN;
    }
    const ids = rows.map(({ id }) => id);
    const frame = { atMs, ids: reuse(last?.ids, ids), stacks: reuse(last?.stacks, ids.map(stackOf)), values };
    this.frames = [...this.frames.slice(1 - HISTORY_FRAMES_MAX), frame];
  }

  /** The frames of the last hour, oldest first, with the rows that `includes` accepts. Unpacks one at a time. */
  *replay(
    nowMs: number,
    includes: (id: string, stack: string | undefined) => boolean,
  ): Generator<{ readonly atMs: number; readonly rows: readonly UsageRow[] }> {
    for (const { atMs, ids, stacks, values } of this.frames) {
      if (atMs < nowMs - HISTORY_AGE_MAX_MS) continue;
      yield { atMs, rows: ids.flatMap((id, at) => (includes(id, stacks[at]) ? this.unpack(id, values, at) : [])) };
    }
  }

  private unpack(id: string, values: Float32Array, at: number): UsageRow {
    const figures: Partial<Record<(typeof COLUMNS)[number], number>> = {};
    for (const [column, name] of COLUMNS.entries()) {
      const value = values[at * COLUMNS.length + column] ?? Number.NaN;
      if (!Number.isNaN(value)) figures[name] = Math.min(value, Number.MAX_SAFE_INTEGER);
    }
    const [serviceId, nodeId] = this.grouping === 'service' ? [id, ''] : ['', id];
    return { id, name: '', serviceId, nodeId, taskCount: 0, ...figures };
  }
}

function reuse<T>(old: readonly T[] | undefined, fresh: readonly T[]): readonly T[] {
  return old?.length === fresh.length && old.every((item, at) => item === fresh[at]) ? old : fresh;
}
