import { printLine, type Terminal } from './terminal.ts';

/** Prints each warning on the error output. Warnings never change the exit code. */
export function warn(terminal: Terminal, ...warnings: readonly string[]): void {
  for (const warning of warnings) printLine(terminal.err, `warning: ${warning}`);
}
