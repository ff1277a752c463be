import type { WatchVolumeOperationResponse } from '@skep/contracts';
import { formatCompactBytes } from '@skep/objects';
import type { TextSink } from '../../cli/terminal.ts';
import { ProgressLine } from './progress-line.ts';

const BAR_WIDTH = 30;

/** The phases whose names would not tell a user what happens. */
const PHASE_TEXTS: Readonly<Record<string, string>> = {
  releasing: 'switching to the revision',
  withdrawing: 'reverting',
};

/** Shows an operation on volumes: a line for each phase, which on a terminal has a bar that changes in place. */
export class OperationDisplay {
  readonly #sink: TextSink;
  readonly #line: ProgressLine;

  constructor(sink: TextSink) {
    this.#sink = sink;
    this.#line = new ProgressLine(sink);
  }

  show({ operation, doneBytes, totalBytes, awaitedNode, awaited = '' }: WatchVolumeOperationResponse): void {
    const { phase, volumes, stack } = operation;
    const share = totalBytes === 0 ? undefined : Math.min(1, doneBytes / totalBytes);
    const parts = [`${stack?.name ?? volumes.join(', ')}: ${PHASE_TEXTS[phase] ?? phase.replaceAll('-', ' ')}`];
    const wait = awaitedNode === '' ? awaited : `node ${awaitedNode}`;
    if (wait !== '') parts.push(`(waiting for ${wait})`);
    else if (share !== undefined) {
      if (this.#sink.isTty) parts.push(bar(share));
      parts.push(`${Math.floor(share * 100)}% of ${formatCompactBytes(totalBytes)}`);
    } else if (doneBytes > 0) parts.push(formatCompactBytes(doneBytes));
    this.#line.show(parts.join(' '), { phase, share: share ?? 0, wait });
  }
}

function bar(share: number): string {
  return `[${`${'='.repeat(Math.max(0, Math.round(share * BAR_WIDTH) - 1))}>`.padEnd(BAR_WIDTH)}]`;
}
