import { parseDuration } from '@skep/compose/values';
import type { Service } from '@skep/contracts';
import type { Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { accept } from '../spec/flag-reader.ts';
import { explainAll, type Judged } from './not-converged.ts';
import { poll } from './poll.ts';
import { type Awaited, type DisplayOptions, ServiceWatch } from './service-watch.ts';

export type { Awaited };

/** The flags of `addProgressFlags`. */
export interface ProgressFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
  readonly timeout: string;
}

/** How a command waits for its changes to converge. */
export interface WaitOptions extends DisplayOptions {
  readonly detach: boolean;
  /** A change fails after this long without progress; 0: never. */
  readonly stallMs: number;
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
  if (options.detach || awaited.length === 0) return;
  // Of several changes to one service, the last counts.
  const open = new Map(awaited.map((one) => [one.service.id, one]));
  const watch = new ServiceWatch(connection, [...open.values()], options, terminal);
  const unsuccessful: Judged[] = [];
  await poll(terminal, options.stallMs, async () => {
    for (const { service, state } of await watch.look([...open.values()], options.stallMs)) {
      if (state.verdict === 'progressing') continue;
      open.delete(service.id);
      if (state.verdict !== 'succeeded') unsuccessful.push({ service, state });
    }
    return open.size === 0 || undefined;
  });
  if (unsuccessful.length > 0) throw await explainAll(connection, unsuccessful);
}
