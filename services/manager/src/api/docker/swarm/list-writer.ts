import { setImmediate as nextTurn } from 'node:timers/promises';
import type { DockerCall } from '../docker-call.ts';

/** A batch takes a few milliseconds to format. */
const BATCH_ITEMS = 250;

interface Batch<T> {
  readonly items: readonly T[];
  readonly variants: readonly string[];
  readonly bytes: Buffer;
}

/**
 * Answers with a JSON array, in batches between which the event loop runs. Objects of the store are immutable, so the
 * bytes of each one are kept for as long as it and this writer exist, and so are the batches of the last long list.
 */
export class ListWriter<T extends object> {
  private readonly items = new WeakMap<T, { readonly variant: string; readonly bytes: Buffer }>();
  private batches: readonly Batch<T>[] = [];

  /** `variant` names whatever the JSON of an item depends on beside the item. */
  async reply(
    call: DockerCall,
    all: readonly T[],
    format: (item: T) => object,
    variant: (item: T) => string = () => '',
  ): Promise<void> {
    if (all.length === 0) return call.reply(200, []);
    call.response.writeHead(200, { 'content-type': 'application/json' });
    const isLong = all.length > BATCH_ITEMS;
    const batches = isLong ? [...this.batches] : [];
    for (let at = 0; at * BATCH_ITEMS < all.length; at += 1) {
      const items = all.slice(at * BATCH_ITEMS, (at + 1) * BATCH_ITEMS);
      const variants = items.map(variant);
      let batch = batches[at];
      if (batch === undefined || !isSameList(batch.items, items) || !isSameList(batch.variants, variants)) {
        const bytes = Buffer.concat(items.map((item, index) => this.bytesOf(item, variants[index] ?? '', format)));
        if (at === 0) bytes.write('[');
        batch = batches[at] = { items, variants, bytes };
      }
      if (isLong) await Promise.all([call.write(batch.bytes), nextTurn()]);
      else call.response.write(batch.bytes);
    }
    if (isLong) this.batches = batches.slice(0, Math.ceil(all.length / BATCH_ITEMS));
    call.response.end(']\n');
  }

  /** With a comma in front. */
  private bytesOf(item: T, variant: string, format: (item: T) => object): Buffer {
    const known = this.items.get(item);
    if (known?.variant === variant) return known.bytes;
    const bytes = Buffer.from(`,${JSON.stringify(format(item))}`);
    this.items.set(item, { variant, bytes });
    return bytes;
  }
}

export function isSameList<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index]);
}
