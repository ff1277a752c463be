import type { ExpiredTimeout } from '@skep/contracts';
import { poolOf, sectionsOf } from '../pools.ts';
import { REPEAT_SERVER } from '../render/render-common.ts';

/** Reads the answer to "show stat": one record for each row, with the named columns. */
export function parseStatistics<Column extends string>(
  answer: string,
  columns: readonly Column[],
): Record<Column, string>[] {
  const [head = '', ...rows] = answer.trim().split('\n');
  if (!head.startsWith('# pxname,')) throw new Error(`HAProxy gave no statistics: ${head}`);
  const names = head.slice(2).split(',');
  const places = columns.map((column) => [column, names.indexOf(column)] as const);
  return rows.map((row) => {
    const cells = row.split(',');
    return Object.fromEntries(places.map(([column, at]) => [column, cells[at] ?? ''])) as Record<Column, string>;
  });
}

/** With more pools to look at than this, one question about all of them is faster. */
const POOL_QUESTIONS_MAX = 16;

/** Each "POOL/SLOT" that has requests or can still get some, in at least these pools and their twins. */
export async function askBusySlots(
  pools: readonly string[],
  ask: (line: string) => Promise<string>,
): Promise<Set<string>> {
  const busy = new Set<string>();
  for (const section of pools.length > POOL_QUESTIONS_MAX ? ['-1'] : pools.flatMap(sectionsOf)) {
    const answer = await ask(`show stat ${section} 4 -1`);
    for (const { pxname, svname, scur, status } of parseStatistics(answer, ['pxname', 'svname', 'scur', 'status'])) {
      if (scur !== '0' || !status.startsWith('MAINT')) busy.add(`${poolOf(pxname)}/${svname}`);
    }
  }
  return busy;
}

/** Reads "show table" for ANSWERS_TABLE: the listed counts by key, and how many entries the whole table has. */
export function parseAnswerCounts(answer: string): { counts: [string, number][]; entryCount: number } {
  const entryCount = /^# table: .* used:(\d+)/.exec(answer)?.[1];
  if (entryCount === undefined) throw new Error(`HAProxy listed no counts: ${answer.slice(0, 200).trim()}`);
  return { counts: countsIn(answer, / key=(\S+) .* http_req_cnt=(\d+)/g), entryCount: Number(entryCount) };
}

/** Reads "show table" for POOLS_TABLE. */
export function parseUnansweredCounts(answer: string): Map<string, number> {
  return new Map(countsIn(answer, / key=(\S+) .* gpc1=(\d+)/g));
}

function countsIn(answer: string, entry: RegExp): [string, number][] {
  return Array.from(answer.matchAll(entry), (match) => [match[1] ?? '', Number(match[2])]);
}

export interface FailureLine {
  readonly pool: string;
  readonly slot: string;
  /** Whether this was a second attempt. If so, `path` is the rewritten one that the task got. */
  readonly isRepeat: boolean;
  readonly status: number;
  /** The pool's count of unanswered requests, with this one. 0 if the task has answered. */
  readonly unansweredCount: number;
  /** The start of the second in which this method and path were last answered below 500. 0 if that is unknown. */
  readonly workedAtMs: number;
  readonly timeout?: ExpiredTimeout;
  readonly method: string;
  /** One character for each byte. */
  readonly path: string;
}

/** Six fields of the syslog header, and then FAILURE_FORMAT. */
const FAILURE =
  /^(?:\S+ ){6}failed \d+ (\w+) (\w+) (\S+) (5\d\d) (\S+) (-|\d+) (-|\d+) (-|\d+) (-|\d+) ((?:[0-9A-F]{2})+) (\S+)/;

/** Reads lines of FAILURES_RING. It also has requests that were not counted as 5xx, which are left out. */
export function parseFailures(lines: readonly string[]): FailureLine[] {
  return lines.flatMap((line) => {
    const [, frontend, section = '', slot = '', status, answer, count, limitMs, grpcMs, worked, hex = '', method] =
      FAILURE.exec(line) ?? [];
    if (method === undefined || slot === REPEAT_SERVER || (answer === '-' && count === '-')) return [];
    const isExpired = status === '504' && answer === '-';
    return {
      pool: poolOf(section),
      slot,
      isRepeat: frontend === 'repeat',
      status: Number(status),
      unansweredCount: Number(count) || 0,
      workedAtMs: (Number(worked) || 0) * 1000,
      ...(isExpired && { timeout: { durationMs: Number(limitMs), isIdleTimeout: grpcMs !== '-' } }),
      method,
      path: Buffer.from(hex, 'hex').toString('latin1'),
    };
  });
}

/** Reads the answer to "show sess": the "POOL/SLOT" of each request. Some versions hide an old process's statistics. */
export function parseRequests(answer: string): { readonly id: string; readonly slot: string }[] {
  // The question itself is always listed.
  if (!answer.includes(' fe=')) throw new Error(`HAProxy listed no requests: ${answer.trim()}`);
  const lines = [...answer.matchAll(/^(\w+): .* be=(\w+) srv=(\w+) /gm)];
  return lines.map(([, id = '', section = '', slot]) => ({ id, slot: `${poolOf(section)}/${slot}` }));
}
