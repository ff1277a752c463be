import type { Service, UpdateSteering } from '@skep/contracts';
import { serviceWarningsOf } from '@skep/deploy/control';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';

/** A flag that acts on the service's updates instead of changing its spec. */
type Steering = UpdateSteering | 'rollback';

/** What each flag is for, in the order of the help. */
const STEERINGS: Readonly<Record<Steering, string>> = {
  pause: 'Pause the update, leaving running tasks as they are',
  resume: 'Resume a paused update or rollback and reset its failure count',
  abort: 'Abort the update and roll back to the previous version',
  promote: 'Accept the canary tasks and update the remaining tasks',
  rollback: 'Roll back to the last good version (same as "service rollback")',
};

/** Flags that go along with any of these. */
const OTHER_FLAGS: ReadonlySet<string> = new Set(['detach', 'quiet', 'timeout', 'H']);

export function addSteeringFlags(command: Command): void {
  for (const [name, description] of Object.entries(STEERINGS)) {
    const option = command.createOption(`--${name}`, description);
    command.addOption(option.helpGroup('Update control:'));
  }
}

/** The action that the flags request for an update in progress; undefined if they change the service instead. */
export function readSteering(command: Command): Steering | undefined {
  const given = command.options.flatMap((option) => {
    const name = option.attributeName();
    const isGiven = command.getOptionValueSource(name) === 'cli';
    return isGiven ? [option.long?.slice(2) ?? name] : [];
  });
  const steerings = (Object.keys(STEERINGS) as Steering[]).filter((name) => given.includes(name));
  const [steering] = steerings;
  if (steering === undefined) return undefined;
  const surplus = given.find((name) => name !== steering && !OTHER_FLAGS.has(name));
  if (surplus === undefined) return steering;
  throw new CliError('usage', `--${steering} cannot be combined with --${surplus}. Specify only one of them.`);
}

export async function steer(
  { control }: Connection,
  reference: string,
  steering: Steering,
  terminal: Terminal,
): Promise<Service> {
  const response = await (steering === 'rollback'
    ? control.rollBackService({ reference }, READ)
    : control.steerUpdate({ reference, steering }, READ));
  warn(terminal, ...serviceWarningsOf(response));
  return response.service;
}
