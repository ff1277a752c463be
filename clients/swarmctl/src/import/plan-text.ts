import { CliError } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';

/** A part of a plan, with its lines sorted. It is left out if there are none. */
export function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`${title}:`, ...[...new Set(lines)].sort().map((line) => `  ${line}`)];
}

/** Throws CliError if there are any. */
export function refuse(obstacles: readonly string[]): void {
  if (obstacles.length > 0)
    throw new CliError('failed', [...obstacles.map(escapeLine), 'Nothing was changed.'].join('\n'));
}
