import { compareText } from '@skep/base';
import type { AuditRecord } from '@skep/contracts';
import type { ArchivePosition } from '@skep/ports';
import { AUDIT, parseJson } from './entry-codecs.ts';
import type { HistoryReader } from './history-reader.ts';

/** Records are archived in the order of their commits, and listed by their own time. The two differ by so much. */
const DISORDER_MS = 60_000;

export interface AuditQuery {
  readonly sinceAtMs: number;
  readonly accepts: (record: AuditRecord) => boolean;
  readonly limit: number;
}

/** The oldest archived records that the query accepts, ordered by ID. */
export async function readPastAuditRecords(
  reader: HistoryReader,
  { sinceAtMs, accepts, limit }: AuditQuery,
): Promise<readonly AuditRecord[]> {
  let records: AuditRecord[] = [];
  for await (const page of reader.pages(AUDIT, { after: await findStart(reader, sinceAtMs - DISORDER_MS) })) {
    const parsed = page.map(parseJson).filter((record) => record !== undefined) as AuditRecord[];
    records = [...records, ...parsed.filter(accepts)].sort((a, b) => compareText(a.id, b.id)).slice(0, limit);
    const lastAtMs = records[limit - 1]?.atMs ?? Number.POSITIVE_INFINITY;
    if ((page.at(-1)?.atMs ?? 0) > lastAtMs + DISORDER_MS) break;
  }
  return records;
}

/** Bisects the versions for the position before the first entry at or after a time. */
async function findStart(reader: HistoryReader, atMs: number): Promise<ArchivePosition> {
  const endOf = (version: number): ArchivePosition => [version, Number.MAX_SAFE_INTEGER];
  const [newest] = await reader.read(AUDIT, { newestFirst: true, limit: 1 });
  let low = 0;
  for (let high = newest?.position[0] ?? 0; low < high; ) {
    const middle = Math.floor((low + high) / 2);
    const [next] = await reader.read(AUDIT, { after: endOf(middle), limit: 1 });
    if (next !== undefined && next.atMs < atMs) low = next.position[0];
    else high = middle;
  }
  return endOf(low);
}
