import { setImmediate as nextTurn } from 'node:timers/promises';
import type { DockerCall } from '../docker-call.ts';

/** A batch takes a few milliseconds to format, and is all that a slow client keeps in memory. */
const BATCH_ITEMS = 250;

/**
 * Answers with a JSON array, in batches between which the event loop runs. Objects of the store are immutable, so the
 * bytes of each one and of each batch are kept for as long as the objects and this writer exist.
 */
export class ListWriter<T extends object> {
  private readonly items = new WeakMap<T, { readonly variant: string; readonly bytes: Buffer }>();

  /** `variant` names whatever the JSON of an item depends on beside the item. */
  async reply(
    call: DockerCall,
    items: readonly T[],
    format: (item: T) => object,
    variant: (item: T) => string = () => '',
  ): Promise<void> {
    call.response.writeHead(200, { 'content-type': 'application/json' });
    let last: Buffer = Buffer.from('[');
    for (let start = 0; start < items.length; start += BATCH_ITEMS) {
      if (start > 0) await Promise.all([call.write(last), nextTurn()]);
      const parts = items.slice(start, start + BATCH_ITEMS).map((item) => this.bytesOf(item, variant(item), format));
      last = Buffer.concat(parts);
      if (start === 0) last.write('[');
    }
    call.response.write(last);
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
