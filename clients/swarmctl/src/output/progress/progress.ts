import type { ServiceState, SlotProgress, WaitCause } from '@skep/contracts';
import { TASK_STATE_RANK } from '@skep/objects';
import { printLine, type TextSink } from '../../cli/terminal.ts';
import { escapeLine } from '../../cli/escape.ts';
import { truncate } from '../formatting/format.ts';

/** More slots than this are summed up in one line: they would not fit on a screen. Docker's figure. */
const SLOTS_SHOWN_MAX = 20;
const TRANSFERS_SHOWN_MAX = 8;
const REASONS_SHOWN_MAX = 2;
const REASON_LINES_MAX = 10;
const BAR_WIDTH = 30;
const STATE_WIDTH = 10;

/** These can hold an update without a task that would say so. */
const REMARKED: readonly WaitCause[] = ['dependency', 'volume', 'volume-operation', 'updating'];

export interface ServiceProgress extends ServiceState {
  /** Tasks of a job are to complete, those of a service to run. */
  readonly kind: 'service' | 'job';
  /** For a terminal: the transfers of its image that are under way. */
  readonly transferLines?: readonly string[];
}

/** What the service waits for, unless its slots tell. */
export function remarkOf({ wait, slots }: ServiceProgress): string {
  return wait !== undefined && REMARKED.includes(wait.cause) && slots.every(({ error }) => error === '')
    ? wait.text
    : '';
}

/** Shows the progress of a service. */
export interface ProgressDisplay {
  show(progress: ServiceProgress): void;
  /** The state of the service as a whole, which later progress may replace. */
  status(line: string): void;
  /** A remark that stays. */
  note(line: string): void;
}

/** Shows nothing. */
export const QUIET_DISPLAY: ProgressDisplay = { show: () => undefined, status: () => undefined, note: () => undefined };

/** A line for each task of one service: they change in place on a terminal, and are repeated elsewhere. */
export function progressDisplay(sink: TextSink): ProgressDisplay {
  return sink.isTty ? new TtyDisplay(sink) : new PlainDisplay(sink);
}

class TtyDisplay implements ProgressDisplay {
  readonly #sink: TextSink;
  #shown: readonly string[] = [];

  constructor(sink: TextSink) {
    this.#sink = sink;
  }

  show(progress: ServiceProgress): void {
    const lines = [overallLine(progress)];
    if (progress.slots.length <= SLOTS_SHOWN_MAX) {
      lines.push(...progress.slots.map((slot) => slotLine(slot, progress.kind)));
    }
    lines.push(...(progress.transferLines ?? []).slice(0, TRANSFERS_SHOWN_MAX));
    const width = Math.max(1, this.#sink.columns - 1);
    const isCut = (slot: SlotProgress): boolean =>
      progress.slots.length > SLOTS_SHOWN_MAX || escapeLine(slotLine(slot, progress.kind)).length > width;
    // A reason ends with its remedy, so one that has no room in its line is repeated in full.
    const reasons = new Set(
      progress.slots.filter((slot) => slot.error !== '' && isCut(slot)).map(({ error }) => error),
    );
    if (remarkOf(progress) !== '' && escapeLine(overallLine(progress)).length > width) reasons.add(remarkOf(progress));
    this.#replace([
      ...lines.map((line) => truncate(escapeLine(line), width)),
      ...[...reasons].slice(0, REASONS_SHOWN_MAX).flatMap((reason) => wrap(escapeLine(reason), width)),
    ]);
  }

  note(line: string): void {
    const shown = this.#shown;
    this.#replace([]);
    printLine(this.#sink, line);
    this.#replace(shown);
  }

  status(line: string): void {
    printLine(this.#sink, line);
    this.#shown = [];
  }

  #replace(lines: readonly string[]): void {
    if (lines.join('\n') === this.#shown.join('\n')) return;
    const up = this.#shown.length === 0 ? '' : `\u001b[${this.#shown.length}A\r\u001b[J`;
    this.#sink.writeRaw(`${up}${lines.map((line) => `${line}\n`).join('')}`);
    this.#shown = lines;
  }
}

class PlainDisplay implements ProgressDisplay {
  readonly #sink: TextSink;
  readonly #shown = new Map<string, string>();

  constructor(sink: TextSink) {
    this.#sink = sink;
  }

  show(progress: ServiceProgress): void {
    for (const slot of progress.slots) {
      this.#print(slot.key, `${slot.label}: ${describeState(slot)}${slot.error === '' ? '' : ` (${slot.error})`}`);
    }
    this.#print('', overallLine(progress));
  }

  note(line: string): void {
    printLine(this.#sink, line);
  }

  status(line: string): void {
    this.note(line);
  }

  #print(key: string, line: string): void {
    if (this.#shown.get(key) === line) return;
    this.#shown.set(key, line);
    printLine(this.#sink, line);
  }
}

/** The state of a slot's task, marked if that task has an earlier spec. */
function describeState({ state, previousState }: SlotProgress): string {
  return previousState === undefined ? state : `${previousState} (previous version)`;
}

function wrap(text: string, width: number): readonly string[] {
  const lines = text.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S{${width}}`, 'g')) ?? [];
  return lines.slice(0, REASON_LINES_MAX);
}

function overallLine(progress: ServiceProgress): string {
  if (progress.kind === 'job') return `job progress: ${progress.settledCount} out of ${progress.desiredCount} complete`;
  const leaving = progress.surplusCount === 0 ? '' : `, ${progress.surplusCount} to stop`;
  const remark = remarkOf(progress) === '' ? '' : ` (${remarkOf(progress)})`;
  return `overall progress: ${progress.settledCount} out of ${progress.desiredCount} tasks${leaving}${remark}`;
}

function slotLine(slot: SlotProgress, kind: ServiceProgress['kind']): string {
  if (slot.error !== '') return `${slot.label}: ${slot.error}`;
  if (slot.previousState !== undefined) return `${slot.label}: ${describeState(slot)}`;
  return `${slot.label}: ${slot.state.padEnd(STATE_WIDTH)} ${bar(slot, kind)}`;
}

function bar(slot: SlotProgress, kind: ServiceProgress['kind']): string {
  const goal = TASK_STATE_RANK[kind === 'job' ? 'complete' : 'running'];
  const share = slot.isSettled ? 1 : Math.min(1, TASK_STATE_RANK[slot.state] / goal);
  const length = Math.max(1, Math.round(share * BAR_WIDTH));
  return `[${`${'='.repeat(length - 1)}>`.padEnd(BAR_WIDTH)}]`;
}
