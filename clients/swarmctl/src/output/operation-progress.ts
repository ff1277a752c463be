import { formatBytes } from '@skep/compose/values';
import type { WatchVolumeOperationResponse } from '@skep/contracts';
import { escapeLine } from '../cli/escape.ts';
import { printLine, type TextSink } from '../cli/terminal.ts';
import { truncate } from './format.ts';

const BAR_WIDTH = 30;
/** Without a terminal, a phase gets a line for each of this many parts of its work. */
const PLAIN_STEPS = 10;

/** Shows an operation on a volume: a line for each phase, which on a terminal has a bar that changes in place. */
export class OperationDisplay {
  readonly #sink: TextSink;
  #shown = { phase: '', line: '', step: '' };

  constructor(sink: TextSink) {
    this.#sink = sink;
  }

  show({ operation, doneBytes, totalBytes, awaitedNode, awaited = '' }: WatchVolumeOperationResponse): void {
    const { phase, volumes } = operation;
    const share = totalBytes === 0 ? undefined : Math.min(1, doneBytes / totalBytes);
    const parts = [`${volumes.join(', ')}: ${phase.replaceAll('-', ' ')}`];
    const wait = awaitedNode === '' ? awaited : `node ${awaitedNode}`;
    if (wait !== '') parts.push(`(waiting for ${wait})`);
    else if (share !== undefined) {
      if (this.#sink.isTty) parts.push(bar(share));
      parts.push(`${Math.floor(share * 100)}% of ${formatBytes(totalBytes)}`);
    } else if (doneBytes > 0) parts.push(formatBytes(doneBytes));
    const step = `${phase} ${wait} ${Math.floor((share ?? 0) * PLAIN_STEPS)}`;
    const line = parts.join(' ');
    const before = this.#shown;
    this.#shown = { phase, line, step };
    if (!this.#sink.isTty) {
      if (step !== before.step) printLine(this.#sink, line);
    } else if (line !== before.line) {
      const up = phase === before.phase ? '\u001b[1A\r\u001b[J' : '';
      this.#sink.writeRaw(`${up}${truncate(escapeLine(line), this.#sink.columns - 1)}\n`);
    }
  }
}

function bar(share: number): string {
  return `[${`${'='.repeat(Math.max(0, Math.round(share * BAR_WIDTH) - 1))}>`.padEnd(BAR_WIDTH)}]`;
}
