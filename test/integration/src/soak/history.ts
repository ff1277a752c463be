/** Row IDs, as ranges that include their start and exclude their end. */
export type Rows = readonly (readonly [number, number])[];

export interface Span {
  readonly startMs: number;
  readonly endMs: number;
}

/** An acknowledged insert, and the rows that its transaction saw. IDs rise, and writes do not overlap. */
export interface Write extends Span {
  readonly id: number;
  readonly rows: Rows;
}

/** A command that lost its manager has no verdict: its outcome is unknown. */
export type Outcome = 'succeeded' | 'failed' | 'unknown';

export interface Restore extends Span {
  readonly outcome: Outcome;
  readonly backup: Span;
}

/** Reads PostgreSQL's text of a multirange, such as "{[1,4),[6,7)}". */
export function parseRows(text: string): Rows {
  return [...text.matchAll(/\[(\d+),(\d+)\)/g)].map(([, from, to]) => [Number(from), Number(to)]);
}

/**
 * Every write must see all that the write before it saw. A restore that did not fail excuses one exception, in which
 * the rows become those of its backup. A restore that succeeded must have removed the rows that came after its backup.
 */
export function checkHistory(writes: readonly Write[], restores: readonly Restore[]): string[] {
  const violations: string[] = [];
  const unused = new Set(restores.filter(({ outcome }) => outcome !== 'failed'));
  for (const [at, write] of writes.entries()) {
    const previous = writes[at - 1];
    if (previous === undefined) continue;
    const lost = subtract(previous.rows, write.rows);
    if (lost.length === 0) continue;
    const restore = [...unused].find(({ startMs, endMs }) => startMs <= write.endMs && endMs >= previous.startMs);
    if (restore === undefined) violations.push(`write ${write.id} lacks the rows ${describe(lost)}`);
    else unused.delete(restore);
    const missing = restore === undefined ? [] : subtract(savedBy(restore.backup, writes), write.rows);
    if (missing.length > 0) violations.push(`write ${write.id} lacks the backup's rows ${describe(missing)}`);
  }
  for (const { outcome, backup, startMs, endMs } of restores) {
    const next = writes.find((write) => write.startMs >= endMs);
    if (outcome !== 'succeeded' || next === undefined) continue;
    const newer = writes.filter((write) => write.startMs > backup.endMs && write.endMs < startMs);
    const kept = newer.find(({ id }) => subtract([[id, id + 1]], next.rows).length === 0);
    if (kept !== undefined) violations.push(`write ${next.id} follows a restore, but sees the newer row ${kept.id}`);
  }
  return violations;
}

function savedBy(backup: Span, writes: readonly Write[]): Rows {
  return writes.findLast(({ endMs }) => endMs <= backup.startMs)?.rows ?? [];
}

function subtract(rows: Rows, others: Rows): Rows {
  let rest = rows;
  for (const [start, end] of others) {
    rest = rest
      .flatMap(
        ([from, to]): Rows => [
          [from, Math.min(to, start)],
          [Math.max(from, end), to],
        ],
      )
      .filter(([from, to]) => from < to);
  }
  return rest;
}

function describe(rows: Rows): string {
  return rows.map(([from, to]) => `${from} to ${to - 1}`).join(', ');
}
