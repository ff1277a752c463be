import type { Command } from 'commander';
import { CliCommand, type GivenFlag } from './cli-command.ts';
import type { Terminal } from './terminal.ts';
import { warn } from './warning.ts';

/** On any command that has both: the first flag makes the second meaningless. */
const OVERRIDES: readonly (readonly [winner: string, ignored: RegExp])[] = [
  ['--pretty', /^--format$/],
  ['--detach', /^--timeout$/],
  ['--keep', /^--rm$/],
  ['--subnet-size', /^--default-addr-pool-mask-length$/],
  ['--no-autoscale', /^--autoscale-/],
  ['--no-schedule', /^--(time-zone|concurrency|missed-run-window|history-succeeded|history-failed)$/],
];

/**
 * Warns of each flag that another flag on the same command line overrides. Values are left out, because they may
 * be tokens or passwords.
 */
export function warnOfCollisions(command: Command, terminal: Terminal): void {
  const given: GivenFlag[] = [];
  const warnings: string[] = [];
  for (let at: Command | null = command; at instanceof CliCommand; at = at.parent) {
    given.unshift(...at.givenFlags);
  }
  // -H is one setting, before or after the command's name.
  const settings = Map.groupBy(given, ({ option }) => (option.short === '-H' ? '-H' : option.attributeName()));
  for (const [name, flags] of settings) {
    const isList = Array.isArray(command.getOptionValue(name));
    warnings.push(...(isList ? repeatedKeys(flags) : repeatedValues(flags)));
  }
  // The leader applies the timeout of a stack's deploy or rollback, whether or not the command waits.
  if (command.parent?.name() === 'stack') settings.delete('timeout');
  const inEffect = [...settings.values()].flatMap((flags) => flags.slice(-1));
  warn(terminal, ...warnings, ...overridden(inEffect.filter(({ option, value }) => value !== false || option.negate)));
}

function nameOf({ option }: GivenFlag): string {
  return option.long ?? option.short ?? '';
}

function repeatedValues(flags: readonly GivenFlag[]): readonly string[] {
  if (new Set(flags.map(({ value }) => value)).size < 2) return [];
  const names = [...new Set(flags.map(nameOf))];
  const problem = names.length === 1 ? 'was given more than once with different values' : 'contradict each other';
  return [`${names.join(' and ')} ${problem}; only the last one is used.`];
}

/** In a list of NAME=VALUE pairs, the last value of a name wins. */
function repeatedKeys(flags: readonly GivenFlag[]): readonly string[] {
  const pairs = flags.filter(({ option }) => /<(NAME|KEY)=\w+>/.test(option.flags));
  return [...Map.groupBy(pairs, ({ value }) => String(value).split('=', 1)[0])].flatMap(([key, same]) => {
    const [first] = same;
    if (first === undefined || same.every(({ value }) => value === first.value)) return [];
    return [`${nameOf(first)} sets ${key} more than once; only the last value is used.`];
  });
}

function overridden(flags: readonly GivenFlag[]): readonly string[] {
  const names = flags.map(nameOf);
  const isJson = flags.some((flag) => nameOf(flag) === '--format' && flag.value === 'json');
  const ofListings = isJson ? (['--format', /^--quiet$/] as const) : (['--quiet', /^--format$/] as const);
  return [...OVERRIDES, ofListings].flatMap(([winner, ignored]) =>
    names
      .filter((name) => names.includes(winner) && ignored.test(name))
      .map((name) => `${name} has no effect together with ${winner}. Specify only one of them.`),
  );
}
