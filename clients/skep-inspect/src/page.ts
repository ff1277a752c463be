import { InspectError } from './inspect-error.ts';

/** Default number of rows to list. */
export const LIMIT = 1_000;

/** The requested page of a list: the last rows before `before`, or the first rows starting at `from`. */
export interface PageRequest {
  readonly from: number | undefined;
  /** Not included. */
  readonly before: number | undefined;
  readonly limit: number;
}

interface Page<T> {
  readonly rows: readonly T[];
  /** How to go on where rows are left out; for people. */
  readonly hints: readonly string[];
}

/** Parses the paging flags. Throws InspectError if a value is not a whole number. */
export function parsePageRequest(flags: {
  readonly from?: string | undefined;
  readonly before?: string | undefined;
  readonly limit?: string | undefined;
}): PageRequest {
  return {
    from: parse('from', flags.from),
    before: parse('before', flags.before),
    limit: parse('limit', flags.limit) ?? LIMIT,
  };
}

/** Cuts a page out of rows whose index rises by one from each to the next. */
export function cutPage<T extends { readonly index: number }>(all: readonly T[], wish: PageRequest): Page<T> {
  const { from = 0, before = Number.POSITIVE_INFINITY, limit } = wish;
  const wanted = all.filter(({ index }) => index >= from && index < before);
  const rows = wish.from === undefined ? wanted.slice(-limit) : wanted.slice(0, limit);
  const [first, last] = [rows.at(0), rows.at(-1)];
  const [oldest, newest] = [all.at(0), all.at(-1)];
  if (!first || !last || !oldest || !newest) return { rows, hints: [] };
  const hints: string[] = [];
  if (oldest.index < first.index) hints.push(`Earlier items, from ${oldest.index}: --before ${first.index}`);
  if (newest.index > last.index) hints.push(`Later items, up to ${newest.index}: --from ${last.index + 1}`);
  return { rows, hints };
}

function parse(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new InspectError('usage', `Invalid value "${text}" for --${name}. Expected a whole number of at least 1.`);
}
