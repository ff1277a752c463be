import { setTimeout as sleep } from 'node:timers/promises';
import { removeStacks, stackOf } from '@skep/deploy';
import type { Command } from 'commander';
import { CliError, isFailedCall } from '../../cli/cli-error.ts';
import { confirm } from '../../cli/confirm.ts';
import { refuseEmptyValues } from '../../cli/empty-values.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import { printStep, rethrowProblems } from '../apply/deploy-shell.ts';
import { namesOf, printLoss, readStackVolumes, refuseOtherUsers, removeVolumes } from './stack-volumes.ts';

const HELP = `
--volumes lists the volumes that the stack has created, and asks before it removes anything. It also works once the
services are gone. External volumes, the files of host paths, and backups stay.

Examples:
  swarmctl stack rm shop
  swarmctl stack rm --volumes shop-staging`;

interface RmFlags {
  readonly detach?: boolean;
  readonly volumes?: boolean;
  readonly yes?: boolean;
}

/** `swarmctl stack rm` */
export function addStackRm(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rm')
    .alias('remove')
    .alias('down')
    .description('Remove stacks with their services, networks, secrets and configs; volumes are kept by default')
    .argument('<stack...>', 'Stack names')
    .option('-d, --detach', 'Do not wait for tasks to stop; networks that they still use remain')
    .option('--volumes', "Also delete the stack's volumes with their data, after a confirmation")
    .option('-y, --yes', 'With --volumes: do not ask for confirmation');
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: readonly string[], flags: RmFlags) => {
    refuseEmptyValues(command);
    if (flags.yes === true && flags.volumes !== true)
      throw new CliError('usage', '--yes only applies to --volumes. Add that, or leave it out.');
    if (flags.volumes === true && flags.detach === true)
      throw new CliError('usage', '--volumes must wait for the tasks to stop. Leave out --detach.');
    const stacks = [...new Set(given)];
    const remove = flags.volumes === true ? removeWithVolumes : removeKeepingVolumes;
    await withConnection(addressFor(command, terminal), (connection) => remove(connection, stacks, flags, terminal));
  });
}

async function removeKeepingVolumes(
  connection: Connection,
  stacks: readonly string[],
  { detach = false }: RmFlags,
  terminal: Terminal,
): Promise<void> {
  // First, because only the services tell which volumes they declare as external.
  const volumes = await readStackVolumes(connection, stacks, false).catch((error: unknown) => {
    if (!isFailedCall(error)) throw error;
    return error;
  });
  await removeObjects(connection, stacks, { detach }, terminal);
  if (isFailedCall(volumes)) return warn(terminal, `Cannot list the volumes that stay: ${volumes.message}`);
  const names = namesOf(volumes);
  if (names.length === 0) return;
  printLine(terminal.err, `These volumes stay, with their data: ${names.join(', ')}.`);
  printLine(terminal.err, `To delete them, run "swarmctl stack rm --volumes ${stacks.join(' ')}".`);
}

async function removeWithVolumes(
  connection: Connection,
  stacks: readonly string[],
  flags: RmFlags,
  terminal: Terminal,
): Promise<void> {
  const volumes = await readStackVolumes(connection, stacks, flags.yes !== true);
  warn(terminal, ...volumes.warnings);
  refuseOtherUsers(volumes);
  for (const name of volumes.external)
    printLine(terminal.err, `Volume ${name} stays: it is external, or the stack did not create it.`);
  if (namesOf(volumes).length > 0) {
    printLoss(volumes, terminal);
    await confirm(flags, terminal, `Remove ${escapeLine(stacks.join(', '))} and delete these volumes?`);
  }
  const known = [...volumes.local.map(({ stack }) => stack), ...volumes.cluster.flatMap((one) => stackOf(one) ?? [])];
  await removeObjects(connection, stacks, { known }, terminal);
  await removeVolumes(connection, volumes, terminal);
}

/** Removes all but the volumes. */
export function removeObjects(
  connection: Connection,
  stacks: readonly string[],
  options: { readonly detach?: boolean; readonly known?: readonly string[] },
  terminal: Terminal,
): Promise<void> {
  return removeStacks(connection.control, stacks, {
    ...options,
    stacks: connection.stacks,
    onStep: printStep(terminal),
    clock: { monotonicMs: () => performance.now(), sleep },
    hasContainer: (nodeId, containerId) => hasContainer(connection, nodeId, containerId),
  }).catch(rethrowProblems());
}

/** False if the node cannot be asked. */
async function hasContainer(connection: Connection, nodeId: string, containerId: string): Promise<boolean> {
  try {
    const request = { method: 'GET', path: `/containers/${containerId}/json` };
    return (await RemoteEngine.ofCluster(connection, nodeId).probe(request)).statusCode === 200;
  } catch (error) {
    if (error instanceof CliError || isFailedCall(error)) return false;
    throw error;
  }
}
