import { compareText } from '@skep/base';
import { isObjectId } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { PastView, sharedBytesOf, type StoreView } from '@skep/store';

/** Objects in one answer at most. */
export const PAGE_SIZE_MAX = 1_000;
/**
 * A page holds no more of its objects, as JSON, than this, but always one. An answer may have 2 MiB on the wire, where
 * objects are shorter, and more than the objects is in it.
 */
export const PAGE_BYTES_MAX = 1_536 * 1024;

/** Which page is asked for. */
export interface PageRequest {
  /** 1 to 1000; 0 means 1000. */
  readonly pageSize: number;
  /** From the page before: the version of the list, and the last id. Empty for the first. */
  readonly pageToken: string;
}

/** One page, and how to ask for the next. */
export interface Page<T> {
  readonly items: readonly T[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
}

/**
 * A list in pages, all of one version: the first page's is the present, and its token tells the next ones. Any manager
 * can go on with it, for as long as the changes since are held. `view` is to be used without an `await`.
 */
export class PagedView {
  /** The store at the version of the list. */
  readonly view: StoreView;
  /** Of the page before; empty for the first. */
  readonly lastId: string;
  private readonly versionIndex: number;
  private readonly size: number;

  /** Throws RpcError: invalid-argument, or out-of-range when the version can't be seen any more. */
  constructor(present: StoreView, request: PageRequest) {
    this.size = pageSizeOf(request);
    const { versionIndex, lastId } = parseToken(request.pageToken, present.versionIndex);
    this.lastId = lastId;
    this.versionIndex = versionIndex;
    const view = PastView.of(present, versionIndex);
    if (view === undefined) throw outOfRange(versionIndex, present);
    this.view = view;
  }

  /** Cuts the page out of objects ordered by id; of those, only the ones that `accepts` takes. */
  cut<T extends { readonly id: string }>(ordered: readonly T[], accepts: (object: T) => boolean = () => true): Page<T> {
    const items: T[] = [];
    let bytes = 0;
    for (let at = startOf(ordered, this.lastId); at < ordered.length; at += 1) {
      const object = ordered[at];
      if (object === undefined || !accepts(object)) continue;
      const last = items.at(-1);
      bytes += sharedBytesOf(object);
      if (last !== undefined && (items.length === this.size || bytes > PAGE_BYTES_MAX)) {
        return { items, nextPageToken: `${this.versionIndex}.${last.id}` };
      }
      items.push(object);
    }
    return { items, nextPageToken: '' };
  }
}

/** One list, ordered by id and without repetition, from several. */
export function mergeById<T extends { readonly id: string }>(lists: readonly (readonly T[])[]): readonly T[] {
  const [first] = lists;
  if (first !== undefined && lists.length === 1) return first;
  const byId = new Map(lists.flat().map((object) => [object.id, object]));
  return [...byId.values()].sort((a, b) => compareText(a.id, b.id));
}

/** Throws RpcError: invalid-argument. */
export function pageSizeOf({ pageSize }: PageRequest): number {
  if (!Number.isInteger(pageSize) || pageSize < 0 || pageSize > PAGE_SIZE_MAX) {
    throw new RpcError('invalid-argument', `page_size: ${pageSize} given, wanted 0 to ${PAGE_SIZE_MAX}.`);
  }
  return pageSize === 0 ? PAGE_SIZE_MAX : pageSize;
}

function parseToken(token: string, presentVersion: number): { readonly versionIndex: number; readonly lastId: string } {
  if (token === '') return { versionIndex: presentVersion, lastId: '' };
  const [, version = '', lastId = ''] = /^(\d{1,15})\.(.+)$/.exec(token) ?? [];
  if (!isObjectId(lastId))
    throw new RpcError(
      'invalid-argument',
      `page_token: "${token}" is not a valid page token. Use the one from the previous page.`,
    );
  return { versionIndex: Number(version), lastId };
}

function outOfRange(versionIndex: number, present: StoreView): RpcError {
  const now = present.versionIndex;
  const why =
    versionIndex > now
      ? `this manager has applied only version ${now}. Try again, or ask another manager.`
      : `the oldest version still available is ${present.changes.floor}. List again from the first page.`;
  return new RpcError('out-of-range', `page_token: the list is at version ${versionIndex}, but ${why}`);
}

/** Position of the first object after the last one of the page before. */
function startOf(ordered: readonly { readonly id: string }[], lastId: string): number {
  if (lastId === '') return 0;
  let low = 0;
  let high = ordered.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ordered[middle]?.id ?? '') <= lastId) low = middle + 1;
    else high = middle;
  }
  return low;
}
