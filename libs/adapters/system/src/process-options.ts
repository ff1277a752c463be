import { parseArgs } from 'node:util';
import { messageOf } from '@skep/base';

/** One option of a process: a value from the command line, else from the environment, else a default. */
export interface ProcessOption {
  /** Name of the environment variable. */
  readonly variable: string;
  readonly fallback: string;
  readonly pattern: RegExp;
  /** Describes the values that the pattern accepts, for error messages. */
  readonly expected: string;
}

/** All problems at once, one sentence each: the operator fixes them in one go. */
export class SettingsError extends Error {
  override readonly name = 'SettingsError';
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.problems = problems;
  }
}

/** The option that every process has. */
export const LOG_LEVEL_OPTION: ProcessOption = {
  variable: 'SKEP_LOG_LEVEL',
  fallback: 'info',
  pattern: /^(debug|info|warn|error)$/,
  expected: 'debug, info, warn or error',
};

/** A value by the name of each option; 'help' when `--help` or `-h` was given. Throws SettingsError. */
export function readProcessOptions<Name extends string>(
  options: Readonly<Record<Name, ProcessOption>>,
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Readonly<Record<Name, string>> | 'help' {
  const names = Object.keys(options) as Name[];
  const given = parseGiven(names, argv);
  if (given.help) return 'help';
  const problems: string[] = [];
  const values = names.map((name): [Name, string] => {
    const { variable, fallback, pattern, expected: wanted } = options[name];
    const value = given.values[name] ?? environment[variable] ?? fallback;
    if (!pattern.test(value)) problems.push(`Invalid value "${value}" for --${name}. Expected ${wanted}.`);
    return [name, value];
  });
  if (problems.length > 0) throw new SettingsError(problems);
  return Object.freeze(Object.fromEntries(values) as Record<Name, string>);
}

interface GivenOptions {
  readonly help: boolean;
  readonly values: Readonly<Record<string, string | undefined>>;
}

function parseGiven(names: readonly string[], argv: readonly string[]): GivenOptions {
  const strings = Object.fromEntries(names.map((name) => [name, { type: 'string' }] as const));
  const help = { type: 'boolean', short: 'h' } as const;
  try {
    const parsed = parseArgs({ args: [...argv], options: { ...strings, help }, allowPositionals: false });
    const { help: wantsHelp, ...values } = parsed.values;
    return { help: wantsHelp === true, values };
  } catch (error) {
    throw new SettingsError([messageOf(error)]);
  }
}
