import { printLine, type Terminal } from './terminal.ts';

/** A command that runs for days must not keep all of its warnings. */
const REMEMBERED_MAX = 1_000;
const printed = new WeakMap<Terminal, readonly string[]>();

/** Prints each warning on the error output. Warnings never change the exit code. */
export function warn(terminal: Terminal, ...warnings: readonly string[]): void {
  for (const warning of warnings) printLine(terminal.err, `warning: ${warning}`);
  printed.set(terminal, [...printedWarnings(terminal), ...warnings].slice(-REMEMBERED_MAX));
}

/** The latest warnings of this command. */
export function printedWarnings(terminal: Terminal): readonly string[] {
  return printed.get(terminal) ?? [];
}
