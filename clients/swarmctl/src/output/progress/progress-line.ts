import { escapeLine } from '../../cli/escape.ts';
import { printLine, type TextSink } from '../../cli/terminal.ts';
import { truncate } from '../formatting/format.ts';

/** Without a terminal, a phase gets a line for each of this many parts of its work. */
const PLAIN_STEPS = 10;

export interface LinePosition {
  readonly phase: string;
  /** The part of the phase's work that is done, from 0 to 1. */
  readonly share: number;
  /** What the phase waits for. */
  readonly wait?: string;
}

/** A line for each phase of some work, which on a terminal changes in place. */
export class ProgressLine {
  readonly #sink: TextSink;
  #shown = { phase: '', line: '', step: '' };

  constructor(sink: TextSink) {
    this.#sink = sink;
  }

  /** A line that stays. */
  note(line: string): void {
    printLine(this.#sink, line);
    this.#shown = { phase: '', line: '', step: '' };
  }

  show(line: string, { phase, share, wait = '' }: LinePosition): void {
    const step = `${phase} ${wait} ${Math.floor(share * PLAIN_STEPS)}`;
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
