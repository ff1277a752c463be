import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices } from '../../client/listing.ts';
import {
  addServiceListFlags,
  checkServiceListFlags,
  printServices,
  type ServiceListFlags,
} from '../../output/services/service-listing.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl service ls` */
export function addServiceLs(parent: Command, terminal: Terminal): void {
  const command = parent.command('ls').alias('list').description('List services');
  addServiceListFlags(command);
  addHostFlag(command);
  command.action(async (flags: ServiceListFlags) => {
    checkServiceListFlags(flags);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      printServices(await listServices(control), flags, terminal);
    });
  });
}
