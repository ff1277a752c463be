import { TrailedCommand } from '../commands/trailed-command.ts';
import type { Restic } from './restic.ts';

export type Reader = Pick<Restic, 'start' | 'failure'>;

/** Throws at its end unless restic succeeded and nothing was lost. A reader that leaves early kills restic. */
export async function* outputOf(restic: Reader, words: readonly string[], within: AbortSignal): AsyncGenerator<Buffer> {
  const trailed = new TrailedCommand(['restic', ...words]);
  const call = { purpose: 'read the backup', command: trailed.command };
  const over = new AbortController();
  try {
    const helper = await restic.start(call, { signal: AbortSignal.any([within, over.signal]) });
    yield* trailed.output(helper.stdout.iterator({ destroyOnReturn: false }));
    helper.stdin.end();
    const { stderr } = await helper.exited;
    if (trailed.exitCode !== 0) throw restic.failure(call, stderr || 'its output was cut off');
  } finally {
    over.abort();
  }
}
