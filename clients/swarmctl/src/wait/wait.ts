import { parseDuration, present } from '@skep/compose/values';
import type { Service } from '@skep/contracts';
import type { Connection } from '../client/connection.ts';
import { describeLogLines, readLastLogLines } from '../client/last-log-lines.ts';
import { NotConverged, type Outcome } from './not-converged.ts';
import { Peers } from './peers.ts';
import { converge, STABLE_MS } from './converge.ts';
import { isFailedCall } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';
import { ProgressBoard } from '../output/progress-board.ts';
import { type ProgressDisplay, progressDisplay, QUIET_DISPLAY } from '../output/progress.ts';
import { accept } from '../spec/flag-reader.ts';
import type { Terminal } from '../cli/terminal.ts';
import { printedWarnings } from '../cli/warning.ts';

/** Failures beyond these are reported without their logs. */
const LOGS_SHOWN_MAX = 3;

/** The flags of `addProgressFlags`. */
export interface ProgressFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
  readonly timeout: string;
}

/** How a command waits for its changes to converge. */
export interface WaitOptions {
  readonly detach: boolean;
  readonly quiet: boolean;
  /** Without any movement for so long, waiting ends; 0: never. */
  readonly stallMs: number;
  /** Show one line for a service, not one for each task. That is always so for several services. */
  readonly summarises?: boolean;
}

/** A service to wait for. */
export interface Awaited {
  readonly service: Service;
  /** This and the next as in ConvergeOptions. */
  readonly stableMs?: number;
  readonly needsRollout?: boolean;
  /** The run of a job to wait for; absent: that of the spec given. */
  readonly iteration?: number;
}

export function readProgressFlags(flags: ProgressFlags): WaitOptions {
  return {
    detach: flags.detach === true,
    quiet: flags.quiet === true,
    stallMs: accept('timeout', flags.timeout, parseDuration(flags.timeout)),
  };
}

/** Waits until the service has converged, showing progress on stderr. */
export async function waitUnlessDetached(
  connection: Connection,
  service: Service,
  options: WaitOptions,
  terminal: Terminal,
): Promise<void> {
  await waitForAll(connection, [{ service }], options, terminal);
}

/** Waits for several services at a time. Throws one CliError that names all that have not converged. */
export async function waitForAll(
  connection: Connection,
  awaited: readonly Awaited[],
  options: WaitOptions,
  terminal: Terminal,
): Promise<void> {
  if (options.detach) return;
  const services = awaited.map(({ service }) => service);
  const displayOf = displaysOf(services, options, terminal);
  const peers = new Peers(services);
  const results = await terminal.interruptible((interrupted) =>
    Promise.allSettled(
      awaited.map(({ service, stableMs = STABLE_MS, needsRollout = false, iteration }) => {
        const display = displayOf(service.spec.annotations.name);
        const { stallMs } = options;
        const wanted = { stallMs, stableMs, needsRollout, display, interrupted, ...present('iteration', iteration) };
        return converge(connection, service, {
          ...wanted,
          peers,
          printedWarnings: printedWarnings(terminal),
          wallTimeMs: () => terminal.now(),
        });
      }),
    ),
  );
  const failures = results.filter((result) => result.status === 'rejected').map((result): unknown => result.reason);
  if (failures.length === 0) return;
  const foreign = failures.find((failure) => !(failure instanceof NotConverged));
  if (foreign instanceof Error) throw foreign;
  throw await explainAll(
    connection,
    failures.filter((failure) => failure instanceof NotConverged),
  );
}

/** Whether a wait ended without a result, because the user pressed Ctrl-C or a call failed. */
export function isInterruption(error: unknown): boolean {
  return error instanceof NotConverged ? error.outcome === 'interrupted' : isFailedCall(error);
}

function displaysOf(
  services: readonly Service[],
  { quiet, summarises = false }: WaitOptions,
  { err }: Terminal,
): (name: string) => ProgressDisplay {
  if (quiet) return () => QUIET_DISPLAY;
  if (services.length === 1 && !summarises) return () => progressDisplay(err);
  const names = services.map(({ spec }) => spec.annotations.name);
  const board = new ProgressBoard(err, names);
  return (name) => board.displayOf(name);
}

/** One error for all failures. Causes come first, each with the end of its log. */
async function explainAll(connection: Connection, failures: readonly NotConverged[]): Promise<NotConverged> {
  const lateOutcomes: readonly Outcome[] = ['trying', 'blocked', 'interrupted'];
  const ordered = failures.toSorted((a, b) => lateOutcomes.indexOf(a.outcome) - lateOutcomes.indexOf(b.outcome));
  const logged = ordered.filter(({ suspect }) => suspect !== undefined).slice(0, LOGS_SHOWN_MAX);
  const parts = await Promise.all(
    ordered.map(async (failure) => {
      const lines = logged.includes(failure) ? await readLastLogLines(connection, failure.suspect) : [];
      return [escapeLine(failure.message), ...describeLogLines(failure.suspect, lines)];
    }),
  );
  return new NotConverged(parts.flat().join('\n'), ordered[0]?.outcome ?? 'trying');
}
