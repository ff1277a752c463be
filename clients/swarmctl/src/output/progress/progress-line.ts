import { escapeLine } from '../../cli/escape.ts';
import { printLine, type TextSink } from '../../cli/terminal.ts';
import { truncate } from '../formatting/format.ts';

/** Without a terminal, a phase gets a line for each of this many parts of its work. */
const PLAIN_STEPS = 10;
/** It also gets one after this long, if that says something new. */
const PLAIN_PERIOD_MS = 60_000;

const NOTHING_SHOWN = { phase: '', wait: '', line: '', step: -1, atMs: 0 };

export interface LinePosition {
  readonly phase: string;
  /** The part of the phase's work that is done, from 0 to 1. */
  readonly share: number;
  /** What the phase waits for. */
  readonly wait?: string;
  /** The present time. Without it, slow work gets no lines between its steps. */
  readonly atMs?: number;
}

/** A line for each phase of some work, which on a terminal changes in place. */
export class ProgressLine {
  readonly #sink: TextSink;
  #shown = NOTHING_SHOWN;

  constructor(sink: TextSink) {
    this.#sink = sink;
  }

  /** A line that stays. */
  note(line: string): void {
    printLine(this.#sink, line);
    this.#shown = NOTHING_SHOWN;
  }

  show(line: string, { phase, share, wait = '', atMs = 0 }: LinePosition): void {
    const before = this.#shown;
    const isSameWork = phase === before.phase && wait === before.wait;
    // The share of work with several parts falls whenever one of them starts, which must not repeat the steps.
    const step = Math.max(Math.floor(share * PLAIN_STEPS), isSameWork ? before.step : 0);
    if (this.#sink.isTty) {
      const up = phase === before.phase ? '\u001b[1A\r\u001b[J' : '';
      if (line !== before.line) this.#sink.writeRaw(`${up}${truncate(escapeLine(line), this.#sink.columns - 1)}\n`);
    } else {
      const isOverdue = atMs - before.atMs >= PLAIN_PERIOD_MS && line !== before.line;
      if (isSameWork && step === before.step && !isOverdue) return;
      printLine(this.#sink, line);
    }
    this.#shown = { phase, wait, line, step, atMs };
  }
}
