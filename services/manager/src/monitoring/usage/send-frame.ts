import type { Principal } from '@skep/access';
import { nextTurn } from '@skep/adapter-system';
import type { StreamOutput } from '@skep/ports';

const ROWS_PER_MESSAGE_MAX = 1_000;

interface Frame {
  readonly rows: readonly unknown[];
  readonly continues?: boolean;
  readonly warnings: readonly string[];
}

/** One caller of an RPC that streams frames. */
export interface Watcher<Message> {
  readonly principal: Principal;
  readonly signal: AbortSignal;
  readonly out: StreamOutput<Message>;
}

/** Sends a frame in bounded messages, and lets other work run after each. The last one has the warnings. */
export async function sendFrame<F extends Frame>(out: StreamOutput<F>, frame: NoInfer<F>): Promise<void> {
  for (let start = 0; start === 0 || start < frame.rows.length; start += ROWS_PER_MESSAGE_MAX) {
    const end = start + ROWS_PER_MESSAGE_MAX;
    const part = { ...frame, rows: frame.rows.slice(start, end) };
    await out.write(end < frame.rows.length ? { ...part, continues: true, warnings: [] } : part);
    await nextTurn();
  }
}
