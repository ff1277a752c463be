import { type Clock, type Random, RpcError } from '@skep/ports';
import { sharedBytesOf } from '@skep/store';
import { PAGE_BYTES_MAX, pageSizeOf } from '../base/paging.ts';

/** Lists whose last page has not been asked for. A further one displaces the one that was used longest ago. */
export const HELD_LISTS_MAX = 8;
/** How long a list waits for the request of its next page. */
export const HELD_MS_MAX = 60_000;

interface ListRequest {
  /** Unset for the whole list. */
  readonly pageSize?: number | undefined;
  readonly pageToken?: string | undefined;
}

interface HeldList<T> {
  readonly subject: string;
  readonly items: readonly T[];
  readonly expiry: AbortController;
}

interface HeldPage<T> {
  readonly items: readonly T[];
  /** Unset on the last page. */
  readonly nextPageToken?: string;
}

/**
 * Pages of lists that are not in the store. restic reads every snapshot to list any, which is slow and may cost money,
 * so a list is read for its first page and kept in memory for the others.
 */
export class HeldLists<T extends object> {
  private readonly dependencies: { readonly clock: Clock; readonly random: Random };
  private readonly lists = new Map<string, HeldList<T>>();

  constructor(dependencies: HeldLists<T>['dependencies']) {
    this.dependencies = dependencies;
  }

  /**
   * `selection` is all that `read` depends on, with the caller's rights: a token is of no use with any other.
   * Throws RpcError: invalid-argument, or out-of-range if the list is no longer held.
   */
  async page(request: ListRequest, selection: unknown, read: () => Promise<readonly T[]>): Promise<HeldPage<T>> {
    const { pageSize, pageToken = '' } = request;
    if (pageSize === undefined && pageToken === '') return { items: await read() };
    const size = pageSizeOf({ pageSize: pageSize ?? 0, pageToken });
    const subject = JSON.stringify(selection);
    const { id, start } = pageToken === '' ? { id: undefined, start: 0 } : parseToken(pageToken);
    const all = id === undefined ? await read() : this.take(id, subject);
    const items = cut(all.slice(start, start + size));
    const end = start + items.length;
    if (end >= all.length) return { items };
    return { items, nextPageToken: `${this.hold(id ?? this.dependencies.random.objectId(), subject, all)}.${end}` };
  }

  private take(id: string, subject: string): readonly T[] {
    const list = this.lists.get(id);
    if (list?.subject !== subject) {
      throw new RpcError('out-of-range', 'page_token: the list is no longer kept. List again from the first page.');
    }
    this.drop(id);
    return list.items;
  }

  private hold(id: string, subject: string, items: readonly T[]): string {
    const [oldest] = this.lists.keys();
    if (oldest !== undefined && this.lists.size >= HELD_LISTS_MAX) this.drop(oldest);
    const expiry = new AbortController();
    this.lists.set(id, { subject, items, expiry });
    void this.dependencies.clock.sleep(HELD_MS_MAX, expiry.signal).then(() => expiry.signal.aborted || this.drop(id));
    return id;
  }

  private drop(id: string): void {
    this.lists.get(id)?.expiry.abort();
    this.lists.delete(id);
  }
}

function parseToken(token: string): { readonly id: string; readonly start: number } {
  const [, id, start] = /^(\w{1,64})\.(\d{1,15})$/.exec(token) ?? [];
  if (id !== undefined) return { id, start: Number(start) };
  throw new RpcError(
    'invalid-argument',
    `page_token: "${token}" is not a valid page token. Use the one from the previous page.`,
  );
}

/** As many as fit in an answer, but always one. */
function cut<T extends object>(items: readonly T[]): readonly T[] {
  let bytes = 0;
  const excess = items.findIndex((item) => (bytes += sharedBytesOf(item)) > PAGE_BYTES_MAX);
  return excess === -1 ? items : items.slice(0, Math.max(1, excess));
}
