import { parseDuration, present } from '@skep/compose/values';
import type { Service } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { converge, STABLE_MS } from './converge.ts';
import { escapeLine } from '../cli/escape.ts';
import { progressDisplay } from '../output/progress.ts';
import { accept } from '../spec/flag-reader.ts';
import type { Terminal } from '../cli/terminal.ts';
import { printedWarnings } from '../cli/warning.ts';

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
  const results = await terminal.interruptible((interrupted) =>
    Promise.allSettled(
      awaited.map(({ service, stableMs = STABLE_MS, needsRollout = false, iteration }) => {
        const prefix = awaited.length > 1 ? `${service.spec.annotations.name} ` : '';
        const display = progressDisplay(terminal.err, { quiet: options.quiet, prefix });
        const { stallMs } = options;
        const wanted = { stallMs, stableMs, needsRollout, display, interrupted, ...present('iteration', iteration) };
        return converge(connection, service, {
          ...wanted,
          printedWarnings: printedWarnings(terminal),
          wallTimeMs: () => terminal.now(),
        });
      }),
    ),
  );
  const failures = results.filter((result) => result.status === 'rejected').map((result): unknown => result.reason);
  if (failures.length === 0) return;
  const foreign = failures.find((failure) => !(failure instanceof CliError));
  if (foreign instanceof Error) throw foreign;
  throw new CliError('not-converged', failures.map((failure) => escapeLine((failure as Error).message)).join('\n'));
}
