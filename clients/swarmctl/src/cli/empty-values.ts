import type { Command } from 'commander';
import { CliError } from './cli-error.ts';

/** Throws CliError for an empty argument or flag, so that an unset shell variable does not select a default. */
export function refuseEmptyValues(command: Command): void {
  const isEmpty = (value: unknown): boolean => [value].flat().includes('');
  const flag = command.options.find((option) => isEmpty(command.getOptionValue(option.attributeName())));
  if (flag !== undefined)
    throw new CliError('usage', `The value of --${flag.name()} is empty. Give one, or omit the flag.`);
  const argument = command.registeredArguments.find((_, at) => isEmpty(command.processedArgs[at]));
  if (argument !== undefined) throw new CliError('usage', `The name of the ${argument.name()} is empty. Give one.`);
}
