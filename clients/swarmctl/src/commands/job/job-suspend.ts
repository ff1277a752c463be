import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { withFreshRead } from '../../client/conflict.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { requireJob } from './require-job.ts';
import { READ } from '../../client/listing.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';

/** `swarmctl job suspend` */
export function addJobSuspend(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('suspend')
    .description('begin no more runs of jobs by their schedule; those under way go on')
    .argument('<job...>', 'names or ids');
  addHostFlag(command);
  command.action((references: readonly string[]) => setSuspended(command, references, true, terminal));
}

/** `swarmctl job resume` */
export function addJobResume(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('resume')
    .description('run jobs by their schedule again, from now on')
    .argument('<job...>', 'names or ids');
  addHostFlag(command);
  command.action((references: readonly string[]) => setSuspended(command, references, false, terminal));
}

async function setSuspended(
  command: Command,
  references: readonly string[],
  suspend: boolean,
  terminal: Terminal,
): Promise<void> {
  await withConnection(addressFor(command, terminal), async (connection) => {
    for (const reference of references) {
      await withFreshRead(() => writeSuspended(connection, reference, suspend));
      printLine(terminal.out, reference);
    }
  });
}

async function writeSuspended({ control }: Connection, reference: string, suspend: boolean): Promise<void> {
  const { service } = await control.getService({ reference }, READ);
  const action = suspend ? 'suspend' : 'resume';
  requireJob(service, action);
  const { schedule, annotations } = service.spec;
  if (schedule === undefined) {
    throw new CliError('failed', `Cannot ${action} job ${annotations.name}: it has no schedule, wanted one.`);
  }
  const spec = { ...service.spec, schedule: { ...schedule, suspend } };
  await control.updateService({ serviceId: service.id, versionIndex: service.meta.versionIndex, spec }, READ);
}
