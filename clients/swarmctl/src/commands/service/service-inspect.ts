import { dataMountsOf, sharesVolumes } from '@skep/objects';
import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes, READ } from '../../client/listing.ts';
import { resolveServices } from '../../client/service-reference.ts';
import { findWaitingRuns } from '../../client/waiting-runs.ts';
import { addInspectFlags, type InspectFlags, printInspection } from '../../output/formatting/inspection.ts';
import { describeService } from '../../output/services/service-description.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** `swarmctl service inspect` */
export function addServiceInspect(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('inspect')
    .description('Show details of services')
    .argument('<service...>', 'Names or IDs');
  addInspectFlags(command);
  addHostFlag(command);
  command.action(async (given: readonly string[], flags: InspectFlags) => {
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const references = await resolveServices(control, given, terminal);
      const found = await Promise.all(references.map((reference) => control.getService({ reference }, READ)));
      const { nodes } = flags.pretty === true ? await listNodes(control) : { nodes: [] };
      const services = found.map(({ service }) => service);
      const waiting = flags.pretty === true ? await findWaitingRuns(control, services) : undefined;
      await printInspection(
        terminal.out,
        flags,
        {
          objects: found.map(({ service, status }) => ({
            ...service,
            runsOnce: status.runsOnce === true,
            sharesVolumes: dataMountsOf(service.spec).length > 0 && sharesVolumes(service),
          })),
          pretty: () =>
            found.map(({ service, status }) => describeService(service, status, terminal.now(), nodes, waiting)),
        },
        control,
      );
    });
  });
}
