import type { Service, ServiceState, WatchedChange } from '@skep/contracts';
import { isJob } from '@skep/objects';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { printedWarnings } from '../cli/warning.ts';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';
import { ProgressBoard } from '../output/progress/progress-board.ts';
import { type ProgressDisplay, progressDisplay, QUIET_DISPLAY } from '../output/progress/progress.ts';
import type { Judged } from './not-converged.ts';
import { TaskWarnings } from './task-warnings.ts';
import { TransferLines } from './transfer-lines.ts';

/** A service to wait for, as the manager's response to the write has it. */
export interface Awaited extends Pick<WatchedChange, 'iteration' | 'unchanged'> {
  readonly service: Service;
  /** The command asked for the current spec, so an update to it that was already paused is a failure too. */
  readonly needsRollout?: boolean;
}

export interface DisplayOptions {
  readonly quiet: boolean;
  /** Show one line for a service, not one for each task. That is always so for several services. */
  readonly summarises?: boolean;
}

/** Asks the leader how some services stand, and shows the answers on stderr. */
export class ServiceWatch {
  private readonly connection: Connection;
  private readonly printers: ReadonlyMap<string, (state: ServiceState) => void>;
  private sinceAtMs: number | undefined;

  constructor(connection: Connection, awaited: readonly Awaited[], options: DisplayOptions, terminal: Terminal) {
    const services = awaited.map(({ service }) => service);
    const displayOf = displaysOf(services, options, terminal);
    const transfers = new TransferLines(terminal.err.isTty);
    this.connection = connection;
    this.printers = new Map(
      services.map((one) => [one.id, printerOf(one, displayOf(one.spec.annotations.name), transfers, terminal)]),
    );
  }

  async look(awaited: readonly Awaited[], timeoutMs: number, sinceAtMs = this.sinceAtMs): Promise<readonly Judged[]> {
    const request = { changes: awaited.map(toChange), timeoutMs, ...(sinceAtMs !== undefined && { sinceAtMs }) };
    const response = await this.connection.control.judgeServices(request, READ);
    this.sinceAtMs = response.sinceAtMs;
    for (const state of response.states) this.printers.get(state.serviceId)?.(state);
    return awaited.flatMap(({ service }, at) => response.states.slice(at, at + 1).map((state) => ({ service, state })));
  }
}

function toChange({ service, needsRollout = false, iteration, unchanged = false }: Awaited): WatchedChange {
  const { id: serviceId, specVersion, spec, updateStatus } = service;
  const toleratesPause = updateStatus?.state === 'paused' || updateStatus?.state === 'rollback-paused';
  const demand = needsRollout ? { image: spec.task.container.image } : { toleratesPause };
  return { serviceId, specVersion, unchanged, ...demand, ...(iteration !== undefined && { iteration }) };
}

function printerOf(
  { spec }: Service,
  display: ProgressDisplay,
  transfers: TransferLines,
  terminal: Terminal,
): (state: ServiceState) => void {
  const { name } = spec.annotations;
  const warnings = new TaskWarnings(name, printedWarnings(terminal));
  let announced = '';
  const warned = new Set<keyof ServiceState>();
  // These say that a success is in doubt, so even a quiet command prints them.
  const warnOnce = (kind: keyof ServiceState, text: string | undefined): void => {
    if (text === undefined || warned.has(kind)) return;
    warned.add(kind);
    if (display === QUIET_DISPLAY) printLine(terminal.err, `${name}: warning: ${text}`);
    else display.note(`${name}: warning: ${text}`);
  };
  return (state) => {
    const { verdict, wait, message, completedCount, desiredCount } = state;
    if (verdict === 'superseded') return;
    for (const warning of warnings.newIn(state.warnings)) display.note(`${name}: warning: ${warning}`);
    warnOnce('answersWarning', state.answersWarning && `${state.answersWarning}; see "swarmctl route errors"`);
    warnOnce('firstStartWarning', state.firstStartWarning);
    const { notes, moving } = transfers.take(state.transfers?.items ?? [], terminal.now());
    for (const line of notes) display.note(line);
    const isSettled = verdict === 'succeeded' || (verdict === 'progressing' && wait?.cause === 'monitoring');
    const runsNothing =
      verdict === 'succeeded' && (isJob(spec.mode) ? completedCount === 0 : completedCount === desiredCount);
    if (!runsNothing && !(isSettled && announced !== ''))
      display.show({ ...state, kind: isJob(spec.mode) ? 'job' : 'service', transferLines: isSettled ? [] : moving });
    if (isSettled && message !== announced) display.status(`${name}: ${message}`);
    announced = isSettled ? message : '';
  };
}

function displaysOf(
  services: readonly Service[],
  { quiet, summarises = false }: DisplayOptions,
  { err }: Terminal,
): (name: string) => ProgressDisplay {
  if (quiet) return () => QUIET_DISPLAY;
  if (services.length === 1 && !summarises) return () => progressDisplay(err);
  const names = services.map(({ spec }) => spec.annotations.name);
  const board = new ProgressBoard(err, names);
  return (name) => board.displayOf(name);
}
