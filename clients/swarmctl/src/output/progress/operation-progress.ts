import type { WatchVolumeOperationResponse } from '@skep/contracts';
import { computePace, describeBytesDone, type Pace } from '@skep/objects';
import type { Terminal } from '../../cli/terminal.ts';
import { ProgressLine } from './progress-line.ts';

const BAR_WIDTH_MIN = 10;
const BAR_WIDTH_MAX = 30;
/** The room that the bar leaves, so that it keeps its width while the figures change. */
const FIGURES_WIDTH = ' [] 999.9 MiB of 999.9 MiB, 999.9 MiB/s, 9m59s left '.length;

/** The phases whose names would not tell a user what happens. */
const PHASE_TEXTS: Readonly<Record<string, string>> = {
  releasing: 'switching to the revision',
  withdrawing: 'reverting',
};

/** Shows an operation on volumes: a line for each phase, which on a terminal has a bar that changes in place. */
export class OperationDisplay {
  readonly #terminal: Pick<Terminal, 'err' | 'now'>;
  readonly #line: ProgressLine;
  #pace: Pace | undefined;

  constructor(terminal: Pick<Terminal, 'err' | 'now'>) {
    this.#terminal = terminal;
    this.#line = new ProgressLine(terminal.err);
  }

  show({ operation, doneBytes, totalBytes, awaitedNode, awaited = '' }: WatchVolumeOperationResponse): void {
    const { id, phase, volumes, stack } = operation;
    const { isTty, columns } = this.#terminal.err;
    const atMs = this.#terminal.now();
    this.#pace = computePace(this.#pace, { phase: `${id} ${phase}`, atMs, doneBytes, totalBytes });
    const share = totalBytes === 0 ? 0 : Math.min(1, doneBytes / totalBytes);
    const title = `${stack?.name ?? volumes.join(', ')}: ${PHASE_TEXTS[phase] ?? phase.replaceAll('-', ' ')}`;
    const wait = awaitedNode === '' ? awaited : `node ${awaitedNode}`;
    const width = Math.min(BAR_WIDTH_MAX, columns - title.length - FIGURES_WIDTH);
    const hasBar = isTty && totalBytes > 0 && width >= BAR_WIDTH_MIN;
    const rest = wait === '' ? [hasBar && bar(share, width), describeBytesDone(this.#pace)] : [`(waiting for ${wait})`];
    this.#line.show([title, ...rest].filter(Boolean).join(' '), { phase, share, wait, atMs });
  }
}

function bar(share: number, width: number): string {
  return `[${`${'='.repeat(Math.max(0, Math.round(share * width) - 1))}>`.padEnd(width)}]`;
}
