import { present } from '@skep/compose/values';
import type { Service, SubscribeLogsRequest } from '@skep/contracts';
import type { Command } from 'commander';
import { printLine, type Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { LogNames } from '../output/services/log-names.ts';
import { LogPrinter } from '../output/services/log-printer.ts';
import { accept } from '../spec/flag-reader.ts';
import { parseSince, parseTail } from '../spec/since.ts';

/** The flags of `addLogFlags`. */
export interface LogFlags {
  readonly follow?: boolean;
  readonly tail: string;
  readonly since?: string;
  readonly timestamps?: boolean;
  readonly details?: boolean;
  readonly raw?: boolean;
  readonly taskIds: boolean;
  readonly trunc: boolean;
  readonly resolve: boolean;
}

export type LogRange = Omit<SubscribeLogsRequest, 'services' | 'tasks'>;

/** Prints one subscription until it ends, or the user presses Ctrl-C. */
export type LogStreamer = (request: SubscribeLogsRequest) => Promise<void>;

export function addLogFlags(command: Command): Command {
  return command
    .option('-f, --follow', 'Follow log output, including that of tasks started later')
    .option('-n, --tail <lines>', "Number of lines to show from the end of each task's log", 'all')
    .option('--since <time>', 'Show logs since a timestamp (2026-01-02T13:23:37Z) or a duration (42m)')
    .option('-t, --timestamps', 'Show timestamps')
    .option('--details', 'Show the attributes added by the labels, env and tag log options')
    .option('--raw', 'Show log lines without a prefix')
    .option('--no-task-ids', 'Do not include task IDs')
    .option('--no-trunc', 'Do not truncate output')
    .option('--no-resolve', 'Do not map IDs to names');
}

export function readLogRange({ follow, details, tail, since }: LogFlags, terminal: Terminal): LogRange {
  return {
    follow: follow === true,
    ...present('details', details),
    ...present('tail', accept('tail', tail, parseTail(tail))),
    ...present('sinceAtMs', since === undefined ? since : accept('since', since, parseSince(since, terminal.now()))),
  };
}

/** Prints the subscriptions that `read` opens, as the flags say. Those that it leaves open are closed. */
export async function showLogs(
  { control, logs }: Connection,
  { flags, services }: { readonly flags: LogFlags; readonly services: readonly Service[] },
  terminal: Terminal,
  read: (stream: LogStreamer) => Promise<void>,
): Promise<void> {
  const naming = {
    raw: flags.raw === true,
    noTrunc: !flags.trunc,
    noResolve: !flags.resolve,
    noTaskIds: !flags.taskIds,
  };
  const names = new LogNames(control, naming, services);
  const printer = new LogPrinter(
    { stdout: terminal.out, stderr: terminal.err },
    {
      timestamps: flags.timestamps === true,
      prefixOf: (line) => names.prefixOf(line),
      isFinite: flags.follow !== true,
    },
  );
  const warn = (text: string): void => {
    if (terminal.out.isTty) printer.endLine(terminal.out);
    printer.endLine(terminal.err);
    printLine(terminal.err, `warning: ${text}`);
  };
  const print = async (request: SubscribeLogsRequest, signal: AbortSignal): Promise<void> => {
    try {
      for await (const { lines, warning } of logs.subscribeLogs(request, { signal })) {
        for (const line of lines) await printer.print(line);
        if (warning !== '') warn(warning);
      }
    } catch (error) {
      // Whoever has seen enough presses Ctrl-C.
      if (!signal.aborted) throw error;
    }
  };
  terminal.endOnBrokenPipe?.('succeed');
  await terminal.interruptible(async (interrupted) => {
    const done = new AbortController();
    const signal = AbortSignal.any([interrupted, done.signal]);
    try {
      await read((request) => print(request, signal));
    } finally {
      done.abort();
      printer.finish();
    }
  });
}
