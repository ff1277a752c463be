import { poolOf, sectionsOf } from './pools.ts';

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
    // A process that Skep 0.3.0 or earlier has configured has no twins.
    if (section !== poolOf(section) && answer.startsWith('No such proxy')) continue;
    for (const { pxname, svname, scur, status } of parseStatistics(answer, ['pxname', 'svname', 'scur', 'status'])) {
      if (scur !== '0' || !status.startsWith('MAINT')) busy.add(`${poolOf(pxname)}/${svname}`);
    }
  }
  return busy;
}

/** Reads the answer to "show table" for the table of response times. */
export function parseLatencies(answer: string): { pool: string; ms: number; count: number }[] {
  return [...answer.matchAll(/ key=(\w+):(-?\d+) .* http_req_cnt=(\d+)/g)].map(([, pool = '', ms, count]) => ({
    pool,
    ms: Number(ms),
    count: Number(count),
  }));
}

/** Reads the answer to "show sess": the "POOL/SLOT" of each request. Some versions hide an old process's statistics. */
export function parseRequests(answer: string): string[] {
  // The question itself is always listed.
  if (!answer.includes(' fe=')) throw new Error(`HAProxy listed no requests: ${answer.trim()}`);
  return [...answer.matchAll(/ be=(\w+) srv=(\w+) /g)].map(([, section = '', slot]) => `${poolOf(section)}/${slot}`);
}
