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

/** Reads the answer to "show stat" for servers: each "POOL/SLOT" that has requests, or can still get some. */
export function parseBusySlots(answer: string): string[] {
  return parseStatistics(answer, ['pxname', 'svname', 'scur', 'status'])
    .filter(({ scur, status }) => scur !== '0' || !status.startsWith('MAINT'))
    .map(({ pxname, svname }) => `${pxname}/${svname}`);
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
  return [...answer.matchAll(/ be=(\w+) srv=(\w+) /g)].map(([, pool, slot]) => `${pool}/${slot}`);
}
